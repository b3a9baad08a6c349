package phone_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/admin/phone"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/service/ledger"
)

const (
	acme     = "acme"
	provided = "+15550100" // the number that the identity provider sends for every user
	own      = "+442079460958"
)

// harness runs a Service on a ledger with a stopped clock. It also acts as the Sender and records all messages.
type harness struct {
	*testing.T
	*phone.Service
	*fsmtest.Ledger
	logs bytes.Buffer

	mu       sync.Mutex
	messages []phone.Message
	sendErr  error // returned by Send if not nil
}

func newHarness(t *testing.T, policy directory.PhonePolicy) *harness {
	h := &harness{T: t, Ledger: fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, levels.Max)}
	h.Stop(time.Now())
	h.Service = h.newService(h)
	h.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: acme, Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop, Phone: policy,
	}})
	for id, source := range map[directory.ResourceID]directory.Source{
		"ada": directory.SourceSCIM, "alan": directory.SourceSCIM, "guest": directory.SourceInvited,
	} {
		attributes := `{"phoneNumbers":[{"value":"+1 555 0100","type":"work"}]}`
		if source == directory.SourceInvited {
			attributes = "{}"
		}
		h.MustApply(acme, &command.CreateUser{ID: id, Source: source, UserFields: command.UserFields{
			Active: true, UserName: string(id), UserNameKey: string(id), Attributes: attributes,
		}})
	}
	return h
}

func (h *harness) newService(sender phone.Sender) *phone.Service {
	return phone.New(phone.Deps{
		Ledger: ledger.Ledger{Proposer: h, Viewer: h}, Keyring: ring,
		Identity: state.Identity{Region: "eu", Cluster: "cluster-1"},
		Region:   directory.Region{ID: "eu", LoginURL: "https://login.eu.example/login"}, Sender: sender, Now: h.Now,
		Logger: slog.New(slog.NewTextHandler(&h.logs, nil)), Registry: prometheus.NewRegistry(),
	})
}

var ring = seal.GenerateKeyring()

// Now returns the ledger's time.
func (h *harness) Now() time.Time { return h.Ledger.Now() }

// Send implements phone.Sender.
func (h *harness) Send(_ context.Context, m phone.Message) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.sendErr == nil {
		h.messages = append(h.messages, m)
	}
	return h.sendErr
}

func callAs(user string) api.Call {
	return api.Call{Caller: api.Caller{Actor: "user:" + user, User: user}, Organization: acme}
}

// requestCode requests a code, checks that it was sent to the given number, and returns the challenge and the code.
func (h *harness) requestCode(user, to string) (challenge, code string) {
	h.Helper()
	challenge, sent, err := h.SendCode(h.Context(), callAs(user))
	if err != nil || sent.Number != to {
		h.Fatalf("requesting a code for %s: %+v, %v", user, sent, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	last := h.messages[len(h.messages)-1]
	if last.To != to || !strings.Contains(last.Text, last.Code[:4]+" "+last.Code[4:]) ||
		!strings.Contains(last.Text, "login.eu.example") || len(last.Text) > 160 {
		h.Fatalf("unexpected message %+v", last)
	}
	return challenge, last.Code
}

func (h *harness) confirm(user, challenge, code string) (api.OwnPhone, error) {
	return h.Confirm(h.Context(), callAs(user), challenge, api.PhoneConfirmation{Code: code})
}

// wantError checks that err has the given kind and that its message contains substr.
func wantError(t testing.TB, name string, err error, kind directory.Kind, substr string) {
	t.Helper()
	if directory.KindOf(err) != kind || !strings.Contains(err.Error(), substr) {
		t.Errorf("%s: %v, want %s with %q", name, err, kind, substr)
	}
}

// With must_confirm, a new phone number takes effect only after the user enters the confirmation code. A number from
// the identity provider is confirmed in the same way.
func TestService_newNumberRequiresConfirmation(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{MayChange: true, MustConfirm: true})
	challenge, code := h.requestCode("ada", provided)
	if n, err := h.confirm("ada", challenge, code[:4]+" - "+code[4:]); err != nil || n.Number != provided || !n.Confirmed {
		t.Fatalf("%+v, %v", n, err)
	}
	_, _, err := h.SendCode(t.Context(), callAs("ada"))
	wantError(t, "a second code", err, directory.KindConflict, "already confirmed")
	n, err := h.SetNumber(t.Context(), callAs("ada"), api.PhoneChoice{Number: "+44 (0)20 7946 0958"})
	if err != nil || n.Number != provided || n.EnteredNumber != own {
		t.Fatalf("%+v, %v", n, err)
	}
	challenge, code = h.requestCode("ada", own)
	if n, err := h.confirm("ada", challenge, code); err != nil || n.Number != own || !n.Confirmed {
		t.Fatalf("%+v, %v", n, err)
	}
	_, err = h.confirm("ada", challenge, code)
	wantError(t, "reused code", err, directory.KindReplayed, "already been used")
	if n, err := h.ResetNumber(t.Context(), callAs("ada")); err != nil || n.Number != provided || !n.Confirmed ||
		n.EnteredNumber != "" {
		t.Errorf("after resetting the number: %+v, %v", n, err)
	}
}

func TestService_invitedUserCanAlwaysSetNumber(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{MustConfirm: true})
	_, _, err := h.SendCode(t.Context(), callAs("guest"))
	wantError(t, "without a number", err, directory.KindConflict, "set one first")
	if n, err := h.SetNumber(t.Context(), callAs("guest"), api.PhoneChoice{Number: own}); err != nil ||
		n.Number != own || n.Confirmed || n.MustConfirm {
		t.Errorf("%+v, %v", n, err)
	}
	_, err = h.SetNumber(t.Context(), callAs("ada"), api.PhoneChoice{Number: own})
	wantError(t, "provisioned user", err, directory.KindForbidden, "managed by your organization's identity provider")
}

