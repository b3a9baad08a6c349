package google

import (
	"cmp"
	"fmt"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/internal/seal"
	"domicile/test/product/regiontest"
)

func undelete(u *googletest.User) { u.Deleted = false }

func renameTo(name string) func(*googletest.User) {
	return func(u *googletest.User) { u.Email = address(name) }
}

// userID returns the ID that addUser gives to a person's user.
func userID(name string) directory.ResourceID { return directory.ResourceID("user-" + name) }

// replaceUser changes a user as an identity provider does.
func (w *workspace) replaceUser(user directory.ResourceID, account, email string, active bool) {
	fields := regiontest.NewUserFields(email, active, email)
	fields.ExternalID = id(account)
	fields.Attributes = fmt.Sprintf(`{"active":%t,"emails":[{"value":%q}],"externalId":%q,"userName":%[2]q}`,
		fields.Active, fields.UserName, fields.ExternalID)
	w.Propose(&command.ReplaceUser{ID: user, UserFields: fields})
}

// addDuplicate provisions another user with an account's ID.
func (w *workspace) addDuplicate(name, account, email string) {
	fields := regiontest.NewUserFields(name, true, email)
	fields.ExternalID = id(account)
	fields.Attributes = fmt.Sprintf(`{"active":true,"emails":[{"value":%q}],"externalId":%q,"userName":%q}`, email, id(account), name)
	w.Propose(&command.CreateUser{ID: userID(name), Source: directory.SourceSCIM, UserFields: fields})
}

// addNamesakes adds accounts, and for each a user who has only its address. Once the sync has started, each is a question.
func (w *workspace) addNamesakes(names ...string) {
	w.hire(names...)
	for _, name := range names {
		w.addUser(directory.SourceJIT, name, "")
	}
}

// linkAsOldRelease links an account with the command that a sign-in of v0.41 sent.
func (w *workspace) linkAsOldRelease(user directory.ResourceID, account string) {
	c, _ := w.State().Connection(w.Connection)
	w.Propose(&command.OpenSession{
		ID: directory.SessionID(seal.NewID()), Hash: seal.HashToken(seal.NewID()), User: user,
		Connection: c.ID, ConnectionVersion: c.Version, Transaction: seal.HashToken(seal.NewID()),
		TransactionExpiry: directory.Time(w.Ledger.Now().UnixMicro()) + 60e6, Lifetime: 60e6, Issuer: c.Issuer, Subject: id(account),
	})
}

// hideAccount omits an account from the lists, and fails the requests for it.
func (w *workspace) hideAccount(name string) {
	w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
		if r.User == id(name) {
			return googletest.Down
		}
		return omitting(name)
	})
}

var errNoLeader = directory.Errorf(directory.KindUnavailable, "", "there is no leader")

// failChanges fails the changes of a user. Without a user, it fails all SCIM requests.
func (w *workspace) failChanges(user directory.ResourceID, err error) {
	w.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if change, ok := c.Payload.(*command.ReplaceUser); ok && change.ID == user || user == "" && c.Note != nil {
			return err
		}
		return nil
	})
}

func (w *workspace) recreateConnection() {
	w.Propose(&command.DeleteConnection{ID: w.Connection})
	w.PutGoogleConnection("client-acme", "client secret")
}

func (w *workspace) disconnect() {
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
}

func (w *workspace) readmit(name string) {
	w.t.Helper()
	regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address(name)}, "")
}

func (w *workspace) giveRole(user directory.ResourceID, role directory.RoleID) {
	w.Propose(&command.ChangeGrants{Put: []command.Grant{{User: user, Role: role}}})
}

// trySignIn signs in with an address, and returns the user's ID or the reason for the refusal.
func (w *workspace) trySignIn(name string) string {
	w.t.Helper()
	b := w.NewBrowser()
	w.SignIn(b, address(name))
	reason, _ := w.Logs.LastEntry("sign-in refused")["reason"].(string)
	return cmp.Or(string(w.SessionUserID(b)), reason)
}

// wantSignIn checks a user's ID or an oidc.Reason.
func (w *workspace) wantSignIn(name string, want any) {
	w.t.Helper()
	if got := w.trySignIn(name); got != fmt.Sprint(want) {
		w.t.Errorf("the sign-in of %s gave %s, want %s", name, got, want)
	}
}

// boundUser returns the ID of an account's user, or "".
func (w *workspace) boundUser(account string) directory.ResourceID {
	if user := w.State().GoogleUserOf(id(account)); user != nil {
		return user.ID
	}
	return ""
}

