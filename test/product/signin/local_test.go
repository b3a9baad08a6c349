package signin_test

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
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// The root user enrolls through an emailed link and can then sign in with just a passkey. Requests alternate between
// the nodes.
func TestLocal_rootSignsInWithPasskeyAndCode(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	if codes := enroll(env, regiontest.RootEmail, key); len(codes) != 10 {
		t.Fatalf("codes %v", codes)
	}
	b := env.NewBrowser()
	asked := signInWithPasskey(env, b, "/login/local?return_to=%2Faccount%2Fkeys", key)
	wantSignedOut(env, b)
	signedIn := enterRootCode(env, b, asked)
	wantRedirect(env, signedIn, "/account/keys")
	session := findSetCookie(signedIn, "domicile_session")
	if session == nil || !session.HttpOnly || session.Path != "/" || session.Domain != "" ||
		session.SameSite != http.SameSiteLaxMode ||
		session.MaxAge != 12*3600 || !strings.HasPrefix(session.Value, "dom_us_session_") {
		t.Errorf("session cookie %v", session)
	}
	if record := storedSession(env, b); record == nil || record.Kind != directory.SessionLocal || record.Address == "" {
		t.Errorf("session %+v", record)
	}
	if used := findSetCookie(asked, "domicile_passkey"); used == nil || used.MaxAge >= 0 {
		t.Errorf("the challenge cookie was not deleted: %v", used)
	}
	wantPage(env, env.GetPage(b, "/account"), http.StatusOK, `href="/account/keys"`)
	if page := env.GetPage(b, "/api/v1/session"); page.Status != http.StatusOK ||
		!strings.Contains(page.Body, regiontest.RootEmail) {
		t.Errorf("session %d %s", page.Status, page.Body)
	}
}

func TestLocal_rootLandsInSetupUntilThereIsAConnection(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	root, guest := env.NewAuthenticator(), env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, root)
	enroll(env, regiontest.InvitedEmail, guest)
	b := env.NewBrowser()
	wantRedirect(env, signInAsRoot(env, b, "/login/local", root), rootHome)
	wantRedirect(env, signInAsRoot(env, env.NewBrowser(), "/login/local?return_to=%2Faccount", root), "/account")
	wantRedirect(env, signInWithPasskey(env, env.NewBrowser(), "/login/local", guest), "/")

	env.Post(b, "/console/acme", regiontest.DefaultFormValues(t, env.GetPage(b, "/console/acme"), "dismiss"))
	wantRedirect(env, signInAsRoot(env, b, "/login/local", root), "/")

	env.Connection, env.Settings.AuthMethod = "connection", directory.AuthBasic
	env.StartProvider()
	env.PutConnection(true)
	wantRedirect(env, signInAsRoot(env, env.NewBrowser(), "/login/local", root), "/")
}

