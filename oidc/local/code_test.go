package local

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

func TestRecoveryCode_signsInRootUser(t *testing.T) {
	h := newHarness(t)
	codes := h.enroll(rootAddress, newAuthenticator()).Recovery
	input := strings.ToLower(strings.ReplaceAll(codes[0].Reveal(), "-", " "))
	cookie, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: " Root@ACME.example ", Code: input})
	if err != nil {
		t.Fatal(err)
	}
	code := h.takeCode(rootAddress)
	result, err := h.SignInWithCode(t.Context(), newBrowser(cookie), code)
	if err != nil {
		t.Fatalf("%+v, %v", result, err)
	}
	if session := h.sessionForSignIn(&result); session.Kind != directory.SessionLocal ||
		!slices.Equal(session.Methods, methodsRecovery) {
		t.Errorf("session %+v", session)
	}
	// The recovery code has been consumed. Submitting it again gets the same response, but no email is sent.
	if cookie, err = h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: rootAddress, Code: input}); err != nil {
		t.Fatal(err)
	}
	if emails := h.takeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	_, err = h.SignInWithCode(t.Context(), newBrowser(cookie), code)
	h.assertRefusal(err, ReasonCodeWrong)
	o, _ := h.FSM.View().Organization(acme)
	if creds, _ := o.Credentials(rootAddress); len(creds.Recovery) != directory.MaxRecoveryCodes-1 {
		t.Errorf("%d codes are left", len(creds.Recovery))
	}
}

func TestRecoveryCode_opensBreakGlassSession(t *testing.T) {
	h := newHarness(t)
	enrolled, err := h.EnrollRecoveryCodes(t.Context(), h.requestEnrollmentToken(breakGlassAddress))
	if err != nil {
		t.Fatal(err)
	}
	cookie, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{
		Email: breakGlassAddress, Code: enrolled.Recovery[9].Reveal(),
	})
	if err != nil {
		t.Fatal(err)
	}
	result, err := h.SignInWithCode(t.Context(), newBrowser(cookie), h.takeCode(breakGlassAddress))
	if err != nil {
		t.Fatal(err)
	}
	if session := h.sessionForSignIn(&result); session.Kind != directory.SessionBreakGlass ||
		session.Email != breakGlassAddress {
		t.Errorf("session %+v", session)
	}
}

// If two browsers use the same recovery code, only the first to finish is signed in.
func TestRecoveryCode_concurrentUseSucceedsOnce(t *testing.T) {
	h := newHarness(t)
	codes := h.enroll(rootAddress, newAuthenticator()).Recovery
	request := RecoveryRequest{Email: rootAddress, Code: codes[0].Reveal()}
	var cookies [2]Cookie
	var emailed [2]string
	for i := range cookies {
		var err error
		if cookies[i], err = h.CheckRecoveryCode(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		emailed[i] = h.takeCode(rootAddress)
	}
	_, err := h.SignInWithCode(t.Context(), newBrowser(cookies[0]), emailed[1])
	h.assertRefusal(err, ReasonCodeWrong) // the code was issued to another browser
	if _, err := h.SignInWithCode(t.Context(), newBrowser(cookies[1]), emailed[1]); err != nil {
		t.Fatal(err)
	}
	_, err = h.SignInWithCode(t.Context(), newBrowser(cookies[0]), emailed[0])
	h.assertRefusal(err, ReasonNotAllowed)
}

// Whatever the cause of a failed first step, the response is the same as on success. No email is sent.
func TestFirstSignInStep_doesNotRevealFailure(t *testing.T) {
	h := newHarness(t)
	codes := h.enroll(rootAddress, newAuthenticator()).Recovery
	h.takeEmails()
	valid, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: rootAddress, Code: codes[0].Reveal()})
	if err != nil {
		t.Fatal(err)
	}
	h.takeCode(rootAddress)
	steps := map[string]func() (Cookie, error){
		"wrong code": func() (Cookie, error) {
			return h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: rootAddress, Code: strings.Repeat("A", 20)})
		},
		"recovery code of another account": func() (Cookie, error) {
			return h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: breakGlassAddress, Code: codes[1].Reveal()})
		},
		"unlisted": func() (Cookie, error) {
			return h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: "nobody@acme.example", Code: codes[1].Reveal()})
		},
		"subdomain": func() (Cookie, error) {
			return h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: "root@mail.acme.example", Code: codes[1].Reveal()})
		},
		"email code for the root user": func() (Cookie, error) {
			return h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: rootAddress})
		},
		"email code for a break-glass address": func() (Cookie, error) {
			return h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: breakGlassAddress, Organization: "acme"})
		},
		"email code for an unknown address": func() (Cookie, error) {
			return h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: "x@nowhere.example"})
		},
		"another organization": func() (Cookie, error) {
			return h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "globex"})
		},
		"no organization": func() (Cookie, error) {
			return h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "nowhere"})
		},
		"subdomain of the organization's domain": func() (Cookie, error) {
			return h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: "staff@mail.acme.example", Organization: "acme"})
		},
	}
	for name, step := range steps {
		cookie, err := step()
		if err != nil || cookie.Name != valid.Name || len(cookie.Value) != len(valid.Value) || cookie.MaxAge != valid.MaxAge {
			t.Errorf("%s: %v, cookie of %d bytes, want %d", name, err, len(cookie.Value), len(valid.Value))
		}
		if emails := h.takeEmails(); len(emails) != 0 {
			t.Errorf("%s: unexpected emails: %v", name, emails)
		}
		// A decoy challenge rejects every code, including the one stored in it.
		c, refusal := h.openChallenge(purposeCode, new(newBrowser(cookie)))
		if refusal != nil || !c.Decoy {
			t.Fatalf("%s: challenge %+v, %v", name, c, refusal)
		}
		_, err = h.SignInWithCode(t.Context(), newBrowser(cookie), c.Code)
		h.assertRefusal(err, ReasonCodeWrong)
	}
}

