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

// signIn signs in with a passkey.
func (h *harness) signIn(key *localtest.Authenticator) Caller {
	h.Helper()
	browser, response := h.signChallenge(key)
	step, err := h.CheckPasskey(h.Context(), browser, response)
	if err != nil {
		h.Fatal(err)
	}
	return h.caller(step.SignedIn)
}

// signInAsRoot enrolls a new passkey for the root user and signs in with it.
func (h *harness) signInAsRoot() (Caller, *localtest.Authenticator) {
	h.Helper()
	key := newAuthenticator()
	h.enroll(rootAddress, key)
	return h.signIn(key), key
}

// addressChangeSeqs returns the seq of each address change that can be undone.
func (h *harness) addressChangeSeqs() []uint64 {
	o, _ := h.FSM.View().Organization(acme)
	var seqs []uint64
	for _, move := range o.Record().RootMoves {
		seqs = append(seqs, move.Seq)
	}
	return seqs
}

// changeRootAddress requests and confirms a new address for the root user.
func (h *harness) changeRootAddress(root Caller, to string) {
	h.Helper()
	cookie, err := h.RequestAddressChange(h.Context(), root, to)
	if err != nil {
		h.Fatal(err)
	}
	if change, err := h.ConfirmAddressChange(h.Context(), root, newBrowser(cookie), h.takeCode(to)); err != nil ||
		change.Email != to {
		h.Fatalf("%+v, %v", change, err)
	}
}

func TestAddressChange_requiresEmailedCode(t *testing.T) {
	h := newHarness(t)
	root, key := h.signInAsRoot()
	cookie, err := h.RequestAddressChange(t.Context(), root, " IT@acme.example ")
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
			_, err := h.ConfirmAddressChange(t.Context(), root, c.browser, c.input)
			h.wantRefusal(err, c.want)
		})
	}
	if _, err := h.CheckCode(t.Context(), newBrowser(Cookie{Name: h.cookieName(purposeCode), Value: cookie.Value}),
		code); err == nil {
		t.Error("the confirmation code was accepted as a sign-in code")
	}
	if change, err := h.ConfirmAddressChange(t.Context(), root, newBrowser(cookie), code); err != nil ||
		change.Email != sharedAddress {
		t.Fatalf("%+v, %v", change, err)
	}
	renamed := h.signIn(key)
	if renamed.User.Email() != sharedAddress || renamed.User.ID != root.User.ID {
		t.Errorf("signed in as %+v", renamed.User)
	}
	_, err = h.ConfirmAddressChange(t.Context(), renamed, newBrowser(cookie), code)
	h.wantRefusal(err, ReasonReplayed)
}

func TestAddressChange_requiresRecentRootSignInAndUnusedAddress(t *testing.T) {
	h := newHarness(t)
	root, _ := h.signInAsRoot()
	cookie, err := h.RequestEmailCode(t.Context(), EmailCodeRequest{Email: guestAddress, Organization: "acme"})
	if err != nil {
		t.Fatal(err)
	}
	result, err := h.CheckCode(t.Context(), newBrowser(cookie), h.takeCode(guestAddress))
	if err != nil {
		t.Fatal(err)
	}
	h.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: guestAddress, Role: directory.RoleOwner}}})
	_, err = h.RequestAddressChange(t.Context(), h.caller(&result), sharedAddress)
	h.wantRefusal(err, ReasonNotLocal)
	_, err = h.ConfirmAddressChange(t.Context(), h.caller(&result), Browser{}, "12345678")
	h.wantRefusal(err, ReasonNotLocal)

	for input, want := range map[string]Reason{
		"": ReasonForm, "acme.example": ReasonForm, strings.Repeat("x", 400) + "@acme.example": ReasonForm,
		"\u0456t@acme.example": ReasonForm,
		rootAddress:            ReasonAddressTaken, breakGlassAddress: ReasonAddressTaken, staffAddress: ReasonAddressTaken,
	} {
		_, err := h.RequestAddressChange(t.Context(), root, input)
		h.wantRefusal(err, want)
	}
	if emails := h.takeEmails(); len(emails) != 0 {
		t.Errorf("unexpected emails: %v", emails)
	}
	h.Advance(maxSignInAge)
	_, err = h.RequestAddressChange(t.Context(), root, sharedAddress)
	h.wantRefusal(err, ReasonNotFresh)
	_, err = h.ConfirmAddressChange(t.Context(), root, Browser{}, "12345678")
	h.wantRefusal(err, ReasonNotFresh)
}

