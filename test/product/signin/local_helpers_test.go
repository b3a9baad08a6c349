package signin_test

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/oidc/local/localtest"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// rootHome is where the root user of a LocalEnv lands, because its organization has no connection.
const rootHome = "/console/acme/setup"

var recoveryCodePattern = regexp.MustCompile(`<code>([A-Z2-7]{5}(?:-[A-Z2-7]{5}){3})</code>`)

// enroll follows an enrollment link, adds a passkey and returns the recovery codes.
func enroll(env *regiontest.LocalEnv, to string, key *localtest.Authenticator) []string {
	env.Env.T.Helper()
	b, link := env.NewBrowser(), env.SendEnrollmentLink(to)
	response, err := key.Create(env.ExtractPasskeyOptions(env.GetPage(b, link)))
	if err != nil {
		env.Env.T.Fatal(err)
	}
	page := env.Post(b, link+"/passkey", url.Values{"response": {string(response)}, "name": {"Blue <key>"}})
	if page.Status != http.StatusOK || !strings.Contains(page.Body, "Your passkey is ready") ||
		!strings.Contains(page.Body, "Blue &lt;key&gt;") {
		env.Env.T.Fatalf("the passkey was not added: %d\n%s", page.Status, page.Body)
	}
	var codes []string
	for _, match := range recoveryCodePattern.FindAllStringSubmatch(page.Body, -1) {
		codes = append(codes, match[1])
	}
	return codes
}

// signInWithPasskey opens the sign-in page at path, signs its challenge with the passkey and submits the response.
func signInWithPasskey(env *regiontest.LocalEnv, b *oidctest.Browser, path string, key *localtest.Authenticator) regiontest.Reply {
	env.Env.T.Helper()
	response, err := key.Get(env.ExtractPasskeyOptions(env.GetPage(b, path)))
	if err != nil {
		env.Env.T.Fatal(err)
	}
	address := regiontest.MustParseURL(env.Env.T, path)
	return env.Post(b, address.Path+"/passkey", url.Values{
		"response": {string(response)}, "return_to": {address.Query().Get("return_to")},
	})
}

// signInAsRoot signs in with the passkey, and then with the code that the root user gets.
func signInAsRoot(env *regiontest.LocalEnv, b *oidctest.Browser, path string, key *localtest.Authenticator) regiontest.Reply {
	env.Env.T.Helper()
	return enterRootCode(env, b, signInWithPasskey(env, b, path, key))
}

// enterRootCode follows the response to the root user's passkey, and enters the emailed code.
func enterRootCode(env *regiontest.LocalEnv, b *oidctest.Browser, asked regiontest.Reply) regiontest.Reply {
	env.Env.T.Helper()
	isSignedIn := findSetCookie(asked, "domicile_session") != nil
	page := regiontest.MustParseURL(env.Env.T, asked.Header.Get("Location"))
	if isSignedIn || !strings.HasSuffix(page.Path, "/code") {
		env.Env.T.Fatalf("the passkey led to %q with status %d, want the page for a code\n%s", page, asked.Status, asked.Body)
	}
	o, _ := env.Ledger.FSM.View().Organization(env.ID)
	code := env.ExtractFromEmail(o.Record().RootEmail, regiontest.EmailCodePattern)
	return env.Post(b, page.Path, url.Values{"code": {code}, "return_to": {page.Query().Get("return_to")}})
}

// wantRedirect checks that the response is a 303 redirect to the given location.
func wantRedirect(env *regiontest.LocalEnv, a regiontest.Reply, to string) {
	env.Env.T.Helper()
	if a.Status != http.StatusSeeOther || a.Header.Get("Location") != to {
		env.Env.T.Fatalf("status %d to %q, want %q\n%s", a.Status, a.Header.Get("Location"), to, a.Body)
	}
}

// wantPage checks that the response has the given status and contains the given text.
func wantPage(env *regiontest.LocalEnv, a regiontest.Reply, status int, text string) {
	env.Env.T.Helper()
	if a.Status != status || !strings.Contains(a.Body, text) {
		env.Env.T.Errorf("status %d, want %d with %q:\n%s", a.Status, status, text, a.Body)
	}
}

// storedSession returns the ledger's record of the browser's session.
func storedSession(env *regiontest.LocalEnv, b *oidctest.Browser) *directory.Session {
	env.Env.T.Helper()
	u, _ := url.Parse(env.Origin())
	for _, cookie := range b.Cookies(u) {
		if cookie.Name == "domicile_session" {
			session, _ := env.Ledger.FSM.View().Session(regiontest.TokenHash(cookie.Value))
			return session
		}
	}
	return nil
}

func wantSignedOut(env *regiontest.LocalEnv, b *oidctest.Browser) {
	env.Env.T.Helper()
	if session := storedSession(env, b); session != nil {
		env.Env.T.Errorf("a session is open: %s", session.ID)
	}
	if page := env.GetPage(b, "/api/v1/session"); page.Status != http.StatusUnauthorized {
		env.Env.T.Errorf("session endpoint: status %d, want 401", page.Status)
	}
}

// findSetCookie returns the named cookie from the response, or nil if the response does not set it.
func findSetCookie(a regiontest.Reply, name string) *http.Cookie {
	cookies := (&http.Response{Header: a.Header}).Cookies()
	if i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == name }); i >= 0 {
		return cookies[i]
	}
	return nil
}
