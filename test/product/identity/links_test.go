package identity_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// store creates a user without a sign-in, and returns the ID.
func (w *workforce) store(source directory.Source, name, externalID string, emails ...string) string {
	w.T.Helper()
	person := directory.Person{UserName: name, ExternalID: externalID}
	if len(emails) > 0 {
		person.Email = emails[0]
	}
	id := seal.NewID()
	w.tenant.Propose(&command.CreateUser{ID: directory.ResourceID(id), Source: source, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: directory.Fold(name), DisplayName: name, ExternalID: externalID, Emails: emails,
		Attributes: person.Document(),
	}})
	return id
}

func (w *workforce) provision(name, externalID string, emails ...string) string {
	w.T.Helper()
	return w.store(directory.SourceSCIM, name, externalID, emails...)
}

func (w *workforce) makeOwner(id string) {
	w.tenant.Propose(&command.ChangeGrants{Put: []command.Grant{{User: directory.ResourceID(id), Role: directory.RoleOwner}}})
}

func (w *workforce) linksOf(user string) []api.Link {
	var list api.Links
	w.Call("GET", "/users/"+user+"/links", "", &list)
	return list.Links
}

func TestLinks_showTheirEvidence(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		ann := w.provision("ann", "", "ann@acme.example")
		account := idpAccount{id: "id-ann", email: "ann@acme.example", name: "Ann Lee"}
		w.want(ann, account)
		if l := w.linksOf(ann)[0]; l.Evidence != "email" || l.AccountEmail != "ann@acme.example" || l.AccountName != "Ann Lee" {
			t.Errorf("the link is %+v", l)
		}
		if row := w.LastSignIn(); row.Evidence != "email" {
			t.Errorf("the sign-in is %+v", row)
		}
		_, path, _ := strings.Cut(api.Do.SaveSignIns.Spec.Endpoint(string(w.ID), ""), " ")
		csv := w.Do(regiontest.AdminRequest{Method: "GET", Path: path}).Body
		if !strings.Contains(csv, ",evidence,rule,") || !strings.Contains(csv, ",email,names,") {
			t.Errorf("the CSV file is %q", csv)
		}
		console := regiontest.OpenSAMLConsole(w.SAMLOrg)
		console.Want("/sign-ins/"+w.LastSignIn().ID, "Matched by primary email address")
		_, accounts, _ := strings.Cut(console.Open("/people/"+ann+"?tab=accounts").Body, `id="accounts"`)
		accounts, _, _ = strings.Cut(accounts, "</table>")
		regiontest.WantTexts(t, accounts, "Matched by primary email address", "id-ann")
		if w.want(ann, account); w.LastSignIn().Evidence != "" {
			t.Error("a sign-in that linked nothing has evidence")
		}
	})
}

func TestUserExport_includesRetiredLinks(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann := w.wantNewUser(idpAccount{id: "id-ann", email: "ann@acme.example", name: "Ann Lee"})
	w.useClient("second")
	var all api.Links
	if w.Call("GET", "/links", "", &all); len(all.Links)+len(w.linksOf(ann)) > 0 {
		t.Errorf("a retired link is listed: %+v", all.Links)
	}
	w.deleteUser(ann)
	c := regiontest.OpenSAMLConsole(w.SAMLOrg)
	var export struct {
		Links []api.RetiredLink `json:"retired_links"`
	}
	file := c.Env.Do(c.Browser, http.MethodPost, "/console/acme/people/"+ann, url.Values{"do": {"export"}})
	if err := json.Unmarshal([]byte(file.Body), &export); err != nil || len(export.Links) != 1 {
		t.Fatalf("%v: %s", err, file.Body)
	}
	if l := export.Links[0]; l.Subject != "id-ann" || l.AccountName != "Ann Lee" || l.Cause != "connection_changed" {
		t.Errorf("the retired link is %+v", l)
	}
}

