package dev

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"domicile/cmd/domicile/dev"
	"domicile/test/example"
	"domicile/test/region"
)

// Signing out ends the session here and, on the way by the provider (RP-Initiated Logout), the provider's own: the next
// sign-in is asked for a password again.
func TestBrowser_signOutHereAndAtTheProvider(t *testing.T) {
	us := laptop.Regions[0]
	browser := visitor(t, us, "ada@acme.example", "Ada Byron")

	step(t, browser, "follow a link to the logout", chromedp.Navigate(home(us)+"/logout"))
	awaitText(t, browser, home(us)+"/logout", "Sign out?")
	screenshot(t, browser, "sign-out")
	follow(t, browser, "stay", `.aside a`)
	awaitText(t, browser, home(us)+"/", "Ada Byron")

	follow(t, browser, "sign out", buttonOut)
	awaitText(t, browser, home(us)+"/logout/done", "You are signed out")
	screenshot(t, browser, "signed-out")
	step(t, browser, "open the pages again", chromedp.Navigate(home(us)+"/"))
	awaitText(t, browser, us.LoginURL, "Work e-mail")
	address(t, browser, "ada@acme.example")
	awaitText(t, browser, laptop.IdP.Issuer, "Demo identity provider") // it does not know the browser any more

	step(t, browser, "follow a link to the logout", chromedp.Navigate(home(us)+"/logout"))
	awaitText(t, browser, home(us)+"/logout", "You are signed out")
	follow(t, browser, "sign in again", `a.button`)
	awaitText(t, browser, us.LoginURL, "Work e-mail")
}

// An application of the SaaS signs a person in through the region, which asks the organization's provider; signing out there
// signs out here and at the provider, and signing out here signs out of the application.
func TestBrowser_application(t *testing.T) {
	us := laptop.Regions[0]
	app := sample(t, us)
	browser := newBrowser(t)
	signIn := func() {
		t.Helper()
		step(t, browser, "open the application", chromedp.Navigate(app))
		awaitText(t, browser, app, "Sign in")
		follow(t, browser, "sign in", `a[href="/login"]`)
	}
	signIn()
	awaitText(t, browser, us.LoginURL, "Work e-mail")
	screenshot(t, browser, "login-for-application")
	address(t, browser, "alan@acme.example")
	awaitText(t, browser, laptop.IdP.Issuer, "Demo identity provider")
	authenticate(t, browser, login(t, "alan@acme.example"))
	awaitText(t, browser, app+"/", "Engineering: member")

	follow(t, browser, "sign out of the application", `form[action="/logout"] button`)
	awaitText(t, browser, app+"/", "Sign in")
	step(t, browser, "open the region's page", chromedp.Navigate(home(us)+"/"))
	awaitText(t, browser, us.LoginURL, "Work e-mail")

	signIn()
	awaitText(t, browser, us.LoginURL, "Work e-mail")
	address(t, browser, "alan@acme.example")
	awaitText(t, browser, laptop.IdP.Issuer, "Demo identity provider") // it does not know the browser any more
	authenticate(t, browser, login(t, "alan@acme.example"))
	awaitText(t, browser, app+"/", "Engineering: member")
	step(t, browser, "sign out here", chromedp.Navigate(home(us)+"/"))
	follow(t, browser, "sign out here", buttonOut)
	awaitText(t, browser, home(us)+"/logout/done", "You are signed out")
	step(t, browser, "open the application again", chromedp.Navigate(app))
	awaitText(t, browser, app, "Sign in")
}

// sample runs deploy/examples/app as an application of a region, and returns its address.
func sample(t *testing.T, r dev.RegionManifest) string {
	t.Helper()
	operate(t, r, http.MethodPatch, "/organizations/"+r.Organizations[0].ID, map[string]any{"reference_id": "1"}, nil)
	return example.Go(t).Start(t, region.API{Client: client, Base: r.URL + "/api/v1", Token: r.OperatorToken}, example.Database(t))
}

// The leader tells an application over the back channel that a session has ended, in a token that a stock library accepts.
func TestBrowser_backChannel(t *testing.T) {
	us := laptop.Regions[0]
	codes, tokens := make(chan string, 10), make(chan string, 10)
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/callback":
			codes <- r.FormValue("code")
		case "/logout":
			tokens <- r.PostFormValue("logout_token")
		}
		fmt.Fprint(w, "The application")
	}))
	defer app.Close()
	var registered struct {
		ID     string `json:"id"`
		Secret string `json:"client_secret"`
	}
	operate(t, us, http.MethodPost, "/applications", map[string]any{
		"name": "Told", "redirect_uris": []string{app.URL + "/callback"}, "backchannel_logout_uri": app.URL + "/logout",
	}, &registered)
	provider, err := oidc.NewProvider(t.Context(), us.URL+"/oidc")
	if err != nil {
		t.Fatal(err)
	}
	config := oauth2.Config{
		ClientID: registered.ID, ClientSecret: registered.Secret, Endpoint: provider.Endpoint(), RedirectURL: app.URL + "/callback",
		Scopes: []string{oidc.ScopeOpenID},
	}
	browser, secret := visitor(t, us, "alan@acme.example", "Alan Mathison"), oauth2.GenerateVerifier()
	step(t, browser, "sign in to the application", chromedp.Navigate(config.AuthCodeURL("state", oauth2.S256ChallengeOption(secret))))
	awaitText(t, browser, app.URL, "The application")
	granted, err := config.Exchange(t.Context(), <-codes, oauth2.VerifierOption(secret))
	if err != nil {
		t.Fatal(err)
	}
	who, err := provider.UserInfo(t.Context(), oauth2.StaticTokenSource(granted))
	if err != nil {
		t.Fatal(err)
	}

	step(t, browser, "open the region's page", chromedp.Navigate(home(us)+"/"))
	follow(t, browser, "sign out", buttonOut)
	select {
	case token := <-tokens:
		ended, err := provider.Verifier(&oidc.Config{ClientID: registered.ID}).VerifyLogout(t.Context(), token)
		if err != nil || ended.Subject != who.Subject || ended.SessionID == "" {
			t.Errorf("the logout token of %s says %+v: %v", who.Subject, ended, err)
		}
	case <-time.After(20 * time.Second):
		t.Error("the application is not told")
	}
}
