package identity_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/oidc"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// profile holds the claims of OpenID Connect that describe a user.
type profile struct {
	Email    string `json:"email"`
	Verified bool   `json:"email_verified"`
	Name     string `json:"name"`
	Given    string `json:"given_name"`
	Family   string `json:"family_name"`
}

// wantProfile signs an account in, and checks what an application then gets. It returns the user's ID.
func (w *workforce) wantProfile(a idpAccount, want profile) string {
	w.T.Helper()
	app := &regiontest.AppEnv{Env: w.Env, App: "shop"}
	if _, exists := w.Ledger.FSM.View().Application(app.App); !exists {
		app.AddSigningKey()
		app.RegisterApp(app.App, regiontest.ShopSecret, "", regiontest.ShopCallback)
	}
	user := w.signInWith(a)
	if _, exists := w.State().User(directory.ResourceID(user)); !exists {
		w.T.Fatalf("the sign-in of %+v gave %s", a, user)
	}
	access, _ := app.RedeemCode(app.ObtainCode(w.browser))
	var got profile
	fromJSON(w.T, app.SendBackendRequest("GET", apps.PathUserinfo, nil, "Authorization", "Bearer "+access).Body, &got)
	if got != want {
		w.T.Errorf("the application gets %+v, want %+v", got, want)
	}
	return user
}

func (w *workforce) readFeed(after string) (page api.Events) {
	w.T.Helper()
	w.Call("GET", "/events?page_size=1000&skip_sessions=true&after="+url.QueryEscape(after), "", &page)
	return page
}

// wantAddress checks the address in a user's latest event.
func (w *workforce) wantAddress(user, address string, isVerified bool) {
	w.T.Helper()
	got := "no event"
	for _, event := range w.readFeed("").Events {
		if event.User != nil && event.User.ID == user && event.User.Verified != nil {
			got = fmt.Sprint(append(event.User.Emails, "")[0], " ", *event.User.Verified)
		}
	}
	if want := fmt.Sprint(address, " ", isVerified); got != want {
		w.T.Errorf("the feed has %q, want %q", got, want)
	}
}

// wantUpdates checks which users get the event user.updated through a change.
func (w *workforce) wantUpdates(change func(), want ...string) {
	w.T.Helper()
	cursor := w.readFeed("").Next
	change()
	var got []string
	for _, event := range w.readFeed(cursor).Events {
		if event.Type == "user.updated" {
			got = append(got, event.User.ID)
		}
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		w.T.Errorf("the users %q were updated, want %q", got, want)
	}
}

func (w *workforce) newNamedAccount(given, family string) idpAccount {
	a := idpAccount{id: "ned-0123456789abcdef", email: "ned@acme.example", extra: map[string]string{"given_name": given, "family_name": family}}
	if w.isSAML {
		const prefix = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/"
		a.extra = map[string]string{prefix + "givenname": given, prefix + "surname": family}
	}
	return a
}

func nedAs(name, given, family string) profile {
	return profile{"ned@acme.example", true, name, given, family}
}

func TestProfile_followsTheSignInsUntilAnOwnerTypesAName(t *testing.T) {
	for _, source := range []string{"just in time", "invited"} {
		t.Run(source, func(t *testing.T) {
			forEachWorkforce(t, func(t *testing.T, w *workforce) {
				if source == "invited" {
					w.Call("POST", "/users", `{"email":"ned@acme.example"}`, nil)
				}
				ned := w.wantProfile(w.newNamedAccount("Ned", "Ortiz"), nedAs("Ned Ortiz", "Ned", "Ortiz"))
				w.wantUpdates(func() { w.wantProfile(w.newNamedAccount("Ned", "Ortiz"), nedAs("Ned Ortiz", "Ned", "Ortiz")) })
				w.wantUpdates(func() { w.wantProfile(w.newNamedAccount("", ""), nedAs("Ned Ortiz", "Ned", "Ortiz")) })
				w.wantUpdates(func() { w.wantProfile(w.newNamedAccount("Ned", `"Roe"`), nedAs(`Ned "Roe"`, "Ned", `"Roe"`)) }, ned)

				w.Call("PATCH", "/users/"+ned, `{"display_name":"Teddy @ Sales"}`, nil)
				w.wantProfile(w.newNamedAccount("Ned", "Park"), nedAs("Teddy @ Sales", "Ned", "Park"))
				w.wantProfile(w.newNamedAccount("Ned", "Lee"), nedAs("Teddy @ Sales", "Ned", "Lee"))

				w.Call("PATCH", "/users/"+ned, `{"display_name":"ned@acme.example"}`, nil)
				w.wantProfile(w.newNamedAccount("Ned", "Lee"), nedAs("Ned Lee", "Ned", "Lee"))
				w.Call("PATCH", "", `{"withheld_attributes":["family_name"]}`, nil)
				w.wantProfile(w.newNamedAccount("Ed", "Lee"), nedAs("Ed Lee", "Ed", ""))
			})
		})
	}
}

