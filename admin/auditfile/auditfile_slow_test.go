//go:build slow

package auditfile

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// A log that the ledger has pruned must pass verification, even if it began before hash chains and has erased values.
func TestVerify_acceptsLogsPrunedByLedger(t *testing.T) {
	l := newLedgerWithUser(t)
	l.MustApply("acme", &command.DeleteUser{ID: "ann", Erase: true})
	rename := func(from, n int) {
		l.MustApplyMany("acme", n, func(i int) command.Payload {
			return &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: fmt.Sprint(from + i)}}
		})
	}
	rename(0, 100)
	before := mustVerify(t, readAuditRows(t, l)...)
	rename(100, directory.MaxAuditRows+5-100)
	if log := mustVerify(t, readAuditRows(t, l)...); log.Pruned < 5 || log.VerifyContinuity(before, l.Now()) != nil {
		t.Errorf("%d rows were pruned", log.Pruned)
	}
}
