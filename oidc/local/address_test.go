package local

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/local/localtest"
)

const sharedAddress = "it@acme.example"

// signIn signs in with a passkey, and with the emailed code if one is needed.
func (h *harness) signIn(key *localtest.Authenticator) Caller {
	h.Helper()
	browser, response := h.signChallenge(key)
	step, err := h.SignInWithPasskey(h.Context(), browser, response)
	if err != nil {
		h.Fatal(err)
	}
	if step.SignedIn != nil {
		return h.callerForSignIn(step.SignedIn)
	}
	result, err := h.SignInWithCode(h.Context(), newBrowser(step.Code), h.takeEmails()[0].Code)
	if err != nil {
		h.Fatal(err)
	}
	return h.callerForSignIn(&result)
}

// signInAsRoot enrolls a new passkey for the root user and signs in with it.
func (h *harness) signInAsRoot() (Caller, *localtest.Authenticator) {
	h.Helper()
	key := newAuthenticator()
	h.enroll(rootAddress, key)
	return h.signIn(key), key
}

// listUndoableEmailChanges returns the sequence numbers of the email address changes that can still be undone.
func (h *harness) listUndoableEmailChanges() []uint64 {
	o, _ := h.FSM.View().Organization(acme)
	var seqs []uint64
	for _, move := range o.Record().RootMoves {
		seqs = append(seqs, move.Seq)
	}
	return seqs
}

// changeRootEmail requests and confirms a new email address for the root user.
func (h *harness) changeRootEmail(root Caller, to string) {
	h.Helper()
	cookie, err := h.RequestEmailChange(h.Context(), root, to)
	if err != nil {
		h.Fatal(err)
	}
	if change, err := h.ConfirmEmailChange(h.Context(), root, newBrowser(cookie), h.takeCode(to)); err != nil ||
		change.Email != to {
		h.Fatalf("%+v, %v", change, err)
	}
}

func TestEmailChange_requiresConfirmationCode(t *testing.T) {
	h := newHarness(t)
	root, key := h.signInAsRoot()
	cookie, err := h.RequestEmailChange(t.Context(), root, " IT@acme.example ")
	if err != nil {
		t.Fatal(err)
	}
	code := h.takeCode(sharedAddress)
	other := newAuthenticator()
	h.enroll(breakGlassAddress, other)
	for name, c := range map[string]struct {
		browser Browser
		input   string
		want    Reason
	}{
		"another code":    {newBrowser(cookie), wrongCode(code, 0), ReasonCodeWrong},
		"no code":         {newBrowser(cookie), "12", ReasonForm},
		"another browser": {newBrowser(), code, ReasonChallengeMissing},
		"tampered challenge cookie": {
			newBrowser(Cookie{Name: cookie.Name, Value: "x" + cookie.Value[1:]}), code, ReasonChallengeInvalid,
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.ConfirmEmailChange(t.Context(), root, c.browser, c.input)
			h.assertRefusal(err, c.want)
		})
	}
	if _, err := h.SignInWithCode(t.Context(), newBrowser(Cookie{Name: h.cookieName(purposeCode), Value: cookie.Value}),
		code); err == nil {
		t.Error("the confirmation code was accepted as a sign-in code")
	}
	if change, err := h.ConfirmEmailChange(t.Context(), root, newBrowser(cookie), code); err != nil ||
		change.Email != sharedAddress {
		t.Fatalf("%+v, %v", change, err)
	}
	renamed := h.signIn(key)
	if renamed.User.Email() != sharedAddress || renamed.User.ID != root.User.ID {
		t.Errorf("signed in as %+v", renamed.User)
	}
	_, err = h.ConfirmEmailChange(t.Context(), renamed, newBrowser(cookie), code)
	h.assertRefusal(err, ReasonReplayed)
}

func TestEmailChange_rejectsInvalidRequests(t *testing.T) {
	h := newHarness(t)
	root, _ := h.signInAsRoot()
	cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "acme"})
	if err != nil {
		t.Fatal(err)
	}
	result, err := h.SignInWithCode(t.Context(), newBrowser(cookie), h.takeCode(guestAddress))
	if err != nil {
		t.Fatal(err)
	}
	h.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: guestAddress, Role: directory.RoleOwner}}})
	_, err = h.RequestEmailChange(t.Context(), h.callerForSignIn(&result), sharedAddress)
	h.assertRefusal(err, ReasonNotLocal)
	_, err = h.ConfirmEmailChange(t.Context(), h.callerForSignIn(&result), Browser{}, "12345678")
	h.assertRefusal(err, ReasonNotLocal)

	for input, want := range map[string]Reason{
		"": ReasonForm, "acme.example": ReasonForm, strings.Repeat("x", 400) + "@acme.example": ReasonForm,
		"\u0456t@acme.example": ReasonForm,
		rootAddress:            ReasonAddressTaken, breakGlassAddress: ReasonAddressTaken, staffAddress: ReasonAddressTaken,
	} {
		_, err := h.RequestEmailChange(t.Context(), root, input)
		h.assertRefusal(err, want)
	}
	if emails := h.takeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	h.Advance(maxSignInAge)
	_, err = h.RequestEmailChange(t.Context(), root, sharedAddress)
	h.assertRefusal(err, ReasonNotFresh)
	_, err = h.ConfirmEmailChange(t.Context(), root, Browser{}, "12345678")
	h.assertRefusal(err, ReasonNotFresh)
}

