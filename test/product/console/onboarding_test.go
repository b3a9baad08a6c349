package console_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

const newRequestPage = "/console/acme/requests/request-1"

// newCustomer returns an organization without a connection, in a region with automatic activation. The organization has a
// draft request for the unverified domain new.example, where its identity provider has one account.
func newCustomer(t *testing.T, change func(*directory.ConnectionRequestChoices)) *regiontest.Tenant {
	e := regiontest.NewEnv(t, false)
	old := e.Ledger.FSM.View().Settings()
	e.Ledger.MustApply("", &command.PutSettings{
		ExpectVersion: old.Version, SettingsFields: command.SettingsFields{AutoActivate: true},
	})
	tn := &regiontest.Tenant{
		Env: e, ID: directory.OrganizationID(seal.NewID()), Slug: "acme", Connection: directory.ConnectionID(seal.NewID()),
	}
	tn.StartProvider()
	tn.CreateOrg("Acme", "acme.example")
	tn.AddIdPUser("sub-it", "it@new.example", nil)
	secret, err := e.Parts.Keyring.Seal(oidc.ClientSecretScope(regiontest.Identity, tn.ID, tn.Connection),
		seal.NewSecret("client secret of acme"))
	if err != nil {
		t.Fatal(err)
	}
	choices := directory.ConnectionRequestChoices{
		Issuer: tn.Provider.Issuer(), ClientID: "client-acme", ClientSecret: secret, Domains: []string{"new.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	}
	change(&choices)
	tn.Propose(&command.PutDomain{Name: "new.example", Challenge: "proof"})
	tn.Propose(&command.PutConnectionRequest{ID: "request-1", Connection: tn.Connection, ConnectionRequestChoices: choices})
	return tn
}

func TestTestSignIn_countsBeforeTheDomainIsVerified(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*directory.ConnectionRequestChoices)
		passes bool
	}{
		"just-in-time user":    {func(c *directory.ConnectionRequestChoices) { c.JustInTime = true }, true},
		"users come with SCIM": {func(c *directory.ConnectionRequestChoices) { c.DirectorySync = true }, true},
		"no one could sign in": {func(*directory.ConnectionRequestChoices) {}, false},
		"invalid ID token": {func(c *directory.ConnectionRequestChoices) {
			c.JustInTime, c.DirectorySync, c.ACRValues = true, true, []string{"phr"}
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			tn := newCustomer(t, c.change)
			e, b := tn.Env, tn.OpenSetupLink(api.NewSetupLink{Steps: []string{"sign-in"}})
			e.Do(b, http.MethodPost, newRequestPage, url.Values{"do": {"submit"}})
			authURL := e.Do(b, http.MethodPost, newRequestPage, url.Values{"do": {"test"}}).Header.Get("Location")
			authURL = strings.Replace(authURL, "acr_values=", "ignored=", 1) // the ID token will lack the required acr
			result := e.Get(b, e.AuthenticateAtIdP(b, authURL, "it@new.example"))
			if result.Status != http.StatusOK || strings.Contains(result.Body, "now marked as tested") != c.passes {
				t.Fatalf("the result is %d\n%s", result.Status, result.Body)
			}
			request, _ := regiontest.RunAs(tn, api.Operator, api.Do.GetConnectionRequest, api.None{}, "request-1")
			if request.State != "submitted" || !request.AutoActivate || request.Domains[0].Belongs ||
				(request.Tested != nil) != c.passes {
				t.Fatalf("after the test, the request is %+v", request)
			}
			tn.Propose(&command.CheckDomain{Name: "new.example", Challenge: "proof", Found: true})
			request, _ = regiontest.RunAs(tn, api.Operator, api.Do.GetConnectionRequest, api.None{}, "request-1")
			if (request.State == "active") != c.passes {
				t.Errorf("after the verification, the request is %s", request.State)
			}
		})
	}
}

func TestConnectionRequest_explainsWhyItNeedsAReview(t *testing.T) {
	tn := newCustomer(t, func(c *directory.ConnectionRequestChoices) { c.SharedRedirect = true })
	request, err := regiontest.RunAs(tn, api.Operator, api.Do.GetConnectionRequest, api.None{}, "request-1")
	if err != nil || request.AutoActivate || request.ReviewReason != "shared_callback" {
		t.Errorf("got %+v, %v", request, err)
	}
}

