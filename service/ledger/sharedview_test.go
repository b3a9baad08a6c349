package ledger_test

import (
	"context"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/service/ledger"
)

func TestWithSharedView(t *testing.T) {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "test"}, levels.Max)
	organizations := func(ctx context.Context) int {
		view, err := ledger.Viewer{Viewer: l}.View(ctx, state.Confirmed())
		if err != nil {
			return -1
		}
		return view.OrganizationCount()
	}
	page := ledger.WithSharedView(t.Context())
	l.SetUnavailable(true)
	failed := organizations(page)
	l.SetUnavailable(false)
	first := organizations(page)
	l.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme"}})
	if got := [...]int{failed, first, organizations(page), organizations(t.Context())}; got != [...]int{-1, 0, 0, 1} {
		t.Errorf("organization counts while cut off, on the first read, on a later shared read, and on an unshared read: %v", got)
	}
}