func TestProfile_keepsTheNameInAnInvitation(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		w.Call("POST", "/users", `{"email":"ned@acme.example","display_name":"Ned Ortiz"}`, nil)
		w.wantProfile(w.newNamedAccount("Ned", "Ortiz"), nedAs("Ned Ortiz", "Ned", "Ortiz"))
		renamed := w.newNamedAccount("Ned", "Roe")
		renamed.email = "ned.roe@acme.example"
		w.wantProfile(renamed, nedAs("Ned Ortiz", "Ned", "Roe"))
	})
}

func TestProfile_afterTheUpgrade(t *testing.T) {
	t.Parallel()
	env := regiontest.NewEnvWithLedger(t, fsmtest.New(t, regiontest.Identity, levels.V0_42), false)
	tn, admin := env.AddTenant("acme", "acme.example"), &regiontest.AdminEnv{Env: env}
	path := regiontest.OrganizationsPath + "/" + string(tn.ID)
	const ned = "ned@acme.example"
	admin.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: path + "/users", Body: toJSON(object{"email": ned})})
	tn.AddIdPUser("ned", ned, nil)
	env.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})

	b := env.NewBrowser()
	env.SignIn(b, ned)
	if _, session := env.FetchSession(b); session["user"] == nil || session["user"].(object)["displayName"] != "Name of ned" {
		t.Errorf("the user who was invited before the upgrade has the session %v", session)
	}
	created := admin.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"new","name":"New"}`,
	})
	if created["derive_emails"] != true {
		t.Errorf("a new organization has derive_emails %v", created["derive_emails"])
	}
	if tn.StoredOrganization().DeriveEmails {
		t.Error("the upgrade has turned on derived addresses")
	}
}

func TestProfile_ofASCIMUserIgnoresTheSignIn(t *testing.T) {
	t.Parallel()
	c, ann := newCompany(t, withEntra), newPerson("Ann Lee", "ann@acme.example")
	c.hire(ann)
	account := c.account(ann)
	account.name, account.extra = "Other", map[string]string{"given_name": "Other"}
	c.wantProfile(account, profile{ann.email, true, "Ann Lee", "Ann", "Lee"})
}

func TestProfile_asksUserinfoForNamesOnlyWhenTheUserIsNew(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	account := w.newNamedAccount("Ned", "Ortiz")
	account.name, account.nameID = "Ned Ortiz", account.email
	w.tenant.ConfigureIdP("", oidctest.NamesInUserinfo)
	w.wantProfile(account, nedAs("Ned Ortiz", "Ned", "Ortiz"))
	w.wantProfile(account, nedAs("Ned Ortiz", "Ned", "Ortiz"))
	if got := w.tenant.Provider.CountRequests(oidctest.EndpointUserinfo); got != 1 {
		t.Errorf("got %d UserInfo requests, want 1", got)
	}
	for i, fault := range []oidctest.Fault{oidctest.UserinfoFails, oidctest.UserinfoOtherSub} {
		w.tenant.ConfigureIdP("", oidctest.NamesInUserinfo, fault)
		account.name, account.extra["given_name"] = fmt.Sprint("Ned ", i), "Other"
		w.wantProfile(account, nedAs(account.name, "Ned", "Ortiz"))
	}
}

func TestProfile_asksUserinfoOnceForEachNameInTheIDToken(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.tenant.ConfigureIdP("", oidctest.NamesInUserinfo)
	account := w.newNamedAccount("", "")
	account.name, account.nameID = "Ned", account.email
	wantOneRequest := func(want profile) (user string) {
		t.Helper()
		before := w.tenant.Provider.CountRequests(oidctest.EndpointUserinfo)
		user = w.wantProfile(account, want)
		w.wantUpdates(func() { w.wantProfile(account, want) })
		if got := w.tenant.Provider.CountRequests(oidctest.EndpointUserinfo) - before; got != 1 {
			t.Errorf("got %d UserInfo requests for %+v, want 1", got, want)
		}
		return user
	}
	ned := wantOneRequest(nedAs("Ned", "", ""))

	// An earlier release recorded no names.
	user, _ := w.State().User(directory.ResourceID(ned))
	fields := command.UserFieldsOf(user)
	fields.Attributes = directory.Person{UserName: user.UserName, DisplayName: "Ned", Email: user.Email()}.Document()
	w.tenant.Propose(&command.ReplaceUser{ID: user.ID, UserFields: fields})
	account.extra["given_name"] = "Ned"
	wantOneRequest(nedAs("Ned", "Ned", ""))

	w.Call("PATCH", "/users/"+ned, `{"display_name":"Teddy"}`, nil)
	account.name, account.extra["family_name"] = "Ned Roe", "Roe"
	wantOneRequest(nedAs("Teddy", "Ned", "Roe"))
}

func TestProfile_isErasedWithTheUser(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	c.allowJustInTime(true)
	ned := c.wantProfile(c.newNamedAccount("Ned", "Ortiz"), nedAs("Ned Ortiz", "Ned", "Ortiz"))
	eve := c.hireWithEmails("e77", homeThenWork...)
	bob := newPerson("Bob Kim", "bob@acme.example")
	bob.alias = "eve@acme.example"
	c.wantUpdates(func() { c.hire(bob); c.remove(bob) }, eve.user, eve.user)
	c.remove(eve)
	c.Call("DELETE", "/users/"+ned, "", nil)
	for _, user := range []string{ned, eve.user, bob.user} {
		c.Call("DELETE", "/deleted-users/"+user, "", nil)
	}
	regiontest.WantTexts(t, toJSON(c.readFeed("")), "user.erased", "!eve@", "!Ortiz")
}

func (c *company) hireWithoutMailbox() *person {
	dee := newPerson("Dee Ray", "dee@acme.example")
	dee.hasNoMailbox = true
	c.hire(dee)
	return dee
}

// hireWithEmails provisions a person with exactly these addresses.
func (c *company) hireWithEmails(userName string, emails ...object) *person {
	p := newPerson("Eve Fox", userName)
	resource := c.scim.resource(p)
	resource["emails"] = emails
	var created struct{ ID string }
	fromJSON(c.T, c.mustSendSCIM(scimRequest{"POST", "/Users", resource}), &created)
	p.user, p.scimID = created.ID, created.ID
	return p
}

var homeThenWork = []object{{"type": "home", "value": "eve@home.example"}, {"type": "work", "value": "Eve@acme.example"}}

func TestDerivedEmail_reachesApplicationsButIsNotStored(t *testing.T) {
	t.Parallel()
	for _, isSAML := range []bool{false, true} {
		c := newCompany(t, setup{isSAML: isSAML, scim: &entra})
		dee := c.hireWithoutMailbox()
		c.wantProfile(c.account(dee), profile{dee.email, true, "Dee Ray", "Dee", "Ray"})
		if got := c.Get(c.browser, apps.PathVerify).Header.Get(apps.HeaderEmail); got != dee.email {
			t.Errorf("a reverse proxy gets %q", got)
		}
		if _, session := c.FetchSession(c.browser); session["user"].(object)["email"] != dee.email {
			t.Errorf("the session is %v", session)
		}
		eve := c.hireWithEmails("e77", homeThenWork...)
		c.wantAddress(eve.user, "eve@acme.example", true)
		if stored := slices.Concat(c.user(dee.user).Emails, c.user(eve.user).Emails); fmt.Sprint(stored) != "[eve@home.example eve@acme.example]" {
			t.Errorf("the stored addresses are %q", stored)
		}
	}
}

func TestDerivedEmail_isUnverifiedWhileAnotherUserHasIt(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	dee, bob, cy := c.hireWithoutMailbox(), newPerson("Bob Kim", "bob@acme.example"), newPerson("Cy Park", "cy@acme.example")
	c.want(dee.user, c.account(dee))
	bob.alias, cy.alias = dee.email, dee.email
	c.wantUpdates(func() { c.hire(bob) }, dee.user)
	c.wantProfile(c.account(dee), profile{dee.email, false, "Dee Ray", "Dee", "Ray"})
	if got := c.Get(c.browser, apps.PathVerify); got.Status/100 != 2 || got.Header.Get(apps.HeaderEmail) != "" {
		t.Errorf("a reverse proxy gets %d %v", got.Status, got.Header)
	}
	c.wantUpdates(func() { c.hire(cy); c.setActive(bob, false); c.remove(cy) })
	c.wantAddress(dee.user, dee.email, false)
	bob.alias = "b.kim@acme.example"
	c.wantUpdates(func() { c.announce(bob) }, bob.user, dee.user)
	c.wantAddress(dee.user, dee.email, true)

	var owner *person
	c.wantUpdates(func() { owner = c.hireWithEmails("e78", object{"value": dee.email, "primary": true}) }, dee.user)
	c.wantAddress(owner.user, dee.email, true)
	c.wantUpdates(func() { c.remove(owner) }, dee.user)
	c.wantUpdates(func() { c.Call("POST", "/deleted-users/"+owner.user+"/restore", "", nil) }, dee.user)
}

func TestDerivedEmail_followsTheDomainsAndTheRootUser(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	guest := c.hireWithEmails("cy@agency.example")
	eve := c.hireWithEmails("e77", homeThenWork[0], object{"type": "work", "value": "eve@agency.example"})
	c.hireWithoutMailbox()
	c.wantAddress(guest.user, "", false)
	c.wantAddress(eve.user, "eve@agency.example", false)
	c.wantUpdates(func() { c.Call("PATCH", "", `{"domains":["acme.example","agency.example"]}`, nil) }, guest.user, eve.user)
	c.wantAddress(guest.user, "cy@agency.example", true)
	c.wantAddress(eve.user, "eve@agency.example", true)
	c.wantUpdates(func() { c.Call("PATCH", "", `{"root":{"email":"eve@agency.example"}}`, nil) }, eve.user)
	c.wantAddress(eve.user, "eve@agency.example", false)
	c.wantUpdates(func() { c.Call("PATCH", "", `{"domains":["acme.example"]}`, nil) }, guest.user)
	c.wantAddress(guest.user, "", false)
}

func TestDerivedEmail_isOfferedWithAPreview(t *testing.T) {
	t.Parallel()
	const offer = "Applications get no email address for some users"
	c := newCompany(t, withEntra)
	console := regiontest.OpenSAMLConsole(c.SAMLOrg)
	c.employ("Ann Lee", "ann@acme.example")
	c.wantUpdates(func() { console.FillIn("/derived-emails", "turn-off") })
	console.Want("", "!"+offer)
	dee, eve := c.hireWithoutMailbox(), c.hireWithEmails("<e77>", homeThenWork...)
	c.wantProfile(c.account(dee), profile{"", false, "Dee Ray", "Dee", "Ray"})
	c.wantAddress(eve.user, "eve@home.example", false)
	console.Want("", offer)
	c.wantUpdates(func() {
		console.Want("/derived-emails", "2 users", "<bdi>dee@acme.example</bdi>", "<bdi>eve@home.example</bdi>", "!ann@")
	})
	c.wantUpdates(func() { console.FillIn("/derived-emails", "turn-on") }, dee.user, eve.user)
	c.wantAddress(dee.user, dee.email, true)
	console.Want("", "!"+offer)
	console.Want("/people/"+dee.user, "Address in applications")
	console.Want("/audit", "Derived email addresses")
	c.wantUpdates(func() { console.FillIn("/derived-emails", "turn-off") }, dee.user, eve.user)
}

func TestDerivedEmail_canBeOffInANewOrganization(t *testing.T) {
	t.Parallel()
	created := regiontest.NewAdminEnv(t).MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"acme","name":"Acme","derive_emails":false}`,
	})
	if created["derive_emails"] != false {
		t.Errorf("got %v", created)
	}
}

