package httpapi_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
)

func tokenHash(token string) directory.Hash { return seal.HashToken(token) }

// The root user enrolls through an emailed link and can then sign in with just a passkey. Requests alternate between
// the nodes.
func TestLocal_rootSignsInWithPasskey(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	if codes := env.enroll(rootEmail, key); len(codes) != 10 {
		t.Fatalf("codes %v", codes)
	}
	b := env.newBrowser()
	signedIn := env.signInWithPasskey(b, "/login/local?return_to=%2Faccount%2Fkeys", key)
	env.wantRedirect(signedIn, "/account/keys")
	session := findSetCookie(signedIn, "domicile_session")
	if session == nil || !session.HttpOnly || session.Path != "/" || session.Domain != "" ||
		session.SameSite != http.SameSiteLaxMode ||
		session.MaxAge != 12*3600 || !strings.HasPrefix(session.Value, "dom_us_session_") {
		t.Errorf("session cookie %v", session)
	}
	if record := env.storedSession(b); record == nil || record.Kind != directory.SessionLocal || record.Address == "" {
		t.Errorf("session %+v", record)
	}
	if used := findSetCookie(signedIn, "domicile_passkey"); used == nil || used.MaxAge >= 0 {
		t.Errorf("the challenge cookie was not deleted: %v", used)
	}
	env.wantPage(env.getPage(b, "/account"), http.StatusOK, `href="/account/keys"`)
	if page := env.getPage(b, "/api/v1/session"); page.status != http.StatusOK || !strings.Contains(page.body, rootEmail) {
		t.Errorf("session %d %s", page.status, page.body)
	}
}

// A break-glass sign-in requires a passkey or recovery code, followed by an emailed code. Each code works once, the
// session is short-lived, and the owners are notified.
func TestAttack55_breakGlassRequiresEmailCode(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	codes := env.enroll(breakGlassEmail, key)
	b := env.newBrowser()
	env.wantRedirect(env.signInWithPasskey(b, "/login/emergency", key), "/login/emergency/code")
	env.wantSignedOut(b)
	env.wantPage(env.getPage(b, "/login/emergency/code"), http.StatusOK, "eight-digit")
	signedIn := env.post(b, "/login/emergency/code", url.Values{
		"code": {env.extractFromEmail(breakGlassEmail, emailCodePattern)},
	})
	env.wantRedirect(signedIn, "/")
	if record := env.storedSession(b); record == nil || record.Kind != directory.SessionBreakGlass ||
		record.Email != breakGlassEmail ||
		record.Expires-record.Created != directory.BreakGlassLifetime ||
		findSetCookie(signedIn, "domicile_session").MaxAge != 3600 {
		t.Errorf("session %+v", record)
	}
	env.wantPage(env.getPage(b, "/account/keys"), http.StatusForbidden, "No passkeys to manage")

	// Sign in with a recovery code, which works without JavaScript.
	b = env.newBrowser()
	env.wantRedirect(env.post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {strings.ToLower(codes[3])},
	}), "/login/emergency/code")
	code := env.extractFromEmail(breakGlassEmail, emailCodePattern)
	env.wantRedirect(env.post(b, "/login/emergency/code", url.Values{"code": {code}}), "/")
	notifications := 0
	for message := range env.ledger.FSM.View().Messages() {
		if message.Kind == directory.MessageBreakGlass && message.Subject == breakGlassEmail {
			notifications++
		}
	}
	if notifications != 2 {
		t.Errorf("owners were notified %d times, want 2", notifications)
	}
	// Neither the recovery code nor the emailed code can be reused.
	b = env.newBrowser()
	env.wantRedirect(env.post(b, "/login/emergency/recovery", url.Values{
		"email": {breakGlassEmail}, "recovery": {codes[3]},
	}), "/login/emergency/code")
	if emails := env.takeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	env.wantPage(env.post(b, "/login/emergency/code", url.Values{"code": {code}}), http.StatusBadRequest, "code is incorrect")
	env.wantSignedOut(b)
}

