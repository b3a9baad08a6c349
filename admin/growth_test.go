package admin_test

import (
	"strings"
	"testing"

	"domicile/admin"
	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestGrowth_refusesInvitationsAndImports(t *testing.T) {
	h := newHarness(t)
	call := apitest.AsOperator(h.CreateOrganization(t, "acme"))
	deps := apitest.NewDeps(t, h.Harness)
	deps.RefusesGrowth = func() bool { return true }
	full, err := admin.New(deps)
	if err != nil {
		t.Fatal(err)
	}
	before := h.Ledger.FSM.View().Seq()
	for _, message := range []string{
		apitest.WantRejected(t, full, api.Do.InviteUser, call, directory.KindUnavailable, "", api.NewUser{Email: "ann@acme.example"}),
		apitest.WantRejected(t, full, api.Do.ImportPart, apitest.AsOperator(), directory.KindUnavailable, "",
			api.ImportPart{Organization: api.ImportOrganization{KnownAs: "acme"}}),
	} {
		if !strings.Contains(message, "low on memory") {
			t.Errorf("the error is %q", message)
		}
	}
	if h.Ledger.FSM.View().Seq() != before {
		t.Error("a refused request wrote to the ledger")
	}
}