func TestUnlink_repairsAUserWhoHasOnlyRetiredLinks(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann := w.wantNewUser(idpAccount{id: "old", email: "ann@acme.example"})
	w.useClient("second")
	w.useClient("first")
	recreated := idpAccount{id: "new", email: "ann@acme.example"}
	w.want(directory.HoldNewAccount, recreated)

	c, path := regiontest.OpenSAMLConsole(w.SAMLOrg), "/people/"+ann+"?tab=accounts"
	c.Want(path, "an earlier one is still recognized")
	question := c.FillIn(path, "unlink")
	w.want(directory.HoldNewAccount, recreated)
	done := c.Tenant.SubmitConsoleForm(c.Browser, "/console/acme"+path, regiontest.DefaultFormValues(t, question, "unlink"))
	regiontest.WantTexts(t, done.Body, "The accounts were unlinked.", `!value="unlink"`)
	w.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: w.Path + "/users/" + ann + "/links"})
	w.MustDo(http.StatusNotFound, regiontest.AdminRequest{Method: "DELETE", Path: w.Path + "/users/nobody/links"})
	w.want(ann, recreated)
}

func TestResetLinks_matchesActiveUsersAgain(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		ann := w.wantNewUser(idpAccount{id: "old-ann", email: "ann@acme.example"})
		w.wantNewUser(idpAccount{id: "old-bob", email: "bob@acme.example"})
		leaver := w.wantNewUser(idpAccount{id: "old-eve", email: "eve@acme.example"})
		w.deactivate(leaver)
		w.provision("unlinked", "")
		renumbered := idpAccount{id: "new-ann", email: "ann@acme.example"}

		c := regiontest.OpenSAMLConsole(w.SAMLOrg)
		question := c.FillIn("/sign-in", "reset-links")
		regiontest.WantTexts(t, question.Body, "This affects 2 users.")
		w.want(directory.HoldNewAccount, renumbered)
		done := c.Tenant.SubmitConsoleForm(c.Browser, "/console/acme/sign-in",
			regiontest.DefaultFormValues(t, question, "reset-links"))
		regiontest.WantTexts(t, done.Body, "The accounts of 2 users were unlinked.")
		w.want(ann, renumbered)
		w.want(oidc.ReasonInactive, idpAccount{id: "old-eve", email: "eve.new@acme.example"})
	})
}

func TestResetLinks_needsPermissionToChangeOwners(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	reset := func(status int, connection, rights string) {
		t.Helper()
		w.MustDo(status, regiontest.AdminRequest{
			Method: "POST", Path: w.Path + "/connections/" + connection + "/reset-links", Body: `{}`,
			Token: w.CreateAPIKeyAuthHeader(`"rights":[` + rights + `]`),
		})
	}
	reset(http.StatusForbidden, w.Connection.ID, `"people:write","sign-in:write"`)
	reset(http.StatusForbidden, w.Connection.ID, `"owners:write"`)
	reset(http.StatusOK, w.Connection.ID, `"people:write","owners:write"`)
	other := w.AddSAMLOrg("other")
	other.Connect("")
	reset(http.StatusNotFound, other.Connection.ID, `"people:write","owners:write"`)
}

// wantSuspects checks the reason for each suspect link, by user ID.
func (w *workforce) wantSuspects(want map[string]string) {
	w.T.Helper()
	for _, path := range []string{w.Path, api.Base} {
		got := map[string]string{}
		for token, more := "", true; more; more = token != "" {
			page := regiontest.FetchJSON[api.SuspectLinks](w.AdminEnv, regiontest.AdminRequest{
				Method: "GET", Path: path + "/suspect-links?page_size=1&page_token=" + token,
			})
			for _, l := range page.Links {
				if got[l.User] += l.Reason; l.Detail == "" || !strings.HasSuffix(l.Repair, "link delete acme "+l.User+" "+l.ID) {
					w.T.Errorf("the finding is %+v", l)
				}
			}
			token = page.NextPageToken
		}
		if !maps.Equal(got, want) {
			w.T.Errorf("%s: the suspect links are %v, want %v", path, got, want)
		}
	}
}

