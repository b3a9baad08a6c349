package google

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

// SCIM has given Gil the ID of a new account, but the link still names the old one when the first run starts.
func TestSync_followsAnAccountThatSCIMReportedAsRecreated(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hasLeft, keepsOldAccount, isColleagues, isLinkedToColleague bool
		unavailable                                                 string                 // the account that the first runs can neither list nor get
		want                                                        []directory.ResourceID // the active users with either ID
	}{
		"active user":                {want: []directory.ResourceID{"user-gil"}},
		"old account is unavailable": {unavailable: "gil", want: []directory.ResourceID{"user-gil"}},
		"new account is unavailable": {unavailable: "new", want: []directory.ResourceID{"user-gil"}},
		"account of a colleague":     {isLinkedToColleague: true, want: []directory.ResourceID{"user-new"}},
		"leaver":                     {hasLeft: true},
		"leaver with both accounts":  {hasLeft: true, keepsOldAccount: true},
		"ID of a colleague":          {isColleagues: true, want: []directory.ResourceID{"user-new"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "gil", "new")
			w.addUser(directory.SourceSCIM, "gil", id("gil"))
			w.signIn("gil")
			if !c.keepsOldAccount {
				w.change(remove, "gil")
			}
			if c.isColleagues {
				w.addUser(directory.SourceSCIM, "new", id("new"))
			}
			if c.isLinkedToColleague {
				w.addUser(directory.SourceInvited, "new", "")
				w.signIn("new")
			}
			w.giveGilTheNewID(!c.hasLeft)
			w.hideAccount(c.unavailable)
			w.Start(true)
			w.Customer.SetFault(nil)
			w.Sync()
			var got []directory.ResourceID
			for user := range w.State().AllUsers() {
				if user.Active && (user.ExternalID == id("gil") || user.ExternalID == id("new")) {
					got = append(got, user.ID)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("the active users are %v, want %v", got, c.want)
			}
		})
	}
}

func TestSync_keepsALinkedUserFromAnotherAccountUntilGoogleConfirmsTheDeletion(t *testing.T) {
	w := newWorkspace(t, "gil", "new")
	w.addUser(directory.SourceSCIM, "gil", id("gil"))
	w.signIn("gil")
	w.giveGilTheNewID(true)
	w.hideAccount("gil")
	w.Start(true)
	if user, ok := w.State().UserByName(address("new")); ok {
		t.Errorf("the other account got the user %s", user.ID)
	}
	w.Propose(&command.DeleteUser{ID: "user-gil"})
	w.Sync()
	if user, ok := w.State().UserByName(address("new")); ok {
		t.Errorf("after the deletion of Gil, his externalId got the user %s", user.ID)
	}
}

func TestSync_keepsAnAccountWithTheColleagueWhoUsesIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		isSuspended, keepsOldAccount bool
		unavailable                  string
	}{
		"suspended at the first run":    {isSuspended: true},
		"suspended, and Gil has stayed": {isSuspended: true, keepsOldAccount: true},
		"old account is unavailable":    {unavailable: "gil"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "gil", "new")
			w.addUser(directory.SourceSCIM, "gil", id("gil"))
			w.signIn("gil")
			w.addUser(directory.SourceInvited, "new", "")
			w.signIn("new")
			w.giveGilTheNewID(true)
			if !c.keepsOldAccount {
				w.change(remove, "gil")
			}
			w.change(func(u *googletest.User) { u.Suspended = c.isSuspended }, "new")
			w.hideAccount(c.unavailable)
			w.Start(true)
			w.Customer.SetFault(nil)
			w.change(func(u *googletest.User) { u.Suspended = false }, "new")
			w.Sync()
			w.wantAccount("user-gil", "gil", c.keepsOldAccount)
			w.wantAccount("user-new", "new", true)
		})
	}
}

func TestSync_correctsSwappedExternalIDs(t *testing.T) {
	t.Parallel()
	for _, unavailable := range []string{"nobody", "gil", "new"} {
		t.Run(unavailable+" is unavailable", func(t *testing.T) {
			w := newWorkspace(t, "gil", "new")
			for _, name := range []string{"gil", "new"} {
				w.addUser(directory.SourceSCIM, name, id(name))
				w.signIn(name)
			}
			w.giveGilTheNewID(true)
			w.replaceUser("user-new", "gil", address("new"), true)
			w.change(remove, "gil")
			w.hideAccount(unavailable)
			w.Start(true)
			w.Customer.SetFault(nil)
			w.Sync()
			w.wantAccount("user-gil", "gil", false)
			w.wantAccount("user-new", "new", true)
		})
	}
}

