package google

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// wantImport imports an owner with one person's address and another's Google account.
func (w *workspace) wantImport(want, addressOf, accountOf string) {
	w.t.Helper()
	connection := slices.Collect(w.State().Connections())[0]
	part := api.ImportPart{Organization: api.ImportOrganization{KnownAs: "acme"}, People: []api.ImportPerson{{
		Resource: fmt.Appendf(nil, `{"userName":%q,"emails":[{"value":%[1]q}]}`, address(addressOf)),
		Roles:    []string{"owner"},
		Accounts: []api.ImportAccount{{Issuer: directory.GoogleIssuer, ClientID: connection.ClientID, Subject: id(accountOf)}},
	}}}
	out, err := api.Run(w.t.Context(), w.Nodes[0].Services().Console, do.ImportPart,
		api.Call{Caller: api.Caller{Actor: "operator", Authority: api.Operator}}, part)
	if err != nil || out.People[0].Outcome != want {
		w.t.Errorf("outcome %+v: %v; want %s", out.People, err, want)
	}
}

func TestImport_bringsBackNoLeaverUnderANewAddress(t *testing.T) {
	deleteAnn := func(w *workspace, erase bool) {
		regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: erase}, w.detach("ann"))
	}
	for name, leave := range map[string]func(*workspace){
		"deactivated": func(w *workspace) { w.deactivateAsOwner("ann") },
		"deleted":     func(w *workspace) { deleteAnn(w, false) },
		"erased":      func(w *workspace) { deleteAnn(w, true) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			w.Start(true)
			leave(w)
			w.change(func(u *googletest.User) { u.Email = address("ann.lee") }, "ann")
			w.wantImport(api.ImportRefused, "ann.lee", "ann")
			w.wantRefused("ann.lee", oidc.ReasonInactive)
		})
	}
}

func TestImport_rejectsAKeptOutAccountUntilItIsReadmitted(t *testing.T) {
	w := newRenamedLeaver(t, true)
	w.wantImport(api.ImportRefused, "ann.lee", "ann")
	regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("ann.lee")}, "")
	w.wantImport(api.ImportCreated, "ann.lee", "ann")
}

func TestImport_rejectsAnErasedUsersAccountWithoutASync(t *testing.T) {
	w := newWorkspace(t, "ann")
	invited := regiontest.MustRunAsOwner(w.Tenant, do.InviteUser, api.NewUser{Email: address("ann")}, "")
	w.signIn("ann")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: true}, invited.ID)
	w.wantImport(api.ImportRefused, "ann.lee", "ann")
}

func TestImport_givesNoLeaversRoleToTheNextHolderOfTheAddress(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	w.change(remove, "ann")
	w.Sync()
	w.Customer.PutUser(googletest.User{ID: id("next"), Email: address("ann"), GivenName: "Ann", FamilyName: "Next"})
	w.Sync()
	w.wantImport(api.ImportRefused, "ann", "ann")
	w.wantImport(api.ImportRefused, "ann", "left before the sync")
	w.wantImport(api.ImportCompleted, "ann", "next")
}
