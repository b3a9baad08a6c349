package e2e

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/mail/mailtest"
	"domicile/oidc/local/localtest"
	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

// mailbox is a mail server that stores the emails it receives.
type mailbox struct {
	mailtest.Sink
	address string
}

func newMailbox(t *testing.T) *mailbox {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &mailbox{address: listener.Addr().String()}
	server := m.Server()
	go func() { _ = server.Serve(listener) }() // returns when the server is closed
	t.Cleanup(func() { _ = server.Close() })
	return m
}

// awaitEmail waits until the given recipient gets an email that matches the pattern. It returns the first submatch from the
// newest matching email.
func (m *mailbox) awaitEmail(t *testing.T, to string, pattern *regexp.Regexp) string {
	t.Helper()
	found := ""
	wait.Until(t, "an email to "+to+" arrives", func() bool {
		for _, email := range m.Messages() {
			if match := pattern.FindStringSubmatch(email.Body); match != nil && strings.Join(email.To, " ") == to {
				found = match[1]
			}
		}
		return found != ""
	})
	return found
}

// A secretCollector exercises a region as its users would, and records every secret that it sees.
type secretCollector struct {
	*fixture
	inbox    *mailbox
	canaries map[string]string // secrets, keyed by description
}

// record stores a secret. It ignores short secrets, because they could appear in a file by chance.
func (c *secretCollector) record(what, secret string) {
	if len(secret) >= 8 {
		c.canaries[fmt.Sprintf("%s (%d)", what, len(c.canaries))] = secret
	}
}

// loginOrigin returns the origin of the sign-in page, with a host name instead of an IP address.
func (c *secretCollector) loginOrigin() string {
	return strings.Replace(c.Nodes[0].URL, "127.0.0.1", "localhost", 1)
}

func (c *secretCollector) recordCookies(t *testing.T, browser *oidctest.Browser) {
	t.Helper()
	origin, err := url.Parse(c.loginOrigin())
	if err != nil {
		t.Fatal(err)
	}
	for _, cookie := range browser.Cookies(origin) {
		c.record("cookie "+cookie.Name, cookie.Value)
	}
}

func (c *secretCollector) recordQuery(address string) {
	u, err := url.Parse(address)
	if err != nil {
		return
	}
	for _, name := range []string{"code", "state", "nonce", "code_challenge", "id_token_hint"} {
		c.record(name, u.Query().Get(name))
	}
}

// signInAndRecord signs a user in and records the secrets in the URLs and cookies. The callback is sent to the given
// node.
func (c *secretCollector) signInAndRecord(t *testing.T, p oidctest.User, finish *region.Node, want int) *oidctest.Browser {
	t.Helper()
	host := strings.TrimPrefix(c.loginOrigin(), "http://")
	browser := oidctest.NewBrowser(rerouteTransport{from: host, to: hostOf(finish), pathPrefix: "/signin-oidc/"})
	resp, trail, err := browser.SignIn(t.Context(), c.loginOrigin()+"/login", p.Email, p.Password)
	if err != nil {
		t.Fatal(err)
	}
	if resp.StatusCode != want {
		body, _ := io.ReadAll(resp.Body)
		t.Fatalf("the sign-in ended with %d\n%s", resp.StatusCode, body)
	}
	codes := 0
	for _, address := range trail {
		c.recordQuery(address)
		codes += strings.Count(address, "code=")
	}
	if codes == 0 {
		t.Fatalf("no authorization code in the visited URLs %v", trail)
	}
	c.recordCookies(t, browser)
	return browser
}

