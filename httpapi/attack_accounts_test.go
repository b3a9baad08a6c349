package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

func (tn *tenant) linkedSubjects(user directory.ResourceID) (subjects []string) {
	o, _ := tn.env.ledger.FSM.View().Organization(tn.id)
	for link := range o.LinksOf(user) {
		subjects = append(subjects, link.Subject)
	}
	return subjects
}

// signInViaOrgLink starts a sign-in on the organization's own page and authenticates at the identity provider with the
// given login name. It returns the response to the callback.
func (tn *tenant) signInViaOrgLink(b *oidctest.Browser, login string) reply {
	tn.env.t.Helper()
	idpURL, _ := tn.env.startOrgSignIn(b, tn.slug)
	return tn.env.get(b, tn.env.authenticateAtIdP(b, idpURL.String(), login))
}

// sessionUserID returns the ID of the browser's signed-in user.
func (e *testEnv) sessionUserID(b *oidctest.Browser) directory.ResourceID {
	e.t.Helper()
	_, who := e.fetchSession(b)
	user, _ := who["user"].(map[string]any)
	id, _ := user["id"].(string)
	return directory.ResourceID(id)
}

// An attacker who registers the victim's email address before the victim's first sign-in must not gain control of the
// victim's account. A user-chosen name must never be enough to link an identity to an account.
func TestAttack30_preventsAccountPreHijacking(t *testing.T) {
	const address = "victim@acme.example"
	attackAsOutsider := func(t *testing.T, e *testEnv) {
		t.Helper()
		for path, form := range map[string]url.Values{
			"/login/local/mail":         {"email": {address}, "organization": {"acme"}},
			"/login/emergency/recovery": {"email": {address}, "recovery": {"AAAAA-AAAAA-AAAAA-AAAAA"}},
			"/login/start":              {"email": {address}},
			"/login/setup/x/codes":      {},
		} {
			b := e.newBrowser()
			e.do(b, http.MethodPost, path, form)
			e.do(b, http.MethodPost, "/login/local/code", url.Values{"code": {"00000000"}})
			if status, _ := e.fetchSession(b); status != http.StatusUnauthorized {
				t.Errorf("%s: an outsider is signed in", path)
			}
		}
	}
	t.Run("by an outsider", func(t *testing.T) {
		e := newTestEnv(t, false)
		acme := e.addTenant("acme", "acme.example")
		attackAsOutsider(t, e)
		o, _ := e.ledger.FSM.View().Organization(acme.id)
		for user := range o.AllUsers() {
			t.Errorf("user %s was created", user.UserName)
		}
		if emails := e.takeEmails(); len(emails) != 0 {
			t.Errorf("unexpected emails: %v", emails)
		}
	})
	t.Run("in another organization", func(t *testing.T) {
		e := newTestEnv(t, false)
		acme := e.addTenant("acme", "acme.example")
		evil := e.addTenant("evil", "evil.example")
		planted := evil.addUser(directory.SourceInvited, address, address)
		victim := acme.addProvisionedUser("sub-victim", address)
		b := e.newBrowser()
		if e.signIn(b, address); e.sessionUserID(b) != victim {
			t.Errorf("signed in as %s", e.sessionUserID(b))
		}
		evil.addIdPUser("sub-victim", address, nil)
		evil.signInViaOrgLink(e.newBrowser(), address)
		if links := evil.linkedSubjects(planted); len(links) != 0 {
			t.Errorf("evil's identity provider is not authoritative for the address, but was linked to it: %v", links)
		}
		if links := acme.linkedSubjects(victim); len(links) != 1 {
			t.Errorf("links %v", links)
		}
	})
	t.Run("invited in advance", func(t *testing.T) {
		e := newTestEnv(t, false)
		acme := e.addTenant("acme", "acme.example")
		id := acme.addUser(directory.SourceInvited, address, address)
		attackAsOutsider(t, e)
		for _, email := range e.takeEmails() {
			if email.To != address {
				t.Errorf("unexpected email to %s", email.To)
			}
		}
		acme.addIdPUser("sub-mallory", address, map[string]any{"email_verified": false})
		b := e.newBrowser()
		e.wantRefusal(b, e.signIn(b, address), oidc.ReasonNotProvisioned)
		acme.provider.RemoveUser("sub-mallory")
		acme.addIdPUser("sub-victim", address, nil)
		b = e.newBrowser()
		if e.signIn(b, address); e.sessionUserID(b) != id {
			t.Errorf("the victim is signed in as %q", e.sessionUserID(b))
		}
		o, _ := e.ledger.FSM.View().Organization(acme.id)
		if _, hasCredentials := o.Credentials(address); hasCredentials || state.Sessions.Count(o) != 1 {
			t.Errorf("%d sessions, has local credentials: %v", state.Sessions.Count(o), hasCredentials)
		}
	})
	t.Run("by a self-asserted name", func(t *testing.T) {
		e := newTestEnv(t, false)
		acme := e.addTenant("acme", "acme.example")
		id := acme.addUser(directory.SourceInvited, invitedEmail, invitedEmail)
		acme.addIdPUser("sub-mallory", "mallory@acme.example", map[string]any{
			"preferred_username": invitedEmail, "upn": invitedEmail,
		})
		b := e.newBrowser()
		e.wantRefusal(b, acme.signInViaOrgLink(b, "mallory@acme.example"), oidc.ReasonNotProvisioned)
		if links := acme.linkedSubjects(id); len(links) != 0 {
			t.Errorf("the invited user is linked to %v", links)
		}
	})
}