func TestLocal_invitedUserSignsInWithEmailCode(t *testing.T) {
	env := newLocalEnv(t)
	b := env.newBrowser()
	page := env.getPage(b, "/login/local?organization=acme&return_to=%2Fx")
	env.wantPage(page, http.StatusOK, `value="acme"`)
	env.wantRedirect(env.post(b, "/login/local/mail", url.Values{
		"email": {" Guest@Contractor.org"}, "organization": {"ACME "}, "return_to": {"/x"},
	}), "/login/local/code?return_to=%2Fx")
	env.wantRedirect(env.post(b, "/login/local/code", url.Values{
		"code": {env.extractFromEmail(invitedEmail, emailCodePattern)}, "return_to": {"/x"},
	}), "/x")
	if record := env.storedSession(b); record == nil || record.Kind != directory.SessionLocal {
		t.Errorf("session %+v", record)
	}
	env.wantPage(env.post(b, "/login/local/mail", url.Values{"email": {"x"}, "organization": {"acme"}}),
		http.StatusBadRequest, "Enter a valid email address")
	env.wantRedirect(env.post(b, "/login/local/mail", url.Values{
		"email": {invitedEmail}, "organization": {"acme"}, "return_to": {"https://evil.example"},
	}), "/login/local/code")
	env.wantRedirect(env.post(b, "/login/local/code", url.Values{
		"code": {env.extractFromEmail(invitedEmail, emailCodePattern)},
	}), "/")
}

// Without JavaScript, an invited user can accept the invitation with an emailed code. The root user cannot enroll with
// an emailed code alone.
func TestLocal_invitationWorksWithoutJavaScript(t *testing.T) {
	env := newLocalEnv(t)
	b, link := env.newBrowser(), env.sendEnrollmentLink(invitedEmail)
	env.wantPage(env.getPage(b, link), http.StatusOK, "Sign in with email codes")
	env.wantRedirect(env.post(b, link+"/mail", nil), "/login/local/code")
	env.wantRedirect(env.post(b, "/login/local/code", url.Values{
		"code": {env.extractFromEmail(invitedEmail, emailCodePattern)},
	}), "/")
	if record := env.storedSession(b); record == nil || record.Kind != directory.SessionLocal {
		t.Errorf("session %+v", record)
	}
	root := env.sendEnrollmentLink(rootEmail)
	if page := env.getPage(env.newBrowser(), root); strings.Contains(page.body, "Sign in with email codes") {
		t.Errorf("the root user is offered sign-in with only an emailed code:\n%s", page.body)
	}
	env.wantPage(env.post(env.newBrowser(), root+"/mail", nil), http.StatusForbidden, "invalid or no longer accepted")
}

// Responses must not reveal which users exist. They are identical for known and unknown email addresses, and for
// correct and incorrect recovery codes.
func TestAttack54_localSignInPreventsUserEnumeration(t *testing.T) {
	env := newLocalEnv(t)
	codes := env.enroll(rootEmail, env.newAuthenticator())
	guess := "AAAAA-AAAAA-AAAAA-AAAAA"
	observe := func(path string, form url.Values) string {
		b := env.newBrowser()
		a := env.post(b, path, form)
		cookie := findSetCookie(a, "domicile_code")
		if cookie == nil {
			t.Fatalf("%v: no challenge", form)
		}
		code := env.getPage(b, a.header.Get("Location"))
		wrong := env.post(b, a.header.Get("Location"), url.Values{"code": {"00000000"}})
		return fmt.Sprint(a.status, a.header.Get("Location"), a.body, len(cookie.Value), cookie.MaxAge, code.status,
			code.body, wrong.status, wrong.body)
	}
	for name, forms := range map[string][]url.Values{
		"/login/emergency/recovery": {
			{"email": {rootEmail}, "recovery": {codes[0]}},
			{"email": {rootEmail}, "recovery": {guess}},
			{"email": {breakGlassEmail}, "recovery": {guess}},
			{"email": {"nobody@acme.example"}, "recovery": {guess}},
			{"email": {"root@mail.acme.example"}, "recovery": {codes[1]}},
			{"email": {"root@globex.example"}, "recovery": {codes[1]}},
		},
		"/login/local/mail": {
			{"email": {invitedEmail}, "organization": {"acme"}},
			{"email": {"nobody@contractor.org"}, "organization": {"acme"}},
			{"email": {invitedEmail}, "organization": {"globex"}},
			{"email": {rootEmail}, "organization": {"acme"}},
			{"email": {"x@y.example"}},
		},
	} {
		first := observe(name, forms[0])
		for _, form := range forms[1:] {
			if got := observe(name, form); got != first {
				t.Errorf("%s %v: got\n%s\nwant\n%s", name, form, got, first)
			}
		}
	}
	if n := len(env.takeEmails()); n != 2 {
		t.Errorf("got %d emails, want one for the first form of each path", n)
	}
}

