package dev

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// If a user exists at the identity provider but was never provisioned, signing in must show a helpful error page that
// links back to the sign-in page.
func TestBrowser_rejectsUnprovisionedUser(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	browser := newBrowser(t)
	signInWithSSO(t, browser, us, demoUser(t, "mallory@acme.example"))
	awaitText(t, browser, homeURL(us)+"/signin-oidc/", "ask your administrator for access")
	takeScreenshots(t, browser, "not-provisioned")
	clickAndWait(t, browser, "back to sign-in", `a.button`)
	awaitText(t, browser, us.LoginURL, "Work email")
}

// If the identity provider returns an error, the error page explains who must fix the problem. The page does not echo
// the identity provider's error description, and it has a button that restarts the sign-in.
func TestBrowser_explainsIdentityProviderError(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	tests := []struct{ code, text string }{
		{"access_denied", "denied or that the sign-in was canceled"},
		{"server_error", "Your identity provider responded with an error"},
		{"temporarily_unavailable", "Your identity provider responded with an error"},
	}
	for _, tt := range tests {
		t.Run(tt.code, func(t *testing.T) {
			browser := newBrowser(t)
			startSignIn(t, browser, us.LoginURL, "ada@acme.example")
			sendCallback(t, browser, url.Values{"error": {tt.code}, "error_description": {"<h1>Call +1 555 0100</h1>"}})
			awaitText(t, browser, homeURL(us)+"/signin-oidc/", tt.text)
			if _, text := currentPage(browser); strings.Contains(text, "555 0100") {
				t.Errorf("the page repeats the identity provider's error description:\n%s", text)
			}
			takeScreenshots(t, browser, tt.code)
			clickAndWait(t, browser, "try again", `form button.primary`)
			awaitText(t, browser, devEnv.IdP.Issuer, "Demo identity provider")
			submitIdPCredentials(t, browser, demoUser(t, "ada@acme.example"))
			awaitText(t, browser, homeURL(us)+"/", "Ada Byron")
		})
	}
}

// If the sign-in cookie expires while the user is at the identity provider, the callback must start a new sign-in
// automatically. The new sign-in succeeds without a prompt, because the user now has a session at the identity
// provider.
func TestBrowser_restartsExpiredSignIn(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	browser := newBrowser(t)
	ada := demoUser(t, "ada@acme.example")
	startSignIn(t, browser, us.LoginURL, ada.Email)
	if n := deleteCookies(t, browser, us.LoginURL, "domicile_tx_"); n == 0 {
		t.Fatal("the sign-in set no transaction cookie")
	}
	submitIdPCredentials(t, browser, ada)
	awaitText(t, browser, homeURL(us)+"/", "Ada Byron")
}

// After signing in, a user may open the callback URL again, or navigate back to the identity provider and trigger a
// second callback. In both cases, the user must end up on the page that was originally requested.
func TestBrowser_handlesReplayedCallback(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	browser := newBrowser(t)
	callbacks := recordRequests(t, browser, homeURL(us)+"/signin-oidc/")
	signInWithSSO(t, browser, us, demoUser(t, "ada@acme.example"))
	awaitText(t, browser, homeURL(us)+"/", "Ada Byron")
	seen := callbacks()
	if len(seen) != 1 {
		t.Fatalf("the browser requested the callbacks %q, want exactly one", seen)
	}

	// The previous page belongs to the identity provider, which now has a session and redirects back with a new code.
	runStep(t, browser, "go back", chromedp.NavigateBack())
	awaitText(t, browser, homeURL(us)+"/", "Ada Byron")
	runStep(t, browser, "replay the first callback", chromedp.Navigate(seen[0]))
	awaitText(t, browser, homeURL(us)+"/", "Ada Byron")

	// Opening the same callback URL in another browser must not sign that browser in.
	other := newBrowser(t)
	runStep(t, other, "open the callback in another browser", chromedp.Navigate(seen[0]))
	awaitText(t, other, devEnv.IdP.Issuer, "Demo identity provider")
}

// deleteCookies deletes a page's cookies that have the given name prefix. It returns the number of deleted cookies.
func deleteCookies(t *testing.T, browser context.Context, page, prefix string) (n int) {
	t.Helper()
	runStep(t, browser, "delete cookies", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		jar, err := cdp.Call(ctx, tab, network.GetCookies, network.GetCookiesParams{URLs: []string{page}})
		if err != nil {
			return err
		}
		for _, cookie := range jar.Cookies {
			if !strings.HasPrefix(cookie.Name, prefix) {
				continue
			}
			if _, err := cdp.Call(ctx, tab, network.DeleteCookies,
				network.DeleteCookiesParams{Name: cookie.Name, URL: page}); err != nil {
				return err
			}
			n++
		}
		return nil
	}))
	return n
}

// recordRequests starts recording the browser's requests for URLs that start with prefix. The returned function lists
// the URLs recorded so far.
func recordRequests(t *testing.T, browser context.Context, prefix string) func() []string {
	t.Helper()
	var mu sync.Mutex
	var seen []string
	err := chromedp.Listen(browser, func(event any) {
		if sent, ok := event.(*network.EventRequestWillBeSent); ok && strings.HasPrefix(sent.Request.URL, prefix) {
			mu.Lock()
			defer mu.Unlock()
			seen = append(seen, sent.Request.URL)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	runStep(t, browser, "watch requests", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, network.Enable, network.EnableParams{})
		return err
	}))
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(seen)
	}
}