// Confirm rejects malformed codes, missing or damaged challenges, other users' codes, and outdated codes.
func TestConfirm_rejectsInvalidCodes(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{MayChange: true})
	challenge, code := h.requestCode("ada", provided)
	for name, test := range map[string]struct {
		user, challenge, code string
		kind                  directory.Kind
		part                  string
	}{
		"no code":             {"ada", challenge, "", directory.KindInvalid, "8 digits"},
		"letters":             {"ada", challenge, "1234567a", directory.KindInvalid, "8 digits"},
		"without a challenge": {"ada", "", code, directory.KindConflict, "the code has expired"},
		"a broken challenge": {
			"ada", challenge[:len(challenge)-2], code, directory.KindConflict, "the code has expired",
		},
		"another user's code": {"alan", challenge, code, directory.KindConflict, "the code has expired"},
	} {
		_, err := h.confirm(test.user, test.challenge, test.code)
		wantError(t, name, err, test.kind, test.part)
	}
	if _, err := h.SetNumber(t.Context(), callAs("ada"), api.PhoneChoice{Number: own}); err != nil {
		t.Fatal(err)
	}
	ownChallenge, ownCode := h.requestCode("ada", own)
	if _, err := h.ResetNumber(t.Context(), callAs("ada")); err != nil {
		t.Fatal(err)
	}
	_, err := h.confirm("ada", ownChallenge, ownCode)
	wantError(t, "number changed after the code was sent", err, directory.KindConflict, "changed since")
	h.Advance(phone.CodeTTL)
	_, err = h.confirm("ada", challenge, code)
	wantError(t, "too late", err, directory.KindConflict, "the code has expired")
}

func TestConfirm_limitsAttempts(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{})
	challenge, code := h.requestCode("ada", provided)
	wrong := "00000000"
	if code == wrong {
		wrong = "11111111"
	}
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			if _, err := h.confirm("ada", challenge, wrong); err == nil {
				t.Error("a wrong code was accepted")
			}
		})
	}
	wg.Wait()
	_, err := h.confirm("ada", challenge, code)
	wantError(t, "the right code after twenty wrong ones", err, directory.KindTooLarge, "too many attempts")
}

// If several requests submit the correct code at once, one succeeds and the others fail because the code is already
// used.
func TestConfirm_onlyOneConcurrentRequestSucceeds(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{})
	challenge, code := h.requestCode("ada", provided)
	errs := make(chan error, 4)
	for range cap(errs) {
		go func() {
			_, err := h.confirm("ada", challenge, code)
			errs <- err
		}()
	}
	accepted := 0
	for range cap(errs) {
		if err := <-errs; err == nil {
			accepted++
		} else if directory.KindOf(err) != directory.KindReplayed {
			t.Error(err)
		}
	}
	if accepted != 1 {
		t.Errorf("the code was accepted %d times, want 1", accepted)
	}
}

func TestSendCode_isRateLimited(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{})
	for range 5 {
		h.requestCode("ada", provided)
	}
	_, _, err := h.SendCode(t.Context(), callAs("ada"))
	wantError(t, "a sixth code", err, directory.KindTooLarge, "too many codes")
	h.requestCode("alan", provided)
	h.Advance(time.Hour)
	h.requestCode("ada", provided)
}

func TestSendCode_reportsSenderErrors(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{MayChange: true, MustConfirm: true})
	h.sendErr = errors.New("the line is dead")
	_, _, err := h.SendCode(t.Context(), callAs("ada"))
	wantError(t, "sender fails", err, directory.KindUnavailable, "could not be sent")
	h.sendErr = phone.ErrInvalidNumber
	_, _, err = h.SendCode(t.Context(), callAs("ada"))
	wantError(t, "invalid number", err, directory.KindInvalid, "cannot receive text messages")
	if logs := h.logs.String(); !strings.Contains(logs, "the line is dead") || strings.Contains(logs, provided[1:]) {
		t.Errorf("unexpected log output:\n%s", logs)
	}
	h.Service = h.newService(nil)
	_, _, err = h.SendCode(t.Context(), callAs("ada"))
	wantError(t, "no sender", err, directory.KindConflict, "has not configured text messages")
	_, err = h.SetNumber(t.Context(), callAs("ada"), api.PhoneChoice{Number: own})
	wantError(t, "new number that cannot be confirmed", err, directory.KindConflict, "has not configured text messages")
	if n, err := h.Get(t.Context(), callAs("ada")); err != nil || n.EnteredNumber != "" {
		t.Errorf("%+v, %v", n, err)
	}
}

func TestConfirm_acceptsOnlyCodesFromAfterRepairOfTime(t *testing.T) {
	h := newHarness(t, directory.PhonePolicy{MustConfirm: true})
	challenge, code := h.requestCode("ada", provided)
	h.JumpAndRepair()
	_, err := h.confirm("ada", challenge, code)
	wantError(t, "a code from before the repair", err, directory.KindUnauthenticated, "has expired")
	challenge, code = h.requestCode("ada", provided)
	if _, err := h.confirm("ada", challenge, code); err != nil {
		t.Error(err)
	}
}