// A code becomes invalid after five incorrect guesses, counted across both nodes. The number of emails that can be
// requested is also limited.
func TestAttack55_codesCannotBeBruteForced(t *testing.T) {
	env := newLocalEnv(t)
	b := env.newBrowser()
	env.wantRedirect(env.post(b, "/login/local/mail", url.Values{"email": {invitedEmail}, "organization": {"acme"}}),
		"/login/local/code")
	code := env.extractFromEmail(invitedEmail, emailCodePattern)
	for i := range 5 {
		env.wantPage(env.post(b, "/login/local/code", url.Values{"code": {fmt.Sprintf("%08d", i)}}), http.StatusBadRequest,
			"code is incorrect")
	}
	env.wantPage(env.post(b, "/login/local/code", url.Values{"code": {code}}), http.StatusBadRequest, "code is incorrect")
	env.wantSignedOut(b)
	for range 4 {
		env.wantRedirect(env.post(env.newBrowser(), "/login/local/mail",
			url.Values{"email": {invitedEmail}, "organization": {"acme"}}), "/login/local/code")
	}
	if n := len(env.takeEmails()); n != 4 {
		t.Errorf("got %d emails, want 4", n)
	}
	env.wantRedirect(env.post(env.newBrowser(), "/login/local/mail",
		url.Values{"email": {invitedEmail}, "organization": {"acme"}}), "/login/local/code")
	if n := len(env.takeEmails()); n != 0 {
		t.Errorf("%d emails were sent beyond the limit", n)
	}
	env.ledger.Advance(16 * time.Minute)
	env.wantRedirect(env.post(env.newBrowser(), "/login/local/mail",
		url.Values{"email": {invitedEmail}, "organization": {"acme"}}), "/login/local/code")
}

// A challenge is bound to one browser, one purpose and one region, and works only once.
func TestAttack55_challengesCannotBeReused(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	env.enroll(rootEmail, key)
	b := env.newBrowser()
	response, err := key.Get(env.extractPasskeyOptions(env.getPage(b, "/login/local")))
	if err != nil {
		t.Fatal(err)
	}
	form := url.Values{"response": {string(response)}}
	// this browser has no challenge cookie
	env.wantPage(env.post(env.newBrowser(), "/login/local/passkey", form), http.StatusBadRequest, "Cookies are required")
	other := env.newBrowser()
	env.getPage(other, "/login/local")
	// this browser has a different challenge
	env.wantPage(env.post(other, "/login/local/passkey", form), http.StatusForbidden, "invalid or no longer accepted")
	env.wantSignedOut(other)

	// Send the challenge in a cookie that is meant for a different purpose.
	u, _ := url.Parse(env.origin())
	planted := env.newBrowser()
	for _, cookie := range b.Cookies(u) {
		planted.SetCookies(u, []*http.Cookie{{Name: "domicile_code", Value: cookie.Value, Path: "/"}})
	}
	env.wantPage(env.post(planted, "/login/local/code", url.Values{"code": {"00000000"}}), http.StatusBadRequest, "expired")

	// Replay the response. The ledger records the challenge as used, so a copy of the cookie does not help.
	savedCookies := b.Cookies(u)
	env.wantRedirect(env.post(b, "/login/local/passkey", form), "/")
	thief := env.newBrowser()
	thief.SetCookies(u, savedCookies)
	env.wantPage(env.post(thief, "/login/local/passkey", form), http.StatusBadRequest, "expired")
	env.wantSignedOut(thief)

	// Respond after the challenge has expired.
	late := env.newBrowser()
	if response, err = key.Get(env.extractPasskeyOptions(env.getPage(late, "/login/local"))); err != nil {
		t.Fatal(err)
	}
	env.ledger.Advance(10*time.Minute + time.Second)
	env.wantPage(env.post(late, "/login/local/passkey", url.Values{"response": {string(response)}}), http.StatusBadRequest,
		"expired")
}