func TestEmailCode_signsInInvitedUser(t *testing.T) {
	h := newHarness(t)
	for _, request := range []EmailCodeRequest{
		{Email: guestAddress, Organization: "acme"}, {Email: "Staff@Acme.Example"}, {Email: guestAddress},
	} {
		cookie, err := h.RequestEmailCode(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		email := directory.Fold(request.Email)
		result, err := h.SignInWithCode(t.Context(), newBrowser(cookie), h.takeCode(email))
		if err != nil {
			t.Fatal(err)
		}
		if session := h.sessionForSignIn(&result); session.User != directory.ResourceID(email) ||
			session.Kind != directory.SessionLocal {
			t.Errorf("session %+v", session)
		}
	}
	// Once single sign-on is required, users in the organization's domains no longer receive codes. Codes that were
	// sent earlier are rejected.
	before, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: staffAddress})
	if err != nil {
		t.Fatal(err)
	}
	code := h.takeCode(staffAddress)
	h.addConnection()
	h.updateAcme(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true })
	if _, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: staffAddress}); err != nil {
		t.Fatal(err)
	}
	if emails := h.takeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	_, err = h.SignInWithCode(t.Context(), newBrowser(before), code)
	h.assertRefusal(err, ReasonNotAllowed)
}

// If no organization owns the email domain, the organization that invited the user most recently comes first. The request can
// override this by naming an organization.
func TestEmailCode_prefersLatestInvitation(t *testing.T) {
	h := newHarness(t)
	h.Advance(time.Minute)
	h.inviteUser(globex, guestAddress)
	// The order matters, because signing in accepts an invitation, and an accepted invitation takes precedence.
	for _, test := range []struct {
		organization string
		want         directory.OrganizationID
	}{{"", globex}, {"acme", acme}} {
		organization, want := test.organization, test.want
		cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: organization})
		if err != nil {
			t.Fatal(err)
		}
		if got := h.signInToFirstOrganization(cookie, guestAddress); got != want {
			t.Errorf("at %q: the session is in %s, want %s", organization, got, want)
		}
	}
}

// signInByEmail signs in with an emailed code and returns the session's organization. The request does not name an
// organization.
func (h *harness) signInByEmail(email string) directory.OrganizationID {
	h.Helper()
	cookie, err := h.RequestEmailCode(h.Context(), EmailCodeRequest{Email: email})
	if err != nil {
		h.Fatal(err)
	}
	return h.signInToFirstOrganization(cookie, email)
}

