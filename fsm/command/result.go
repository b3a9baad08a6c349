package command

import (
	"math"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Result is the outcome of applying a command. It is stored under the request ID and sent between nodes, so its fields
// are append-only.
type Result struct {
	Seq      uint64         // the command's position in the ledger
	Version  uint64         // version of the affected resource; equals Seq unless nothing changed
	Changed  bool           // false if the command was a no-op
	Created  directory.Time // creation time of the affected resource
	Modified directory.Time
	// Error is the ledger's refusal, or nil on success. Only its Kind, Field, Detail and RetryAfter are encoded.
	Error *directory.Error
}

// Err returns the refusal as an error, or nil on success.
func (r *Result) Err() error {
	if r.Error == nil {
		return nil
	}
	return r.Error
}

// Encode appends the result to w.
func (r *Result) Encode(w *wire.Writer) {
	w.Uint(r.Seq)
	w.Uint(r.Version)
	w.Bool(r.Changed)
	w.Int(int64(r.Created))
	w.Int(int64(r.Modified))
	if r.Error == nil {
		w.Uint(0)
		return
	}
	w.Uint(uint64(r.Error.Kind))
	w.Text(r.Error.Field)
	w.Text(r.Error.Detail)
	w.Int(int64(r.Error.RetryAfter))
}

// DecodeResult decodes a result that was encoded by Result.Encode.
func DecodeResult(r *wire.Reader) Result {
	res := Result{
		Seq: r.Uint(), Version: r.Uint(), Changed: r.Bool(),
		Created: directory.Time(r.Int()), Modified: directory.Time(r.Int()),
	}
	if kind := r.Uint(); kind != 0 {
		res.Error = &directory.Error{
			Kind: directory.Kind(min(kind, math.MaxUint8)), Field: r.Text(), Detail: r.Text(), RetryAfter: time.Duration(r.Int()),
		}
	}
	return res
}