// Other sites cannot submit the sign-in forms. Signing in ends and replaces the browser's existing session, which
// prevents session fixation.
func TestLocal_preventsCSRFAndSessionFixation(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	env.enroll(rootEmail, key)
	for _, path := range []string{
		"/login/local/mail", "/login/local/passkey", "/login/local/code", "/login/emergency/recovery",
		"/login/emergency/passkey",
		"/login/emergency/code", "/login/setup/x/passkey", "/login/setup/x/codes", "/account/keys/passkey",
		"/account/keys/remove", "/account/keys/codes",
		"/account/keys/address", "/account/address",
	} {
		env.wantPage(env.post(env.newBrowser(), path, nil, "Sec-Fetch-Site", "cross-site"), http.StatusForbidden,
			"submitted from other sites")
		env.wantPage(env.post(env.newBrowser(), path, nil, "Sec-Fetch-Site", "", "Origin", "https://evil.example"),
			http.StatusForbidden, "submitted from other sites")
	}
	b := env.newBrowser()
	env.wantRedirect(env.signInWithPasskey(b, "/login/local", key), "/")
	before := env.storedSession(b)
	env.wantRedirect(env.signInWithPasskey(b, "/login/local", key), "/")
	after := env.storedSession(b)
	if _, open := env.ledger.FSM.View().Session(before.Hash); open || after == nil || after.ID == before.ID {
		t.Errorf("sessions %v and %v", before, after)
	}
}

func TestLocal_enrollmentLinkWorksOnceAndExpires(t *testing.T) {
	env := newLocalEnv(t)
	link := env.sendEnrollmentLink(breakGlassEmail)
	b := env.newBrowser()
	page := env.getPage(b, link)
	env.wantPage(page, http.StatusOK, "Acme &lt;Works&gt;")
	if policy := page.header.Get("Content-Security-Policy"); !strings.Contains(policy, "; script-src 'self'") ||
		strings.Contains(policy, "unsafe") {
		t.Errorf("policy %q", policy)
	}
	if policy := env.getPage(b, "/login").header.Get("Content-Security-Policy"); strings.Contains(policy, "script-src") {
		t.Errorf("the sign-in page may run scripts: %q", policy)
	}
	if env.do(b, http.MethodHead, env.signInURL(link), nil); env.getPage(b, link).status != http.StatusOK {
		t.Error("a HEAD request invalidated the link")
	}
	codesPage := env.post(b, link+"/codes", nil)
	env.wantPage(codesPage, http.StatusOK, "Your recovery codes")
	if len(recoveryCodePattern.FindAllString(codesPage.body, -1)) != 10 || codesPage.header.Get("Cache-Control") != "no-store" {
		t.Error("want 10 recovery codes and Cache-Control: no-store")
	}
	env.wantPage(env.post(b, link+"/codes", nil), http.StatusNotFound, "no longer valid")
	env.wantPage(env.getPage(b, link), http.StatusNotFound, "no longer valid")
	env.wantPage(env.getPage(b, "/login/setup/x"), http.StatusNotFound, "no longer valid")
	env.wantPage(env.post(b, env.sendEnrollmentLink(invitedEmail)+"/passkey", url.Values{"response": {"{}"}}),
		http.StatusBadRequest, "was not added")
	old := env.sendEnrollmentLink(rootEmail)
	env.ledger.Advance(24 * time.Hour)
	env.wantPage(env.getPage(b, old), http.StatusNotFound, "older than 24 hours")
}

