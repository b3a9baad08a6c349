package dev

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/webauthn"
	"github.com/chromedp/chromedp"

	"domicile/cmd/domicile/dev"
	"domicile/mail/mailtest"
	"domicile/test/region"
	"domicile/test/wait"
)

// addAuthenticator adds a virtual platform authenticator to the browser. User verification always succeeds.
func addAuthenticator(t *testing.T, browser context.Context) {
	t.Helper()
	runStep(t, browser, "add an authenticator", func(ctx context.Context, tab *chromedp.Target) (chromedp.Void, error) {
		if _, err := cdp.Call(ctx, tab, webauthn.Enable, webauthn.EnableParams{}); err != nil {
			return chromedp.Void{}, err
		}
		_, err := cdp.Call(ctx, tab, webauthn.AddVirtualAuthenticator, webauthn.AddVirtualAuthenticatorParams{
			Options: &webauthn.VirtualAuthenticatorOptions{
				Protocol: webauthn.AuthenticatorProtocolCtap2, Transport: webauthn.AuthenticatorTransportInternal,
				HasResidentKey: true, HasUserVerification: true, IsUserVerified: true, AutomaticPresenceSimulation: true,
			},
		})
		return chromedp.Void{}, err
	})
}

// callAsOperator calls the API of a region with the operator token.
func callAsOperator(t *testing.T, r dev.RegionManifest, method, path string, body, out any) {
	t.Helper()
	if err := (region.API{Client: client, Base: r.URL + "/api/v1", Token: r.OperatorToken}).Do(t.Context(), method,
		path, body, out); err != nil {
		t.Fatal(err)
	}
}

// awaitEmail waits until the given recipient gets an email that matches the pattern. It returns the first submatch from
// the newest matching email.
func awaitEmail(t *testing.T, to string, pattern *regexp.Regexp) string {
	t.Helper()
	return awaitLaterEmail(t, to, pattern, 0)
}