// signInToFirstOrganization enters the emailed code and returns the session's organization. If there is a choice, it takes the
// first organization that accepts the code.
func (h *harness) signInToFirstOrganization(cookie Cookie, email string) directory.OrganizationID {
	h.Helper()
	result, err := h.SignInWithCode(h.Context(), newBrowser(cookie), h.takeCode(email))
	if err == nil && result.Choice != nil {
		browser := newBrowser(*result.Choice)
		list := h.listOrganizations(browser)
		first := slices.IndexFunc(list, func(o OrganizationChoice) bool { return !o.RequiresSSO })
		result, err = h.ChooseOrganization(h.Context(), browser, list[first].ID)
	}
	if err != nil {
		h.Fatal(err)
	}
	return h.sessionForSignIn(&result).Organization
}

func TestEmailCode_prefersDomainOwner(t *testing.T) {
	h := newHarness(t)
	h.Advance(time.Minute)
	h.inviteUser(globex, "zoe@acme.example")
	h.inviteUser(globex, staffAddress)
	if got := h.signInByEmail("zoe@acme.example"); got != globex {
		t.Errorf("the guest is in %s", got)
	}
	if got := h.signInByEmail(staffAddress); got != acme {
		t.Errorf("a later invitation diverted acme's user to %s", got)
	}
	// Once acme requires single sign-on, an emailed code can only open a session in the other organization.
	h.addConnection()
	h.updateAcme(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true })
	if got := h.signInByEmail(staffAddress); got != globex {
		t.Errorf("with require_sso in acme, the session is in %s", got)
	}
	h.mustRequestCode(staffAddress, "acme", "")
	if emails := h.takeEmails(); len(emails) != 0 {
		t.Errorf("a request that names acme sent emails: %v", emails)
	}
}

func TestEmailCode_prefersAcceptedInvitation(t *testing.T) {
	h := newHarness(t)
	h.signInByEmail(guestAddress) // accepts the invitation
	h.Advance(time.Minute)
	h.inviteUser(globex, guestAddress)
	if got := h.signInByEmail(guestAddress); got != acme {
		t.Errorf("the session is in %s", got)
	}
	h.updateAcme(func(f *command.OrganizationFields) { f.Suspended = true })
	if got := h.signInByEmail(guestAddress); got != globex {
		t.Errorf("while acme is suspended, the session is in %s", got)
	}
}

// An organization can create a user with any email address without sending an invitation. Doing so must not divert that
// person's sign-ins from the organization that they already use.
func TestEmailCode_ignoresAccountCreatedWithoutConsent(t *testing.T) {
	fields := command.UserFields{
		Active: true, UserName: guestAddress, UserNameKey: guestAddress, Emails: []string{guestAddress}, Attributes: "{}",
	}
	for name, claim := range map[string]func(*harness){
		"import": func(h *harness) {
			h.MustApply(globex, &command.Import{
				Steps: []command.Payload{&command.CreateUser{ID: "new", Source: directory.SourceInvited, UserFields: fields}},
			})
		},
		"change of address": func(h *harness) {
			h.inviteUser(globex, "helper@elsewhere.example")
			h.signInByEmail("helper@elsewhere.example")
			h.MustApply(globex, &command.MoveUser{ID: "helper@elsewhere.example", UserFields: fields})
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			h.signInByEmail(guestAddress)
			h.Advance(time.Minute)
			claim(h)
			if got := h.signInByEmail(guestAddress); got != acme {
				t.Errorf("the session is in %s", got)
			}
		})
	}
}

// If an email address is assigned to the root user after a code was sent to it, the code alone is no longer enough to
// sign in.
func TestEmailCode_isRejectedAfterPromotionToRoot(t *testing.T) {
	h := newHarness(t)
	cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "acme"})
	if err != nil {
		t.Fatal(err)
	}
	code := h.takeCode(guestAddress)
	h.updateAcme(func(f *command.OrganizationFields) { f.RootEmail = guestAddress })
	_, err = h.SignInWithCode(t.Context(), newBrowser(cookie), code)
	h.assertRefusal(err, ReasonNotAllowed)
}

