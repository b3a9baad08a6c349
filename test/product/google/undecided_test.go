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

func TestSync_leavesARenamedUserOfAnEarlierTakeoverToAnOwner(t *testing.T) {
	t.Parallel()
	addSecondUser := func(w *workspace) {
		w.addUser(directory.SourceSCIM, "second", id("gil"))
		w.markManaged("gil")
	}
	keepOut := func(w *workspace) {
		addSecondUser(w)
		w.Propose(&command.DeleteUser{ID: "user-second"})
	}
	for name, prepare := range map[string]func(*workspace){
		"no other user": func(*workspace) {},
		"second user":   addSecondUser,
		"kept out":      keepOut,
		"readmitted": func(w *workspace) {
			keepOut(w)
			regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("gil")}, "")
		},
		"kept out with the user's address": func(w *workspace) {
			keepOut(w)
			w.change(func(u *googletest.User) { u.Email = address("new") }, "gil")
			w.wantRefused("new", oidc.ReasonLinkConflict)
		},
	} {
		for _, suspended := range []string{"new", "gil"} {
			t.Run(name+"/"+suspended+" is suspended", func(t *testing.T) {
				w := mixUp{colleague: "none"}.prepare(t)
				w.takeOverWithoutMark()
				w.change(rename, "new")
				prepare(w)
				w.Sync()
				w.Approve()
				sync := w.Sync()
				w.wantAccount("user-gil", "new", true)
				w.wantFinding(sync, "conflict", 1, address("new"))
				w.wantFinding(sync, "unknown_to_google", 0)
				w.wantRefused("renamed", oidc.ReasonLinkConflict)

				w.change(suspend, suspended)
				w.Sync()
				w.change(unsuspend, suspended)
				w.Sync()
				w.wantAccount("user-gil", "new", false)

				regiontest.MustRunAsOwner(w.Tenant, do.DeleteLinks, api.None{}, "user-gil")
				w.Sync()
				w.wantAccount("user-gil", "new", true)
				w.signIn("renamed")
			})
		}
	}
}

// newUndecidedWorkspace returns a workspace in which Gil has a managed ID, as after a restore, and his own account is renamed.
func newUndecidedWorkspace(t *testing.T) *workspace {
	w := mixUp{colleague: "none"}.prepare(t)
	w.markManaged("new")
	w.change(rename, "gil")
	w.Sync()
	w.Approve()
	return w
}

func TestSync_givesAnUndecidedUserToItsLinkedAccountOnceItIsConverted(t *testing.T) {
	w := newUndecidedWorkspace(t)
	w.wantFinding(w.Sync(), "conflict", 1, address("gil"))
	w.wantState("missing", "gil")
	w.wantRefused("new", oidc.ReasonLinkConflict)
	w.wantRefused("renamed", oidc.ReasonLinkConflict)
	regiontest.MustRunAsOwner(w.Tenant, do.ConvertUsers, api.UserConversion{IDs: []string{"user-gil"}, To: "invited"}, "")
	w.Sync()
	w.wantAccount("user-gil", "gil", true)
	w.signIn("renamed")
}

func TestSync_letsNoChangeAtGoogleDecideForAnOwner(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*workspace){
		"the linked account is deleted": func(w *workspace) { w.change(remove, "gil") },
		"the other account is deleted":  func(w *workspace) { w.change(remove, "new") },
		"the linked account is suspended and deleted": func(w *workspace) {
			w.change(suspend, "gil")
			w.Sync()
			w.change(remove, "gil")
		},
		"the other account gets the deleted one's address": func(w *workspace) {
			w.change(remove, "gil")
			w.change(func(u *googletest.User) { u.Email = address("gil") }, "new")
			w.wantRefused("gil", oidc.ReasonLinkConflict)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newUndecidedWorkspace(t)
			change(w)
			w.Sync()
			w.wantFinding(w.Sync(), "conflict", 1, address("gil"))
			w.wantAccount("user-gil", "new", false)
		})
	}
}

func TestSignIn_givesAnUndecidedUserOnlyToItsLinkedAccountAfterADisconnection(t *testing.T) {
	w := newUndecidedWorkspace(t)
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
	w.wantRefused("new", oidc.ReasonLinkConflict)
	w.signIn("renamed")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteLinks, api.None{}, "user-gil")
	w.signIn("new")
}

func TestSignIn_keepsTheLinkOfAnUndecidedUserAlthoughItsAccountHasASecondUser(t *testing.T) {
	w := newUndecidedWorkspace(t)
	w.addUser(directory.SourceSCIM, "renamed", id("gil"))
	w.wantRefused("renamed", oidc.ReasonLinkConflict)
	w.wantRefused("new", oidc.ReasonLinkConflict)
	w.wantFinding(w.Sync(), "conflict", 1, address("gil"))
}