// A break-glass sign-in requires a passkey or recovery code, followed by an emailed code. Each code works once, the
// session is short-lived, and the owners are notified.
func TestAttack55_breakGlassRequiresEmailCode(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	codes := enroll(env, regiontest.BreakGlassEmail, key)
	b := env.NewBrowser()
	wantRedirect(env, signInWithPasskey(env, b, "/login/emergency", key), "/login/emergency/code")
	wantSignedOut(env, b)
	wantPage(env, env.GetPage(b, "/login/emergency/code"), http.StatusOK, "eight-digit")
	signedIn := env.Post(b, "/login/emergency/code", url.Values{
		"code": {env.ExtractFromEmail(regiontest.BreakGlassEmail, regiontest.EmailCodePattern)},
	})
	wantRedirect(env, signedIn, "/")
	if record := storedSession(env, b); record == nil || record.Kind != directory.SessionBreakGlass ||
		record.Email != regiontest.BreakGlassEmail ||
		record.Expires-record.Created != directory.BreakGlassLifetime ||
		findSetCookie(signedIn, "domicile_session").MaxAge != 3600 {
		t.Errorf("session %+v", record)
	}
	wantPage(env, env.GetPage(b, "/account/keys"), http.StatusForbidden, "No passkeys to manage")

	// Sign in with a recovery code, which works without JavaScript.
	b = env.NewBrowser()
	wantRedirect(env, env.Post(b, "/login/emergency/recovery", url.Values{
		"email": {regiontest.BreakGlassEmail}, "recovery": {strings.ToLower(codes[3])},
	}), "/login/emergency/code")
	code := env.ExtractFromEmail(regiontest.BreakGlassEmail, regiontest.EmailCodePattern)
	wantRedirect(env, env.Post(b, "/login/emergency/code", url.Values{"code": {code}}), "/")
	notifications := 0
	for message := range env.Ledger.FSM.View().Messages() {
		if message.Kind == directory.MessageBreakGlass && message.Subject == regiontest.BreakGlassEmail {
			notifications++
		}
	}
	if notifications != 2 {
		t.Errorf("owners were notified %d times, want 2", notifications)
	}
	// Neither the recovery code nor the emailed code can be reused.
	b = env.NewBrowser()
	wantRedirect(env, env.Post(b, "/login/emergency/recovery", url.Values{
		"email": {regiontest.BreakGlassEmail}, "recovery": {codes[3]},
	}), "/login/emergency/code")
	if emails := env.TakeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	wantPage(env, env.Post(b, "/login/emergency/code", url.Values{"code": {code}}), http.StatusBadRequest, "code is incorrect")
	wantSignedOut(env, b)
}

func TestLocal_invitedUserSignsInWithEmailCode(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	b := env.NewBrowser()
	page := env.GetPage(b, "/login/local?organization=acme&return_to=%2Fx")
	wantPage(env, page, http.StatusOK, `value="acme"`)
	wantRedirect(env, env.Post(b, "/login/local/mail", url.Values{
		"email": {" Guest@Contractor.org"}, "organization": {"ACME "}, "return_to": {"/x"},
	}), "/login/local/code?return_to=%2Fx")
	wantRedirect(env, env.Post(b, "/login/local/code", url.Values{
		"code": {env.ExtractFromEmail(regiontest.InvitedEmail, regiontest.EmailCodePattern)}, "return_to": {"/x"},
	}), "/x")
	if record := storedSession(env, b); record == nil || record.Kind != directory.SessionLocal {
		t.Errorf("session %+v", record)
	}
	wantPage(env, env.Post(b, "/login/local/mail", url.Values{"email": {"x"}, "organization": {"acme"}}),
		http.StatusBadRequest, "Enter a valid email address")
	wantRedirect(env, env.Post(b, "/login/local/mail", url.Values{
		"email": {regiontest.InvitedEmail}, "organization": {"acme"}, "return_to": {"https://evil.example"},
	}), "/login/local/code")
	wantRedirect(env, env.Post(b, "/login/local/code", url.Values{
		"code": {env.ExtractFromEmail(regiontest.InvitedEmail, regiontest.EmailCodePattern)},
	}), "/")
}

// Without JavaScript, an invited user can accept the invitation with an emailed code. The root user cannot enroll with
// an emailed code alone.
func TestLocal_invitationWorksWithoutJavaScript(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	b, link := env.NewBrowser(), env.SendEnrollmentLink(regiontest.InvitedEmail)
	wantPage(env, env.GetPage(b, link), http.StatusOK, "Sign in with email codes")
	wantRedirect(env, env.Post(b, link+"/mail", nil), "/login/local/code")
	wantRedirect(env, env.Post(b, "/login/local/code", url.Values{
		"code": {env.ExtractFromEmail(regiontest.InvitedEmail, regiontest.EmailCodePattern)},
	}), "/")
	if record := storedSession(env, b); record == nil || record.Kind != directory.SessionLocal {
		t.Errorf("session %+v", record)
	}
	root := env.SendEnrollmentLink(regiontest.RootEmail)
	if page := env.GetPage(env.NewBrowser(), root); strings.Contains(page.Body, "Sign in with email codes") {
		t.Errorf("the root user is offered sign-in with only an emailed code:\n%s", page.Body)
	}
	wantPage(env, env.Post(env.NewBrowser(), root+"/mail", nil), http.StatusForbidden, "invalid or no longer accepted")
}