func TestLinkCheck_findsWrongSAMLLinks(t *testing.T) {
	t.Parallel()
	w, want := newWorkforce(t, true), map[string]string{}
	link := func(user, subject, reason string) {
		w.linkAsOldRelease(user, subject)
		want[user] = reason
	}
	// Someone's persistent NameID is another user's user name.
	w.provision("bob", "1001", "bob@acme.example")
	link(w.provision("1001", "", "ann@acme.example"), "name:1001", "other_users_id")
	// Without an externalId, only the address of the next sign-in shows the same mistake.
	w.provision("dan", "", "dan@acme.example")
	cat := w.provision("1002", "", "cat@acme.example")
	link(cat, "name:1002", "other_users_address")
	w.want(cat, idpAccount{id: "1002", email: "dan@acme.example"})
	fay := w.provision("1003", "", "fay@acme.example")
	link(fay, "name:1003", "unknown_address")
	w.want(fay, idpAccount{id: "1003", email: "stranger@acme.example"})
	// A leaver's address became an alias.
	w.deleteUser(w.provision("gus", "", "gus@acme.example"))
	link(w.provision("hal", "", "hal@acme.example", "gus@acme.example"), "address:gus@acme.example", "other_users_name")
	// An alias is a newcomer's primary address.
	link(w.provision("ida", "", "ida.lee@acme.example", "ida@acme.example"), "address:ida@acme.example", "other_users_name")
	w.provision("ida2", "", "ida@acme.example")
	// The user was renamed.
	joe := w.provision("jsmith", "", "joe@acme.example")
	link(joe, "name:jsmith", "former_name")
	w.edit(joe, func(f *command.UserFields) { f.UserName, f.UserNameKey = "jsmith2", "jsmith2" })
	w.wantSuspects(want)

	w.Call("DELETE", "/users/"+joe+"/links", "", nil)
	delete(want, joe)
	w.wantSuspects(want)
}

func TestLinkCheck_findsWrongOpenIDConnectLinks(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.deleteUser(w.provision("bob", "0000000000000-bob", "bob@acme.example"))
	ann := w.provision("ann", "0000000000000-ann", "ann@acme.example", "bob@acme.example")
	w.linkAsOldRelease(ann, "0000000000000-bob")
	// After a change of the client, the next holder of a renamed user's address got the user.
	cat := w.store(directory.SourceJIT, "cat@acme.example", "sub-cat", "cat@acme.example")
	w.Ledger.Clock.Advance(time.Hour)
	w.linkAsOldRelease(cat, "sub-next-holder")
	w.provision("dan", "", "dan@acme.example")
	eve := w.provision("eve", "", "eve@acme.example")
	w.linkAsOldRelease(eve, "dan@acme.example")
	john := w.provision("jsmith", "", "john@acme.test")
	w.linkAsOldRelease(john, "sub-jane")
	w.Call("PATCH", "", `{"domains":["acme.example","acme.test"]}`, nil)
	w.Call("POST", "/connections", `{"domains":["acme.test"],"saml":{"metadata_url":"`+
		(&regiontest.SAMLConsole{SAMLOrg: w.SAMLOrg}).MetadataURL()+`"}}`, nil)
	w.wantSuspects(map[string]string{
		ann: "other_users_id", cat: "created_for_other_account", eve: "other_users_name", john: "other_connection",
	})
}

