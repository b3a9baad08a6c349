package google

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

// mixUp is an organization before its first run, in which Gil is linked to his own account, but has the externalId of the account "new".
type mixUp struct {
	hasLeft   bool   // Gil is inactive
	converted bool   // an owner has converted Gil to an invited user
	colleague string // the user of the account "new": "none", "invited", "provisioned", or "unlinked" if provisioned without a sign-in
	suspended bool   // the account "new" is suspended during the first run
}

func allMixUps() (all []mixUp) {
	for _, colleague := range []string{"none", "invited", "provisioned", "unlinked"} {
		for i := range 8 {
			all = append(all, mixUp{hasLeft: i&1 != 0, converted: i&2 != 0, colleague: colleague, suspended: i&4 != 0})
		}
	}
	return all
}

func (m mixUp) prepare(t *testing.T) *workspace {
	w := newWorkspace(t, "gil", "new")
	w.addUser(directory.SourceSCIM, "gil", id("gil"))
	w.signIn("gil")
	switch m.colleague {
	case "invited":
		w.addUser(directory.SourceInvited, "new", "")
		w.signIn("new")
	case "unlinked":
		w.addUser(directory.SourceSCIM, "new", id("new"))
	case "provisioned":
		w.addUser(directory.SourceSCIM, "new", id("new"))
		w.signIn("new")
	}
	w.giveGilTheNewID(!m.hasLeft)
	if m.converted {
		regiontest.MustRunAsOwner(w.Tenant, do.ConvertUsers, api.UserConversion{IDs: []string{"user-gil"}, To: "invited"}, "")
	}
	w.change(func(u *googletest.User) { u.Suspended = m.suspended }, "new")
	w.Connect()
	w.Select(true)
	w.Sync()
	return w
}

// failChanges fails the changes of a user. Without a user, it fails all SCIM requests.
func (w *workspace) failChanges(user directory.ResourceID, err error) {
	w.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if change, ok := c.Payload.(*command.ReplaceUser); ok && change.ID == user || user == "" && c.Note != nil {
			return err
		}
		return nil
	})
}

func TestSync_givesNoUserToAnotherAccountAfterFailedWrites(t *testing.T) {
	t.Parallel()
	stale := directory.Errorf(directory.KindStale, "", "the user has changed")
	for name, failure := range map[string]struct {
		user directory.ResourceID
		err  error
	}{
		"no failure":            {},
		"Gil changes":           {"user-gil", stale},
		"the colleague changes": {"user-new", stale},
		"the leader fails":      {"", directory.Errorf(directory.KindUnavailable, "", "there is no leader")},
	} {
		for _, m := range allMixUps() {
			t.Run(fmt.Sprintf("%s/%+v", name, m), func(t *testing.T) {
				w := m.prepare(t)
				w.failChanges(failure.user, failure.err)
				w.Approve()
				w.Ledger.SetBeforeApplyHook(nil)
				w.Sync()
				if m.colleague != "none" {
					w.wantAccount("user-new", "new", !m.suspended)
				}
				w.change(unsuspend, "new")
				w.Sync()
				w.wantOnlyReport()
				if m.hasLeft && m.colleague == "none" { // A leaver keeps both accounts out.
					w.wantAccount("user-gil", "new", false)
					if user, ok := w.State().UserByName(address("new")); ok {
						t.Errorf("the leaver's externalId got the user %s", user.ID)
					}
					return
				}
				w.wantAccount("user-gil", "gil", !m.hasLeft)
				w.wantState("active", "new")
			})
		}
	}
}

func TestSync_reportsASuspensionThatWaitsForACorrection(t *testing.T) {
	w := mixUp{colleague: "invited", suspended: true}.prepare(t)
	w.hire("ann")
	w.signIn("ann")
	w.change(suspend, "ann")
	w.failChanges("user-gil", directory.Errorf(directory.KindTooLarge, "", "the user would be too large"))
	w.Approve()
	sync := w.wantOnlyReport()
	w.wantFinding(sync, "conflict", 1, address("gil"))
	w.wantFinding(sync, directory.FoundSuspended.String(), 1, address("new"))
	w.wantAccount(w.user("ann").ID, "ann", false)
}

func TestReadmit_waitsUntilAColleagueHasGivenUpTheID(t *testing.T) {
	w := mixUp{colleague: "invited"}.prepare(t)
	w.Propose(&command.ReplaceUser{ID: "user-new", UserFields: regiontest.NewUserFields(address("new"), false, address("new"))})
	readmission := api.GoogleReadmission{Email: address("new")}
	_, err := regiontest.RunAs(w.Tenant, api.Owner, do.ReadmitGoogleUser, readmission, "")
	wantError(t, err, address("gil"))
	w.Sync()
	w.Approve()
	regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, readmission, "")
	w.Sync()
	w.wantAccount("user-gil", "gil", true)
	w.wantAccount("user-new", "new", true)
}

