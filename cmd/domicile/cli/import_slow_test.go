//go:build slow

package cli

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestImport_usesSmallBatchesOfWholeRowsUntilAuditLogIsHalfFull(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme")
	largestBatch := func(prefix string) (largest int) {
		table := "id,email,teams\n"
		for i := range 300 {
			table += fmt.Sprintf("%s%d,%[1]s%[2]d@acme.example,Sales;Support\n", prefix, i)
		}
		defer s.ledger.SetBeforeApplyHook(nil)
		s.ledger.SetBeforeApplyHook(func(c command.Command) error {
			if batch, ok := c.Payload.(*command.Import); ok {
				largest = max(largest, len(batch.Steps))
				if kind := batch.Steps[0].Kind(); kind != command.KindPutTeam && kind != command.KindCreateUser {
					t.Errorf("a batch begins in the middle of a row, with %T", batch.Steps[0])
				}
			}
			return nil
		})
		s.runImport(0, writeFile(t, "users.csv", table), "--organization", "acme")
		return largest
	}
	if n := largestBatch("a"); n != 256 {
		t.Errorf("the largest batch has %d steps, want 256", n)
	}
	for i := range directory.MaxAuditRows / 2 {
		if _, err := s.ledger.Propose(t.Context(), command.Command{
			Organization: directory.OrganizationID(org.ID),
			Payload:      &command.Import{Steps: []command.Payload{&command.PutSCIMPath{Path: fmt.Sprint("/old/scim/", i)}}},
		}); err != nil {
			t.Fatal(err)
		}
	}
	if n := largestBatch("b"); n <= 256 {
		t.Errorf("with a half-full audit log, the largest batch has only %d steps", n)
	}
}