// awaitLaterEmail is like awaitEmail, but ignores the given number of earlier matching emails.
func awaitLaterEmail(t *testing.T, to string, pattern *regexp.Regexp, earlier int) string {
	t.Helper()
	deadline := time.Now().Add(wait.Timeout)
	for time.Now().Before(deadline) {
		if found := findInEmails(t, to, pattern); len(found) > earlier {
			return found[len(found)-1]
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Fatalf("no email to %s matches %s", to, pattern)
	return ""
}

// findInEmails returns the first submatch from each matching email to the recipient, oldest first.
func findInEmails(t *testing.T, to string, pattern *regexp.Regexp) (matches []string) {
	t.Helper()
	_, raw, err := region.SendJSONRequest(t.Context(), client, http.MethodGet, devEnv.Mail.Inbox+"/messages", "", "", nil)
	var emails []mailtest.Message
	if err == nil {
		err = json.Unmarshal(raw, &emails)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, email := range emails {
		if found := pattern.FindStringSubmatch(email.Body); found != nil && slices.Contains(email.To, to) {
			matches = append(matches, found[1])
		}
	}
	return matches
}

var (
	enrollmentLink = regexp.MustCompile(`(?m)^ +(http://\S+/login/setup/\S+?)\s*$`)
	guideLink      = regexp.MustCompile(`(?m)^ +(http://\S+/guides/\S+?)\s*$`)
	emailCode      = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})\s*$`)
)

const addPasskey = `form[data-passkey="create"] button`

// enrollPasskey opens an enrollment link and adds a passkey.
func enrollPasskey(t *testing.T, browser context.Context, link string) {
	t.Helper()
	runStep(t, browser, "follow the link", chromedp.Navigate(link))
	takeScreenshots(t, browser, "setup")
	runStep(t, browser, "add a passkey", chromedp.SendKeys("#name", "Laptop"), chromedp.WaitEnabled(addPasskey),
		chromedp.Click(addPasskey))
	awaitText(t, browser, link, "Your passkey is ready")
	takeScreenshots(t, browser, "recovery-codes")
}

// signInWithPasskey signs in with a passkey, and with the code that the address then gets.
func signInWithPasskey(t *testing.T, browser context.Context, page, address string) {
	t.Helper()
	const button = `form[data-passkey="get"] button`
	earlier := len(findInEmails(t, address, emailCode))
	runStep(t, browser, "open the sign-in page", chromedp.Navigate(page), chromedp.WaitEnabled(button))
	takeScreenshots(t, browser, "entrance-"+path.Base(page))
	runStep(t, browser, "use the passkey", chromedp.Click(button))
	withoutQuery, _, _ := strings.Cut(page, "?")
	awaitText(t, browser, withoutQuery+"/code", "Enter the code")
	takeScreenshots(t, browser, "code")
	runStep(t, browser, "type the code", chromedp.SendKeys("#code", awaitLaterEmail(t, address, emailCode, earlier)))
	clickAndWait(t, browser, "type the code", `form button`)
}

// The root user and a break-glass account enroll passkeys through emailed links, and sign in with them
// and an emailed code. The break-glass account can access only the sign-in settings.
func TestBrowser_signsInWithEnrolledPasskeys(t *testing.T) {
	t.Parallel()
	eu := devEnv.Regions[1]
	home := homeURL(eu)
	slug := "keys-" + strings.ToLower(rand.Text()[:8]) // unique, so that the test can be repeated
	domain := slug + ".example"
	rootEmail, breakGlassEmail := "root@"+domain, "spare@"+domain
	var org struct {
		ID string `json:"id"`
	}
	callAsOperator(t, eu, http.MethodPost, "/organizations", map[string]any{
		"slug": slug, "name": "Key Works", "domains": []string{domain}, "root": map[string]any{"email": rootEmail},
		"break_glass": []string{breakGlassEmail},
	}, &org)
	organization := "/organizations/" + org.ID

	root := newBrowser(t)
	addAuthenticator(t, root)
	runStep(t, root, "open the email's guide", chromedp.Navigate(awaitEmail(t, rootEmail, guideLink)))
	awaitText(t, root, home+"/guides/passkeys.html", "Set up passkeys")
	enrollPasskey(t, root, awaitEmail(t, rootEmail, enrollmentLink))
	signInWithPasskey(t, root, eu.LoginURL+"/local", rootEmail)
	awaitText(t, root, home+"/console/"+slug+"/setup", "Set up Key Works")
	runStep(t, root, "open the home page", chromedp.Navigate(home))
	awaitText(t, root, home, "Signed in until")
	clickAndWait(t, root, "open the account page", `a[href="/account"]`)
	awaitText(t, root, home+"/account", "Your sessions")
	takeScreenshots(t, root, "account")
	clickAndWait(t, root, "open the passkeys page", `a[href="/account/keys"]`)
	awaitText(t, root, home+"/account/keys", "10 left")
	takeScreenshots(t, root, "keys")
	runStep(t, root, "sign out", chromedp.Navigate(home+"/logout"))
	clickAndWait(t, root, "sign out", buttonSignOut)
	awaitText(t, root, home+"/logout", "You are signed out")
	if _, text := currentPage(root); strings.Contains(text, "identity provider") {
		t.Errorf("the page mentions an identity provider after a passkey sign-in:\n%s", text)
	}
	takeScreenshots(t, root, "signed-out-here")
	runStep(t, root, "open the target of a form with GET", chromedp.Navigate(eu.LoginURL+"/local/mail?organization="+slug))
	awaitText(t, root, eu.LoginURL+"/local?organization="+slug, "Sign in")

	breakGlass := newBrowser(t)
	addAuthenticator(t, breakGlass)
	enrollPasskey(t, breakGlass, awaitEmail(t, breakGlassEmail, enrollmentLink))
	signInWithPasskey(t, breakGlass, eu.LoginURL+"/emergency", breakGlassEmail)
	awaitText(t, breakGlass, home+"/console/"+slug, "Break-glass access")
	takeScreenshots(t, breakGlass, "break-glass-home")
	runStep(t, breakGlass, "read the settings", chromedp.Navigate(home+"/api/v1"+organization))
	awaitText(t, breakGlass, home, `"slug":"`+slug+`"`)
	runStep(t, breakGlass, "read a resource that break-glass accounts cannot access",
		chromedp.Navigate(home+"/api/v1"+organization+"/scim-tokens"))
	awaitText(t, breakGlass, home, "forbidden")
	runStep(t, breakGlass, "open the passkeys page", chromedp.Navigate(home+"/account/keys"))
	awaitText(t, breakGlass, home, "No passkeys to manage")
}