func TestLocal_managesPasskeysAndRecoveryCodes(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	env.enroll(rootEmail, key)
	b := env.newBrowser()
	env.wantRedirect(env.getPage(b, "/account/keys"), "/login/local?return_to=%2Faccount%2Fkeys")
	env.wantRedirect(env.signInWithPasskey(b, "/login/local", key), "/")

	second := env.newAuthenticator()
	page := env.getPage(b, "/account/keys")
	env.wantPage(page, http.StatusOK, "10 left")
	response, err := second.Create(env.extractPasskeyOptions(page))
	if err != nil {
		t.Fatal(err)
	}
	env.wantRedirect(env.post(b, "/account/keys/passkey", url.Values{"response": {string(response)}, "name": {"Second"}}),
		"/account/keys")
	env.wantPage(env.getPage(b, "/account/keys"), http.StatusOK, "Second")
	env.wantPage(env.post(b, "/account/keys/passkey", url.Values{"response": {string(response)}}), http.StatusBadRequest,
		"was not added")
	env.wantPage(env.post(b, "/account/keys/codes", nil), http.StatusOK, "replace all previous ones")
	org, _ := env.ledger.FSM.View().Organization(env.id)
	credentials, _ := org.Credentials(rootEmail)
	env.wantRedirect(env.post(b, "/account/keys/remove", url.Values{"id": {encodeBase64URL(credentials.Passkeys[0].ID)}}),
		"/account/keys")
	env.wantPage(env.post(b, "/account/keys/remove", url.Values{"id": {"?"}}), http.StatusBadRequest,
		"Invalid passkey ID")
	env.wantPage(env.signInWithPasskey(env.newBrowser(), "/login/local", key), http.StatusForbidden,
		"invalid or no longer accepted")
	env.wantRedirect(env.signInWithPasskey(env.newBrowser(), "/login/local", second), "/")

	env.ledger.Advance(16 * time.Minute)
	page = env.getPage(b, "/account/keys")
	env.wantPage(page, http.StatusOK, "15 minutes ago")
	if strings.Contains(page.body, "data-passkey") || strings.Contains(page.body, "/account/keys/codes") {
		t.Error("the page offers changes although the sign-in is more than 15 minutes old")
	}
	env.wantRedirect(env.post(b, "/account/keys/codes", nil), "/account/keys")
}

// Adding or replacing passkeys and recovery codes requires a local sign-in. A session from an identity provider is not
// accepted.
func TestAttack56_ssoSessionCannotChangeLocalCredentials(t *testing.T) {
	e := newTestEnv(t, false)
	tn := e.addTenant("acme", "acme.example")
	tn.addProvisionedUser("ada", "ada@acme.example")
	b := e.newBrowser()
	if a := e.signIn(b, "ada@acme.example"); a.status != http.StatusSeeOther {
		t.Fatalf("status %d", a.status)
	}
	for method, path := range map[string]string{http.MethodGet: "/account/keys", http.MethodPost: "/account/keys/codes"} {
		if a := e.do(b, method, path, nil); a.status != http.StatusForbidden ||
			!strings.Contains(a.body, "No passkeys to manage") {
			t.Errorf("%s %s: %d", method, path, a.status)
		}
	}
}

// An email address that was removed from the break-glass list cannot be used to sign in, even with a passkey that was
// enrolled earlier.
func TestAttack55_removedBreakGlassAddressIsRefused(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	env.enroll(breakGlassEmail, key)
	env.setBreakGlassAddresses()
	b := env.newBrowser()
	env.wantPage(env.signInWithPasskey(b, "/login/emergency", key), http.StatusForbidden, "invalid or no longer accepted")
	if emails := env.takeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	env.wantSignedOut(b)
}

