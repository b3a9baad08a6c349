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
	"domicile/test/wait"
)

// Signing out ends the session in the region. It also ends the session at the identity provider, using RP-Initiated
// Logout. The next sign-in asks for a password again.
func TestBrowser_signOutEndsIdentityProviderSession(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	browser := newSignedInBrowser(t, us, "ada@acme.example", "Ada Byron")

	runStep(t, browser, "open the sign-out page", chromedp.Navigate(homeURL(us)+"/logout"))
	awaitText(t, browser, homeURL(us)+"/logout", "Sign out?")
	takeScreenshots(t, browser, "sign-out")
	clickAndWait(t, browser, "stay", `.aside a`)
	awaitText(t, browser, homeURL(us)+"/", "Ada Byron")

	clickAndWait(t, browser, "sign out", buttonSignOut)
	awaitText(t, browser, homeURL(us)+"/logout/done", "You are signed out")
	takeScreenshots(t, browser, "signed-out")
	runStep(t, browser, "open the pages again", chromedp.Navigate(homeURL(us)+"/"))
	awaitText(t, browser, us.LoginURL, "Work email")
	submitEmail(t, browser, "ada@acme.example")
	awaitText(t, browser, devEnv.IdP.Issuer, "Demo identity provider") // the IdP session has ended

	runStep(t, browser, "open the sign-out page", chromedp.Navigate(homeURL(us)+"/logout"))
	awaitText(t, browser, homeURL(us)+"/logout", "You are signed out")
	clickAndWait(t, browser, "sign in again", `a.button`)
	awaitText(t, browser, us.LoginURL, "Work email")
}

// An application signs a user in through the region, which delegates to the organization's identity provider. Signing
// out of the application also ends the sessions at the region and the identity provider. Likewise, signing out of the
// region ends the application's session.
func TestBrowser_supportsApplicationSignInAndSignOut(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	app := startExampleApp(t, us)
	browser := newBrowser(t)
	signIn := func() {
		t.Helper()
		runStep(t, browser, "open the application", chromedp.Navigate(app))
		awaitText(t, browser, app, "Sign in")
		clickAndWait(t, browser, "sign in", `a[href="/login"]`)
	}
	signIn()
	awaitText(t, browser, us.LoginURL, "Work email")
	takeScreenshots(t, browser, "login-for-application")
	submitEmail(t, browser, "alan@acme.example")
	awaitText(t, browser, devEnv.IdP.Issuer, "Demo identity provider")
	submitIdPCredentials(t, browser, demoUser(t, "alan@acme.example"))
	awaitText(t, browser, app+"/", "Engineering: member")

	clickAndWait(t, browser, "sign out of the application", `form[action="/logout"] button`)
	awaitText(t, browser, app+"/", "Sign in")
	runStep(t, browser, "open the region's page", chromedp.Navigate(homeURL(us)+"/"))
	awaitText(t, browser, us.LoginURL, "Work email")

	signIn()
	awaitText(t, browser, us.LoginURL, "Work email")
	submitEmail(t, browser, "alan@acme.example")
	awaitText(t, browser, devEnv.IdP.Issuer, "Demo identity provider") // the IdP session has ended
	submitIdPCredentials(t, browser, demoUser(t, "alan@acme.example"))
	awaitText(t, browser, app+"/", "Engineering: member")
	runStep(t, browser, "open the region's page", chromedp.Navigate(homeURL(us)+"/"))
	clickAndWait(t, browser, "sign out of the region", buttonSignOut)
	awaitText(t, browser, homeURL(us)+"/logout/done", "You are signed out")
	runStep(t, browser, "open the application again", chromedp.Navigate(app))
	awaitText(t, browser, app, "Sign in")
}

// startExampleApp runs deploy/examples/app as an application of a region, and returns its URL.
func startExampleApp(t *testing.T, r dev.RegionManifest) string {
	t.Helper()
	callAsOperator(t, r, http.MethodPatch, "/organizations/"+r.Organizations[0].ID, map[string]any{"reference_id": "1"}, nil)
	return example.BuildGoApplication(t).Start(t, region.API{Client: client, Base: r.URL + "/api/v1", Token: r.OperatorToken},
		example.StartDatabase(t))
}

// When a session ends, the leader sends a back-channel logout token to the application. An off-the-shelf library
// accepts the token.
func TestBrowser_sendsBackChannelLogout(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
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
	callAsOperator(t, us, http.MethodPost, "/applications", map[string]any{
		"name": "Told", "redirect_uris": []string{app.URL + "/callback"}, "backchannel_logout_uri": app.URL + "/logout",
	}, &registered)
	provider, err := oidc.NewProvider(t.Context(), us.URL+"/oidc")
	if err != nil {
		t.Fatal(err)
	}
	config := oauth2.Config{
		ClientID: registered.ID, ClientSecret: registered.Secret, Endpoint: provider.Endpoint(),
		RedirectURL: app.URL + "/callback",
		Scopes:      []string{oidc.ScopeOpenID},
	}
	browser := newSignedInBrowser(t, us, "alan@acme.example", "Alan Mathison")
	secret := oauth2.GenerateVerifier()
	runStep(t, browser, "sign in to the application",
		chromedp.Navigate(config.AuthCodeURL("state", oauth2.S256ChallengeOption(secret))))
	awaitText(t, browser, app.URL, "The application")
	granted, err := config.Exchange(t.Context(), <-codes, oauth2.VerifierOption(secret))
	if err != nil {
		t.Fatal(err)
	}
	userInfo, err := provider.UserInfo(t.Context(), oauth2.StaticTokenSource(granted))
	if err != nil {
		t.Fatal(err)
	}

	runStep(t, browser, "open the region's page", chromedp.Navigate(homeURL(us)+"/"))
	clickAndWait(t, browser, "sign out", buttonSignOut)
	select {
	case token := <-tokens:
		ended, err := provider.Verifier(&oidc.Config{ClientID: registered.ID}).VerifyLogout(t.Context(), token)
		if err != nil || ended.Subject != userInfo.Subject || ended.SessionID == "" {
			t.Errorf("the logout token for %s is %+v: %v", userInfo.Subject, ended, err)
		}
	case <-time.After(wait.Timeout):
		t.Error("the application received no logout token")
	}
}