func TestSync_followsARecreatedAccountThatIsLinkedToAnInactiveDuplicate(t *testing.T) {
	w := newWorkspace(t, "gil", "new")
	w.addUser(directory.SourceSCIM, "gil", id("gil"))
	w.signIn("gil")
	w.change(remove, "gil")
	w.addUser(directory.SourceSCIM, "new", id("new"))
	w.signIn("new")
	w.replaceUser("user-new", "new", address("new"), false)
	w.giveGilTheNewID(true)
	w.Start(true)
	w.wantAccount("user-gil", "new", true)
	w.wantAccount("user-new", "new", false)
}

func TestSync_reportsADuplicateThatHasAColleaguesAddress(t *testing.T) {
	w := newWorkspace(t, "ann", "gil")
	w.Start(true)
	w.addDuplicate("1005", "gil", address("ann"))
	w.wantFinding(w.Sync(), "conflict", 1, "1005")
}

func TestSync_reportsADuplicateThatHasASuspendedColleaguesAddress(t *testing.T) {
	for _, names := range [][]string{{"ann", "gil"}, {"gil", "ann"}} { // The order of the IDs must not matter.
		t.Run(names[0], func(t *testing.T) {
			w := newWorkspace(t, names...)
			w.Start(true)
			w.addDuplicate("1005", names[0], address(names[1]))
			w.change(suspend, names[1])
			sync := w.Sync()
			w.wantFinding(sync, "suspended_has_access", 1, "1005")
			w.wantFinding(sync, "conflict", 0)
		})
	}
}

func TestSync_countsEachDuplicateThatHoldsUpANewAccountOnce(t *testing.T) {
	w := newWorkspace(t, "gil")
	w.Start(true)
	hired := numbered(directory.MaxGoogleFindings + 20)
	for _, name := range hired {
		w.addDuplicate(name, "gil", address(name))
	}
	w.hire(hired...)
	w.wantFinding(w.Sync(), "conflict", len(hired), hired[0])
}

// addDuplicate provisions another user with an account's ID.
func (w *workspace) addDuplicate(name, account, email string) {
	fields := regiontest.NewUserFields(name, true, email)
	fields.ExternalID = id(account)
	fields.Attributes = fmt.Sprintf(`{"active":true,"emails":[{"value":%q}],"externalId":%q,"userName":%q}`, email, id(account), name)
	w.Propose(&command.CreateUser{ID: directory.ResourceID("duplicate-" + name), Source: directory.SourceSCIM, UserFields: fields})
}

func TestSync_suspendsARecreatedAccountWhoseUserHasAFormerDomain(t *testing.T) {
	w := newWorkspace(t, "gil", "new")
	w.addUser(directory.SourceSCIM, "gil", id("gil"))
	w.signIn("gil")
	w.change(remove, "gil")
	w.replaceUser("user-gil", "new", "gil@former.example", true)
	w.change(func(u *googletest.User) { u.Suspended = true }, "new")
	w.Start(true)
	w.wantAccount("user-gil", "new", false)
}

func (w *workspace) wantAccount(userID directory.ResourceID, account string, active bool) {
	w.t.Helper()
	user, ok := w.State().User(userID)
	if !ok {
		w.t.Fatalf("%s was deleted", userID)
	}
	if user.ExternalID != id(account) || user.Active != active {
		w.t.Errorf("%s has externalId %s and active %t, want %s and %t", userID, user.ExternalID, user.Active, id(account), active)
	}
}

func (w *workspace) giveGilTheNewID(active bool) {
	w.replaceUser("user-gil", "new", address("gil"), active)
}

func (w *workspace) replaceUser(user directory.ResourceID, account, email string, active bool) {
	fields := regiontest.NewUserFields(email, active, email)
	fields.ExternalID = id(account)
	fields.Attributes = fmt.Sprintf(`{"active":%t,"emails":[{"value":%q}],"externalId":%q,"userName":%[2]q}`,
		fields.Active, fields.UserName, fields.ExternalID)
	w.Propose(&command.ReplaceUser{ID: user, UserFields: fields})
}

// hideAccount omits an account from the lists, and fails the requests for it.
func (w *workspace) hideAccount(name string) {
	w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
		if r.User == id(name) {
			return googletest.Down
		}
		return googletest.Fault{Omit: func(account string) bool { return account == id(name) }}
	})
}