// Responses must not reveal which users exist. They are identical for known and unknown email addresses, and for
// correct and incorrect recovery codes.
func TestAttack54_localSignInPreventsUserEnumeration(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	codes := enroll(env, regiontest.RootEmail, env.NewAuthenticator())
	guess := "AAAAA-AAAAA-AAAAA-AAAAA"
	observe := func(path string, form url.Values) string {
		b := env.NewBrowser()
		a := env.Post(b, path, form)
		cookie := findSetCookie(a, "domicile_code")
		if cookie == nil {
			t.Fatalf("%v: no challenge", form)
		}
		code := env.GetPage(b, a.Header.Get("Location"))
		wrong := env.Post(b, a.Header.Get("Location"), url.Values{"code": {"00000000"}})
		return fmt.Sprint(a.Status, a.Header.Get("Location"), a.Body, len(cookie.Value), cookie.MaxAge, code.Status,
			code.Body, wrong.Status, wrong.Body)
	}
	for name, forms := range map[string][]url.Values{
		"/login/emergency/recovery": {
			{"email": {regiontest.RootEmail}, "recovery": {codes[0]}},
			{"email": {regiontest.RootEmail}, "recovery": {guess}},
			{"email": {regiontest.BreakGlassEmail}, "recovery": {guess}},
			{"email": {"nobody@acme.example"}, "recovery": {guess}},
			{"email": {"root@mail.acme.example"}, "recovery": {codes[1]}},
			{"email": {"root@globex.example"}, "recovery": {codes[1]}},
		},
		"/login/local/mail": {
			{"email": {regiontest.InvitedEmail}, "organization": {"acme"}},
			{"email": {"nobody@contractor.org"}, "organization": {"acme"}},
			{"email": {regiontest.InvitedEmail}, "organization": {"globex"}},
			{"email": {regiontest.RootEmail}, "organization": {"acme"}},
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
	if n := len(env.TakeEmails()); n != 2 {
		t.Errorf("got %d emails, want one for the first form of each path", n)
	}
}

// A code becomes invalid after five incorrect guesses, counted across both nodes. The number of emails that can be
// requested is also limited.
func TestAttack55_codesCannotBeBruteForced(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	b := env.NewBrowser()
	wantRedirect(env, env.Post(b, "/login/local/mail", url.Values{"email": {regiontest.InvitedEmail}, "organization": {"acme"}}),
		"/login/local/code")
	code := env.ExtractFromEmail(regiontest.InvitedEmail, regiontest.EmailCodePattern)
	for i := range 5 {
		wantPage(env, env.Post(b, "/login/local/code", url.Values{"code": {fmt.Sprintf("%08d", i)}}), http.StatusBadRequest,
			"code is incorrect")
	}
	wantPage(env, env.Post(b, "/login/local/code", url.Values{"code": {code}}), http.StatusBadRequest, "code is incorrect")
	wantSignedOut(env, b)
	for range 4 {
		wantRedirect(env, env.Post(env.NewBrowser(), "/login/local/mail",
			url.Values{"email": {regiontest.InvitedEmail}, "organization": {"acme"}}), "/login/local/code")
	}
	if n := len(env.TakeEmails()); n != 4 {
		t.Errorf("got %d emails, want 4", n)
	}
	wantRedirect(env, env.Post(env.NewBrowser(), "/login/local/mail",
		url.Values{"email": {regiontest.InvitedEmail}, "organization": {"acme"}}), "/login/local/code")
	if n := len(env.TakeEmails()); n != 0 {
		t.Errorf("%d emails were sent beyond the limit", n)
	}
	env.Ledger.Advance(16 * time.Minute)
	wantRedirect(env, env.Post(env.NewBrowser(), "/login/local/mail",
		url.Values{"email": {regiontest.InvitedEmail}, "organization": {"acme"}}), "/login/local/code")
}

// A challenge is bound to one browser, one purpose and one region, and works only once.
func TestAttack55_challengesCannotBeReused(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, key)
	b := env.NewBrowser()
	response, err := key.Get(env.ExtractPasskeyOptions(env.GetPage(b, "/login/local")))
	if err != nil {
		t.Fatal(err)
	}
	form := url.Values{"response": {string(response)}}
	// this browser has no challenge cookie
	wantPage(env, env.Post(env.NewBrowser(), "/login/local/passkey", form), http.StatusBadRequest, "Cookies are required")
	other := env.NewBrowser()
	env.GetPage(other, "/login/local")
	// this browser has a different challenge
	wantPage(env, env.Post(other, "/login/local/passkey", form), http.StatusForbidden, "invalid or no longer accepted")
	wantSignedOut(env, other)

	// Send the challenge in a cookie that is meant for a different purpose.
	u, _ := url.Parse(env.Origin())
	planted := env.NewBrowser()
	for _, cookie := range b.Cookies(u) {
		planted.SetCookies(u, []*http.Cookie{{Name: "domicile_code", Value: cookie.Value, Path: "/"}})
	}
	wantPage(env, env.Post(planted, "/login/local/code", url.Values{"code": {"00000000"}}), http.StatusBadRequest, "expired")

	// Replay the response. The ledger records the challenge as used, so a copy of the cookie does not help.
	savedCookies := b.Cookies(u)
	wantRedirect(env, enterRootCode(env, b, env.Post(b, "/login/local/passkey", form)), rootHome)
	thief := env.NewBrowser()
	thief.SetCookies(u, savedCookies)
	wantPage(env, env.Post(thief, "/login/local/passkey", form), http.StatusBadRequest, "expired")
	wantSignedOut(env, thief)

	// Respond after the challenge has expired.
	late := env.NewBrowser()
	if response, err = key.Get(env.ExtractPasskeyOptions(env.GetPage(late, "/login/local"))); err != nil {
		t.Fatal(err)
	}
	env.Ledger.Advance(10*time.Minute + time.Second)
	wantPage(env, env.Post(late, "/login/local/passkey", url.Values{"response": {string(response)}}), http.StatusBadRequest,
		"expired")
}

// Other sites cannot submit the sign-in forms. Signing in ends and replaces the browser's existing session, which
// prevents session fixation.
func TestLocal_preventsCSRFAndSessionFixation(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, key)
	for _, path := range []string{
		"/login/local/mail", "/login/local/passkey", "/login/local/code", "/login/emergency/recovery",
		"/login/emergency/passkey",
		"/login/emergency/code", "/login/setup/x/passkey", "/login/setup/x/codes", "/account/keys/passkey",
		"/account/keys/remove", "/account/keys/codes",
		"/account/keys/address", "/account/address",
	} {
		wantPage(env, env.Post(env.NewBrowser(), path, nil, "Sec-Fetch-Site", "cross-site"), http.StatusForbidden,
			"submitted from other sites")
		wantPage(env, env.Post(env.NewBrowser(), path, nil, "Sec-Fetch-Site", "", "Origin", "https://evil.example"),
			http.StatusForbidden, "submitted from other sites")
	}
	b := env.NewBrowser()
	wantRedirect(env, signInAsRoot(env, b, "/login/local", key), rootHome)
	before := storedSession(env, b)
	wantRedirect(env, signInAsRoot(env, b, "/login/local", key), rootHome)
	after := storedSession(env, b)
	if _, open := env.Ledger.FSM.View().Session(before.Hash); open || after == nil || after.ID == before.ID {
		t.Errorf("sessions %v and %v", before, after)
	}
}

