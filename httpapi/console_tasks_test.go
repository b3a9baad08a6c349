package httpapi_test

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestUserPage_leadsToAttemptsWithDifferentAddress(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	nina := f.provisionNamedUser("nina.berg@acme.example", "Nina Berg")
	f.propose(&command.RecordRefusals{Rows: []directory.SignIn{
		{Method: directory.SignInProvider, Reason: "not_provisioned", Email: "nina@acme.example"},
	}})
	const rejected = "/sign-ins?outcome=refused"
	if !strings.Contains(f.openPage("/people/"+nina).body, `href="..`+rejected+`"`) {
		t.Error("the user's page does not link to the rejected sign-ins")
	}
	wantMainText(t, f.openPage(rejected), "nina@acme.example could not sign in")
}
