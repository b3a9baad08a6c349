package oauth_test

import (
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// rotate gives the daemon client a secret with the given lifetime.
func (h *harness) rotate(text string, lifetime time.Duration) error {
	secret := directory.SCIMSecret{Hash: seal.HashToken(text), Expires: directory.Time(h.Now().Add(lifetime).UnixMicro())}
	_, err := h.Propose(h.t.Context(), command.Command{
		Organization: acme, Actor: "operator", Payload: &command.RotateSCIMSecret{ID: daemon, Secret: secret},
	})
	return err
}

func (h *harness) wantAccepted(want map[string]bool) {
	h.t.Helper()
	for text, isValid := range want {
		form := formValues("grant_type", "client_credentials", "client_id", string(daemon), "client_secret", text)
		if _, err := h.IssueTokens(h.t.Context(), authserver.Request{Form: form}); (err == nil) != isValid {
			h.t.Errorf("secret %q: error %v, want valid: %t", text, err, isValid)
		}
	}
	h.Recorder.Flush(h.t.Context())
}

func TestSecret_overlapsUntilRotationIsFinished(t *testing.T) {
	h := newHarness(t)
	if err := h.rotate("second", time.Hour); err != nil {
		t.Fatal(err)
	}
	if err := h.rotate("third", time.Hour); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("a second rotation gave %v", err)
	}
	h.wantAccepted(map[string]bool{secret: true, "second": true, "third": false})
	h.MustApply(acme, &command.FinishSCIMRotation{ID: daemon})
	h.MustApply(acme, &command.FinishSCIMRotation{ID: daemon})
	h.wantAccepted(map[string]bool{secret: false, "second": true})
}

func TestSecret_isReportedOnceAfterExpiry(t *testing.T) {
	h := newHarness(t)
	if err := h.rotate("second", time.Hour); err != nil {
		t.Fatal(err)
	}
	h.MustApply(acme, &command.FinishSCIMRotation{ID: daemon})
	before := h.FSM.View().MessageCount()
	h.Advance(time.Hour)
	h.wantAccepted(map[string]bool{"second": false})
	if o, _ := h.FSM.View().Organization(acme); !o.SyncContact().IsRejected() {
		t.Error("the expired secret was not reported")
	}
	if err := h.rotate("third", time.Hour); err != nil {
		t.Fatal(err)
	}
	h.Advance(time.Minute)
	h.wantAccepted(map[string]bool{"second": false, "third": true})
	if got := h.FSM.View().MessageCount() - before; got != 1 {
		t.Errorf("%d messages, want 1", got)
	}
}

func TestSecret_thatIsStillInUseSurvivesExpiryOfItsSuccessor(t *testing.T) {
	h := newHarness(t)
	first := h.rotate("never entered", time.Hour)
	h.Advance(time.Hour)
	finish := command.Command{Organization: acme, Actor: "operator", Payload: &command.FinishSCIMRotation{ID: daemon}}
	if _, err := h.Propose(t.Context(), finish); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("finishing the rotation gave %v", err)
	}
	if err := h.rotate("third", time.Hour); first != nil || err != nil {
		t.Fatal(first, err)
	}
	h.wantAccepted(map[string]bool{secret: true, "never entered": false, "third": true})
}

func TestSecret_thatIsLostCanBeReplacedDuringRotation(t *testing.T) {
	h := newHarness(t)
	for _, text := range []string{"lost", "third"} {
		h.MustApply(acme, &command.RotateSCIMSecret{ID: daemon, Secret: directory.SCIMSecret{Hash: seal.HashToken(text)}, ReplaceNewest: true})
	}
	h.wantAccepted(map[string]bool{secret: true, "lost": false, "third": true})
}
