package attacks_test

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
	"domicile/test/product/regiontest"
)

func linkedSubjects(tn *regiontest.Tenant, user directory.ResourceID) (subjects []string) {
	o, _ := tn.Env.Ledger.FSM.View().Organization(tn.ID)
	for link := range o.LinksOf(user) {
		subjects = append(subjects, link.Subject)
	}
	return subjects
}

// An attacker who registers the victim's email address before the victim's first sign-in must not gain control of the
// victim's account. A user-chosen name must never be enough to link an identity to an account.
func TestAttack30_preventsAccountPreHijacking(t *testing.T) {
	const address = "victim@acme.example"
	attackAsOutsider := func(t *testing.T, e *regiontest.Env) {
		t.Helper()
		for path, form := range map[string]url.Values{
			"/login/local/mail":         {"email": {address}, "organization": {"acme"}},
			"/login/emergency/recovery": {"email": {address}, "recovery": {"AAAAA-AAAAA-AAAAA-AAAAA"}},
			"/login/start":              {"email": {address}},
			"/login/setup/x/codes":      {},
		} {
			b := e.NewBrowser()
			e.Do(b, http.MethodPost, path, form)
			e.Do(b, http.MethodPost, "/login/local/code", url.Values{"code": {"00000000"}})
			if status, _ := e.FetchSession(b); status != http.StatusUnauthorized {
				t.Errorf("%s: an outsider is signed in", path)
			}
		}
	}
	t.Run("by an outsider", func(t *testing.T) {
		e := regiontest.NewEnv(t, false)
		acme := e.AddTenant("acme", "acme.example")
		attackAsOutsider(t, e)
		o, _ := e.Ledger.FSM.View().Organization(acme.ID)
		for user := range o.AllUsers() {
			t.Errorf("user %s was created", user.UserName)
		}
		if emails := e.TakeEmails(); len(emails) != 0 {
			t.Errorf("unexpected emails: %v", emails)
		}
	})
	t.Run("in another organization", func(t *testing.T) {
		e := regiontest.NewEnv(t, false)
		acme := e.AddTenant("acme", "acme.example")
		evil := e.AddTenant("evil", "evil.example")
		planted := evil.AddUser(directory.SourceInvited, address, address)
		victim := acme.AddProvisionedUser("sub-victim", address)
		b := e.NewBrowser()
		if e.SignIn(b, address); e.SessionUserID(b) != victim {
			t.Errorf("signed in as %s", e.SessionUserID(b))
		}
		evil.AddIdPUser("sub-victim", address, nil)
		evil.SignInViaOrgLink(e.NewBrowser(), address)
		if links := linkedSubjects(evil, planted); len(links) != 0 {
			t.Errorf("evil's identity provider is not authoritative for the address, but was linked to it: %v", links)
		}
		if links := linkedSubjects(acme, victim); len(links) != 1 {
			t.Errorf("links %v", links)
		}
	})
	t.Run("invited in advance", func(t *testing.T) {
		e := regiontest.NewEnv(t, false)
		acme := e.AddTenant("acme", "acme.example")
		id := acme.AddUser(directory.SourceInvited, address, address)
		attackAsOutsider(t, e)
		for _, email := range e.TakeEmails() {
			if email.To != address {
				t.Errorf("unexpected email to %s", email.To)
			}
		}
		acme.AddIdPUser("sub-mallory", address, map[string]any{"email_verified": false})
		b := e.NewBrowser()
		e.WantRefusal(b, e.SignIn(b, address), oidc.ReasonNotProvisioned)
		acme.Provider.RemoveUser("sub-mallory")
		acme.AddIdPUser("sub-victim", address, nil)
		b = e.NewBrowser()
		if e.SignIn(b, address); e.SessionUserID(b) != id {
			t.Errorf("the victim is signed in as %q", e.SessionUserID(b))
		}
		o, _ := e.Ledger.FSM.View().Organization(acme.ID)
		if _, hasCredentials := o.Credentials(address); hasCredentials || state.Sessions.Count(o) != 1 {
			t.Errorf("%d sessions, has local credentials: %v", state.Sessions.Count(o), hasCredentials)
		}
	})
	t.Run("by a self-asserted name", func(t *testing.T) {
		e := regiontest.NewEnv(t, false)
		acme := e.AddTenant("acme", "acme.example")
		id := acme.AddUser(directory.SourceInvited, regiontest.InvitedEmail, regiontest.InvitedEmail)
		acme.AddIdPUser("sub-mallory", "mallory@acme.example", map[string]any{
			"preferred_username": regiontest.InvitedEmail, "upn": regiontest.InvitedEmail,
		})
		b := e.NewBrowser()
		e.WantRefusal(b, acme.SignInViaOrgLink(b, "mallory@acme.example"), oidc.ReasonHeld)
		if links := linkedSubjects(acme, id); len(links) != 0 {
			t.Errorf("the invited user is linked to %v", links)
		}
	})
}

