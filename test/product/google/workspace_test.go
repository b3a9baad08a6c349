package google

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

var do = api.Do

// workspace is a GoogleEnv whose Google IDs and addresses follow from short names.
type workspace struct {
	*regiontest.GoogleEnv
	t *testing.T
}

func newWorkspace(t *testing.T, names ...string) *workspace {
	t.Parallel()
	w := &workspace{regiontest.NewGoogleEnv(t), t}
	w.hire(names...)
	return w
}

func numbered(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("u%03d", i))
	}
	return names
}

func id(name string) string { return "g-" + name }

func address(name string) string { return name + "@acme.example" }

func (w *workspace) hire(names ...string) {
	for _, name := range names {
		w.Customer.PutUser(googletest.User{ID: id(name), Email: address(name), GivenName: name, FamilyName: "Lee"})
	}
}

func (w *workspace) change(change func(*googletest.User), names ...string) {
	for _, name := range names {
		w.Customer.UpdateUser(id(name), change)
	}
}

func suspend(u *googletest.User)   { u.Suspended = true }
func unsuspend(u *googletest.User) { u.Suspended = false }
func remove(u *googletest.User)    { u.Deleted = true }

func (w *workspace) putGroup(name string, members ...string) {
	g := googletest.Group{ID: id(name), Name: name, Email: address(name)}
	for _, member := range members {
		g.Members = append(g.Members, id(member))
	}
	w.Customer.PutGroup(g)
}

func (w *workspace) failAt(method string, fault googletest.Fault) {
	w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
		if strings.HasPrefix(r.Method, method) {
			return fault
		}
		return googletest.Fault{}
	})
}

// failAfterUsers makes Google list only the first users, and fail on the next page.
func (w *workspace) failAfterUsers(count int) {
	w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
		if r.Page > 0 {
			return googletest.Down
		}
		return googletest.Fault{PageSize: count}
	})
}

// user returns the user with a person's Google ID, or nil.
func (w *workspace) user(name string) *directory.User {
	for user := range w.State().UsersByExternalID(id(name)) {
		return user
	}
	return nil
}

func (w *workspace) wantState(want string, names ...string) {
	w.t.Helper()
	for _, name := range names {
		got := "missing"
		if user := w.user(name); user != nil {
			got = map[bool]string{true: "active", false: "inactive"}[user.Active]
		}
		if got != want {
			w.t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
}

func (w *workspace) group(name string) *directory.Group {
	for g := range w.State().GroupsByExternalID(id(name)) {
		return g
	}
	return nil
}

func (w *workspace) wantMembers(group string, want ...string) {
	w.t.Helper()
	g, o := w.group(group), w.State()
	if g == nil {
		w.t.Fatalf("the group %s is missing", group)
	}
	var got []string
	for number := range o.MembersOf(g.Number) {
		user, _ := o.UserByNumber(number)
		got = append(got, strings.TrimPrefix(user.ExternalID, "g-"))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.t.Errorf("%s has the members %v, want %v", group, got, want)
	}
}

func (w *workspace) wantFinding(sync api.GoogleSync, kind string, count int, names ...string) {
	w.t.Helper()
	var got api.GoogleFinding
	if i := slices.IndexFunc(sync.Findings, func(f api.GoogleFinding) bool { return f.Kind == kind }); i >= 0 {
		got = sync.Findings[i]
	}
	if got.Count != count {
		w.t.Errorf("%d findings of the kind %s, want %d: %+v", got.Count, kind, count, sync.Findings)
	}
	for _, name := range names {
		if !slices.ContainsFunc(got.Items, func(item api.GoogleFindingItem) bool { return item.Name == name }) {
			w.t.Errorf("%s is not among %+v", name, got)
		}
	}
}

func (w *workspace) wantOutcome(sync api.GoogleSync, failure string, problems ...string) {
	w.t.Helper()
	if sync.Failure != failure || !slices.Equal(sync.Problems, problems) {
		w.t.Errorf("failure %s and problems %v, want %s and %v", sync.Failure, sync.Problems, failure, problems)
	}
}

// wantEmails checks the problems that the outbox reports.
func (w *workspace) wantEmails(want ...string) {
	w.t.Helper()
	var got []string
	for m := range w.Ledger.FSM.View().Messages() {
		if m.Kind == directory.MessageGoogleSync {
			got = append(got, m.Detail)
		}
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("emails about %v, want %v", got, want)
	}
}

// wantOnlyReport runs the sync, and checks that its report is its only write.
func (w *workspace) wantOnlyReport() api.GoogleSync {
	w.t.Helper()
	before := w.LedgerSeq()
	sync := w.Sync()
	if writes := w.LedgerSeq() - before; writes != 1 {
		w.t.Errorf("the run made %d writes: %+v", writes, sync)
	}
	return sync
}

// signIn creates a just-in-time user, or links an existing one.
func (w *workspace) signIn(name string) {
	w.t.Helper()
	b := w.NewBrowser()
	w.SignIn(b, address(name))
	w.WantSignedIn(b, true)
}

// addUser adds a user that no Google account is linked to.
func (w *workspace) addUser(source directory.Source, name, externalID string) directory.ResourceID {
	fields := regiontest.NewUserFields(address(name), true, address(name))
	fields.ExternalID = externalID
	fields.Attributes = fmt.Sprintf(`{"active":true,"emails":[{"value":%q}],"externalId":%q,"title":"Engineer","userName":%[1]q}`, address(name), externalID)
	w.Propose(&command.CreateUser{ID: directory.ResourceID("user-" + name), Source: source, UserFields: fields})
	return directory.ResourceID("user-" + name)
}

// detach converts a managed user, so that an owner can change it.
func (w *workspace) detach(name string) string {
	user := string(w.user(name).ID)
	regiontest.MustRunAsOwner(w.Tenant, do.ConvertUsers, api.UserConversion{IDs: []string{user}, To: "invited"}, "")
	return user
}

func (w *workspace) deactivateAsOwner(name string) {
	patch, _ := api.NewPatch[api.UserChange](map[string]any{"active": false})
	regiontest.MustRunAsOwner(w.Tenant, do.UpdateUser, patch, w.detach(name))
}

// answer answers the question about an unconfirmed user as an owner.
func (w *workspace) answer(id directory.ResourceID, outcome directory.HoldOutcome) api.HoldAnswered {
	user, _ := w.State().User(id)
	return regiontest.MustRunAsOwner(w.Tenant, do.ResolveHold, api.HoldAnswer{Answer: string(outcome), Version: user.Version}, string(id))
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("error %v, want one with %q", err, part)
	}
}