// A user who was deactivated or deleted through SCIM cannot regain access by signing in, even if just-in-time
// provisioning is enabled.
func TestAttack33_removedUsersCannotReturnViaJIT(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.settings.JustInTime = true
	acme.putConnection(true)
	linked := acme.addProvisionedUser("sub-alice", "alice@acme.example")
	unlinked := acme.addProvisionedUser("sub-bob", "bob@acme.example")
	e.signIn(e.newBrowser(), "alice@acme.example")
	wantRefused := func(why string) {
		t.Helper()
		for _, email := range []string{"alice@acme.example", "bob@acme.example"} {
			b := e.newBrowser()
			e.wantRefusal(b, e.signIn(b, email), oidc.ReasonInactive)
		}
		if o, _ := e.ledger.FSM.View().Organization(acme.id); o.UserCount(directory.SourceJIT) != 0 {
			t.Errorf("%s: a user was created just in time", why)
		}
	}
	acme.propose(&command.ReplaceUser{ID: linked, UserFields: newUserFields("alice@acme.example", false, "alice@acme.example")})
	acme.propose(&command.ReplaceUser{ID: unlinked, UserFields: newUserFields("bob@acme.example", false, "bob@acme.example")})
	wantRefused("deactivated")
	acme.propose(&command.DeleteUser{ID: linked})
	acme.propose(&command.DeleteUser{ID: unlinked})
	wantRefused("deleted")
	acme.provider.RemoveUser("sub-alice") // a new subject with the same email address is refused too
	acme.addIdPUser("sub-alice-2", "alice@acme.example", nil)
	wantRefused("deleted, with another subject")
	acme.addIdPUser("sub-carol", "carol@acme.example", nil)
	if done := e.signIn(e.newBrowser(), "carol@acme.example"); done.status != http.StatusSeeOther {
		t.Errorf("sign-in of a new user: status %d", done.status)
	}
}

const userSchema = "urn:ietf:params:scim:schemas:core:2.0:User"

// provisionUser creates a user through SCIM with the given JSON fields, and returns the user's ID.
func (tn *tenant) provisionUser(token, jsonFields string) string {
	tn.env.t.Helper()
	a := tn.sendSCIM(token, http.MethodPost, "/Users", `{"schemas":["`+userSchema+`"],"active":true,`+jsonFields+`}`)
	var created struct{ ID string }
	if err := json.Unmarshal([]byte(a.body), &created); err != nil || a.status != http.StatusCreated || created.ID == "" {
		tn.env.t.Fatalf("%d %s", a.status, a.body)
	}
	return created.ID
}

