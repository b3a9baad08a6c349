package dev

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/chromedp"
	"golang.org/x/oauth2"
)

// The browser posts the response to the application after a sign-in, from an iframe, and without JavaScript.
func TestBrowser_postsAuthorizationResponse(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	mux := http.NewServeMux()
	app := httptest.NewServer(mux)
	t.Cleanup(app.Close)

	var created struct {
		ID     string `json:"id"`
		Secret string `json:"client_secret"`
		Issuer string `json:"issuer"`
	}
	callAsOperator(t, us, http.MethodPost, "/applications",
		map[string]any{"name": "Form post", "redirect_uris": []string{app.URL + "/callback"}}, &created)
	defer callAsOperator(t, us, http.MethodDelete, "/applications/"+created.ID, nil, nil)
	config := oauth2.Config{
		ClientID: created.ID, ClientSecret: created.Secret, RedirectURL: app.URL + "/callback", Scopes: []string{"openid"},
		Endpoint: oauth2.Endpoint{AuthURL: homeURL(us) + "/oidc/authorize", TokenURL: created.Issuer + "/token"},
	}
	verifier := oauth2.GenerateVerifier()
	authorizeURL := func(state string) string {
		return config.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier),
			oauth2.SetAuthURLParam("response_mode", "form_post"))
	}
	mux.HandleFunc("POST /callback", func(w http.ResponseWriter, r *http.Request) {
		outcome := r.PostFormValue("error")
		if outcome == "" {
			outcome = "tokens"
			ctx := context.WithValue(r.Context(), oauth2.HTTPClient, client)
			if _, err := config.Exchange(ctx, r.PostFormValue("code"), oauth2.VerifierOption(verifier)); err != nil {
				outcome = err.Error()
			}
		}
		text := fmt.Sprintf("%s: %s from %s", r.PostFormValue("state"), outcome, r.Header.Get("Origin"))
		fmt.Fprintf(w, `<html><p>%s</p><script>parent.document.body.textContent = document.body.innerText</script></html>`,
			html.EscapeString(text))
	})
	mux.HandleFunc("GET /renew", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<html><iframe src="%s"></iframe></html>`, html.EscapeString(authorizeURL("renewal")+"&prompt=none"))
	})

	browser := newBrowser(t)
	runStep(t, browser, "start the sign-in", chromedp.Navigate(authorizeURL("first")))
	awaitText(t, browser, us.LoginURL, "Work email")
	submitEmail(t, browser, "alan@acme.example")
	awaitText(t, browser, devEnv.IdP.Issuer, "Demo identity provider")
	submitIdPCredentials(t, browser, demoUser(t, "alan@acme.example"))
	awaitText(t, browser, app.URL+"/callback", "first: tokens from "+homeURL(us))

	// The application is on another site, so the browser omits the session cookie from the iframe.
	runStep(t, browser, "try to renew the session in an iframe", chromedp.Navigate(app.URL+"/renew"))
	awaitText(t, browser, app.URL+"/renew", "renewal: login_required")

	disableJavaScript(t, browser)
	runStep(t, browser, "sign in without JavaScript", chromedp.Navigate(authorizeURL("manual")))
	awaitText(t, browser, homeURL(us), "Returning to the application")
	takeScreenshots(t, browser, "form-post")
	runStep(t, browser, "continue", chromedp.Click("#response button"))
	awaitText(t, browser, app.URL+"/callback", "manual: tokens")
}
