package local

import (
	"errors"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestEnrollment_linkWorksOnce(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	token := h.requestEnrollmentToken(breakGlassAddress)
	page, err := h.BeginEnrollment(t.Context(), token)
	if err != nil || page.Organization != "Acme" || page.Email != breakGlassAddress || !page.CanHaveCodes ||
		page.Passkeys != 0 {
		t.Fatalf("%+v, %v", page, err)
	}
	if _, err := h.BeginEnrollment(t.Context(), token); err != nil {
		t.Errorf("opening the page consumed the link: %v", err)
	}
	result, err := h.EnrollRecoveryCodes(t.Context(), token)
	if err != nil || len(result.Recovery) != 10 {
		t.Fatal(err)
	}
	_, err = h.EnrollRecoveryCodes(t.Context(), token)
	h.assertRefusal(err, ReasonLink)
	_, err = h.BeginEnrollment(t.Context(), token)
	h.assertRefusal(err, ReasonLink)

	// Add a passkey with the new enrollment token. The recovery codes must not change.
	page, err = h.BeginEnrollment(t.Context(), result.NextToken)
	if err != nil {
		t.Fatal(err)
	}
	next, err := h.EnrollPasskey(t.Context(), result.NextToken, newBrowser(page.Prompt.Cookie), Registration{
		Response: h.createPasskey(key, page.Prompt), Name: " Blue\x00 key ",
	})
	if err != nil || len(next.Recovery) != 0 || next.Passkey != "Blue key" {
		t.Fatalf("%+v, %v", next, err)
	}
	if page, err = h.BeginEnrollment(t.Context(), next.NextToken); err != nil || page.Passkeys != 1 {
		t.Errorf("%+v, %v", page, err)
	}
	h.Advance(enrollmentLifetime)
	_, err = h.BeginEnrollment(t.Context(), next.NextToken)
	h.assertRefusal(err, ReasonLink)
}

// An invalid link never becomes valid again, even if the credentials enrolled with it are deleted or another user takes
// over the email address.
func TestEnrollment_invalidLinksStayInvalid(t *testing.T) {
	h := newHarness(t)
	wantInvalid := func(token string) {
		t.Helper()
		_, err := h.BeginEnrollment(t.Context(), token)
		h.assertRefusal(err, ReasonLink)
		_, err = h.EnrollRecoveryCodes(t.Context(), token)
		h.assertRefusal(err, ReasonLink)
	}
	oldest := h.requestEnrollmentToken(rootAddress)
	first := h.requestEnrollmentToken(rootAddress)
	used := h.requestEnrollmentToken(rootAddress)
	if _, err := h.BeginEnrollment(t.Context(), oldest); err != nil {
		t.Error(err) // older links stay valid, because emails may arrive out of order
	}
	last := h.requestEnrollmentToken(rootAddress)
	wantInvalid(oldest) // only the three newest links are valid
	if _, err := h.EnrollRecoveryCodes(t.Context(), used); err != nil {
		t.Fatal(err)
	}
	wantInvalid(used)
	wantInvalid(last) // using one link invalidates the others
	h.MustApply(acme, &command.DeleteCredentials{Email: rootAddress})
	wantInvalid(used)
	wantInvalid(first)

	unused := h.requestEnrollmentToken(guestAddress)
	h.MustApply(acme, &command.DeleteUser{ID: directory.ResourceID(guestAddress)})
	wantInvalid(unused)
	h.MustApply(acme, &command.CreateUser{ID: "successor", Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: guestAddress, UserNameKey: guestAddress, Emails: []string{guestAddress},
	}})
	wantInvalid(unused)

	unused = h.requestEnrollmentToken(breakGlassAddress)
	h.updateAcme(func(f *command.OrganizationFields) { f.BreakGlass = nil })
	h.updateAcme(func(f *command.OrganizationFields) { f.BreakGlass = []string{breakGlassAddress} })
	wantInvalid(unused)
}

// Only one of several concurrent requests with the same link succeeds.
func TestEnrollment_concurrentRequestsSucceedOnce(t *testing.T) {
	h := newHarness(t)
	for _, address := range []string{rootAddress, guestAddress} {
		token := h.requestEnrollmentToken(address)
		page, err := h.BeginEnrollment(t.Context(), token)
		if err != nil {
			t.Fatal(err)
		}
		const posts = 8
		errs := make(chan error, posts)
		for range posts {
			response := h.createPasskey(newAuthenticator(), page.Prompt)
			go func() {
				_, err := h.EnrollPasskey(h.Context(), token, newBrowser(page.Prompt.Cookie), Registration{Response: response})
				errs <- err
			}()
		}
		succeeded := 0
		for range posts {
			if err := <-errs; err == nil {
				succeeded++
			} else {
				h.assertRefusal(err, ReasonLink)
			}
		}
		o, _ := h.FSM.View().Organization(acme)
		if creds, _ := o.Credentials(address); succeeded != 1 || len(creds.Passkeys) != 1 {
			t.Errorf("%s: %d requests succeeded, credentials %+v", address, succeeded, creds)
		}
	}
}