// A user who was deactivated or deleted through SCIM cannot regain access by signing in, even if just-in-time
// provisioning is enabled.
func TestAttack33_removedUsersCannotReturnViaJIT(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.Settings.JustInTime = true
	acme.PutConnection(true)
	linked := acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	unlinked := acme.AddProvisionedUser("sub-bob", "bob@acme.example")
	e.SignIn(e.NewBrowser(), "alice@acme.example")
	wantRefused := func(why string, forAlice oidc.Reason) {
		t.Helper()
		for email, want := range map[string]oidc.Reason{"alice@acme.example": forAlice, "bob@acme.example": oidc.ReasonInactive} {
			b := e.NewBrowser()
			e.WantRefusal(b, e.SignIn(b, email), want)
		}
		if o, _ := e.Ledger.FSM.View().Organization(acme.ID); o.UserCount(directory.SourceJIT) != 0 {
			t.Errorf("%s: a user was created just in time", why)
		}
	}
	acme.Propose(&command.ReplaceUser{
		ID: linked, UserFields: regiontest.NewUserFields("alice@acme.example", false, "alice@acme.example"),
	})
	acme.Propose(&command.ReplaceUser{
		ID: unlinked, UserFields: regiontest.NewUserFields("bob@acme.example", false, "bob@acme.example"),
	})
	wantRefused("deactivated", oidc.ReasonInactive)
	acme.Propose(&command.DeleteUser{ID: linked})
	acme.Propose(&command.DeleteUser{ID: unlinked})
	wantRefused("deleted", oidc.ReasonInactive)
	acme.Provider.RemoveUser("sub-alice") // a new subject with the same email address may be a new hire, so an owner decides
	acme.AddIdPUser("sub-alice-2", "alice@acme.example", nil)
	wantRefused("deleted, with another subject", oidc.ReasonHeld)
	acme.AddIdPUser("sub-carol", "carol@acme.example", nil)
	if done := e.SignIn(e.NewBrowser(), "carol@acme.example"); done.Status != http.StatusSeeOther {
		t.Errorf("sign-in of a new user: status %d", done.Status)
	}
}

const userSchema = "urn:ietf:params:scim:schemas:core:2.0:User"

// provisionUser creates a user through SCIM with the given JSON fields, and returns the user's ID.
func provisionUser(tn *regiontest.Tenant, token, jsonFields string) string {
	tn.Env.T.Helper()
	a := sendSCIM(tn, token, http.MethodPost, "/Users", `{"schemas":["`+userSchema+`"],"active":true,`+jsonFields+`}`)
	var created struct{ ID string }
	if err := json.Unmarshal([]byte(a.Body), &created); err != nil || a.Status != http.StatusCreated || created.ID == "" {
		tn.Env.T.Fatalf("%d %s", a.Status, a.Body)
	}
	return created.ID
}