// An externalId is an opaque string assigned by the identity provider. It must never be treated as a number or as a
// resource ID. Neither an externalId nor a resource ID gives access to another organization's data.
func TestAttack34_externalIDsAreOpaqueAndIsolated(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	evil := e.addTenant("evil", "evil.example")
	token, evilToken := acme.enableSCIM(), evil.enableSCIM()
	alice := acme.provisionUser(token, `"userName":"alice","externalId":"7"`)
	bob := acme.provisionUser(token, `"userName":"bob","externalId":"`+alice+`"`)
	foreignID := evil.provisionUser(evilToken, `"userName":"eve","externalId":"7"`)
	if a := acme.sendSCIM(token, http.MethodPost, "/Users",
		`{"schemas":["`+userSchema+`"],"userName":"carol","externalId":8}`); a.status < 400 &&
		!strings.Contains(a.body, `"externalId":"8"`) {
		t.Errorf("a numeric externalId was not converted to a string: %d %s", a.status, a.body)
	}
	for subject, want := range map[string]string{
		"7": alice, alice: bob, bob: "", "07": "", "7.0": "", "7e0": "", " 7": "", "+7": "", "７": "", "1": "", foreignID: "",
	} {
		t.Run("subject "+subject, func(t *testing.T) {
			e.t = t
			acme.addIdPUser(subject, "login@x.example", map[string]any{"email": nil, "preferred_username": "nobody"})
			defer acme.provider.RemoveUser(subject)
			b := e.newBrowser()
			a := acme.signInViaOrgLink(b, "login@x.example")
			if want == "" {
				e.wantRefusal(b, a, oidc.ReasonNotProvisioned)
			} else if got := e.sessionUserID(b); string(got) != want {
				t.Errorf("signed in as %q, want %q: %d", got, want, a.status)
			}
		})
	}
	e.t = t
	patch := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"active","value":false}]}`
	put := `{"schemas":["` + userSchema + `"],"userName":"mine","active":false}`
	before := evil.sendSCIM(evilToken, http.MethodGet, "/Users/"+foreignID, "").body
	for _, id := range []string{
		foreignID, "1", "0", "-1", "7", string(evil.id), string(evil.id) + "%2FUsers%2F" + foreignID,
		"..%2F..%2F" + string(evil.id) + "%2FUsers%2F" + foreignID,
	} {
		for method, body := range map[string]string{
			http.MethodGet: "", http.MethodPut: put, http.MethodPatch: patch, http.MethodDelete: "",
		} {
			if a := acme.sendSCIM(token, method, "/Users/"+id, body); a.status != http.StatusNotFound {
				t.Errorf("%s %s: %d %s", method, id, a.status, a.body)
			}
			if a := evil.sendSCIM(token, method, "/Users/"+id, body); a.status != http.StatusUnauthorized {
				t.Errorf("%s %s at the other organization's URL: %d %s", method, id, a.status, a.body)
			}
		}
	}
	group := acme.sendSCIM(token, http.MethodPost, "/Groups",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"g","members":[{"value":"`+foreignID+`"}]}`)
	if group.status < 400 && strings.Contains(acme.sendSCIM(token, http.MethodGet, "/Groups", "").body, foreignID) {
		t.Errorf("a user of another organization became a group member: %d %s", group.status, group.body)
	}
	if a := acme.sendSCIM(token, http.MethodGet, "/Users?filter="+url.QueryEscape(`id eq "`+foreignID+`"`),
		""); !strings.Contains(a.body, `"totalResults":0`) {
		t.Errorf("the filter found a user of another organization: %d %s", a.status, a.body)
	}
	if after := evil.sendSCIM(evilToken, http.MethodGet, "/Users/"+foreignID, "").body; after != before ||
		!strings.Contains(after, "eve") {
		t.Errorf("changed from\n%s\nto\n%s", before, after)
	}
}