func TestAddressChange_limitsEmailsAndAttempts(t *testing.T) {
	h := newHarness(t)
	root, _ := h.signInAsRoot()
	var cookie Cookie
	var err error
	for i := range maxEmailsPerNetwork { // the limit applies across addresses
		if cookie, err = h.RequestAddressChange(t.Context(), root, string(rune('a'+i))+"@elsewhere.example"); err != nil {
			t.Fatal(err)
		}
	}
	_, err = h.RequestAddressChange(t.Context(), root, sharedAddress)
	h.wantRefusal(err, ReasonTooManyEmails)
	emails := h.takeEmails()
	if len(emails) != maxEmailsPerNetwork {
		t.Fatalf("got %d emails", len(emails))
	}
	code := emailCodePattern.FindStringSubmatch(emails[len(emails)-1].String())[1]
	for i := range maxAttempts {
		_, err = h.ConfirmAddressChange(t.Context(), root, newBrowser(cookie), wrongCode(code, i))
		h.wantRefusal(err, ReasonCodeWrong)
	}
	_, err = h.ConfirmAddressChange(t.Context(), root, newBrowser(cookie), code)
	h.wantRefusal(err, ReasonTooManyAttempts)
	h.Advance(challengeLifetime)
	_, err = h.ConfirmAddressChange(t.Context(), root, newBrowser(cookie), code)
	h.wantRefusal(err, ReasonChallengeExpired)
}

// Only one of several concurrent confirmations succeeds.
func TestAddressChange_concurrentConfirmationsSucceedOnce(t *testing.T) {
	h := newHarness(t)
	root, _ := h.signInAsRoot()
	cookie, err := h.RequestAddressChange(t.Context(), root, sharedAddress)
	if err != nil {
		t.Fatal(err)
	}
	code := h.takeCode(sharedAddress)
	var succeeded atomic.Int32
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			if _, err := h.ConfirmAddressChange(t.Context(), root, newBrowser(cookie), code); err == nil {
				succeeded.Add(1)
			}
		})
	}
	wg.Wait()
	if succeeded.Load() != 1 || len(h.addressChangeSeqs()) != 1 {
		t.Errorf("%d confirmations succeeded, changes %v", succeeded.Load(), h.addressChangeSeqs())
	}
}

// An email with an undo link is sent to the previous address. The link works only once, for one week, and only in the
// same region.
func TestUndoAddressChange(t *testing.T) {
	h := newHarness(t)
	root, key := h.signInAsRoot()
	h.changeRootAddress(root, sharedAddress)
	seq := h.addressChangeSeqs()[0]
	link := func() string {
		t.Helper()
		if err := h.SendAddressChangeNotice(t.Context(), acme, seq); err != nil {
			t.Fatal(err)
		}
		emails := h.takeEmails()
		if len(emails) != 1 || emails[0].To != rootAddress ||
			!strings.Contains(emails[0].String(), "changed its address: "+sharedAddress) {
			t.Fatalf("unexpected emails: %v", emails)
		}
		_, token, _ := strings.Cut(emails[0].String(), origin+UndoAddressPath)
		token, _, _ = strings.Cut(token, "\n")
		return token
	}
	token, second := link(), link() // an email may be sent twice
	for name, bad := range map[string]string{
		"none": "", "cut": token[:20], "too long": strings.Repeat("x", 1<<20),
		"an enrollment link": h.enrollmentToken(sharedAddress),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.UndoAddressChange(t.Context(), bad)
			h.wantRefusal(err, ReasonUndoLink)
		})
	}
	_, err := h.newService("us", "https://us.example.com/login").UndoAddressChange(t.Context(), token)
	h.wantRefusal(err, ReasonUndoLink)

	if change, err := h.PreviewAddressUndo(t.Context(), token); err != nil || change.Previous != rootAddress ||
		change.Current != sharedAddress {
		t.Errorf("%+v, %v", change, err)
	}
	h.signIn(key) // the preview changed nothing
	if _, err := h.UndoAddressChange(t.Context(), second); err != nil {
		t.Fatal(err)
	}
	_, err = h.UndoAddressChange(t.Context(), token)
	h.wantRefusal(err, ReasonUndoLink)
	browser, response := h.signChallenge(key)
	_, err = h.CheckPasskey(t.Context(), browser, response)
	h.wantRefusal(err, ReasonPasskeyUnknown)
	if err := h.SendAddressChangeNotice(t.Context(), acme, seq); directory.KindOf(err) != directory.KindNotFound {
		t.Errorf("notice for an undone change: got %v, want a not-found error", err)
	}

	root, _ = h.signInAsRoot()
	h.changeRootAddress(root, sharedAddress)
	seq = h.addressChangeSeqs()[0]
	token = link()
	h.Advance(7 * 24 * time.Hour)
	_, err = h.PreviewAddressUndo(t.Context(), token)
	h.wantRefusal(err, ReasonUndoLink)
}