// A node that is cut off from the cluster responds with 503. The logs contain no email addresses, codes or tokens.
func TestLocal_reportsOutageWithoutLeakingSecrets(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	codes := env.enroll(rootEmail, key)
	b := env.newBrowser()
	env.wantRedirect(env.post(b, "/login/emergency/recovery", url.Values{"email": {rootEmail}, "recovery": {codes[0]}}),
		"/login/emergency/code")
	code := env.extractFromEmail(rootEmail, emailCodePattern)
	env.ledger.SetUnavailable(true)
	for path, form := range map[string]url.Values{
		"/login/emergency/recovery": {"email": {rootEmail}, "recovery": {codes[1]}}, "/login/emergency/code": {"code": {code}},
		"/login/local/mail": {"email": {invitedEmail}, "organization": {"acme"}},
	} {
		page := env.post(b, path, form)
		env.wantPage(page, http.StatusServiceUnavailable, "temporarily unavailable")
		if page.header.Get("Retry-After") == "" {
			t.Errorf("%s: no Retry-After", path)
		}
	}
	env.ledger.SetUnavailable(false)
	env.wantRedirect(env.post(b, "/login/emergency/code", url.Values{"code": {code}}), "/")
	for _, secret := range []string{
		rootEmail, invitedEmail, codes[0], strings.ReplaceAll(codes[0], "-", ""), code,
		strings.ReplaceAll(code, " ", ""), "/login/setup/ey", "session_",
	} {
		if logs := env.logs.String(); strings.Contains(logs, secret) {
			t.Errorf("%q is in the logs", secret)
		}
	}
}

// If the sign-in page is served from an IP address instead of a domain, it offers no passkeys and runs no scripts.
// Sign-in with a code is still offered.
func TestLocal_disablesPasskeysWithoutDomain(t *testing.T) {
	e := newTestEnv(t, false)
	for _, path := range []string{"/login/local", "/login/emergency"} {
		a := e.get(e.newBrowser(), path)
		if a.status != http.StatusOK || strings.Contains(a.body, "passkey") ||
			strings.Contains(a.header.Get("Content-Security-Policy"), "script-src") {
			t.Errorf("%s: %d\n%s", path, a.status, a.body)
		}
	}
	if a := e.get(e.newBrowser(), "/login"); !strings.Contains(a.body, `href="/login/local"`) ||
		strings.Contains(a.body, "emergency") || strings.Contains(strings.ToLower(a.body), "break-glass") {
		t.Errorf("sign-in page:\n%s", a.body)
	}
}

func encodeBase64URL(raw string) string { return base64.RawURLEncoding.EncodeToString([]byte(raw)) }

// An owner can email enrollment links, but only to users of the owner's organization.
func TestLocal_ownerSendsEnrollmentLinks(t *testing.T) {
	env := newLocalEnv(t)
	key, spare := env.newAuthenticator(), env.newAuthenticator()
	env.enroll(rootEmail, key)
	env.enroll(breakGlassEmail, spare)
	b := env.newBrowser()
	env.wantRedirect(env.signInWithPasskey(b, "/login/local", key), "/")
	send := func(b *oidctest.Browser, organization, address string) (int, string) {
		t.Helper()
		a := env.doJSON(b, http.MethodPost, env.signInURL("/api/v1/organizations/"+organization+"/setup-mails"),
			fmt.Sprintf(`{"email":%q}`, address))
		return a.status, a.body
	}
	for address, want := range map[string]int{
		invitedEmail: http.StatusNoContent, "Guest@Contractor.org": http.StatusNoContent,
		"nobody@acme.example": http.StatusBadRequest,
		"":                    http.StatusBadRequest, "root@mail.acme.example": http.StatusBadRequest,
	} {
		if status, body := send(b, "acme", address); status != want {
			t.Errorf("%q: %d %s", address, status, body)
		}
	}
	if n := len(env.takeEmails()); n != 2 {
		t.Errorf("got %d emails, want 2", n)
	}
	for range 3 {
		send(b, "acme", invitedEmail)
	}
	if status, body := send(b, "acme", invitedEmail); status != http.StatusTooManyRequests ||
		!strings.Contains(body, "try again in 15 minutes") {
		t.Errorf("%d %s", status, body)
	}
	if status, _ := send(b, "globex", invitedEmail); status != http.StatusNotFound {
		t.Errorf("another organization: %d", status)
	}
	if status, _ := send(env.newBrowser(), "acme", invitedEmail); status != http.StatusUnauthorized {
		t.Errorf("without a session: %d", status)
	}
	env.takeEmails()
	breakGlass := env.newBrowser()
	env.wantRedirect(env.signInWithPasskey(breakGlass, "/login/emergency", spare), "/login/emergency/code")
	env.wantRedirect(env.post(breakGlass, "/login/emergency/code", url.Values{
		"code": {env.extractFromEmail(breakGlassEmail, emailCodePattern)},
	}), "/")
	if status, _ := send(breakGlass, "acme", rootEmail); status != http.StatusForbidden {
		t.Errorf("break glass: %d", status)
	}
}