func TestReadmit_givesALeaversUserToAnotherAccountOnlyIfTheLinkedOneIsDeleted(t *testing.T) {
	w := mixUp{hasLeft: true, colleague: "none"}.prepare(t)
	w.Approve()
	readmission := api.GoogleReadmission{Email: address("new")}
	_, err := regiontest.RunAs(w.Tenant, api.Owner, do.ReadmitGoogleUser, readmission, "")
	wantError(t, err, address("gil"))
	w.change(remove, "gil")
	regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, readmission, "")
	w.Sync()
	w.wantAccount("user-gil", "new", false) // The externalId changed as Gil left, so an owner must say that the account is his.
	w.answer("user-gil", directory.HoldSamePerson)
	w.wantAccount("user-gil", "new", true)
}

func TestReadmit_tellsTwoLeaversWithOneIDApart(t *testing.T) {
	t.Parallel()
	for _, colleague := range []string{"provisioned", "unlinked"} {
		t.Run(colleague, func(t *testing.T) {
			w := mixUp{hasLeft: true, colleague: colleague}.prepare(t)
			w.replaceUser("user-new", "new", address("new"), false)
			w.replaceUser("user-gil", "new", address("gil.left"), false)
			w.change(remove, "gil")
			w.Sync()
			w.Approve()
			regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("new")}, "")
			w.Sync()
			w.wantAccount("user-gil", "gil", false)
			w.wantAccount("user-new", "new", true)
		})
	}
}

func TestSync_keepsAUserWhoHasTheIDOfADeletedAccount(t *testing.T) {
	w := mixUp{colleague: "provisioned"}.prepare(t)
	w.replaceUser("user-new", "new", address("new"), false)
	w.change(remove, "new")
	w.hideAccount("gil")
	w.Sync()
	w.Approve()
	w.Customer.SetFault(nil)
	w.Sync()
	w.wantAccount("user-gil", "gil", true)
}

func TestSync_repeatsASkippedCorrectionBeforeASuspension(t *testing.T) {
	w := mixUp{hasLeft: true, colleague: "invited", suspended: true}.prepare(t)
	w.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if _, ok := c.Payload.(*command.ReplaceUser); ok {
			w.Ledger.SetBeforeApplyHook(nil)
			w.replaceUser("user-gil", "new", address("gil.left"), false)
		}
		return nil
	})
	w.Approve()
	w.wantAccount("user-new", "new", false)
}

func TestSync_followsARetiredLinkToAnExistingAccount(t *testing.T) {
	t.Parallel()
	for _, m := range []mixUp{{colleague: "none"}, {colleague: "none", converted: true}, {colleague: "provisioned"}} {
		t.Run(fmt.Sprintf("%+v", m), func(t *testing.T) {
			w := m.prepare(t)
			w.recreateConnection()
			w.Approve()
			w.wantAccount("user-gil", "gil", true)
			w.wantState("active", "new")
		})
	}
}

func TestSync_ignoresARetiredLinkToADeletedAccount(t *testing.T) {
	w := mixUp{colleague: "none"}.prepare(t)
	w.change(remove, "gil")
	w.recreateConnection()
	w.Approve()
	w.wantAccount("user-gil", "new", true)
}

func TestReadmit_respectsALeaversRetiredLink(t *testing.T) {
	w := mixUp{hasLeft: true, colleague: "none"}.prepare(t)
	w.Approve()
	w.recreateConnection()
	_, err := regiontest.RunAs(w.Tenant, api.Owner, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("new")}, "")
	wantError(t, err, address("gil"))
}

func (w *workspace) recreateConnection() {
	w.Propose(&command.DeleteConnection{ID: w.Connection})
	w.PutGoogleConnection("client-acme", "client secret")
	w.Sync()
}

func TestSync_correctsARestoredExternalIDThatIsManagedByNow(t *testing.T) {
	w := mixUp{colleague: "provisioned"}.prepare(t)
	w.Approve()
	w.detach("gil")
	w.giveGilTheNewID(true)
	w.change(suspend, "gil")
	w.Sync()
	w.wantAccount("user-gil", "gil", false)
	w.wantAccount("user-new", "new", true)
}

func TestSync_doesNotReactivateAUserWhoWasDeactivatedWithAColleaguesID(t *testing.T) {
	w := mixUp{colleague: "provisioned"}.prepare(t)
	w.Approve()
	w.detach("gil")
	w.giveGilTheNewID(true)
	w.giveGilTheNewID(false)
	w.Sync()
	w.wantAccount("user-gil", "new", false)
	w.wantAccount("user-new", "new", true)
}
