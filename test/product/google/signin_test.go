package google

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

func (w *workspace) wantRefused(name string, reason oidc.Reason) {
	w.t.Helper()
	b := w.NewBrowser()
	w.WantRefusal(b, w.SignIn(b, address(name)), reason)
}

// newRenamedLeaver returns a workspace in which only the sync knows that the account ann.lee is that of a removed user.
func newRenamedLeaver(t *testing.T, erase bool) *workspace {
	w := newWorkspace(t, "ann")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: erase}, string(w.addUser(directory.SourceJIT, "ann", "")))
	w.Start(true)
	w.change(func(u *googletest.User) { u.Email = address("ann.lee") }, "ann")
	return w
}

func TestSignIn_refusesAKeptOutAccountUntilItIsReadmitted(t *testing.T) {
	for name, erase := range map[string]bool{"deleted": false, "erased": true} {
		t.Run(name, func(t *testing.T) {
			w := newRenamedLeaver(t, erase)
			w.wantRefused("ann.lee", oidc.ReasonInactive)
			w.wantState("missing", "ann")
			regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("ann.lee")}, "")
			w.signIn("ann.lee")
		})
	}
}

func TestSignIn_refusesAKeptOutAccountAfterADisconnectionUntilItIsInvited(t *testing.T) {
	w := newRenamedLeaver(t, false)
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
	w.wantRefused("ann.lee", oidc.ReasonInactive)
	regiontest.MustRunAsOwner(w.Tenant, do.InviteUser, api.NewUser{Email: address("ann.lee")}, "")
	w.signIn("ann.lee")
}

func TestSignIn_matchesNoAliasForAKeptOutAccount(t *testing.T) {
	w := newRenamedLeaver(t, false)
	w.Propose(&command.CreateUser{
		ID: "bob", Source: directory.SourceSCIM, UserFields: regiontest.NewUserFields(address("bob"), true, address("bob"), address("ann.lee")),
	})
	w.wantRefused("ann.lee", oidc.ReasonInactive)
}

func TestSignIn_refusesAnErasedLeaverBeforeARunFindsTheAccount(t *testing.T) {
	for name, isConnected := range map[string]bool{"erased before the consent": false, "erased while connected": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			if isConnected {
				w.Start(true)
			}
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: true}, string(w.addUser(directory.SourceJIT, "ann", "")))
			if !isConnected {
				w.Start(true)
			}
			w.hire("ann")
			w.wantRefused("ann", oidc.ReasonInactive)
		})
	}
}

func TestSignIn_holdsAnErasedUsersAccountWithoutASync(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.signIn("ann")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: true}, string(w.user("ann").ID))
	w.wantRefused("ann", oidc.ReasonHeld)
}
