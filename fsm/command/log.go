package command

import (
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func noteFields(f wire.Fields, n *directory.SyncNote) {
	wire.Uint(f, &n.Method)
	wire.Text(f, &n.Request)
	wire.Text(f, &n.Client)
	wire.Text(f, &n.Operations)
	wire.Texts(f, &n.Changes)
	wire.Texts(f, &n.Quirks)
	f.Later(wire.ThirdLevel, func(f wire.Fields) { wire.Texts(f, &n.LeftOut) })
}

// writeNote writes a command's note behind its length; none is a length of zero.
func writeNote(w *wire.Writer, n *directory.SyncNote) {
	if n == nil {
		w.Uint(0)
		return
	}
	w.Nested(func(w *wire.Writer) { noteFields(wire.ForWriter(w), n) })
}

// readNote reads what writeNote wrote. The note shares memory with nothing else.
func readNote(r *wire.Reader) (*directory.SyncNote, error) {
	body := r.Text()
	if body == "" {
		return nil, nil
	}
	part := wire.NewReader(strings.Clone(body))
	note := wire.Read(part, noteFields)
	return note, part.Done()
}

// AppendSyncLog adds rows to the sync log of the header's organization: what no command carried a note of. The ledger
// stamps Seq and Ordinal, gives a row without a time (or with one to come) its own, and the header's Actor to a row without;
// texts are cut as directory.SyncRow.Fit does. More than directory.MaxSyncBatch rows are KindTooLarge.
type AppendSyncLog struct{ Rows []directory.SyncRow }

func (*AppendSyncLog) Kind() Kind { return KindAppendSyncLog }
func (p *AppendSyncLog) fields(f wire.Fields) {
	wire.List(f, &p.Rows, func(f wire.Fields, row *directory.SyncRow) {
		wire.Int(f, &row.At)
		wire.Text(f, &row.Actor)
		wire.Text(f, &row.Resource)
		wire.Text(f, &row.ID)
		wire.Text(f, &row.Name)
		wire.Uint(f, &row.Status)
		f.Bool(&row.Changed)
		wire.Text(f, &row.Detail)
		wire.Text(f, &row.ScimType)
		f.Nested(func(f wire.Fields) { noteFields(f, &row.SyncNote) })
		wire.Text(f, &row.Document)
	})
}

// MarkNotified notes that the owners of the header's organization were told of this many failures, counted as
// directory.SyncCounts.Failures. Fewer than were told before is a no-op, more than there were is KindInvalid.
type MarkNotified struct{ Failures uint64 }

func (*MarkNotified) Kind() Kind             { return KindMarkNotified }
func (p *MarkNotified) fields(f wire.Fields) { wire.Uint(f, &p.Failures) }

// RecordRefusals adds refused sign-ins to the log of the header's organization; what a service tells of one is At, Way, Reason,
// Reference, More, Connection, User, Email, Agent, Address and Measures. The ledger stamps the rest; a time to come becomes its own, and
// one that is too long ago directory.MaxRefusalAge ago. A row about a user who is gone is left out, and before the
// sixth level so is an address that is neither the root user's nor one of break glass. More than directory.MaxRefusalBatch rows are KindTooLarge, a row without a
// reason or a way is KindInvalid.
type RecordRefusals struct{ Rows []directory.SignIn }

func (*RecordRefusals) Kind() Kind { return KindRecordRefusals }
func (p *RecordRefusals) fields(f wire.Fields) {
	wire.List(f, &p.Rows, func(f wire.Fields, row *directory.SignIn) {
		wire.Int(f, &row.At)
		wire.Uint(f, &row.Method)
		wire.Text(f, &row.Reason)
		wire.Text(f, &row.Reference)
		wire.Uint(f, &row.More)
		wire.Text(f, &row.Connection)
		wire.Text(f, &row.User)
		wire.Text(f, &row.Email)
		wire.Text(f, &row.Agent)
		wire.Text(f, &row.Address)
		f.Later(wire.ThirdLevel, func(f wire.Fields) { wire.Text(f, &row.Measures) })
	})
}
