package google

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// newRecreatedWorkspace returns a workspace in which a run has given Gil's user to the account "new", because his linked one was deleted.
func newRecreatedWorkspace(t *testing.T) *workspace {
	w := mixUp{colleague: "none"}.prepare(t)
	w.change(remove, "gil")
	w.Sync()
	w.Approve()
	return w
}

func rename(u *googletest.User)   { u.Email = address("renamed") }
func undelete(u *googletest.User) { u.Deleted = false }

func (w *workspace) markManaged(account string) {
	w.Propose(&command.BeginGoogleRun{Marks: []command.GoogleMark{{Key: w.State().GoogleAccount(id(account)).Key}}})
}

// takeOverWithoutMark gives Gil's user to the account "new" without recording the takeover.
func (w *workspace) takeOverWithoutMark() {
	w.replaceUser("user-gil", "new", address("new"), true)
	w.markManaged("new")
}

func TestSync_followsARenamedAccountAlthoughItsPredecessorIsRestored(t *testing.T) {
	w := newRecreatedWorkspace(t)
	w.change(undelete, "gil")
	w.change(rename, "new")
	w.change(suspend, "new")
	w.Sync()
	w.wantAccount("user-gil", "new", false)
	w.change(unsuspend, "new")
	w.Sync()
	w.wantAccount("user-gil", "new", true)
}

func TestSignIn_admitsARecreatedAccountThatWasRenamedSinceTheLastRun(t *testing.T) {
	w := newRecreatedWorkspace(t)
	w.change(rename, "new")
	w.signIn("renamed")
	if link, ok := w.State().Link(w.Connection, directory.GoogleIssuer, id("new")); !ok || link.User != "user-gil" {
		t.Errorf("the account has the link %+v", link)
	}
}

func TestSync_keepsAUserWhomAnEarlierReleaseTookOverInSpiteOfALink(t *testing.T) {
	w := mixUp{colleague: "none"}.prepare(t)
	w.takeOverWithoutMark()
	w.Sync()
	w.Approve()
	w.change(rename, "new")
	w.Sync()
	w.wantAccount("user-gil", "new", true)
}

func TestSync_reactivatesARenamedRecreatedAccountsUserInsteadOfItsDuplicate(t *testing.T) {
	w := newRecreatedWorkspace(t)
	w.replaceUser(w.addUser(directory.SourceSCIM, "duplicate", ""), "new", address("duplicate"), false)
	w.change(suspend, "new")
	w.Sync()
	w.change(rename, "new")
	w.change(unsuspend, "new")
	w.Sync()
	w.wantAccount("user-gil", "new", true)
	w.wantAccount("user-duplicate", "new", false)
}

func TestSignIn_refusesTheRestoredPredecessorOfARecreatedAccount(t *testing.T) {
	w := newRecreatedWorkspace(t)
	w.change(undelete, "gil")
	w.wantRefused("gil", oidc.ReasonLinkConflict)
	w.Sync()
	w.signIn("gil")
	w.signIn("new")
	w.wantAccount("user-gil", "new", true)
}

func TestSignIn_refusesARestoredPredecessorThatHasTheUsersAddress(t *testing.T) {
	w := newRecreatedWorkspace(t)
	w.change(rename, "new")
	w.change(func(u *googletest.User) { u.Deleted, u.Email = false, address("new") }, "gil")
	w.wantRefused("new", oidc.ReasonLinkConflict)
}

func TestSignIn_refusesAKeptOutAccountWhoseFormerUserWasTakenOver(t *testing.T) {
	w := newRecreatedWorkspace(t)
	w.change(undelete, "gil")
	w.Sync()
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, w.detach("gil"))
	w.wantFinding(w.Sync(), "kept_out", 1)
	w.wantRefused("gil", oidc.ReasonLinkConflict)
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
	w.wantRefused("gil", oidc.ReasonLinkConflict)
	w.signIn("new")
}

func TestSignIn_refusesTheLinkedAccountOfAUserWhomAnEarlierReleaseTookOver(t *testing.T) {
	for name, retire := range map[string]bool{"current link": false, "retired link": true} {
		t.Run(name, func(t *testing.T) {
			w := mixUp{colleague: "none"}.prepare(t)
			if retire {
				w.recreateConnection()
			}
			w.takeOverWithoutMark()
			w.wantRefused("gil", oidc.ReasonLinkConflict)
			w.signIn("new")
		})
	}
}

func TestLinkCheck_listsTheFormerAccountOfARecreatedOnesUser(t *testing.T) {
	w := newRecreatedWorkspace(t)
	links := regiontest.MustRunAsOwner(w.Tenant, do.ListSuspectLinks, api.Paging{}, "").Links
	if len(links) != 1 || links[0].Subject != id("gil") || !strings.HasPrefix(links[0].Repair, "domicile link delete ") {
		t.Errorf("the suspect links are %+v", links)
	}
	w.signIn("new")
	if links := regiontest.MustRunAsOwner(w.Tenant, do.ListSuspectLinks, api.Paging{}, "").Links; len(links) > 0 {
		t.Errorf("after the new account's sign-in, the suspect links are %+v", links)
	}
}
