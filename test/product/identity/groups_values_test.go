package identity_test

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/levels"
	"domicile/oidc/oidctest"
)

func TestSignInGroups_joinedBeforeTheUpgradeAreReported(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "saml", levels.V0_19)
	revokes := false
	o.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if c.Payload.Kind() == command.KindOpenSession {
			revokes = c.RevokesAccess()
		}
		return nil
	})
	signInAgain := func() {
		t.Helper()
		advance(o.SAMLOrg, 40*time.Minute)
		ann := o.signIn("ann", "Sales,Admins")
		advance(o.SAMLOrg, 40*time.Minute)
		if wantTeams(o.SAMLOrg, ann, "Sales,Admins"); revokes {
			t.Error("a sign-in that changed nothing waited for all nodes")
		}
	}
	o.signIn("ann", "Sales,Admins")
	signInAgain()
	o.Ledger.MustApply("", &command.RaiseLevel{Level: command.Level15})
	o.signIn("ann", "Sales,Admins")
	o.wantProblem("separator", "joined")
	signInAgain()
}

func TestSignInGroups_emptyListOrObjectMeansNoGroups(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	o := newGroupOrg(t, "oidc", levels.Max)
	o.configure(`"groups":{"claim":"realm_access.roles"}`)
	for _, empty := range []any{[]any{}, object{}, object{"roles": object{}}} {
		wantTeams(o.SAMLOrg, o.signInWithClaims("ann", object{"realm_access": object{"roles": "Admins"}}), "Admins")
		wantTeams(o.SAMLOrg, o.signInWithClaims("ann", object{"realm_access": empty}))
	}
	o.wantProblem("")
}

func TestSignInGroups_emptyClaimNeedsNoValidUserinfo(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "oidc", levels.Max)
	o.signIn("ann", "Admins")
	o.oidc.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.UserinfoNoSub}})
	wantTeams(o.SAMLOrg, o.signIn("ann", []string{}...))
}
