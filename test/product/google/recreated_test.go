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

func (w *workspace) giveGilTheNewID(active bool) {
	fields := regiontest.NewUserFields(address("gil"), active, address("gil"))
	fields.ExternalID = id("new")
	fields.Attributes = fmt.Sprintf(`{"active":%t,"emails":[{"value":%q}],"externalId":%q,"userName":%[2]q}`,
		fields.Active, fields.UserName, fields.ExternalID)
	w.Propose(&command.ReplaceUser{ID: "user-gil", UserFields: fields})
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