func TestLinkCheck_acceptsOrdinaryLinks(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		subject := func(value string) string { return map[bool]string{true: "name:"}[w.isSAML] + value }
		if w.isSAML { // Entra ID sends a nickname as externalId, which can be another user's short NameID.
			w.linkAsOldRelease(w.provision("john@acme.example", "jsmith", "john@acme.example"), subject("john"))
			w.linkAsOldRelease(w.provision("jsmith", "jane", "jane@acme.example"), subject("jsmith"))
		}
		// An alias that nobody else has or had, a private address, and a rename after the last sign-in.
		w.want(w.provision("al", "al", "al@acme.example", "alias@acme.example"), idpAccount{
			id: "id-al", email: "alias@acme.example",
		})
		guest := w.provision("guest", "guest", "guest@acme.example")
		w.linkAsOldRelease(guest, subject("id-guest"))
		w.want(guest, idpAccount{id: "id-guest", email: "guest@private.example"})
		kim := w.provision("kim", "kim", "kim@acme.example")
		w.linkAsOldRelease(kim, subject("id-kim"))
		w.want(kim, idpAccount{id: "id-kim", email: "kim@acme.example"})
		w.edit(kim, func(f *command.UserFields) { f.Emails = []string{"kim.lee@acme.example"} })
		w.addRenamedUser("id-ann", true)
		// SCIM sends a user principal name, and no addresses.
		ursula := w.provision("u123@acme.example", "u123")
		w.linkAsOldRelease(ursula, subject("id-ursula"))
		w.want(ursula, idpAccount{id: "id-ursula", email: "ursula@acme.example"})
		// The identity provider was replaced, so all just-in-time users have new IDs.
		for i := range 3 {
			address := fmt.Sprintf("jit%d@acme.example", i)
			user := w.store(directory.SourceJIT, address, fmt.Sprint("old-", i), address)
			w.Ledger.Clock.Advance(time.Minute)
			w.linkAsOldRelease(user, subject(fmt.Sprint("new-", i)))
		}
		w.wantSuspects(nil)
	})
}

func TestLinkCheck_repairKeepsTheWrongAccountFromTheUser(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	ann, bob := w.provision("1001", "", "ann@acme.example"), idpAccount{id: "1001", email: "bob@acme.example"}
	w.linkAsOldRelease(ann, "name:1001")
	w.want(ann, bob)
	w.wantSuspects(map[string]string{ann: "unknown_address"})
	w.Call("DELETE", "/users/"+ann+"/links", "", nil)
	w.want(directory.HoldConflictingNames, bob)
	w.want(ann, idpAccount{id: "77", email: "ann@acme.example"})
}

func TestLinkCheck_findsAWrongLinkThatWasInherited(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.deleteUser(w.provision("bob", "bob", "bob@acme.example"))
	ann := w.provision("ann", "ann", "ann@acme.example", "bob@acme.example")
	w.linkAsOldRelease(ann, "b")
	w.useClient("second")
	w.want(ann, idpAccount{id: "b", email: "bob@acme.example"})
	w.wantSuspects(map[string]string{ann: "other_users_address"})
}

func TestLinkCheck_deactivatesAUserWhoWasCreatedForALeaver(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	w.deleteUser(w.provision("x-ann", "0000000000000-ann", "x-ann@acme.example"))
	duplicate := w.store(directory.SourceJIT, "ann@acme.example", "", "ann@acme.example")
	w.linkAsOldRelease(duplicate, "name:0000000000000-ann")
	var suspects api.SuspectLinks
	w.Call("GET", "/suspect-links", "", &suspects)
	if want := "domicile user update acme " + duplicate + " --active false"; len(suspects.Links) != 1 ||
		suspects.Links[0].Repair != want {
		t.Errorf("the suspect links are %+v, want the repair %q", suspects.Links, want)
	}
}

// onlySuspect returns the only link that link check lists.
func (w *workforce) onlySuspect() api.SuspectLink {
	w.T.Helper()
	var suspects api.SuspectLinks
	if w.Call("GET", "/suspect-links", "", &suspects); len(suspects.Links) != 1 {
		w.T.Fatalf("the suspect links are %+v, want one", suspects.Links)
	}
	return suspects.Links[0]
}