func TestPatchOfTheWorkAddress_replacesAnOnlyAddressWithoutType(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	for _, test := range []struct {
		op     string
		emails []object
		want   string
	}{
		{"Add", []object{{"value": "old1@acme.example"}}, "[new@acme.example]"},
		{"Replace", []object{{"value": "old2@acme.example", "primary": true}}, "[new@acme.example]"},
		{"Add", []object{{"value": "old3@acme.example", "type": "home"}}, "[old3@acme.example new@acme.example]"},
		{"Add", []object{{"value": "a@acme.example"}, {"value": "b@acme.example"}}, "[a@acme.example b@acme.example new@acme.example]"},
	} {
		p := c.hireWithEmails(test.emails[0]["value"].(string), test.emails...)
		c.mustSendSCIM(newPatch(p, object{"op": "Replace", "path": "userName", "value": "new@acme.example"},
			object{"op": test.op, "path": `emails[type eq "work"].value`, "value": "new@acme.example"}))
		if got := fmt.Sprint(c.user(p.user).Emails); got != test.want {
			t.Errorf("%s on %v gave %s, want %s", test.op, test.emails, got, test.want)
		}
		c.wantAddress(p.user, "new@acme.example", true)
		c.remove(p)
	}
}

func TestEmailClaim_givesAnAccountWithoutAMailboxItsUser(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	path := "/connections/" + w.Connection.ID
	eli := idpAccount{id: "eli", nameID: "eli@acme.example", name: "Eli Wu"}
	w.want(oidc.ReasonNewcomerNoEmail, eli)

	unvouched := w.Do(regiontest.AdminRequest{Method: "PATCH", Path: w.Path + path, Body: `{"email_claim":"preferred_username"}`})
	if regiontest.WantTexts(t, unvouched.Body, "vouches_for_domains"); unvouched.Status != http.StatusBadRequest {
		t.Fatalf("got %d", unvouched.Status)
	}
	w.Call("PATCH", path, `{"email_claim":"preferred_username","vouches_for_domains":true}`, nil)
	w.wantProfile(eli, profile{Email: "eli@acme.example", Verified: true, Name: "Eli Wu"})

	var invited api.User
	w.Call("POST", "/users", `{"email":"ida@acme.example"}`, &invited)
	w.want(oidc.ReasonNewcomerNoEmail, idpAccount{id: "other", nameID: "short-name", email: "ida@acme.example"})
	w.want(oidc.ReasonNewcomerDomain, idpAccount{id: "other", nameID: "cy@agency.example", email: "ida@acme.example"})
	w.want(invited.ID, idpAccount{id: "ida", nameID: "ida@acme.example"})

	denied := map[string]string{"email_verified": "false"}
	w.want(oidc.ReasonNewcomerEmail, idpAccount{id: "jo", nameID: "jo@acme.example", email: "Jo@acme.example", extra: denied})
	w.wantNewUser(idpAccount{id: "jo", nameID: "jo@acme.example", email: "jo@home.example", extra: denied})
}

