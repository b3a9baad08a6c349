package identity_test

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestSignInGroups_absentClaimMeansUnknownUntilTheUpgradeEnds(t *testing.T) {
	t.Parallel()
	o := newGroupOrg(t, "saml", levels.V0_19)
	ann := o.overrideAnn("member", "")
	o.signIn("ann")
	wantTeams(o.SAMLOrg, ann, "Admins")
	wantTeams(o.SAMLOrg, o.signIn("bob", "Sales,IT"), "Sales,IT")
	o.wantProblem("missing", "missing")
	connection, _ := o.State().Connection(o.oidc.Connection)
	if h := connection.GroupHistory; h.Arrival != directory.ClaimUnrecorded || h.Reported != nil {
		t.Errorf("the ledger stored what older nodes cannot read: %+v", h)
	}

	o.Ledger.MustApply("", &command.RaiseLevel{Level: command.Level15})
	o.signIn("ann") // the memberships show that the claim has arrived
	wantTeams(o.SAMLOrg, ann)
	o.wantProblem("missing", "missing")
	o.wantRoleAfterSignIn("administrator")
}
