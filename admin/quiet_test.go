package admin_test

import (
	"bytes"
	"io"
	"sync"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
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

// Below level 17, the end of quiet mode would not tell webhooks to read a snapshot.
func TestEndQuiet_waitsForLevelOfRestoredRegion(t *testing.T) {
	h := newHarness(t)
	old := fsmtest.New(t, h.Ledger.FSM.View().Identity(), command.Level16).FSM.View()
	var snapshot bytes.Buffer
	if err := old.WithQuietSince(1).WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := h.Ledger.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
		t.Fatal(err)
	}
	var raising sync.WaitGroup
	defer raising.Wait()
	raising.Go(func() {
		time.Sleep(100 * time.Millisecond)
		h.Ledger.MustApply("", &command.RaiseLevel{Level: command.Level17})
	})
	apitest.Run(t, h, api.Do.EndQuiet, apitest.AsOperator(), api.EndQuiet{})
	if view := h.Ledger.FSM.View(); view.QuietSince() != 0 || view.Level() != command.Level17 {
		t.Errorf("quiet since %d at level %d, want 0 at level 17", view.QuietSince(), view.Level())
	}
}