// SCIM cannot read or change an invited user who has accepted the invitation. Nor can it take over an account by
// assigning that account's email address to a SCIM user.
func TestAttack35_scimCannotTakeOverInvitedUser(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	evil := e.addTenant("evil", "evil.example")
	token := acme.enableSCIM()
	guest := acme.addUser(directory.SourceInvited, invitedEmail, invitedEmail)
	e.ledger.MustApply(acme.id, &command.PutPasskey{
		Email: invitedEmail, Handle: "guest", Passkey: directory.Passkey{ID: "guest", PublicKey: "key"},
	})
	victim := evil.addProvisionedUser("sub-victim", "victim@evil.example")
	storedGuest := func() directory.User {
		o, _ := e.ledger.FSM.View().Organization(acme.id)
		user, _ := o.User(guest)
		return *user
	}
	before := storedGuest()
	emailPatch := func(address string) string {
		return `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"emails","value":[{"value":"` +
			address + `","type":"work","primary":true}]}]}`
	}
	for method, body := range map[string]string{
		http.MethodGet: "", http.MethodDelete: "", http.MethodPatch: emailPatch("mallory@acme.example"),
		http.MethodPut: `{"schemas":["` + userSchema + `"],"userName":"mallory@acme.example","active":true}`,
	} {
		if a := acme.sendSCIM(token, method, "/Users/"+string(guest), body); a.status != http.StatusNotFound {
			t.Errorf("%s: %d %s", method, a.status, a.body)
		}
	}
	if a := acme.sendSCIM(token, http.MethodPost, "/Users",
		`{"schemas":["`+userSchema+`"],"userName":"`+strings.ToUpper(invitedEmail)+`"}`); a.status != http.StatusConflict {
		t.Errorf("creating a user with the same name: %d %s", a.status, a.body)
	}
	if a := acme.sendSCIM(token, http.MethodGet, "/Users?filter="+url.QueryEscape(`emails.value eq "`+invitedEmail+`"`),
		""); !strings.Contains(a.body, `"totalResults":0`) {
		t.Errorf("the filter found the invited user: %s", a.body)
	}
	mallory := acme.provisionUser(token, `"userName":"mallory@acme.example"`)
	for _, address := range []string{invitedEmail, "victim@evil.example", "root@acme.example", "root@evil.example"} {
		e.t = t
		if a := acme.sendSCIM(token, http.MethodPatch, "/Users/"+mallory, emailPatch(address)); a.status >= 500 {
			t.Errorf("%s: %d %s", address, a.status, a.body)
		}
		t.Run("email set to "+address, func(t *testing.T) {
			e.t = t
			// The invited user can still sign in with an emailed code, and no one else receives that code.
			b := e.newBrowser()
			e.do(b, http.MethodPost, "/login/local/mail", url.Values{"email": {invitedEmail}, "organization": {"acme"}})
			emails := e.takeEmails()
			if len(emails) != 1 || emails[0].To != invitedEmail {
				t.Fatalf("want one email to the invited user, got %v", emails)
			}
			code := emailCodePattern.FindStringSubmatch(emails[0].String())[1]
			e.do(b, http.MethodPost, "/login/local/code", url.Values{"code": {code}})
			if got := e.sessionUserID(b); got != guest {
				t.Errorf("the guest is signed in as %q", got)
			}
			// The other organization's user still signs in to their own account through their own identity provider.
			b = e.newBrowser()
			if e.signIn(b, "victim@evil.example"); e.sessionUserID(b) != victim {
				t.Errorf("the victim is signed in as %q", e.sessionUserID(b))
			}
			e.do(e.newBrowser(), http.MethodPost, "/login/local/mail", url.Values{
				"email": {"root@acme.example"}, "organization": {"acme"},
			})
			if emails := e.takeEmails(); len(emails) != 0 {
				t.Errorf("unexpected emails: %v", emails)
			}
		})
	}
	if after := storedGuest(); fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("changed from %+v to %+v", before, after)
	}
}

// An attacker who has stolen a user's session, but not the credentials, cannot link another identity to that user.
// Identities are linked only during sign-in, and only to the user that the identity provider authenticated.
func TestAttack56_stolenSessionCannotLinkIdentity(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	alice := acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.addIdPUser("sub-mallory", "mallory@acme.example", nil)
	victim := e.newBrowser()
	e.signIn(victim, "alice@acme.example")
	stolen := e.cookiesMatching(victim, "domicile_session")
	newThiefBrowser := func() *oidctest.Browser {
		b := e.newBrowser()
		b.SetCookies(e.serverURL(), stolen)
		return b
	}
	checkLinksUnchanged := func(when string) {
		t.Helper()
		if links := acme.linkedSubjects(alice); len(links) != 1 || links[0] != "sub-alice" {
			t.Errorf("%s: alice is linked to %v", when, links)
		}
	}
	thief := newThiefBrowser()
	if a := e.signIn(thief, "mallory@acme.example"); a.status < 400 {
		t.Errorf("sign-in of mallory, who is not provisioned: status %d", a.status)
	}
	checkLinksUnchanged("an outsider's identity")
	mallory := acme.addUser(directory.SourceSCIM, "mallory@acme.example", "mallory@acme.example")
	e.signIn(thief, "mallory@acme.example")
	if got := e.sessionUserID(thief); got != mallory {
		t.Errorf("mallory is signed in as %q", got)
	}
	checkLinksUnchanged("a colleague's identity")
	e.signIn(victim, "alice@acme.example")
	stolen = e.cookiesMatching(victim, "domicile_session")
	for _, r := range apiRoutes() {
		if strings.Contains(r.Path, "/links") &&
			(r.Method != http.MethodGet && r.Method != http.MethodDelete || r.MinAuthority > api.Owner) {
			t.Errorf("%s %s", r.Method, r.Path)
		}
	}
	base := "/api/v1/organizations/" + string(acme.id)
	for _, path := range []string{
		base + "/links", base + "/users/" + string(alice) + "/links", "/api/v1/session/links", "/account/links",
		"/account/keys",
		"/account/keys/passkey", "/account/keys/codes", base + "/setup-mails",
	} {
		for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodPatch} {
			a := e.send(method, e.server.URL+path, "application/json", `{"subject":"sub-mallory","email":"alice@acme.example"}`,
				"Sec-Fetch-Site", "same-origin", "Cookie", stolen[0].Name+"="+stolen[0].Value)
			if a.status < 400 {
				t.Errorf("%s %s: %d %s", method, path, a.status, a.body)
			}
		}
	}
	checkLinksUnchanged("after requests with the stolen session")
}