func TestEmailChange_limitsEmailsAndAttempts(t *testing.T) {
	h := newHarness(t)
	root, _ := h.signInAsRoot()
	var cookie Cookie
	var err error
	for i := range maxEmailsPerNetwork { // one limit covers all recipients
		if cookie, err = h.RequestEmailChange(t.Context(), root, string(rune('a'+i))+"@elsewhere.example"); err != nil {
			t.Fatal(err)
		}
	}
	_, err = h.RequestEmailChange(t.Context(), root, sharedAddress)
	h.assertRefusal(err, ReasonTooManyEmails)
	emails := h.takeEmails()
	if len(emails) != maxEmailsPerNetwork {
		t.Fatalf("got %d emails", len(emails))
	}
	code := emailCodePattern.FindStringSubmatch(emails[len(emails)-1].String())[1]
	for i := range maxAttempts {
		_, err = h.ConfirmEmailChange(t.Context(), root, newBrowser(cookie), wrongCode(code, i))
		h.assertRefusal(err, ReasonCodeWrong)
	}
	_, err = h.ConfirmEmailChange(t.Context(), root, newBrowser(cookie), code)
	h.assertRefusal(err, ReasonTooManyAttempts)
	h.Advance(challengeLifetime)
	_, err = h.ConfirmEmailChange(t.Context(), root, newBrowser(cookie), code)
	h.assertRefusal(err, ReasonChallengeExpired)
}

// Only one of several concurrent confirmations succeeds.
func TestEmailChange_concurrentConfirmationsSucceedOnce(t *testing.T) {
	h := newHarness(t)
	root, _ := h.signInAsRoot()
	cookie, err := h.RequestEmailChange(t.Context(), root, sharedAddress)
	if err != nil {
		t.Fatal(err)
	}
	code := h.takeCode(sharedAddress)
	var succeeded atomic.Int32
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			if _, err := h.ConfirmEmailChange(t.Context(), root, newBrowser(cookie), code); err == nil {
				succeeded.Add(1)
			}
		})
	}
	wg.Wait()
	if succeeded.Load() != 1 || len(h.listUndoableEmailChanges()) != 1 {
		t.Errorf("%d confirmations succeeded, changes %v", succeeded.Load(), h.listUndoableEmailChanges())
	}
}

// An undo link is sent to the previous email address. The link can be used once, expires after a week, and works only
// in the region that issued it.
func TestUndoEmailChange(t *testing.T) {
	h := newHarness(t)
	root, key := h.signInAsRoot()
	h.changeRootEmail(root, sharedAddress)
	seq := h.listUndoableEmailChanges()[0]
	link := func() string {
		t.Helper()
		if err := h.SendEmailChangeNotice(t.Context(), acme, seq); err != nil {
			t.Fatal(err)
		}
		emails := h.takeEmails()
		if len(emails) != 1 || emails[0].To != rootAddress ||
			!strings.Contains(emails[0].String(), "changed the account’s email address to: "+sharedAddress) {
			t.Fatalf("unexpected emails: %v", emails)
		}
		_, token, _ := strings.Cut(emails[0].String(), origin+UndoAddressPath)
		token, _, _ = strings.Cut(token, "\n")
		return token
	}
	token, second := link(), link() // the notice may be delivered twice
	for name, bad := range map[string]string{
		"none": "", "cut": token[:20], "too long": strings.Repeat("x", 1<<20),
		"an enrollment link": h.requestEnrollmentToken(sharedAddress),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.UndoEmailChange(t.Context(), bad)
			h.assertRefusal(err, ReasonUndoLink)
		})
	}
	_, err := h.newService("us", "https://us.example.com/login").UndoEmailChange(t.Context(), token)
	h.assertRefusal(err, ReasonUndoLink)

	if change, err := h.PreviewEmailChangeUndo(t.Context(), token); err != nil || change.Previous != rootAddress ||
		change.Current != sharedAddress {
		t.Errorf("%+v, %v", change, err)
	}
	h.signIn(key) // the passkey still works after the preview
	if _, err := h.UndoEmailChange(t.Context(), second); err != nil {
		t.Fatal(err)
	}
	_, err = h.UndoEmailChange(t.Context(), token)
	h.assertRefusal(err, ReasonUndoLink)
	browser, response := h.signChallenge(key)
	_, err = h.SignInWithPasskey(t.Context(), browser, response)
	h.assertRefusal(err, ReasonPasskeyUnknown)
	if err := h.SendEmailChangeNotice(t.Context(), acme, seq); directory.KindOf(err) != directory.KindNotFound {
		t.Errorf("notice for an undone change: got %v, want a not-found error", err)
	}

	root, _ = h.signInAsRoot()
	h.changeRootEmail(root, sharedAddress)
	seq = h.listUndoableEmailChanges()[0]
	token = link()
	h.Advance(7 * 24 * time.Hour)
	_, err = h.PreviewEmailChangeUndo(t.Context(), token)
	h.assertRefusal(err, ReasonUndoLink)
}

func TestEmailChange_worksAfterRepairOfTime(t *testing.T) {
	h := newHarness(t)
	h.JumpAndRepair()
	root, _ := h.signInAsRoot()
	cookie, err := h.RequestEmailChange(t.Context(), root, sharedAddress)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := h.ConfirmEmailChange(t.Context(), root, newBrowser(cookie), h.takeCode(sharedAddress)); err != nil {
		t.Error(err)
	}
}