func TestLocal_enrollmentLinkWorksOnceAndExpires(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	link := env.SendEnrollmentLink(regiontest.BreakGlassEmail)
	b := env.NewBrowser()
	page := env.GetPage(b, link)
	wantPage(env, page, http.StatusOK, "Acme &lt;Works&gt;")
	if policy := page.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "; script-src 'self'") ||
		strings.Contains(policy, "unsafe") {
		t.Errorf("policy %q", policy)
	}
	if policy := env.GetPage(b, "/login").Header.Get("Content-Security-Policy"); strings.Contains(policy, "script-src") {
		t.Errorf("the sign-in page may run scripts: %q", policy)
	}
	if env.Do(b, http.MethodHead, env.SignInURL(link), nil); env.GetPage(b, link).Status != http.StatusOK {
		t.Error("a HEAD request invalidated the link")
	}
	codesPage := env.Post(b, link+"/codes", nil)
	wantPage(env, codesPage, http.StatusOK, "Your recovery codes")
	if len(recoveryCodePattern.FindAllString(codesPage.Body, -1)) != 10 || codesPage.Header.Get("Cache-Control") != "no-store" {
		t.Error("want 10 recovery codes and Cache-Control: no-store")
	}
	wantPage(env, env.Post(b, link+"/codes", nil), http.StatusNotFound, "no longer valid")
	wantPage(env, env.GetPage(b, link), http.StatusNotFound, "no longer valid")
	wantPage(env, env.GetPage(b, "/login/setup/x"), http.StatusNotFound, "no longer valid")
	wantPage(env, env.Post(b, env.SendEnrollmentLink(regiontest.InvitedEmail)+"/passkey", url.Values{"response": {"{}"}}),
		http.StatusBadRequest, "was not added")
	old := env.SendEnrollmentLink(regiontest.RootEmail)
	env.Ledger.Advance(24 * time.Hour)
	wantPage(env, env.GetPage(b, old), http.StatusNotFound, "older than 24 hours")
}

