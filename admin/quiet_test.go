package admin_test

import (
	"bytes"
	"io"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/api"
)

// A restored region stays in quiet mode until the operator turns it off. In the meantime, the region reports what is
// waiting to be sent.
func TestQuietMode_lastsUntilEndedByOperator(t *testing.T) {
	h := newHarness(t)
	h.PutSettings(t, api.Settings{})
	apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme",
		OrganizationFields: api.OrganizationFields{
			Name: "Acme", Root: &api.Root{Email: "root@acme.example"},
		},
	})
	if found := apitest.Run(t, h, api.Do.GetQuiet, apitest.AsOperator()); found.Since != nil || found.Emails != 1 {
		t.Fatalf("a region that was never restored: %+v", found)
	}
	apitest.Run(t, h, api.Do.EndQuiet, apitest.AsOperator(), api.EndQuiet{Drop: true})
	if found := apitest.Run(t, h, api.Do.GetQuiet, apitest.AsOperator()); found.Emails != 1 {
		t.Fatalf("EndQuiet dropped an email although the region was not in quiet mode: %+v", found)
	}
	view := h.Ledger.FSM.View()
	var snapshot bytes.Buffer
	if err := view.WithQuietSince(view.Timestamp()).WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := h.Ledger.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
		t.Fatal(err)
	}
	if h.Ledger.FSM.View().Digest() != view.Digest() {
		t.Error("the restored region's digest differs from the original's")
	}
	if found := apitest.Run(t, h, api.Do.GetQuiet, apitest.AsOperator()); found.Since == nil || found.Emails != 1 {
		t.Fatalf("the restored region: %+v", found)
	}
	apitest.Run(t, h, api.Do.EndQuiet, apitest.AsOperator(), api.EndQuiet{Drop: true})
	if found := apitest.Run(t, h, api.Do.GetQuiet, apitest.AsOperator()); found.Since != nil || found.Emails != 0 {
		t.Errorf("after ending quiet mode: %+v", found)
	}
}

func TestAllowNodeToRejoin_rejectsUnknownNode(t *testing.T) {
	h := newHarness(t)
	for _, name := range []string{
		"us-9", "", "a name that is far too long for any node, or for a certificate of one, and that nobody has",
	} {
		apitest.WantRejected(t, h, api.Do.AllowMember, apitest.AsOperator("", name), directory.KindNotFound, "")
	}
}

// A region that an older release restored can still be in quiet mode after its upgrade.
func TestEndQuiet_makesSnapshotDueForWebhooks(t *testing.T) {
	for _, level := range []uint64{levels.V0_19, levels.Max} {
		endQuietModeAndExpectSnapshots(t, newRestoredRegionWithWebhooks(t, level))
	}
}

func TestReplay_keepsSnapshotThatIsDueAfterRestore(t *testing.T) {
	for _, concurrent := range []bool{false, true} {
		h := newRestoredRegionWithWebhooks(t, levels.Max)
		endQuietMode := func() error {
			h.Ledger.MustApply("", &command.EndQuiet{})
			return nil
		}
		if concurrent {
			h.runBeforeNextCommand(command.KindPutWebhook, endQuietMode)
		} else {
			_ = endQuietMode()
		}
		if _, err := h.Webhooks.Replay(t.Context(), api.Call{ID: "first"}, api.WebhookReplay{After: "latest"}); err != nil {
			t.Fatal(err)
		}
		if w, _ := h.Ledger.FSM.View().Webhook("", "first"); !w.Cursor.IsSnapshotDue() {
			t.Errorf("concurrent: %t: the replay has cancelled the snapshot", concurrent)
		}
	}
}

func newRestoredRegionWithWebhooks(t *testing.T, level uint64) *harness {
	t.Helper()
	h := newHarness(t)
	old := fsmtest.New(t, h.Ledger.FSM.View().Identity(), level)
	for _, id := range []directory.WebhookID{"first", "second"} {
		old.MustApply("", &command.PutWebhook{ID: id, Secret: []byte("sealed"), WebhookFields: directory.WebhookFields{
			Name: string(id), URL: "https://127.0.0.1:1/events",
		}})
	}
	var snapshot bytes.Buffer
	// The restoring node's clock is far behind the ledger's.
	if err := old.FSM.View().WithQuietSince(1).WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := h.Ledger.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
		t.Fatal(err)
	}
	h.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
	return h
}

func endQuietModeAndExpectSnapshots(t *testing.T, h *harness) {
	t.Helper()
	apitest.Run(t, h, api.Do.EndQuiet, apitest.AsOperator(), api.EndQuiet{})
	view, due := h.Ledger.FSM.View(), 0
	for w := range view.Webhooks() {
		if w.Cursor.IsSnapshotDue() {
			due++
		}
	}
	if view.QuietSince() != 0 || due != 2 {
		t.Errorf("quiet since %d with a snapshot due for %d webhooks, want 0 and 2", view.QuietSince(), due)
	}
}