// A restore or an older request can leave the claim without vouches_for_domains.
func TestEmailClaim_isNeverVerifiedByEmailVerified(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	connection, _ := w.State().Connection(w.tenant.Connection)
	change := command.NewPutConnection(connection)
	change.EmailClaim = "preferred_username"
	w.tenant.Propose(change)
	w.want(oidc.ReasonNewcomerEmail, idpAccount{id: "eli", nameID: "boss@acme.example", email: "eli@acme.example"})
}

func TestEmailClaim_needsAReviewedRequest(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	console := regiontest.OpenSAMLConsole(w.SAMLOrg)
	var request api.ConnectionRequest
	w.Call("POST", "/connection-requests", toJSON(object{"connection": w.Connection.ID, "email_claim": "upn", "vouches_for_domains": true}), &request)
	console.Want("/requests/"+request.ID, "Claim with the email address", "upn")
	eli := idpAccount{id: "eli", extra: map[string]string{"upn": "eli@acme.example"}}
	w.want(oidc.ReasonNewcomerNoEmail, eli)
	for _, step := range []string{"submit", "approve", "activate"} {
		w.Call("POST", "/connection-requests/"+request.ID+"/"+step, toJSON(object{"version": request.Version}), &request)
	}
	w.wantNewUser(eli)
}

