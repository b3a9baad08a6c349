package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// eventCreated is told in two logs: the organization's and the region's.
const eventCreated = "organization.created"

// audit has the audit log tell of the command, if it changes something: what people do to an organization, or to the region where the command
// names none. What its identity provider does, and who signs in, are in other logs.
func (tx *txn) audit(event, subject, detail string, changes ...directory.AuditChange) {
	if tx.state.Level() >= command.SecondLevel {
		tx.auditRow = &directory.AuditRow{Event: event, Subject: subject, Detail: detail, Changes: changes}
	}
}

// auditManual is tell for what the log tells since the sixth level, and only where no identity provider did it.
func (tx *txn) auditManual(event, subject, detail string, changes ...directory.AuditChange) {
	if tx.shouldAuditManual() {
		tx.audit(event, subject, detail, changes...)
	}
}

func (tx *txn) shouldAuditManual() bool {
	return tx.state.Level() >= command.SixthLevel && !directory.IsProviderActor(tx.actor)
}

// writeAuditRow writes the row of a command that changed something: into the log of its organization, and since the sixth level into the region's own where
// there is none, or it was made just now. Of an organization the region's log keeps the id and the short name. Texts are copied, so that the row does not
// keep the command's bytes alive.
func (tx *txn) writeAuditRow() {
	row := tx.auditRow
	if row == nil {
		return
	}
	row.Seq, row.At, row.Actor = tx.seq, tx.now, tx.actor
	o, refusal := tx.organization()
	if refusal == nil {
		o.AppendAudit(tx.chainAuditRow(row.Truncate(), o.LastAudit))
	}
	if tx.state.Level() >= command.SixthLevel && (refusal != nil || row.Event == eventCreated || tx.auditInRegion) {
		if row.Organization = tx.organizationID; row.Organization != "" && !tx.auditInRegion {
			row.Detail, row.Changes = "", nil
		}
		tx.state.AppendRegionAudit(tx.chainAuditRow(row.Truncate(), tx.state.LastRegionAudit))
	}
}

// chainAuditRow ties a row to the last one of its chain. Its salts come from the request id, which is random, never shown, and soon forgotten.
func (tx *txn) chainAuditRow(row *directory.AuditRow, last func(directory.AuditChain) *directory.AuditRow) *directory.AuditRow {
	if tx.state.Level() >= command.SeventhLevel {
		row.LinkTo(last(row.Chain()), tx.id[:])
	}
	return row
}

// fieldChanges are fields and whether they changed.
type fieldChanges []struct {
	field   string
	changed bool
}

// names returns those that changed.
func (c fieldChanges) names() []string {
	var names []string
	for _, change := range c {
		if change.changed {
			names = append(names, change.field)
		}
	}
	return names
}