// If the form asked for directory sync on behalf of a link without that step, saving it would fail.
func TestSetupLink_offersDirectorySyncOnlyWithThatStep(t *testing.T) {
	tn := newCustomer(t, func(*directory.ConnectionRequestChoices) {})
	for steps, want := range map[string]bool{"sign-in": false, "sign-in directory-sync": true} {
		page := tn.Env.Get(tn.OpenSetupLink(api.NewSetupLink{Steps: strings.Fields(steps)}), "/console/acme/connect/okta")
		if page.Status != http.StatusOK || strings.Contains(page.Body, `name="directory_sync"`) != want {
			t.Errorf("%s: got %d\n%s", steps, page.Status, page.Body)
		}
	}
}

// An automatic activation approves directory sync, but a setup link can neither enable it nor withdraw the request.
func TestSetupLink_offersNoForbiddenDirectorySyncButtons(t *testing.T) {
	tn := newCustomer(t, func(c *directory.ConnectionRequestChoices) { c.DirectorySync = true })
	for _, step := range []directory.ConnectionRequestState{
		directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved, directory.ConnectionRequestActive,
	} {
		tn.Propose(&command.StepConnectionRequest{ID: "request-1", To: step})
	}
	page := tn.Env.Get(tn.OpenSetupLink(api.NewSetupLink{Steps: []string{"directory-sync"}}), "/console/acme/directory-sync")
	if !strings.Contains(page.Body, "must enable it") || strings.Contains(page.Body, `value="activate"`) ||
		strings.Contains(page.Body, `value="withdraw"`) {
		t.Errorf("got %d\n%s", page.Status, page.Body)
	}
}

const (
	welcomePage  = "https://shop.example/welcome?team=7"
	newcomerMail = "new@contractor.org"
)

// newInvitingEnv returns a region with the application at shop.example.
func newInvitingEnv(t *testing.T) *regiontest.LocalEnv {
	env := regiontest.NewLocalEnv(t)
	(&regiontest.AppEnv{Env: env.Env}).RegisterApp("shop", regiontest.ShopSecret, "", regiontest.ShopCallback)
	return env
}

func TestInvitation_rejectsForeignReturnURLsAndCustomersReferenceIDs(t *testing.T) {
	env := newInvitingEnv(t)
	for _, address := range []string{
		"https://other.example/", "https://shop.example.other.example/", "https://shop.example@other.example/",
		"http://shop.example/", "//other.example/", "/console", "javascript:alert(1)", `https://shop.example\@other.example/`,
	} {
		_, err := regiontest.RunAs(env.Tenant, api.Operator, api.Do.InviteUser, api.NewUser{
			Email: newcomerMail, ReturnURL: address,
		}, "")
		if directory.KindOf(err) != directory.KindInvalid {
			t.Errorf("%s: got %v", address, err)
		}
	}
	_, err := regiontest.RunAs(env.Tenant, api.Owner, api.Do.InviteUser, api.NewUser{Email: newcomerMail, ReferenceID: "4711"}, "")
	if directory.KindOf(err) != directory.KindForbidden {
		t.Errorf("an owner sets a reference ID: got %v", err)
	}
}