// An externalId is an opaque string assigned by the identity provider. It must never be treated as a number or as a
// resource ID. Neither an externalId nor a resource ID gives access to another organization's data.
func TestAttack34_externalIDsAreOpaqueAndIsolated(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	evil := e.AddTenant("evil", "evil.example")
	token, evilToken := enableSCIM(acme), enableSCIM(evil)
	alice := provisionUser(acme, token, `"userName":"alice","externalId":"7"`)
	bob := provisionUser(acme, token, `"userName":"bob","externalId":"`+alice+`"`)
	foreignID := provisionUser(evil, evilToken, `"userName":"eve","externalId":"7"`)
	if a := sendSCIM(acme, token, http.MethodPost, "/Users",
		`{"schemas":["`+userSchema+`"],"userName":"carol","externalId":8}`); a.Status < 400 &&
		!strings.Contains(a.Body, `"externalId":"8"`) {
		t.Errorf("a numeric externalId was not converted to a string: %d %s", a.Status, a.Body)
	}
	for subject, want := range map[string]string{
		"7": alice, alice: bob, bob: "", "07": "", "7.0": "", "7e0": "", " 7": "", "+7": "", "７": "", "1": "", foreignID: "",
	} {
		t.Run("subject "+subject, func(t *testing.T) {
			e.T = t
			acme.AddIdPUser(subject, "login@x.example", map[string]any{"email": nil, "preferred_username": "nobody"})
			defer acme.Provider.RemoveUser(subject)
			b := e.NewBrowser()
			a := acme.SignInViaOrgLink(b, "login@x.example")
			if want == "" {
				e.WantRefusal(b, a, oidc.ReasonNotProvisioned)
			} else if got := e.SessionUserID(b); string(got) != want {
				t.Errorf("signed in as %q, want %q: %d", got, want, a.Status)
			}
		})
	}
	e.T = t
	patch := `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"active","value":false}]}`
	put := `{"schemas":["` + userSchema + `"],"userName":"mine","active":false}`
	before := sendSCIM(evil, evilToken, http.MethodGet, "/Users/"+foreignID, "").Body
	for _, id := range []string{
		foreignID, "1", "0", "-1", "7", string(evil.ID), string(evil.ID) + "%2FUsers%2F" + foreignID,
		"..%2F..%2F" + string(evil.ID) + "%2FUsers%2F" + foreignID,
	} {
		for method, body := range map[string]string{
			http.MethodGet: "", http.MethodPut: put, http.MethodPatch: patch, http.MethodDelete: "",
		} {
			if a := sendSCIM(acme, token, method, "/Users/"+id, body); a.Status != http.StatusNotFound {
				t.Errorf("%s %s: %d %s", method, id, a.Status, a.Body)
			}
			if a := sendSCIM(evil, token, method, "/Users/"+id, body); a.Status != http.StatusUnauthorized {
				t.Errorf("%s %s at the other organization's URL: %d %s", method, id, a.Status, a.Body)
			}
		}
	}
	group := sendSCIM(acme, token, http.MethodPost, "/Groups",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"g","members":[{"value":"`+foreignID+`"}]}`)
	if group.Status < 400 && strings.Contains(sendSCIM(acme, token, http.MethodGet, "/Groups", "").Body, foreignID) {
		t.Errorf("a user of another organization became a group member: %d %s", group.Status, group.Body)
	}
	if a := sendSCIM(acme, token, http.MethodGet, "/Users?filter="+url.QueryEscape(`id eq "`+foreignID+`"`),
		""); !strings.Contains(a.Body, `"totalResults":0`) {
		t.Errorf("the filter found a user of another organization: %d %s", a.Status, a.Body)
	}
	if after := sendSCIM(evil, evilToken, http.MethodGet, "/Users/"+foreignID, "").Body; after != before ||
		!strings.Contains(after, "eve") {
		t.Errorf("changed from\n%s\nto\n%s", before, after)
	}
}

// SCIM cannot read or change an invited user who has accepted the invitation. Nor can it take over an account by
// assigning that account's email address to a SCIM user.
func TestAttack35_scimCannotTakeOverInvitedUser(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	evil := e.AddTenant("evil", "evil.example")
	token := enableSCIM(acme)
	guest := acme.AddUser(directory.SourceInvited, regiontest.InvitedEmail, regiontest.InvitedEmail)
	e.Ledger.MustApply(acme.ID, &command.PutPasskey{
		Email: regiontest.InvitedEmail, Handle: "guest", Passkey: directory.Passkey{ID: "guest", PublicKey: "key"},
	})
	victim := evil.AddProvisionedUser("sub-victim", "victim@evil.example")
	storedGuest := func() directory.User {
		o, _ := e.Ledger.FSM.View().Organization(acme.ID)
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
		if a := sendSCIM(acme, token, method, "/Users/"+string(guest), body); a.Status != http.StatusNotFound {
			t.Errorf("%s: %d %s", method, a.Status, a.Body)
		}
	}
	if a := sendSCIM(acme, token, http.MethodPost, "/Users",
		`{"schemas":["`+userSchema+`"],"userName":"`+strings.ToUpper(regiontest.InvitedEmail)+
			`"}`); a.Status != http.StatusConflict {
		t.Errorf("creating a user with the same name: %d %s", a.Status, a.Body)
	}
	if a := sendSCIM(acme, token, http.MethodGet, "/Users?filter="+url.QueryEscape(`emails.value eq "`+regiontest.InvitedEmail+`"`),
		""); !strings.Contains(a.Body, `"totalResults":0`) {
		t.Errorf("the filter found the invited user: %s", a.Body)
	}
	mallory := provisionUser(acme, token, `"userName":"mallory@acme.example"`)
	for _, address := range []string{regiontest.InvitedEmail, "victim@evil.example", "root@acme.example", "root@evil.example"} {
		e.T = t
		if a := sendSCIM(acme, token, http.MethodPatch, "/Users/"+mallory, emailPatch(address)); a.Status >= 500 {
			t.Errorf("%s: %d %s", address, a.Status, a.Body)
		}
		t.Run("email set to "+address, func(t *testing.T) {
			e.T = t
			// The invited user can still sign in with an emailed code, and no one else receives that code.
			b := e.NewBrowser()
			e.Do(b, http.MethodPost, "/login/local/mail", url.Values{"email": {regiontest.InvitedEmail}, "organization": {"acme"}})
			emails := e.TakeEmails()
			if len(emails) != 1 || emails[0].To != regiontest.InvitedEmail {
				t.Fatalf("want one email to the invited user, got %v", emails)
			}
			code := regiontest.EmailCodePattern.FindStringSubmatch(emails[0].String())[1]
			e.Do(b, http.MethodPost, "/login/local/code", url.Values{"code": {code}})
			if got := e.SessionUserID(b); got != guest {
				t.Errorf("the guest is signed in as %q", got)
			}
			// The other organization's user still signs in to their own account through their own identity provider.
			b = e.NewBrowser()
			if e.SignIn(b, "victim@evil.example"); e.SessionUserID(b) != victim {
				t.Errorf("the victim is signed in as %q", e.SessionUserID(b))
			}
			e.Do(e.NewBrowser(), http.MethodPost, "/login/local/mail", url.Values{
				"email": {"root@acme.example"}, "organization": {"acme"},
			})
			if emails := e.TakeEmails(); len(emails) != 0 {
				t.Errorf("unexpected emails: %v", emails)
			}
		})
	}
	if after := storedGuest(); fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("changed from %+v to %+v", before, after)
	}
}