func TestLocal_managesPasskeysAndRecoveryCodes(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, key)
	b := env.NewBrowser()
	wantRedirect(env, env.GetPage(b, "/account/keys"), "/login/local?return_to=%2Faccount%2Fkeys")
	wantRedirect(env, signInAsRoot(env, b, "/login/local", key), rootHome)

	second := env.NewAuthenticator()
	page := env.GetPage(b, "/account/keys")
	wantPage(env, page, http.StatusOK, "10 left")
	response, err := second.Create(env.ExtractPasskeyOptions(page))
	if err != nil {
		t.Fatal(err)
	}
	wantRedirect(env, env.Post(b, "/account/keys/passkey", url.Values{"response": {string(response)}, "name": {"Second"}}),
		"/account/keys")
	wantPage(env, env.GetPage(b, "/account/keys"), http.StatusOK, "Second")
	wantPage(env, env.Post(b, "/account/keys/passkey", url.Values{"response": {string(response)}}), http.StatusBadRequest,
		"was not added")
	wantPage(env, env.Post(b, "/account/keys/codes", nil), http.StatusOK, "replace all previous ones")
	org, _ := env.Ledger.FSM.View().Organization(env.ID)
	credentials, _ := org.Credentials(regiontest.RootEmail)
	wantRedirect(env, env.Post(b, "/account/keys/remove", url.Values{"id": {encodeBase64URL(credentials.Passkeys[0].ID)}}),
		"/account/keys")
	wantPage(env, env.Post(b, "/account/keys/remove", url.Values{"id": {"?"}}), http.StatusBadRequest,
		"Invalid passkey ID")
	wantPage(env, signInWithPasskey(env, env.NewBrowser(), "/login/local", key), http.StatusForbidden,
		"invalid or no longer accepted")
	wantRedirect(env, signInAsRoot(env, env.NewBrowser(), "/login/local", second), rootHome)

	env.Ledger.Advance(16 * time.Minute)
	page = env.GetPage(b, "/account/keys")
	wantPage(env, page, http.StatusOK, "15 minutes ago")
	if strings.Contains(page.Body, "data-passkey") || strings.Contains(page.Body, "/account/keys/codes") {
		t.Error("the page offers changes although the sign-in is more than 15 minutes old")
	}
	wantRedirect(env, env.Post(b, "/account/keys/codes", nil), "/account/keys")
}

