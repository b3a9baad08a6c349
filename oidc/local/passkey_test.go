package local

import (
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/local/localtest"
)

func TestPasskey_rootUserNeedsEmailedCode(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	enrolled := h.enroll(rootAddress, key)
	if enrolled.Passkey == "" || len(enrolled.Recovery) != directory.MaxRecoveryCodes || enrolled.NextToken == "" {
		t.Fatalf("enrollment returned %+v", enrolled)
	}
	browser, response := h.signChallenge(key)
	step, err := h.SignInWithPasskey(t.Context(), browser, response)
	if err != nil || step.SignedIn != nil || step.ClearCookie != "__Host-domicile_passkey" {
		t.Fatalf("%+v, %v", step, err)
	}
	code := h.takeCode(rootAddress)
	_, err = h.SignInWithCode(t.Context(), newBrowser(step.Code), "0000 0000")
	h.assertRefusal(err, ReasonCodeWrong)
	result, err := h.SignInWithCode(t.Context(), newBrowser(step.Code), code)
	if err != nil || result.MaxAge != 12*time.Hour {
		t.Fatalf("%+v, %v", result, err)
	}
	session := h.sessionForSignIn(&result)
	if session.Kind != directory.SessionLocal || session.Agent != "Firefox on Linux" || session.Address != "192.0.2.1" ||
		!slices.Equal(session.Methods, methodsPasskeyAndCode) {
		t.Errorf("session %+v", session)
	}
	o, _ := h.FSM.View().Organization(acme)
	root, ok := o.RootUser()
	if !ok || root.ID != session.User || root.Email() != rootAddress {
		t.Errorf("root user %+v", root)
	}
	if again := h.signIn(key); again.User.ID != root.ID {
		t.Errorf("the second sign-in is that of %+v", again.User)
	}
}

func TestPasskey_invitedUserNeedsEmailedCodeOnceSSOCouldBeRequired(t *testing.T) {
	h, staff, guest := newHarness(t), newAuthenticator(), newAuthenticator()
	h.enroll(staffAddress, staff)
	h.enroll(guestAddress, guest)
	wantMethods := func(name string, key *localtest.Authenticator, want []string) {
		t.Helper()
		if got := h.signIn(key).Session.Methods; !slices.Equal(got, want) {
			t.Errorf("%s: signed in with %v, want %v", name, got, want)
		}
	}
	wantMethods("without a connection", staff, methodsPasskey)
	h.addConnection()
	wantMethods("in the organization's domain", staff, methodsPasskeyAndCode)
	wantMethods("outside its domains", guest, methodsPasskey)
}

func TestPasskey_opensNoSessionForEmployeeWithoutMail(t *testing.T) {
	for _, address := range []string{rootAddress, breakGlassAddress, staffAddress} {
		h, key := newHarness(t), newAuthenticator()
		h.addConnection()
		h.enroll(address, key)
		h.deps.Mail = nil
		browser, response := h.signChallenge(key)
		_, err := h.SignInWithPasskey(t.Context(), browser, response)
		h.assertRefusal(err, ReasonEmailUnavailable)
	}
}

// An invited user signs in with only a passkey, and gets no recovery codes.
func TestPasskey_signsInInvitedUser(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	if enrolled := h.enroll(guestAddress, key); len(enrolled.Recovery) != 0 {
		t.Errorf("%d recovery codes", len(enrolled.Recovery))
	}
	browser, response := h.signChallenge(key)
	step, err := h.SignInWithPasskey(t.Context(), browser, response)
	if err != nil || h.sessionForSignIn(step.SignedIn).User != directory.ResourceID(guestAddress) {
		t.Fatalf("%+v, %v", step, err)
	}
}

// A break-glass account requires an emailed code after the passkey. The resulting session is short-lived and acts as
// the root user.
func TestPasskey_breakGlassRequiresEmailedCode(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	h.updateAcme(func(f *command.OrganizationFields) {
		f.SignIn.SessionLifetime = 48 * 3600_000_000
		f.SignIn.SessionIdle = 3600_000_000
	})
	h.enroll(breakGlassAddress, key)
	browser, response := h.signChallenge(key)
	step, err := h.SignInWithPasskey(t.Context(), browser, response)
	if err != nil || step.SignedIn != nil {
		t.Fatalf("%+v, %v", step, err)
	}
	code := h.takeCode(breakGlassAddress)
	result, err := h.SignInWithCode(t.Context(), newBrowser(step.Code), code)
	if err != nil {
		t.Fatal(err)
	}
	session := h.sessionForSignIn(&result)
	if session.Kind != directory.SessionBreakGlass || session.Email != breakGlassAddress ||
		session.Expires-session.Created != directory.BreakGlassLifetime ||
		session.Idle != 0 || result.MaxAge != time.Hour || result.ClearCookie != "__Host-domicile_code" {
		t.Errorf("session %+v of %+v", session, result)
	}
	var messages []directory.MessageKind
	for e := range h.FSM.View().Messages() {
		messages = append(messages, e.Kind)
	}
	if !slices.Contains(messages, directory.MessageBreakGlass) || !slices.Contains(messages, directory.MessageCredentials) {
		t.Errorf("outbox has %v, want break-glass and credentials notifications", messages)
	}
	// The same passkey assertion and code cannot be reused to open a second session.
	if _, err := h.SignInWithCode(t.Context(), newBrowser(step.Code), code); err == nil {
		t.Error("the code worked twice")
	} else {
		h.assertRefusal(err, ReasonReplayed)
	}
	_, err = h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonReplayed)
}

