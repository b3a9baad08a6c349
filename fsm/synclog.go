package fsm

import (
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// A syncSubject identifies the resource that a command affected, for the sync log. The zero value means no specific
// resource.
type syncSubject struct {
	resource string
	id       directory.ResourceID
	name     string
	document string // the stored document; empty if the command stored none
}

func userSyncSubject(u *directory.User, document string) syncSubject {
	return syncSubject{"User", u.ID, u.UserName, document}
}

func groupSyncSubject(g *directory.Group) syncSubject {
	return syncSubject{"Group", g.ID, g.DisplayName, g.Attributes}
}

func (s syncSubject) withoutDocument() syncSubject {
	s.document = ""
	return s
}

// logSyncNote writes the sync log row for an applied command. The row's document points into the command's buffer.
func (tx *txn) logSyncNote(note *directory.SyncNote, changed bool) {
	row := directory.SyncRow{
		Actor:    tx.actor,
		Resource: tx.subject.resource,
		ID:       tx.subject.id,
		Name:     tx.subject.name,
		Changed:  changed,
		SyncNote: *note,
	}.Truncate()
	row.Document = tx.subject.document
	if tx.state.Level() >= levels.V0_42 {
		row.Added, row.Removed = tx.addedMembers, tx.removedMembers
	}
	tx.appendSyncRow(row)
}

// appendSyncRow appends a row to the organization's sync log. It does nothing if the organization no longer exists.
func (tx *txn) appendSyncRow(row directory.SyncRow) {
	o, refusal := tx.writableOrganization()
	if refusal != nil {
		return
	}
	row.Seq, row.Ordinal = tx.seq, tx.syncRowCount
	if row.At == 0 || row.At > tx.now {
		row.At = tx.now
	}
	tx.syncRowCount++
	tx.state.RedactErasedUsers(o, &row)
	tx.state.AppendSyncRow(o, &row)
	tx.countSyncRow(o, &row)
}

func appendSyncLog(tx *txn, _ *state.Organization, a *command.AppendSyncLog) (command.Result, *directory.Error) {
	if len(a.Rows) > directory.MaxSyncBatch {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "rows",
			"at most %d sync log rows can be appended at once", directory.MaxSyncBatch)
	}
	for _, row := range a.Rows {
		if row.Actor == "" {
			row.Actor = tx.actor
		}
		row = row.Truncate()
		row.Document, row.Operations = strings.Clone(row.Document), strings.Clone(row.Operations) // Release the other rows.
		tx.appendSyncRow(row)
	}
	if len(a.Rows) == 0 {
		return command.Result{}, nil
	}
	return tx.resultForChange(tx.now), nil
}

func markSyncFailuresNotified(tx *txn, o *state.Organization, n *command.MarkNotified) (command.Result, *directory.Error) {
	counts := o.SyncCounts()
	if n.Failures > counts.Failures {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "failures",
			"only %d failures have been recorded, so %d cannot be marked as reported", counts.Failures, n.Failures)
	}
	if n.Failures <= counts.Notified {
		return command.Result{}, nil
	}
	o.RecordSyncNotification(n.Failures, tx.now)
	return tx.resultForChange(tx.now), nil
}