// Adding or replacing passkeys and recovery codes requires a local sign-in. A session from an identity provider is not
// accepted.
func TestAttack56_ssoSessionCannotChangeLocalCredentials(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	tn := e.AddTenant("acme", "acme.example")
	tn.AddProvisionedUser("ada", "ada@acme.example")
	b := e.NewBrowser()
	if a := e.SignIn(b, "ada@acme.example"); a.Status != http.StatusSeeOther {
		t.Fatalf("status %d", a.Status)
	}
	for method, path := range map[string]string{http.MethodGet: "/account/keys", http.MethodPost: "/account/keys/codes"} {
		if a := e.Do(b, method, path, nil); a.Status != http.StatusForbidden ||
			!strings.Contains(a.Body, "No passkeys to manage") {
			t.Errorf("%s %s: %d", method, path, a.Status)
		}
	}
}

// An email address that was removed from the break-glass list cannot be used to sign in, even with a passkey that was
// enrolled earlier.
func TestAttack55_removedBreakGlassAddressIsRefused(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	enroll(env, regiontest.BreakGlassEmail, key)
	env.SetBreakGlassAddresses()
	b := env.NewBrowser()
	wantPage(env, signInWithPasskey(env, b, "/login/emergency", key), http.StatusForbidden, "invalid or no longer accepted")
	if emails := env.TakeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	wantSignedOut(env, b)
}

// A node that is cut off from the cluster responds with 503. The logs contain no email addresses, codes or tokens.
func TestLocal_reportsOutageWithoutLeakingSecrets(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	codes := enroll(env, regiontest.RootEmail, key)
	b := env.NewBrowser()
	wantRedirect(env, env.Post(b, "/login/emergency/recovery", url.Values{"email": {regiontest.RootEmail}, "recovery": {codes[0]}}),
		"/login/emergency/code")
	code := env.ExtractFromEmail(regiontest.RootEmail, regiontest.EmailCodePattern)
	env.Ledger.SetUnavailable(true)
	for path, form := range map[string]url.Values{
		"/login/emergency/recovery": {"email": {regiontest.RootEmail}, "recovery": {codes[1]}},
		"/login/emergency/code":     {"code": {code}},
		"/login/local/mail":         {"email": {regiontest.InvitedEmail}, "organization": {"acme"}},
	} {
		page := env.Post(b, path, form)
		wantPage(env, page, http.StatusServiceUnavailable, "temporarily unavailable")
		if page.Header.Get("Retry-After") == "" {
			t.Errorf("%s: no Retry-After", path)
		}
	}
	env.Ledger.SetUnavailable(false)
	wantRedirect(env, env.Post(b, "/login/emergency/code", url.Values{"code": {code}}), rootHome)
	for _, secret := range []string{
		regiontest.RootEmail, regiontest.InvitedEmail, codes[0], strings.ReplaceAll(codes[0], "-", ""), code,
		strings.ReplaceAll(code, " ", ""), "/login/setup/ey", "session_",
	} {
		if logs := env.Logs.String(); strings.Contains(logs, secret) {
			t.Errorf("%q is in the logs", secret)
		}
	}
}

// If the sign-in page is served from an IP address instead of a domain, it offers no passkeys and runs no scripts.
// Sign-in with a code is still offered.
func TestLocal_disablesPasskeysWithoutDomain(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	for _, path := range []string{"/login/local", "/login/emergency"} {
		a := e.Get(e.NewBrowser(), path)
		if a.Status != http.StatusOK || strings.Contains(a.Body, "passkey") ||
			strings.Contains(a.Header.Get("Content-Security-Policy"), "script-src") {
			t.Errorf("%s: %d\n%s", path, a.Status, a.Body)
		}
	}
	if a := e.Get(e.NewBrowser(), "/login"); !strings.Contains(a.Body, `href="/login/local"`) ||
		strings.Contains(a.Body, "emergency") || strings.Contains(strings.ToLower(a.Body), "break-glass") {
		t.Errorf("sign-in page:\n%s", a.Body)
	}
}

func encodeBase64URL(raw string) string { return base64.RawURLEncoding.EncodeToString([]byte(raw)) }