func TestEnrollment_rejectsInvalidInput(t *testing.T) {
	h := newHarness(t)
	token := h.requestEnrollmentToken(breakGlassAddress)
	page, err := h.BeginEnrollment(t.Context(), token)
	if err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{
		"", "x", token[:len(token)-1], token + "A", strings.Repeat("A", maxLinkBytes+1), page.Prompt.Cookie.Value,
	} {
		_, err := h.BeginEnrollment(t.Context(), bad)
		h.assertRefusal(err, ReasonLink)
	}
	_, err = h.newService("us", origin+"/login").BeginEnrollment(t.Context(), token)
	h.assertRefusal(err, ReasonLink)

	add := func(v Browser, key interface{ Create([]byte) ([]byte, error) }, want Reason) {
		t.Helper()
		response, err := key.Create(page.Prompt.Options)
		if err != nil {
			t.Fatal(err)
		}
		_, err = h.EnrollPasskey(t.Context(), token, v, Registration{Response: response})
		h.assertRefusal(err, want)
	}
	add(newBrowser(), newAuthenticator(), ReasonChallengeMissing)
	guest, err := h.BeginEnrollment(t.Context(), h.requestEnrollmentToken(guestAddress))
	if err != nil {
		t.Fatal(err)
	}
	// the challenge belongs to another email address
	add(newBrowser(guest.Prompt.Cookie), newAuthenticator(), ReasonChallengeInvalid)
	for _, tamper := range []func() (origin, domain string, unverified bool){
		func() (string, string, bool) { return "https://evil.test", "eu.example.com", false },
		func() (string, string, bool) { return origin, "evil.test", false },
		func() (string, string, bool) { return origin, "eu.example.com", true },
	} {
		key := newAuthenticator()
		key.Origin, key.Domain, key.Unverified = tamper()
		add(newBrowser(page.Prompt.Cookie), key, ReasonPasskey)
	}
	// Enrollment cannot continue once the email address is removed from the break-glass list.
	h.updateAcme(func(f *command.OrganizationFields) { f.BreakGlass = nil })
	_, err = h.BeginEnrollment(t.Context(), token)
	h.assertRefusal(err, ReasonLink)
	// An invited user cannot have recovery codes.
	_, err = h.EnrollRecoveryCodes(t.Context(), h.requestEnrollmentToken(guestAddress))
	h.assertRefusal(err, ReasonNotAllowed)
}

func TestMailSetup(t *testing.T) {
	h := newHarness(t)
	for address, want := range map[string]directory.Kind{
		rootAddress: 0, "Guest@Contractor.ORG": 0, "nobody@acme.example": directory.KindInvalid,
		"spare@mail.acme.example": directory.KindInvalid,
		"":                        directory.KindInvalid, "root@globex.example": directory.KindInvalid,
	} {
		if err := h.sendEnrollmentEmail(t.Context(), acme, address, "operator"); directory.KindOf(err) != want {
			t.Errorf("%q: %v", address, err)
		}
	}
	emails := h.takeEmails()
	if len(emails) != 2 {
		t.Fatalf("unexpected emails: %v", emails)
	}
	for _, msg := range emails {
		for _, wanted := range []string{"Acme", "24 hours", origin + EnrollmentPath} {
			if !strings.Contains(msg.String(), wanted) {
				t.Errorf("no %q in\n%s", wanted, msg.String())
			}
		}
	}
	if err := h.sendEnrollmentEmail(t.Context(), "nowhere", rootAddress,
		"operator"); directory.KindOf(err) != directory.KindNotFound {
		t.Errorf("no organization: %v", err)
	}
	for range maxEmailsPerNetwork - 1 {
		h.requestEnrollmentToken(rootAddress)
	}
	if err := h.sendEnrollmentEmail(t.Context(), acme, rootAddress, "operator"); !errors.Is(err, ErrTooManyEmails) {
		t.Errorf("too many: %v", err)
	}
	h.deps.Mail = nil
	if err := h.sendEnrollmentEmail(t.Context(), acme, guestAddress,
		"operator"); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("without a mail server: %v", err)
	}
	h.SetUnavailable(true)
	if err := h.sendEnrollmentEmail(t.Context(), acme, guestAddress,
		"operator"); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("cut off: %v", err)
	}
}

// callerForSignIn returns the Caller for the session that a sign-in opened.
func (h *harness) callerForSignIn(result *SignInResult) Caller {
	h.Helper()
	session := h.sessionForSignIn(result)
	o, _ := h.FSM.View().Organization(session.Organization)
	user, _ := o.User(session.User)
	return Caller{User: user, Organization: o.Record(), Session: session}
}