// wantBound checks that each account is bound to the user that addUser has made for the person.
func (w *workspace) wantBound(names ...string) {
	w.t.Helper()
	for _, name := range names {
		if got := w.boundUser(name); got != userID(name) {
			w.t.Errorf("the account %s has the user %q, want %s", name, got, userID(name))
		}
	}
}

func (w *workspace) wantUnbound(names ...string) {
	w.t.Helper()
	for _, name := range names {
		if got := w.boundUser(name); got != "" {
			w.t.Errorf("the account %s has the user %s", name, got)
		}
	}
}

// wantActive checks the users that addUser has made.
func (w *workspace) wantActive(want bool, names ...string) {
	w.t.Helper()
	for _, name := range names {
		if user, ok := w.State().User(userID(name)); !ok || user.Active != want {
			w.t.Errorf("%s is %+v, want active: %t", name, user, want)
		}
	}
}

func (w *workspace) holds() (all []api.Hold) {
	w.t.Helper()
	for query := (api.HoldQuery{}); ; {
		page := regiontest.MustRunAsOwner(w.Tenant, do.ListHolds, query, "")
		if all, query.PageToken = append(all, page.Holds...), page.NextPageToken; page.NextPageToken == "" {
			return all
		}
	}
}

// findQuestion returns the open question about an account, whatever its cause.
func (w *workspace) findQuestion(account string) (api.Hold, bool) {
	w.t.Helper()
	for _, hold := range w.holds() {
		if hold.Account.Subject == id(account) {
			return hold, true
		}
	}
	return api.Hold{}, false
}

func (w *workspace) question(account string) api.Hold {
	w.t.Helper()
	hold, ok := w.findQuestion(account)
	if !ok {
		w.t.Fatalf("no question is about %s: %+v", account, w.holds())
	}
	return hold
}

// wantQuestions checks the accounts that runs ask about, and that nothing else is held.
func (w *workspace) wantQuestions(accounts ...string) {
	w.t.Helper()
	var got, want []string
	for _, hold := range w.holds() {
		got = append(got, hold.Cause+" "+hold.Account.Subject)
	}
	for _, account := range accounts {
		want = append(want, "google_account "+id(account))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.t.Errorf("the questions are %q, want %q", got, want)
	}
}

func (w *workspace) tryAnswer(hold api.Hold, answer api.HoldAnswer) (api.HoldAnswered, error) {
	answer.Version = hold.Version
	return regiontest.RunAs(w.Tenant, api.Owner, do.ResolveHold, answer, hold.ID)
}

func (w *workspace) answerAbout(account string, answer api.HoldAnswer) api.HoldAnswered {
	w.t.Helper()
	out, err := w.tryAnswer(w.question(account), answer)
	if err != nil {
		w.t.Fatalf("the answer %+v about %s: %v", answer, account, err)
	}
	return out
}

var (
	samePerson      = api.HoldAnswer{Answer: "same_person"}
	differentPerson = api.HoldAnswer{Answer: "different_person"}
	refuseAccount   = api.HoldAnswer{Answer: "refuse"}
)

func samePersonAs(name string) api.HoldAnswer {
	return api.HoldAnswer{Answer: "same_person", User: string(userID(name))}
}

func itemsOf(findings []api.GoogleFinding, kind string) []api.GoogleFindingItem {
	for _, finding := range findings {
		if finding.Kind == kind {
			return finding.Items
		}
	}
	return nil
}

// namedFindings returns the findings of one kind with the addresses that Google has.
func (w *workspace) namedFindings(kind string) []api.GoogleFindingItem {
	w.t.Helper()
	return itemsOf(regiontest.MustRunAsOwner(w.Tenant, do.ListGoogleFindings, api.None{}, "").Findings, kind)
}

// describeDirectory returns a line for each user and group. It changes with every write to one of them.
func (w *workspace) describeDirectory() (lines []string) {
	o := w.State()
	for user := range o.AllUsers() {
		lines = append(lines, fmt.Sprint(user.ID, " ", user.UserName, " ", user.Active, " ", user.Version))
	}
	for group := range o.AllGroups() {
		lines = append(lines, fmt.Sprint(group.ID, " ", group.DisplayName, " ", group.Version, " ", slices.Collect(o.MembersOf(group.Number))))
	}
	return lines
}

// wantNobodyChanged runs the sync, and checks that it changes no user, group or membership.
func (w *workspace) wantNobodyChanged() api.GoogleSync {
	w.t.Helper()
	before := w.describeDirectory()
	sync := w.Sync()
	if after := w.describeDirectory(); !slices.Equal(before, after) || len(sync.Applied) > 0 {
		w.t.Errorf("the run applied %v\nbefore: %q\nafter:  %q", sync.Applied, before, after)
	}
	return sync
}