// An owner can email enrollment links, but only to users of the owner's organization.
func TestLocal_ownerSendsEnrollmentLinks(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key, spare := env.NewAuthenticator(), env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, key)
	enroll(env, regiontest.BreakGlassEmail, spare)
	b := env.NewBrowser()
	wantRedirect(env, signInAsRoot(env, b, "/login/local", key), rootHome)
	send := func(b *oidctest.Browser, organization, address string) (int, string) {
		t.Helper()
		a := doJSON(env.Env, b, http.MethodPost, env.SignInURL("/api/v1/organizations/"+organization+"/setup-mails"),
			fmt.Sprintf(`{"email":%q}`, address))
		return a.Status, a.Body
	}
	for address, want := range map[string]int{
		regiontest.InvitedEmail: http.StatusNoContent, "Guest@Contractor.org": http.StatusNoContent,
		"nobody@acme.example": http.StatusBadRequest,
		"":                    http.StatusBadRequest, "root@mail.acme.example": http.StatusBadRequest,
	} {
		if status, body := send(b, "acme", address); status != want {
			t.Errorf("%q: %d %s", address, status, body)
		}
	}
	if n := len(env.TakeEmails()); n != 2 {
		t.Errorf("got %d emails, want 2", n)
	}
	for range 3 {
		send(b, "acme", regiontest.InvitedEmail)
	}
	if status, body := send(b, "acme", regiontest.InvitedEmail); status != http.StatusTooManyRequests ||
		!strings.Contains(body, "try again in 15 minutes") {
		t.Errorf("%d %s", status, body)
	}
	if status, _ := send(b, "globex", regiontest.InvitedEmail); status != http.StatusNotFound {
		t.Errorf("another organization: %d", status)
	}
	if status, _ := send(env.NewBrowser(), "acme", regiontest.InvitedEmail); status != http.StatusUnauthorized {
		t.Errorf("without a session: %d", status)
	}
	env.TakeEmails()
	breakGlass := env.NewBrowser()
	wantRedirect(env, signInWithPasskey(env, breakGlass, "/login/emergency", spare), "/login/emergency/code")
	wantRedirect(env, env.Post(breakGlass, "/login/emergency/code", url.Values{
		"code": {env.ExtractFromEmail(regiontest.BreakGlassEmail, regiontest.EmailCodePattern)},
	}), "/")
	if status, _ := send(breakGlass, "acme", regiontest.RootEmail); status != http.StatusForbidden {
		t.Errorf("break glass: %d", status)
	}
}

// An owner can use the API to list and delete the local credentials of the organization's users. A deletion takes
// effect immediately and does not affect the credentials of other email addresses.
func TestLocal_ownerListsAndDeletesCredentials(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	root := env.NewAuthenticator()
	spare := env.NewAuthenticator()
	guest := env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, root)
	enroll(env, regiontest.BreakGlassEmail, spare)
	enroll(env, regiontest.InvitedEmail, guest)
	owner, invited := env.NewBrowser(), env.NewBrowser()
	wantRedirect(env, signInAsRoot(env, owner, "/login/local", root), rootHome)
	wantRedirect(env, signInWithPasskey(env, invited, "/login/local", guest), "/")
	env.TakeEmails()
	send := func(b *oidctest.Browser, method, subpath string) (int, string) {
		t.Helper()
		a := doJSON(env.Env, b, method, env.SignInURL("/api/v1/organizations/acme/credentials"+subpath), "")
		return a.Status, a.Body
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
	guestID := ids[regiontest.InvitedEmail+" invited"]
	if len(ids) != 3 || guestID == "" || ids[regiontest.RootEmail+" root"] == "" ||
		ids[regiontest.BreakGlassEmail+" break_glass"] == "" {
		t.Fatalf("credentials %v", ids)
	}
	if status, body := send(invited, http.MethodGet, ""); status != http.StatusForbidden {
		t.Errorf("user who is not an owner: %d %s", status, body)
	}
	if status, _ := send(env.NewBrowser(), http.MethodDelete, "/"+guestID); status != http.StatusUnauthorized {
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