// requestPage posts the form to path, or sends a GET request if form is nil. It returns the response and its body.
func (c *secretCollector) requestPage(
	t *testing.T, browser *oidctest.Browser, path string, form url.Values,
) (*http.Response, string) {
	t.Helper()
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(t.Context(), method, c.loginOrigin()+path, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	if form != nil {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("Sec-Fetch-Site", "same-origin")
	}
	resp, err := browser.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	c.recordCookies(t, browser)
	return resp, string(body)
}

// rotateClientSecret adds a second client secret to the connection.
func (c *secretCollector) rotateClientSecret(t *testing.T) {
	t.Helper()
	const rotated = "canary-rotated-secret-91aa3e"
	c.record("rotated client secret", rotated)
	var list struct {
		Connections []struct {
			ID string `json:"id"`
		} `json:"connections"`
	}
	path := "/organizations/" + c.org.ID + "/connections"
	if err := c.CallAdmin(t.Context(), c.Nodes[0], http.MethodGet, path, nil, &list); err != nil || len(list.Connections) != 1 {
		t.Fatalf("connections %v, %v", list, err)
	}
	path += "/" + list.Connections[0].ID + "/secret"
	if err := c.CallAdmin(t.Context(), c.Nodes[2], http.MethodPost, path, map[string]any{"client_secret": rotated},
		nil); err != nil {
		t.Fatal(err)
	}
	c.idp.SetClient(oidctest.Client{ID: "acme", Secret: rotated})
	awaitDigest(t, c.Region) // wait until all nodes have the secret; otherwise a sign-in might have to restart
}

// signInToApplication registers an application and uses the browser to sign in to it. It then rotates the application's
// secret.
func (c *secretCollector) signInToApplication(t *testing.T, browser *oidctest.Browser) {
	t.Helper()
	const callback = "https://shop.example/callback"
	var app struct {
		ID     string `json:"id"`
		Secret string `json:"client_secret"`
	}
	body := map[string]any{"name": "Shop", "redirect_uris": []string{callback}}
	if err := c.CallAdmin(t.Context(), c.Nodes[0], http.MethodPost, "/applications", body, &app); err != nil ||
		app.Secret == "" {
		t.Fatalf("%+v, %v", app, err)
	}
	c.record("application's secret", app.Secret)
	wait.Until(t, "the region has a signing key", func() bool {
		return strings.Contains(fetchBody(t.Context(), t, c.Region, c.Nodes[0].URL+"/oidc/jwks"), `"kid"`)
	})
	_, text := c.requestPage(t, browser, "/oidc/authorize?"+url.Values{
		"response_type": {"code"}, "client_id": {app.ID}, "redirect_uri": {callback}, "scope": {"openid profile email"},
		"state": {"canary-state-of-the-shop"}, "nonce": {"canary-nonce-of-the-shop"},
		"login_hint":     {"hint-canary@acme.example"},
		"code_challenge": {"E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"}, "code_challenge_method": {"S256"},
	}.Encode(), nil)
	continueLink := regexp.MustCompile(`href="([^"]+)">Continue as `).FindStringSubmatch(text)
	if continueLink == nil {
		t.Fatalf("the page does not offer to continue as the current user:\n%s", text)
	}
	resp, text := c.requestPage(t, browser, continueLink[1], nil)
	redirect, err := url.Parse(resp.Header.Get("Location"))
	if err != nil || redirect.Query().Get("code") == "" {
		t.Fatalf("the application received no code: status %d, redirect to %s\n%s", resp.StatusCode, redirect, text)
	}
	c.recordQuery(redirect.String())
	c.record("login hint", "hint-canary")
	const verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	c.record("verifier", verifier)
	_, text = c.requestPage(t, oidctest.NewBrowser(nil), "/oidc/token", url.Values{
		"grant_type": {"authorization_code"}, "code": {redirect.Query().Get("code")}, "redirect_uri": {callback},
		"code_verifier": {verifier},
		"client_id":     {app.ID}, "client_secret": {app.Secret},
	})
	var tokens struct {
		Access string `json:"access_token"`
		ID     string `json:"id_token"`
	}
	if err := json.Unmarshal([]byte(text), &tokens); err != nil || tokens.Access == "" || tokens.ID == "" {
		t.Fatalf("no tokens: %v %s", err, text)
	}
	c.record("access token", tokens.Access)
	c.record("ID token", tokens.ID)
	c.record("ID token's claims", strings.Split(tokens.ID, ".")[1])
	if status, raw, err := region.SendJSONRequest(t.Context(), c.Client, http.MethodGet, c.Nodes[1].URL+"/oidc/userinfo",
		tokens.Access, "", nil); err != nil || status != http.StatusOK {
		t.Errorf("userinfo: %d %s, %v", status, raw, err)
	}
	if err := c.CallAdmin(t.Context(), c.Nodes[1], http.MethodPost, "/applications/"+app.ID+"/rotate-secret",
		map[string]any{}, &app); err != nil {
		t.Fatal(err)
	}
	c.record("application's rotated secret", app.Secret)
}

// signOut signs the user out and records the identity provider's ID token, which is part of the logout redirect.
func (c *secretCollector) signOut(t *testing.T, browser *oidctest.Browser) {
	t.Helper()
	resp, _ := c.requestPage(t, browser, "/logout", url.Values{})
	redirect, err := url.Parse(resp.Header.Get("Location"))
	if err != nil || strings.Count(redirect.Query().Get("id_token_hint"), ".") != 2 {
		t.Fatalf("sign-out redirected to %s, %v", redirect, err)
	}
	c.recordQuery(redirect.String())
	c.record("provider's ID token's claims", strings.Split(redirect.Query().Get("id_token_hint"), ".")[1])
}

var (
	optionsPattern      = regexp.MustCompile(`data-options="([^"]*)"`)
	recoveryCodePattern = regexp.MustCompile(`<code>([A-Z2-7]{5}(?:-[A-Z2-7]{5}){3})</code>`)
	enrollmentLink      = regexp.MustCompile(`(?m)^ +http\S+(/login/setup/\S+?)\s*$`)
	emailCode           = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})\s*$`)
)

// enrollPasskeys creates passkeys and recovery codes for the root user and a break-glass account, and signs in with
// them.
func (c *secretCollector) enrollPasskeys(t *testing.T) {
	t.Helper()
	const root, glass = "root-canary@acme.example", "glass-canary@acme.example"
	body := map[string]any{"root": map[string]any{"email": root}, "break_glass": []string{glass}}
	organization := "/organizations/" + c.org.ID
	if err := c.CallAdmin(t.Context(), c.Nodes[0], http.MethodPatch, organization, body, nil); err != nil {
		t.Fatal(err)
	}
	for address, loginPath := range map[string]string{root: "/login/local", glass: "/login/emergency"} {
		link := c.inbox.awaitEmail(t, address, enrollmentLink)
		c.record("enrollment link", strings.TrimPrefix(link, "/login/setup/"))
		key := &localtest.Authenticator{Origin: c.loginOrigin(), Domain: "localhost"}
		browser := oidctest.NewBrowser(nil)
		credential := c.runAuthenticator(t, c.fetchPasskeyOptions(t, browser, link), key.Create)
		_, page := c.requestPage(t, browser, link+"/passkey", url.Values{"response": {credential}, "name": {"Canary-Key"}})
		c.record("passkey's name", "Canary-Key")
		codes := recoveryCodePattern.FindAllStringSubmatch(page, -1)
		if len(codes) != 10 {
			t.Fatalf("%d recovery codes\n%s", len(codes), page)
		}
		for _, code := range codes {
			c.record("recovery code", code[1])
		}
		resp := c.signInWithoutIdP(t, browser, loginPath, key, codes[0][1], address)
		if resp.StatusCode != http.StatusSeeOther ||
			!strings.Contains(strings.Join(resp.Header.Values("Set-Cookie"), "\n"), "domicile_session") {
			t.Errorf("%s: %d, and no session", loginPath, resp.StatusCode)
		}
	}
}

// signInWithoutIdP signs in without the identity provider. The root user uses a passkey, and a break-glass account a
// recovery code. Both then enter an emailed code.
func (c *secretCollector) signInWithoutIdP(
	t *testing.T, browser *oidctest.Browser, loginPath string, key *localtest.Authenticator, recovery, address string,
) *http.Response {
	t.Helper()
	if loginPath == "/login/local" {
		assertion := c.runAuthenticator(t, c.fetchPasskeyOptions(t, browser, loginPath), key.Get)
		c.requestPage(t, browser, loginPath+"/passkey", url.Values{"response": {assertion}})
	} else {
		c.requestPage(t, browser, loginPath+"/recovery", url.Values{"email": {address}, "recovery": {recovery}})
	}
	code := c.inbox.awaitEmail(t, address, emailCode)
	c.record("emailed code", code)
	c.record("emailed code without spaces", strings.ReplaceAll(code, " ", ""))
	resp, _ := c.requestPage(t, browser, loginPath+"/code", url.Values{"code": {code}})
	return resp
}

// fetchPasskeyOptions opens a page that prompts for a passkey, and returns its WebAuthn options.
func (c *secretCollector) fetchPasskeyOptions(t *testing.T, browser *oidctest.Browser, path string) []byte {
	t.Helper()
	resp, page := c.requestPage(t, browser, path, nil)
	found := optionsPattern.FindStringSubmatch(page)
	if found == nil {
		t.Fatalf("%s has no passkey options: status %d\n%s", path, resp.StatusCode, page)
	}
	return []byte(html.UnescapeString(found[1]))
}

// runAuthenticator passes the options to an authenticator and returns its response. It records the credential ID as a
// secret. It also records the response's fields, which contain the key and the challenge.
func (c *secretCollector) runAuthenticator(t *testing.T, options []byte, do func([]byte) ([]byte, error)) string {
	t.Helper()
	resp, err := do(options)
	if err != nil {
		t.Fatal(err)
	}
	var credential struct {
		ID       string         `json:"id"`
		Response map[string]any `json:"response"`
	}
	if err := json.Unmarshal(resp, &credential); err != nil || credential.ID == "" {
		t.Fatalf("%v in %s", err, resp)
	}
	c.record("passkey", credential.ID)
	for name, value := range credential.Response {
		if text, ok := value.(string); ok {
			c.record("passkey's "+name, text)
		}
	}
	return string(resp)
}
