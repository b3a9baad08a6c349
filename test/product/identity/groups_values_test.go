package identity_test

import (
	"testing"

	"domicile/oidc/oidctest"
)

func TestSignInGroups_emptyListOrObjectMeansNoGroups(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	o := newGroupOrg(t, "oidc")
	o.configure(`"groups":{"claim":"realm_access.roles"}`)
	for _, empty := range []any{[]any{}, object{}, object{"roles": object{}}} {
		wantTeams(o.SAMLOrg, o.signInWithClaims("ann", object{"realm_access": object{"roles": "Admins"}}), "Admins")
		wantTeams(o.SAMLOrg, o.signInWithClaims("ann", object{"realm_access": empty}))
	}
	o.wantProblem("")
}

func TestSignInGroups_emptyClaimNeedsNoValidUserinfo(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "oidc")
	o.signIn("ann", "Admins")
	o.oidc.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.UserinfoNoSub}})
	wantTeams(o.SAMLOrg, o.signIn("ann", []string{}...))
}