func TestCredentials_changesRequireRecentSignIn(t *testing.T) {
	h, key := newHarness(t), newAuthenticator()
	h.enroll(rootAddress, key)
	root := h.signIn(key)
	keys, err := h.ListCredentials(t.Context(), root)
	if err != nil || !keys.RecentSignIn || len(keys.Passkeys) != 1 || keys.RemainingCodes != 10 || !keys.CanHaveCodes ||
		keys.Email != rootAddress {
		t.Fatalf("%+v, %v", keys, err)
	}
	second := newAuthenticator()
	added, err := h.AddPasskey(t.Context(), root, newBrowser(keys.Prompt.Cookie), Registration{
		Response: h.createPasskey(second, keys.Prompt), Name: "second",
	})
	if err != nil || added.Passkey != "second" {
		t.Fatal(err)
	}
	if err := h.RemovePasskey(t.Context(), root, keys.Passkeys[0].ID); err != nil {
		t.Fatal(err)
	}
	if err := h.RemovePasskey(t.Context(), root, keys.Passkeys[0].ID); err != nil {
		t.Errorf("removed twice: %v", err)
	}
	browser, response := h.signChallenge(key)
	_, err = h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonPasskeyUnknown)
	h.signIn(second)
	if codes, err := h.RegenerateRecoveryCodes(t.Context(), root); err != nil || len(codes.Recovery) != 10 {
		t.Fatal(err)
	}

	h.Advance(maxSignInAge)
	if keys, err = h.ListCredentials(t.Context(), root); err != nil || keys.RecentSignIn || len(keys.Prompt.Options) != 0 ||
		len(keys.Passkeys) != 1 {
		t.Errorf("%+v, %v", keys, err)
	}
	_, err = h.AddPasskey(t.Context(), root, Browser{}, Registration{})
	h.assertRefusal(err, ReasonNotFresh)
	h.assertRefusal(h.RemovePasskey(t.Context(), root, "x"), ReasonNotFresh)
	_, err = h.RegenerateRecoveryCodes(t.Context(), root)
	h.assertRefusal(err, ReasonNotFresh)
}

// Users can manage only their own credentials. The service rejects break-glass sessions, single sign-on sessions, and
// root sessions that predate a change of the root user's email address.
func TestCredentials_rejectUnauthorizedCallers(t *testing.T) {
	h := newHarness(t)
	breakGlass := newAuthenticator()
	key := newAuthenticator()
	h.enroll(breakGlassAddress, breakGlass)
	h.enroll(rootAddress, key)
	browser, response := h.signChallenge(breakGlass)
	step, err := h.SignInWithPasskey(t.Context(), browser, response)
	if err != nil {
		t.Fatal(err)
	}
	result, err := h.SignInWithCode(t.Context(), newBrowser(step.Code), h.takeCode(breakGlassAddress))
	if err != nil {
		t.Fatal(err)
	}
	_, err = h.ListCredentials(t.Context(), h.callerForSignIn(&result))
	h.assertRefusal(err, ReasonNotLocal)
	_, err = h.RegenerateRecoveryCodes(t.Context(), h.callerForSignIn(&result))
	h.assertRefusal(err, ReasonNotLocal)

	root := h.signIn(key)
	sso := root
	session := *root.Session
	session.Kind = directory.SessionSSO
	sso.Session = &session
	_, err = h.ListCredentials(t.Context(), sso)
	h.assertRefusal(err, ReasonNotLocal)
	h.updateAcme(func(f *command.OrganizationFields) { f.RootEmail = "new@acme.example" })
	_, err = h.ListCredentials(t.Context(), root)
	h.assertRefusal(err, ReasonNotLocal)

	// An invited user can have passkeys, but has no recovery codes to regenerate.
	cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "acme"})
	if err != nil {
		t.Fatal(err)
	}
	result, err = h.SignInWithCode(t.Context(), newBrowser(cookie), h.takeCode(guestAddress))
	if err != nil {
		t.Fatal(err)
	}
	guest := h.callerForSignIn(&result)
	if keys, err := h.ListCredentials(t.Context(), guest); err != nil || keys.CanHaveCodes || keys.Email != guestAddress {
		t.Errorf("%+v, %v", keys, err)
	}
	_, err = h.RegenerateRecoveryCodes(t.Context(), guest)
	h.assertRefusal(err, ReasonNotLocal)
	h.Advance(time.Minute)
	h.MustApply(acme, &command.DeleteUser{ID: guest.User.ID})
	_, err = h.ListCredentials(t.Context(), guest)
	h.assertRefusal(err, ReasonNotLocal)
}