// An owner can use the API to list and delete the local credentials of the organization's users. A deletion takes
// effect immediately and does not affect the credentials of other email addresses.
func TestLocal_ownerListsAndDeletesCredentials(t *testing.T) {
	env := newLocalEnv(t)
	root := env.newAuthenticator()
	spare := env.newAuthenticator()
	guest := env.newAuthenticator()
	env.enroll(rootEmail, root)
	env.enroll(breakGlassEmail, spare)
	env.enroll(invitedEmail, guest)
	owner, invited := env.newBrowser(), env.newBrowser()
	env.wantRedirect(env.signInWithPasskey(owner, "/login/local", root), "/")
	env.wantRedirect(env.signInWithPasskey(invited, "/login/local", guest), "/")
	env.takeEmails()
	send := func(b *oidctest.Browser, method, subpath string) (int, string) {
		t.Helper()
		a := env.doJSON(b, method, env.signInURL("/api/v1/organizations/acme/credentials"+subpath), "")
		return a.status, a.body
	}
	list := func() map[string]string {
		t.Helper()
		ids := make(map[string]string)
		for token := ""; ; {
			status, body := send(owner, http.MethodGet, "?page_size=2&page_token="+token)
			var page struct {
				Credentials []struct {
					ID, Email, Standing string
					Passkeys            []struct{ Name string }
					Codes               int `json:"recovery_codes_left"`
				}
				Next string `json:"next_page_token"`
			}
			if err := json.Unmarshal([]byte(body), &page); err != nil || status != http.StatusOK {
				t.Fatalf("%d %s", status, body)
			}
			for _, credential := range page.Credentials {
				if (credential.Codes == 0) != (credential.Standing == "invited") || len(credential.Passkeys) != 1 {
					t.Errorf("%+v", credential)
				}
				ids[credential.Email+" "+credential.Standing] = credential.ID
			}
			if token = page.Next; token == "" {
				return ids
			}
		}
	}
	ids := list()
	guestID := ids[invitedEmail+" invited"]
	if len(ids) != 3 || guestID == "" || ids[rootEmail+" root"] == "" || ids[breakGlassEmail+" break_glass"] == "" {
		t.Fatalf("credentials %v", ids)
	}
	if status, body := send(invited, http.MethodGet, ""); status != http.StatusForbidden {
		t.Errorf("user who is not an owner: %d %s", status, body)
	}
	if status, _ := send(env.newBrowser(), http.MethodDelete, "/"+guestID); status != http.StatusUnauthorized {
		t.Errorf("without a session: %d", status)
	}
	if status, body := send(owner, http.MethodDelete, "/"+guestID); status != http.StatusNoContent {
		t.Fatalf("%d %s", status, body)
	}
	if status, _ := send(owner, http.MethodDelete, "/"+guestID); status != http.StatusNotFound {
		t.Errorf("second deletion: %d", status)
	}
	if status, _ := send(invited, http.MethodGet, ""); status != http.StatusUnauthorized {
		t.Errorf("the session is still valid after its credentials were deleted: %d", status)
	}
	if ids := list(); len(ids) != 2 {
		t.Errorf("credentials %v", ids)
	}
}