func TestPasskey_refusesInvalidAssertions(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	h.enroll(rootAddress, key)
	check := func(v Browser, response []byte, want Reason) {
		t.Helper()
		_, err := h.SignInWithPasskey(t.Context(), v, response)
		h.assertRefusal(err, want)
	}
	browser, response := h.signChallenge(key)
	step, err := h.SignInWithPasskey(t.Context(), browser, response)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := h.SignInWithCode(t.Context(), newBrowser(step.Code), h.takeCode(rootAddress)); err != nil {
		t.Fatal(err)
	}
	check(browser, response, ReasonReplayed)
	check(newBrowser(), response, ReasonChallengeMissing)
	other, _ := h.signChallenge(key)
	check(other, response, ReasonPasskey) // the challenge was issued to another browser
	renamed := other
	renamed.Cookies[0].Name = "__Host-domicile_code"
	_, err = h.SignInWithCode(t.Context(), renamed, "12345678")
	h.assertRefusal(err, ReasonChallengeInvalid)

	otherRegion := h.newService("us", origin+"/login")
	_, err = otherRegion.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonChallengeInvalid)

	browser, response = h.signChallenge(key)
	h.Advance(challengeLifetime)
	check(browser, response, ReasonChallengeExpired)

	for name, tamper := range map[string]func(){
		"phishing origin": func() { key.Origin = "https://eu.example.com.evil.test" },
		"other domain":    func() { key.Domain = "example.com" },
		"unverified":      func() { key.Unverified = true },
	} {
		original := *key
		tamper()
		browser, response = h.signChallenge(key)
		t.Log(name)
		check(browser, response, ReasonPasskey)
		*key = original
	}
	outsider := newAuthenticator()
	page, err := h.BeginEnrollment(t.Context(), h.requestEnrollmentToken(guestAddress))
	if err != nil {
		t.Fatal(err)
	}
	h.createPasskey(outsider, page.Prompt)
	browser, response = h.signChallenge(outsider) // the passkey was created but never registered
	check(browser, response, ReasonPasskeyUnknown)
	for _, bad := range []string{"", "{}", "null", `{"id":"AA"}`, "\x00", strings.Repeat("x", maxResponse+1)} {
		browser, _ = h.signChallenge(key)
		check(browser, []byte(bad), ReasonPasskey)
	}
	h.SetUnavailable(true)
	check(browser, response, ReasonUnavailable)
}

// A passkey whose signature counter does not increase is treated as cloned.
func TestPasskey_detectsClonedAuthenticator(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	key.Counter = 7
	h.enroll(rootAddress, key)
	key.Counter = 8
	h.signIn(key)
	browser, response := h.signChallenge(key)
	_, err := h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonPasskeyCloned)
}

// The required steps depend on the kind of account at the time of the sign-in, even if the kind has changed since the
// passkey was registered.
func TestPasskey_checksAccountKindAtSignIn(t *testing.T) {
	h := newHarness(t)
	guest := newAuthenticator()
	staff := newAuthenticator()
	breakGlass := newAuthenticator()
	h.enroll(guestAddress, guest)
	h.enroll(staffAddress, staff)
	h.enroll(breakGlassAddress, breakGlass)

	h.addConnection()
	h.updateAcme(func(f *command.OrganizationFields) { f.SignIn.RequireSSO, f.BreakGlass = true, nil })
	browser, response := h.signChallenge(staff)
	_, err := h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonNotAllowed) // the user must now sign in through the identity provider
	browser, response = h.signChallenge(guest)
	if _, err := h.SignInWithPasskey(t.Context(), browser, response); err != nil {
		t.Errorf("user outside the organization's domains: %v", err)
	}
	browser, response = h.signChallenge(breakGlass)
	_, err = h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonPasskeyUnknown)
	h.MustApply(acme, &command.DeleteUser{ID: directory.ResourceID(guestAddress)})
	browser, response = h.signChallenge(guest)
	_, err = h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonPasskeyUnknown)
	h.MustApply(acme, &command.CreateUser{ID: "successor", Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: guestAddress, UserNameKey: guestAddress, Emails: []string{guestAddress},
	}})
	browser, response = h.signChallenge(guest)
	_, err = h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonPasskeyUnknown) // the passkey belonged to the deleted user
}

// Passkeys are disabled if the sign-in page's host is an IP address, but the service still works.
func TestPasskeys_requireDomainName(t *testing.T) {
	h := newHarness(t)
	for page, want := range map[string]bool{
		"http://127.0.0.1:8080/login": false, "http://[::1]:8080/login": false, "http://localhost:8080/login": true,
		"http://eu.localhost:8080/login": true, "https://eu.example.com/login": true,
	} {
		s := h.newService("eu", page)
		prompt, err := s.BeginPasskeySignIn(t.Context())
		if err != nil || s.SupportsPasskeys() != want || (len(prompt.Options) > 0) != want {
			t.Errorf("%s: %v, %v", page, s.SupportsPasskeys(), err)
		}
	}
	if _, err := New(Deps{Keyring: h.ring, Region: directory.Region{LoginURL: "nowhere"}}); err == nil {
		t.Error("New accepted a login URL without a host")
	}
}