func TestTestSignIn_showsTheProfile(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	w.Respond(w.newNamedAccount("Ned", "Ortiz").fillResponse)
	w.Call("PATCH", "", `{"withheld_attributes":["family_name"]}`, nil)
	_, shown, _ := strings.Cut(regiontest.OpenSAMLConsole(w.SAMLOrg).TestSignIn("/sign-in").Body, `id="profile"`)
	shown, _, _ = strings.Cut(shown, "</dl>")
	regiontest.WantTexts(t, shown, "<bdi>ned@acme.example</bdi>", "!unverified", "<bdi>Ned Ortiz</bdi>", "<bdi>Ned</bdi>", "Withheld")
}

func TestTestSignIn_hidesAnExistingProfileFromCallersWhoCannotReadUsers(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	console := regiontest.OpenSAMLConsole(w.SAMLOrg)
	operator, guest := console.Browser, console.Tenant.OpenSetupLink(api.NewSetupLink{Steps: []string{"sign-in"}})
	account := w.newNamedAccount("Ned", "Ortiz")
	w.Respond(account.fillResponse)
	console.Browser = guest
	regiontest.WantTexts(t, console.TestSignIn("/sign-in").Body, "A new user would be created", `id="profile"`)

	w.Call("PATCH", "/users/"+w.signInWith(account), `{"display_name":"Teddy"}`, nil)
	w.Respond(account.fillResponse)
	regiontest.WantTexts(t, console.TestSignIn("/sign-in").Body, "Sign-in works", `!id="profile"`, "!Teddy")
	console.Browser = operator
	regiontest.WantTexts(t, console.TestSignIn("/sign-in").Body, "<bdi>Teddy</bdi>")
}
