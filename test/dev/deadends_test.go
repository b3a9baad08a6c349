package dev

import (
	"crypto/rand"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"domicile/internal/api"
	"domicile/oidc/oidctest"
)

const (
	buttonEmailCode = `button[formaction$="/mail"]`
	linkBreakGlass  = `main a[href^="/login/emergency"]`
)

func TestBrowser_userOfAnotherRegionFindsItAfterRequestingCode(t *testing.T) {
	t.Parallel()
	us, eu := devEnv.Regions[0], devEnv.Regions[1]
	browser, emmy := newBrowser(t), demoUser(t, "emmy@nordwind.example")
	runStep(t, browser, "open the sign-in page", chromedp.Navigate(us.LoginURL))
	submitEmail(t, browser, emmy.Email)
	clickAndWait(t, browser, "request a code", buttonEmailCode+":not(.primary)")
	awaitText(t, browser, us.LoginURL+"/local/code", "If your organization is in another region")
	takeScreenshots(t, browser, "no-code")
	clickAndWait(t, browser, "start again", "main p.aside a")
	awaitText(t, browser, us.LoginURL+"/local", "European Union")
	takeScreenshots(t, browser, "start-again")
	clickAndWait(t, browser, "choose the region", "a.region")
	submitEmail(t, browser, emmy.Email)
	submitIdPCredentials(t, browser, emmy)
	awaitText(t, browser, homeURL(eu)+"/", "Emmy Amalie")
}

func TestBrowser_newRootUserFindsTheirSignIn(t *testing.T) {
	t.Parallel()
	o := startGuidedSetup(t)
	runStep(t, o.owner, "open the home page", chromedp.Navigate(homeURL(o.region)+"/"))
	clickAndWait(t, o.owner, "sign out", buttonSignOut)
	offerFor := func(email string) string {
		runStep(t, o.owner, "open the sign-in page", chromedp.Navigate(o.region.LoginURL))
		submitEmail(t, o.owner, email)
		awaitText(t, o.owner, o.region.LoginURL+"/start", "Sign in as the root user")
		_, text := currentPage(o.owner)
		return text
	}
	if stranger, root := offerFor("nobody@"+o.domain), offerFor("root@"+o.domain); stranger != root {
		t.Errorf("the page reveals the root user:\n%s\n\n%s", stranger, root)
	}
	takeScreenshots(t, o.owner, "unknown-address")
	clickAndWait(t, o.owner, "follow the link", linkBreakGlass)
	awaitText(t, o.owner, o.region.LoginURL+"/emergency", "Is this your first sign-in?")
	takeScreenshots(t, o.owner, "root-sign-in")
	location, _ := currentPage(o.owner)
	signInWithPasskey(t, o.owner, location, "root@"+o.domain)
	awaitText(t, o.owner, o.setup, "0 of 10 steps done")
}

func TestBrowser_offersEmergencySignInWhileProviderIsDown(t *testing.T) {
	t.Parallel()
	eu, slug := devEnv.Regions[1], "down-"+strings.ToLower(rand.Text()[:8])
	domain := slug + ".example"
	provider, err := oidctest.New(oidctest.Config{
		Clients: []oidctest.Client{{ID: slug, Secret: slug}},
		Wrap: func(next http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, "/token") {
					w.WriteHeader(http.StatusServiceUnavailable)
					return
				}
				next.ServeHTTP(w, r)
			})
		},
		Users: []oidctest.User{{Subject: "ann", Email: "ann@" + domain, EmailVerified: true}}, Demo: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(provider.Close)
	var org api.Organization
	callAsOperator(t, eu, http.MethodPost, "/organizations", map[string]any{
		"slug": slug, "name": "Downs", "domains": []string{domain}, "root": map[string]any{"email": "root@" + domain},
	}, &org)
	callAsOperator(t, eu, http.MethodPost, "/organizations/"+org.ID+"/connections", map[string]any{
		"issuer": provider.Issuer(), "client_id": slug, "client_secret": slug, "domains": []string{domain},
	}, nil)

	browser := newBrowser(t)
	runStep(t, browser, "open the sign-in page", chromedp.Navigate(eu.LoginURL))
	submitEmail(t, browser, "ann@"+domain)
	awaitText(t, browser, provider.URL(), "ann@"+domain)
	clickAndWait(t, browser, "sign in at the provider", `button[value="ann"]`)
	awaitText(t, browser, homeURL(eu), "Your identity provider is not responding")
	takeScreenshots(t, browser, "provider-down")
	clickAndWait(t, browser, "follow the link", linkBreakGlass)
	awaitText(t, browser, eu.LoginURL+"/emergency", "Root and break-glass sign-in")

	// If the provider's own page does not load, the user comes back to the sign-in page.
	runStep(t, browser, "open the sign-in page", chromedp.Navigate(eu.LoginURL))
	clickAndWait(t, browser, "sign in without the provider", `a[href="/login/local"]`)
	clickAndWait(t, browser, "follow the link", linkBreakGlass)
	awaitText(t, browser, eu.LoginURL+"/emergency", "Root and break-glass sign-in")
}