// A challenge allows five attempts. The response to a wrong code reveals neither that the limit was reached nor that
// the challenge is a decoy.
func TestEmailCode_limitsAttempts(t *testing.T) {
	h := newHarness(t)
	for email, want := range map[string]Reason{staffAddress: ReasonTooManyAttempts, "outsider@acme.example": ReasonCodeWrong} {
		cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: email})
		if err != nil {
			t.Fatal(err)
		}
		c, _ := h.openChallenge(purposeCode, new(newBrowser(cookie)))
		for i := range maxAttempts {
			_, err := h.SignInWithCode(t.Context(), newBrowser(cookie), wrongCode(c.Code, i))
			h.assertRefusal(err, ReasonCodeWrong)
		}
		_, err = h.SignInWithCode(t.Context(), newBrowser(cookie), c.Code) // the limit has been reached
		h.assertRefusal(err, want)
	}
	if ReasonTooManyAttempts.Class() != ReasonCodeWrong.Class() {
		t.Error("the page reveals whether the user exists")
	}
	for _, input := range []string{"", "1234567", "123456789", "1234567x", "１２３４５６７８"} {
		cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "acme"})
		if err != nil {
			t.Fatal(err)
		}
		_, err = h.SignInWithCode(t.Context(), newBrowser(cookie), input)
		h.assertRefusal(err, ReasonForm)
	}
}

func wrongCode(code string, n int) string {
	guess := fmt.Sprintf("%08d", n)
	if guess == code {
		return "99999999"
	}
	return guess
}

// mustRequestCode requests a code from the given network and checks that the response is a challenge cookie.
func (h *harness) mustRequestCode(email, organization, network string) {
	h.Helper()
	cookie, err := h.RequestEmailCode(h.Context(), EmailCodeRequest{Email: email, Organization: organization, Network: network})
	if err != nil || cookie.Name != h.cookieName(purposeCode) {
		h.Fatalf("%+v, %v", cookie, err)
	}
}

// The number of emails per recipient is limited, whether or not the request names the organization. The response does
// not reveal that the limit was reached.
func TestEmails_areRateLimitedPerRecipient(t *testing.T) {
	h := newHarness(t)
	for i := range 2 * maxEmailsPerNetwork {
		h.mustRequestCode(staffAddress, []string{"", "acme"}[i%2], "")
		h.mustRequestCode("outsider@acme.example", "", "")
	}
	if n := len(h.takeEmails()); n != maxEmailsPerNetwork {
		t.Errorf("got %d emails", n)
	}
	cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: staffAddress})
	if err != nil {
		t.Fatal(err)
	}
	c, _ := h.openChallenge(purposeCode, new(newBrowser(cookie)))
	_, err = h.SignInWithCode(t.Context(), newBrowser(cookie), c.Code)
	h.assertRefusal(err, ReasonCodeWrong) // the code was never sent
	h.Advance(emailWindow + time.Second)
	h.mustRequestCode(staffAddress, "", "")
	h.takeCode(staffAddress)
}

// An attacker on one network cannot exhaust the email limit of a user on another network. There is also a total limit
// across all networks.
func TestEmails_areRateLimitedPerNetwork(t *testing.T) {
	h := newHarness(t)
	sent := 0
	for _, tc := range []struct {
		network        string
		requests, want int
	}{
		{"192.0.2.1", 3 * maxEmailsTotal, maxEmailsPerNetwork},
		{"198.51.100.7", maxEmailsTotal, maxEmailsTotal - maxEmailsPerNetwork},
		{"203.0.113.9", 1, 0},
	} {
		for range tc.requests {
			h.mustRequestCode(staffAddress, "", tc.network)
		}
		if n := len(h.takeEmails()); n != tc.want {
			t.Errorf("got %d emails for %s, want %d", n, tc.network, tc.want)
		}
		sent += tc.want
	}
	if sent != maxEmailsTotal {
		t.Errorf("got %d emails", sent)
	}
}

// Requests with unknown email addresses or made-up codes store nothing in the ledger.
func TestCodeRequest_storesNothingForUnknownUsers(t *testing.T) {
	h := newHarness(t)
	for i := range 100 {
		email := fmt.Sprintf("outsider-%d@acme.example", i)
		cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: email, Network: fmt.Sprintf("192.0.2.%d", i)})
		if err != nil {
			t.Fatal(err)
		}
		_, err = h.SignInWithCode(t.Context(), newBrowser(cookie), "12345678")
		h.assertRefusal(err, ReasonCodeWrong)
		guess := strings.Repeat("A", 18) + string(rune('A'+i%26)) + string(rune('A'+i/26))
		if _, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: rootAddress, Code: guess}); err != nil {
			t.Fatal(err)
		}
	}
	if n := state.Attempts.Count(h.FSM.View()); n != 0 {
		t.Errorf("got %d attempt counters, want 0", n)
	}
}