// An attacker who has stolen a user's session, but not the credentials, cannot link another identity to that user.
// Only an owner can link an identity outside a sign-in, which links it to the user that the identity provider authenticated.
func TestAttack56_stolenSessionCannotLinkIdentity(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	alice := acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	acme.AddIdPUser("sub-mallory", "mallory@acme.example", nil)
	victim := e.NewBrowser()
	e.SignIn(victim, "alice@acme.example")
	stolen := e.CookiesMatching(victim, "domicile_session")
	newThiefBrowser := func() *oidctest.Browser {
		b := e.NewBrowser()
		b.SetCookies(e.ServerURL(), stolen)
		return b
	}
	checkLinksUnchanged := func(when string) {
		t.Helper()
		if links := linkedSubjects(acme, alice); len(links) != 1 || links[0] != "sub-alice" {
			t.Errorf("%s: alice is linked to %v", when, links)
		}
	}
	thief := newThiefBrowser()
	if a := e.SignIn(thief, "mallory@acme.example"); a.Status < 400 {
		t.Errorf("sign-in of mallory, who is not provisioned: status %d", a.Status)
	}
	checkLinksUnchanged("an outsider's identity")
	mallory := acme.AddUser(directory.SourceSCIM, "mallory@acme.example", "mallory@acme.example")
	e.SignIn(thief, "mallory@acme.example")
	if got := e.SessionUserID(thief); got != mallory {
		t.Errorf("mallory is signed in as %q", got)
	}
	checkLinksUnchanged("a colleague's identity")
	e.SignIn(victim, "alice@acme.example")
	stolen = e.CookiesMatching(victim, "domicile_session")
	for _, r := range regiontest.APIRoutes() {
		createsLink := r.Method != http.MethodGet && r.Method != http.MethodDelete
		if strings.Contains(r.Path, "/links") && (r.MinAuthority > api.Owner || (createsLink && r.ID != api.Do.CreateLink.Spec.ID)) {
			t.Errorf("%s %s", r.Method, r.Path)
		}
	}
	base := "/api/v1/organizations/" + string(acme.ID)
	for _, path := range []string{
		base + "/links", base + "/users/" + string(alice) + "/links", "/api/v1/session/links", "/account/links",
		"/account/keys",
		"/account/keys/passkey", "/account/keys/codes", base + "/setup-mails",
	} {
		for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodPatch} {
			a := e.Send(method, e.Server.URL+path, "application/json", `{"subject":"sub-mallory","email":"alice@acme.example"}`,
				"Sec-Fetch-Site", "same-origin", "Cookie", stolen[0].Name+"="+stolen[0].Value)
			if a.Status < 400 {
				t.Errorf("%s %s: %d %s", method, path, a.Status, a.Body)
			}
		}
	}
	checkLinksUnchanged("after requests with the stolen session")
}

// enableSCIM enables SCIM for the tenant and returns a new SCIM token.
func enableSCIM(tn *regiontest.Tenant) string {
	tn.Env.T.Helper()
	tn.UpdateOrg(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMActive })
	return tn.Env.CreateSCIMToken(tn.ID)
}

// sendSCIM sends a SCIM request, as the tenant's identity provider would.
func sendSCIM(tn *regiontest.Tenant, token, method, path, body string) regiontest.Reply {
	tn.Env.T.Helper()
	return tn.Env.Send(method, tn.Env.Server.URL+"/scim/v2/"+string(tn.ID)+path, "application/scim+json", body,
		"Authorization", "Bearer "+token)
}