// The user arrives at the return URL, whichever email they got and however they sign in.
func TestInvitation_endsAtReturnURL(t *testing.T) {
	enterCode := func(env *regiontest.LocalEnv, b *oidctest.Browser, sent regiontest.Reply) regiontest.Reply {
		codePage, _ := url.Parse(sent.Header.Get("Location"))
		return env.Post(b, codePage.Path, url.Values{
			"code": {env.ExtractFromEmail(newcomerMail, regiontest.EmailCodePattern)}, "return_to": codePage.Query()["return_to"],
		})
	}
	for name, signIn := range map[string]func(*testing.T, *regiontest.LocalEnv, *oidctest.Browser, *url.URL) regiontest.Reply{
		"the invitation's URL": func(t *testing.T, env *regiontest.LocalEnv, b *oidctest.Browser, link *url.URL) regiontest.Reply {
			if page := env.GetPage(b, link.RequestURI()); !strings.Contains(page.Body, newcomerMail) ||
				!strings.Contains(page.Body, link.Query().Get("return_to")) {
				t.Fatalf("the page is %d\n%s", page.Status, page.Body)
			}
			form := link.Query()
			form.Set("email", newcomerMail)
			return enterCode(env, b, env.Post(b, link.Path+"/mail", form))
		},
		"our email and a code": func(_ *testing.T, env *regiontest.LocalEnv, b *oidctest.Browser, _ *url.URL) regiontest.Reply {
			return enterCode(env, b, env.Post(b, env.SendEnrollmentLink(newcomerMail)+"/mail", url.Values{}))
		},
		"our email and a passkey": func(t *testing.T, env *regiontest.LocalEnv, b *oidctest.Browser, _ *url.URL) regiontest.Reply {
			link, key := env.SendEnrollmentLink(newcomerMail), env.NewAuthenticator()
			created, err := key.Create(env.ExtractPasskeyOptions(env.GetPage(b, link)))
			if err != nil {
				t.Fatal(err)
			}
			done := env.Post(b, link+"/passkey", url.Values{"response": {string(created)}})
			match := regexp.MustCompile(`href="(/login/local\?[^"]*)"`).FindStringSubmatch(done.Body)
			if match == nil {
				t.Fatalf("the page is %d\n%s", done.Status, done.Body)
			}
			next, _ := url.Parse(html.UnescapeString(match[1]))
			response, err := key.Get(env.ExtractPasskeyOptions(env.GetPage(b, next.RequestURI())))
			if err != nil {
				t.Fatal(err)
			}
			return env.Post(b, "/login/local/passkey",
				url.Values{"response": {string(response)}, "return_to": next.Query()["return_to"]})
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := newInvitingEnv(t)
			user, err := regiontest.RunAs(env.Tenant, api.Operator, api.Do.InviteUser, api.NewUser{
				Email: newcomerMail, ReferenceID: "4711", ReturnURL: welcomePage, NoEmail: true,
			}, "")
			if err != nil {
				t.Fatal(err)
			}
			stored, _ := regiontest.RunAs(env.Tenant, api.Operator, api.Do.GetUser, api.None{}, user.ID)
			if user.ReferenceID != "4711" || stored.ReferenceID != "4711" || *stored.Invitation != *user.Invitation {
				t.Errorf("created %+v with %+v, stored %+v with %+v", user, user.Invitation, stored, stored.Invitation)
			}
			link, _ := url.Parse(user.Invitation.URL)
			b := env.NewBrowser()
			signedIn := signIn(t, env, b, link)
			if got := env.GetPage(b, signedIn.Header.Get("Location")).Header.Get("Location"); got != welcomePage {
				t.Errorf("the user arrives at %q after %d\n%s", got, signedIn.Status, signedIn.Body)
			}
		})
	}
}

func TestInvitation_leadsToIdentityProviderIfSSOIsRequired(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	env.UpdateOrg(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true })
	env.AddIdPUser("sub-new", "new@acme.example", nil)
	user, err := regiontest.RunAs(env.Tenant, api.Operator, api.Do.InviteUser,
		api.NewUser{Email: "new@acme.example", ReturnURL: welcomePage}, "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := regiontest.RunAs(env.Tenant, api.Operator, api.Do.MailSetup, api.SetupMail{Email: "new@acme.example"},
		""); err != nil {
		t.Fatal(err)
	}
	link, _ := url.Parse(user.Invitation.URL)
	if emails := env.TakeEmails(); link.Path != "/login/acme" || len(emails) != 1 || emails[0].Button.URL != link.String() {
		t.Fatalf("the URL is %s, and the emails are %v", link, emails)
	}
	b := env.NewBrowser()
	signedIn := env.Get(b, env.ObtainCallbackURL(b, "new@acme.example", link.Query().Get("return_to")))
	if got := env.Get(b, signedIn.Header.Get("Location")).Header.Get("Location"); got != welcomePage {
		t.Errorf("the user arrives at %q", got)
	}
}