// An attacker who guesses recovery codes cannot lock out a user who has a valid one.
func TestRecoveryCode_wrongGuessesDoNotCauseLockout(t *testing.T) {
	h := newHarness(t)
	codes := h.enroll(breakGlassAddress, newAuthenticator()).Recovery
	try := func(code string) {
		t.Helper()
		if _, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: breakGlassAddress, Code: code}); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 * maxEmailsPerNetwork {
		h.mustRequestCode(breakGlassAddress, "acme", "")
		try(strings.Repeat("A", 20))
	}
	for range maxEmailsPerNetwork {
		try(codes[0].Reveal())
		h.takeCode(breakGlassAddress)
	}
	try(codes[1].Reveal()) // a different valid code does not reset the email limit
	if n := len(h.takeEmails()); n != 0 {
		t.Errorf("got %d emails over the limit", n)
	}
}

func TestForms_rejectMalformedInput(t *testing.T) {
	h := newHarness(t)
	for _, email := range []string{
		"", "acme", "a@b", "x@evil.com@corp.com", "a@evil.com,b@corp.com", "x＠acme.example\x00",
		strings.Repeat("a", 250) + "@acme.example",
	} {
		_, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: email, Code: strings.Repeat("A", 20)})
		h.assertRefusal(err, ReasonForm)
		_, err = h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: email})
		h.assertRefusal(err, ReasonForm)
	}
	for _, code := range []string{"", "AAAAA", strings.Repeat("A", 21), strings.Repeat("9", 20)} {
		_, err := h.CheckRecoveryCode(t.Context(), RecoveryRequest{Email: rootAddress, Code: code})
		h.assertRefusal(err, ReasonForm)
	}
	_, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "No Slug"})
	h.assertRefusal(err, ReasonForm)
	h.SetUnavailable(true)
	_, err = h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress})
	h.assertRefusal(err, ReasonUnavailable)
}

func TestRecoveryCodes(t *testing.T) {
	codes, hashes := newRecoveryCodes()
	seen := map[string]bool{}
	for i, code := range codes {
		text := code.Reveal()
		if len(text) != 23 || strings.Count(text, "-") != 3 || seen[text] {
			t.Errorf("code %q", text)
		}
		seen[text] = true
		mistyped := strings.NewReplacer("O", "0", "I", "1", "B", "8", "-", "").Replace(text)
		for _, input := range []string{text, strings.ToLower(text), " " + strings.ReplaceAll(text, "-", " "), mistyped} {
			if hashRecoveryCode(normalizeRecoveryCode(input)) != hashes[i] {
				t.Errorf("input %q does not match recovery code %q", input, text)
			}
		}
	}
	for range 100 {
		if code := newEmailCode(); normalizeEmailCode(code[:4]+" "+code[4:]) != code {
			t.Errorf("emailed code %q does not survive normalization", code)
		}
	}
}

// FuzzOpenChallenge checks that a challenge cookie is accepted only if its sealed value is unmodified.
func FuzzOpenChallenge(f *testing.F) {
	s, err := New(Deps{
		Keyring: seal.GenerateKeyring(), Identity: testIdentity(), Region: directory.Region{LoginURL: origin + "/login"},
	})
	if err != nil {
		f.Fatal(err)
	}
	c := challenge{Format: challengeFormat, ID: seal.NewID(), Expires: time.Now().Add(challengeLifetime).Unix()}
	cookie, _ := s.sealChallenge(purposeCode, &c)
	f.Add(cookie.Value)
	f.Add("")
	f.Add(cookie.Value[1:])
	f.Fuzz(func(t *testing.T, value string) {
		v := newBrowser(Cookie{Name: cookie.Name, Value: value})
		if _, refusal := s.openChallenge(purposeCode, &v); (refusal == nil) != (value == cookie.Value) {
			t.Errorf("%q: %v", value, refusal)
		}
	})
}
