package admin_test

import (
	"strings"
	"testing"

	"domicile/admin"
	"domicile/admin/apitest"
	"domicile/admin/importer"
	"domicile/internal/api"
)

func TestImport_addsSCIMTokenAfterRepairOfTime(t *testing.T) {
	h := newHarness(t)
	h.CreateOrganization(t, "acme")
	h.Ledger.JumpAndRepair()
	deps := apitest.NewDeps(t, h.Harness)
	deps.Resources = struct{ importer.Resources }{} // The import has no users or groups to parse.
	service, err := admin.New(deps)
	if err != nil {
		t.Fatal(err)
	}
	out, err := api.Run(t.Context(), service, api.Do.ImportPart, apitest.AsOperator(), api.ImportPart{
		Organization: api.ImportOrganization{KnownAs: "acme"}, SCIM: &api.ImportSCIM{TokenSHA256: strings.Repeat("ab", 32)},
	})
	if err != nil || out.SCIM.Outcome != api.ImportCreated {
		t.Errorf("outcome %+v: %v", out.SCIM, err)
	}
}