func TestLinkCheck_predictsTheNextSignIn(t *testing.T) {
	t.Parallel()
	account := idpAccount{nameID: "ann@acme.example"}
	for name, test := range map[string]struct {
		change       func(w *workforce, ann string) (result any)
		reason, next string
	}{
		"the name is given up": {func(w *workforce, ann string) any {
			w.PutSCIMUser(ann, true, "e1", "ann.roe@acme.example")
			return directory.HoldChangedNames
		}, "former_name", "held"},
		"the name becomes an alias": {func(w *workforce, ann string) any {
			w.PutSCIMUser(ann, true, "e1", "ann.roe@acme.example", account.nameID)
			return directory.HoldChangedNames
		}, "held", "held"},
		"the name goes to another user": {func(w *workforce, ann string) any {
			w.PutSCIMUser(ann, true, "e1", "ann.roe@acme.example")
			return w.PutSCIMUser("", true, "e2", account.nameID)
		}, "other_users_name", "other_user"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkforce(t, true)
			ann := w.PutSCIMUser("", true, "e1", account.nameID)
			w.want(ann, account)
			w.wantSuspects(nil)
			result := test.change(w, ann)
			got := w.onlySuspect()
			listsHolds := got.Repair == "domicile hold list acme --cause changed_names"
			if got.User != ann || got.Reason != test.reason || got.NextSignIn != test.next || listsHolds != (test.reason == "held") {
				t.Errorf("the finding is %+v", got)
			}
			if w.want(result, account); test.next == "held" {
				w.wantAfterAnswer(directory.HoldChangedNames, ann, account)
			}
			w.wantSuspects(nil)
		})
	}
}

func TestLinkCheck_listsAJustInTimeDuplicateOfASCIMUser(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*workforce, string){
		"active": nil, "deactivated": (*workforce).deactivate, "deleted": (*workforce).deleteUser,
	} {
		t.Run(name, func(t *testing.T) {
			w, account := newWorkforce(t, true), idpAccount{nameID: "ann@acme.example"}
			duplicate := w.wantNewUser(account)
			w.provision("bob", "", "bob@acme.example", account.nameID) // An alias makes no duplicate.
			w.wantSuspects(nil)
			original := w.provision("alee@acme.example", "", account.nameID)
			repair := "domicile link create acme " + original + " --from " + duplicate + " --connection " + w.Connection.ID + " --delete-duplicate"
			if remove != nil {
				remove(w, original)
				repair = "domicile user update acme " + duplicate + " --active false"
			}
			if got := w.onlySuspect(); got.User != duplicate || got.OtherUser != original || got.Reason != "duplicate" || got.Repair != repair {
				t.Errorf("the finding is %+v, want the repair %q", got, repair)
			}
			if remove != nil {
				w.Call("PATCH", "/users/"+duplicate, `{"active":false}`, nil)
			} else {
				w.Call("POST", "/users/"+original+"/links", `{"from_user":"`+duplicate+`","delete_duplicate":true}`, nil)
				w.want(original, account)
			}
			w.wantSuspects(nil)
		})
	}
}

func TestAccountPage_showsTheReferenceThatMovesAnAccountToAnOwner(t *testing.T) {
	t.Parallel()
	w, renamed := newWorkforce(t, true), idpAccount{nameID: "ann.roe@acme.example"}
	ann := w.wantNewUser(idpAccount{nameID: "ann@acme.example"})
	w.makeOwner(ann)
	duplicate, b := w.wantNewUser(renamed), w.NewBrowser()
	w.AnswerSAML(b, w.StartSAML(b), renamed.fillResponse)
	move := func(reference string) int {
		return w.Do(regiontest.AdminRequest{
			Method: "POST", Path: w.Path + "/users/" + ann + "/links",
			Body: `{"from_user":"` + duplicate + `","delete_duplicate":true,"reference":"` + reference + `"}`,
		}).Status
	}
	if move("0000-0000") < 400 || move(regiontest.HoldReference(w.Get(b, "/account"))) >= 400 {
		t.Error("the move does not depend on the reference on the account page")
	}
	w.want(ann, renamed)
}
