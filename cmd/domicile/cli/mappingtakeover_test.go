package cli

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestMappingTakeOver_movesAGroupFromSignInsOnlyAfterConfirmation(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t)
	s.runImport(0, "--organization", "acme", writeFile(t, "c.csv", samlHeader+",groups_attribute\n"+samlRow("urn:a")+",groups"))
	c := s.onlyConnection("acme")
	s.ledger.MustApply(c.Organization, &command.AddSignInGroups{
		Connection: c.ID, Created: c.Created, Claim: "groups", Groups: []command.SignInGroup{{ID: "claimed", Name: "Sales", NameKey: "sales"}},
	})
	s.run("mapping", "apply", "acme", writeFile(t, "rules.json", `{"auto":{"roles":[{"group":"Sales","role":"administrator"}]}}`), "--yes")
	s.createGroup("acme", "Sales")
	wantMapped := func(want string) {
		t.Helper()
		var access api.Access
		if s.runJSON(&access, "mapping", "get", "acme"); access.Auto.Roles[0].Group != want {
			t.Errorf("the mappings are %+v, want group %s", access.Auto.Roles, want)
		}
	}
	s.run("mapping", "take-over", "acme")
	s.assertError(2, "--yes", "mapping", "take-over", "acme", "sales")
	s.assertError(1, "no mapping refers to", "mapping", "take-over", "acme", "sales", "unknown", "--yes")
	wantMapped("claimed")
	s.run("mapping", "take-over", "acme", "sales", "--yes")
	wantMapped("id of Sales")
}

func TestMappingTakeOver_namesUnprovisionedUsersWithoutRecommendingAFlagThatItLacks(t *testing.T) {
	t.Parallel()
	var preview api.AccessPreview
	if err := json.Unmarshal([]byte(`{"collisions":[{"user_name":"joan"}]}`), &preview); err != nil {
		t.Fatal(err)
	}
	if out := fmt.Sprint(newGroupMovesTable(nil, &preview).rows); !strings.Contains(out, "joan already exists") || strings.Contains(out, "--convert") {
		t.Errorf("the preview is %s", out)
	}
}

func TestGroupConfirm_endsTheReportOfAnotherExternalID(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t, "IT")
	o, _ := s.ledgerView().OrganizationBySlug("acme")
	s.ledger.MustApply(o.Record().ID, &command.CreateGroup{
		ID: "hr", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "HR", DisplayNameKey: "hr", ExternalID: "first"},
	})
	s.ledger.MustApply(o.Record().ID, &command.UpdateGroup{ID: "hr", Fields: &command.GroupFields{DisplayName: "HR", DisplayNameKey: "hr", ExternalID: "second"}})
	if out := strings.Join(strings.Fields(s.run("group", "changed", "acme")), " "); !strings.Contains(out, "HR first second") || strings.Contains(out, "IT") {
		t.Errorf("the list is %s", out)
	}
	s.run("group", "confirm", "acme", "hr")
	s.assertError(1, "not the ID of a group that needs confirmation", "group", "confirm", "acme", "hr")
}
