package google

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// deleteGilAndStart starts the sync after the identity provider has deleted Gil, and readmits the account whose ID he had.
func (w *workspace) deleteGilAndStart() {
	w.Propose(&command.DeleteUser{ID: "user-gil"})
	w.Sync()
	w.Approve()
	regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("new")}, "")
}

func TestSync_givesNoRestoredUserToAnotherAccount(t *testing.T) {
	t.Parallel()
	for _, m := range allMixUps() {
		t.Run(fmt.Sprintf("%+v", m), func(t *testing.T) {
			w := m.prepare(t)
			w.deleteGilAndStart()
			w.Propose(&command.RestoreUser{ID: "user-gil"})
			w.Sync()
			w.change(unsuspend, "new")
			w.Sync()
			sync := w.wantOnlyReport()
			if m.hasLeft {
				w.wantAccount("user-gil", "new", false)
			} else {
				w.wantAccount("user-gil", "gil", true)
			}
			switch user, ok := w.State().UserByName(address("new")); {
			case ok:
				w.wantAccount(user.ID, "new", true)
			case m.hasLeft && m.colleague == "none":
				w.wantFinding(sync, "conflict", 1, address("gil"))
			default:
				t.Error("the account has no user")
			}
		})
	}
}

func TestSync_keepsARestoredUserWhoseAccountIsMissingFromTheList(t *testing.T) {
	t.Parallel()
	for name, hide := range map[string]func(*workspace){
		"omitted": func(w *workspace) {
			w.Customer.SetFault(func(*googletest.Request) googletest.Fault { return omitting("gil") })
		},
		"unreadable": func(w *workspace) { w.hideAccount("gil") },
	} {
		t.Run(name, func(t *testing.T) {
			w := mixUp{colleague: "none"}.prepare(t)
			w.deleteGilAndStart()
			w.Propose(&command.RestoreUser{ID: "user-gil"})
			hide(w)
			w.Sync()
			w.Customer.SetFault(nil)
			w.Sync()
			w.wantAccount("user-gil", "gil", true)
			w.wantState("active", "new")
		})
	}
}

func TestSync_keepsARestoredUserWhoHasTheIDOfADeletedAccount(t *testing.T) {
	w := mixUp{colleague: "none"}.prepare(t)
	w.deleteGilAndStart()
	w.change(remove, "new")
	w.Propose(&command.RestoreUser{ID: "user-gil"})
	w.Sync()
	w.wantAccount("user-gil", "gil", true)
}

func TestSignIn_givesARestoredUserToNoOtherAccountBeforeARun(t *testing.T) {
	w := mixUp{colleague: "none"}.prepare(t)
	w.deleteGilAndStart()
	w.Propose(&command.RestoreUser{ID: "user-gil"})
	w.wantRefused("new", oidc.ReasonLinkConflict)
	w.Sync()
	w.signIn("new")
	w.signIn("gil")
	w.wantAccount("user-gil", "gil", true)
}

func TestSync_correctsAnExternalIDThatChangedWhileItWasDisconnected(t *testing.T) {
	w := mixUp{colleague: "provisioned"}.prepare(t)
	w.Approve()
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
	w.giveGilTheNewID(true)
	w.change(suspend, "gil")
	w.Start(true)
	w.wantAccount("user-gil", "gil", false)
	w.wantAccount("user-new", "new", true)
}

func TestSync_keepsOutAUserWhoWasDeletedWithAColleaguesID(t *testing.T) {
	w := mixUp{colleague: "provisioned"}.prepare(t)
	w.Approve()
	user := w.detach("gil")
	w.giveGilTheNewID(true)
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, user)
	w.Sync()
	w.wantState("missing", "gil")
	w.wantAccount("user-new", "new", true)
}

func TestSync_givesARenamedUserWhoWasRestoredAfterADeletionToItsLinkedAccount(t *testing.T) {
	w := mixUp{colleague: "none"}.prepare(t)
	w.deleteGilAndStart()
	w.change(rename, "gil")
	w.Propose(&command.RestoreUser{ID: "user-gil"})
	w.Sync()
	w.wantAccount("user-gil", "gil", true)
	w.signIn("renamed")
}
