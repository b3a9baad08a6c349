package identity_test

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/seal"
	"domicile/oidc/match"
	"domicile/test/product/regiontest"
)

// newUpgradedGroupOrg returns an organization in which Ann signed in with one group on v0.19, which kept no history of the claim.
// It also returns Ann's user.
func newUpgradedGroupOrg(t *testing.T, groupName string) (*groupOrg, string) {
	t.Helper()
	env := regiontest.NewEnvWithLedger(t, fsmtest.New(t, regiontest.Identity, levels.V0_19), false)
	tn := env.AddTenant("acme", "acme.example")
	tn.Settings.JustInTime, tn.Settings.Groups = true, directory.GroupClaim{Name: "groups", TTL: 3600}
	tn.PutConnection(true)
	const ann, address = "user-ann", "ann@acme.example"
	tn.Propose(&command.CreateUser{ID: ann, Source: directory.SourceJIT, UserFields: command.UserFields{
		Active: true, UserName: address, UserNameKey: address, ExternalID: "ann", Emails: []string{address}, Attributes: "{}",
	}})
	c, _ := env.Ledger.FSM.View().Connection(tn.Connection)
	group, _ := match.SignInGroup(c, groupName)
	tn.Propose(&command.OpenSession{
		ID: directory.SessionID(seal.NewID()), Hash: seal.HashToken(seal.NewID()), User: ann,
		Connection: c.ID, ConnectionVersion: c.Version, Transaction: seal.HashToken(seal.NewID()),
		TransactionExpiry: directory.Time(env.Ledger.Now().UnixMicro()) + 60e6, Lifetime: 60e6, Issuer: c.Issuer, Subject: "ann",
		GroupStatus: directory.GroupsChanged, Groups: []command.SignInGroup{group},
	})
	env.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})

	o := &groupOrg{oidc: tn, protocol: "oidc", claim: "groups", SAMLOrg: &regiontest.SAMLOrg{
		AdminEnv: &regiontest.AdminEnv{Env: env}, ID: tn.ID, Slug: tn.Slug, Path: regiontest.OrganizationsPath + "/" + string(tn.ID),
	}}
	o.Call("GET", "/connections/"+string(c.ID), "", &o.Connection)
	wantTeams(o.SAMLOrg, ann, groupName)
	return o, ann
}

func TestSignInGroups_membershipsFromBeforeTheUpgradeShowThatTheClaimHasArrived(t *testing.T) {
	t.Parallel()
	o, ann := newUpgradedGroupOrg(t, "Admins")
	o.Call("PUT", "/teams/"+o.access(ann).Teams[0].ID+"/members/"+ann, `{"role":"administrator","override":true}`, nil)
	o.signIn("ann")
	wantTeams(o.SAMLOrg, ann)
	o.wantProblem("")
	o.wantRoleAfterSignIn("member")
}

func TestSignInGroups_joinedBeforeTheUpgradeAreReported(t *testing.T) {
	t.Parallel()
	o, ann := newUpgradedGroupOrg(t, "Sales,Admins")
	o.signIn("ann", "Sales,Admins")
	o.wantProblem("separator", "joined")

	o.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if c.Payload.Kind() == command.KindOpenSession && c.RevokesAccess() {
			t.Error("a sign-in that changed nothing waited for all nodes")
		}
		return nil
	})
	advance(o.SAMLOrg, 40*time.Minute)
	o.signIn("ann", "Sales,Admins")
	advance(o.SAMLOrg, 40*time.Minute)
	wantTeams(o.SAMLOrg, ann, "Sales,Admins")
}
