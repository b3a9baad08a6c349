package command

import (
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

func noteFields(f wire.Fields, n *directory.SyncNote) {
	wire.Uint(f, &n.Method)
	wire.Text(f, &n.Request)
	wire.Text(f, &n.Client)
	wire.Text(f, &n.Operations)
	wire.TextList(f, &n.Changes)
	wire.TextList(f, &n.Quirks)
	f.Later(levels.V0_5, func(f wire.Fields) { wire.TextList(f, &n.Ignored) })
}

// writeNote writes a command's note with a length prefix. A nil note is written as length zero.
func writeNote(w *wire.Writer, n *directory.SyncNote) {
	if n == nil {
		w.Uint(0)
		return
	}
	w.Nested(func(w *wire.Writer) { noteFields(wire.ForWriter(w), n) })
}

// readNote reads a note that was written by writeNote. The result shares no memory with the input.
func readNote(r *wire.Reader) (*directory.SyncNote, error) {
	body := r.Text()
	if body == "" {
		return nil, nil
	}
	part := wire.NewReader(strings.Clone(body))
	note := wire.Read(part, noteFields)
	return note, part.Finish()
}

// AppendSyncLog adds rows to the organization's sync log. It is for requests that were not already logged through
// Command.Note.
//
// The ledger sets Seq and Ordinal, and replaces a missing or future time with the current time. Rows without an actor
// get the command's Actor. Strings are shortened by directory.SyncRow.Truncate. A command with more than
// directory.MaxSyncBatch rows fails with KindTooLarge.
type AppendSyncLog struct{ Rows []directory.SyncRow }

func (*AppendSyncLog) Kind() Kind { return KindAppendSyncLog }
func (a *AppendSyncLog) fields(f wire.Fields) {
	wire.List(f, &a.Rows, func(f wire.Fields, row *directory.SyncRow) {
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

// MarkNotified records that the organization's owners were notified of sync failures. The Failures field holds the
// failure count (directory.SyncCounts.Failures) at the time of the notification. The command is a no-op if a higher
// count is already recorded. It fails with KindInvalid if the count exceeds the actual number of failures.
type MarkNotified struct{ Failures uint64 }

func (*MarkNotified) Kind() Kind             { return KindMarkNotified }
func (n *MarkNotified) fields(f wire.Fields) { wire.Uint(f, &n.Failures) }

// RecordRefusals adds refused sign-ins to the organization's sign-in log. The service sets the fields At, Method,
// Reason, Reference, More, Connection, User, Email, Agent, Address, Measures, Rule and Details. The ledger sets the others.
//
// The At field is clamped so that it is neither in the future nor older than directory.MaxRefusalAge. Rows about users
// who no longer exist are skipped. Before v0.11, Email is cleared unless it belongs to the root user or a break-glass
// account.
//
// The command fails with KindTooLarge if it has more than directory.MaxRefusalBatch rows, and with KindInvalid if a row
// has no reason or no sign-in method.
type RecordRefusals struct{ Rows []directory.SignIn }

func (*RecordRefusals) Kind() Kind { return KindRecordRefusals }
func (r *RecordRefusals) fields(f wire.Fields) {
	wire.List(f, &r.Rows, func(f wire.Fields, row *directory.SignIn) {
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
		f.Later(levels.V0_5, func(f wire.Fields) {
			wire.Text(f, &row.Measures)
			f.Later(levels.V0_42, func(f wire.Fields) {
				wire.Uint(f, &row.Rule)
				record.SignInDetails(f, &row.Details)
			})
		})
	})
}
