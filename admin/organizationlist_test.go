package admin_test

import (
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/api"
)

func TestListOrganizations_takesLastSyncFromTokensBelowLevel18(t *testing.T) {
	h := newHarness(t)
	h.Ledger = fsmtest.New(t, state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}, command.Level17)
	h.Restart(t, h.DNS)
	synced := directory.OrganizationID(h.CreateOrganization(t, "synced"))
	h.CreateOrganization(t, "idle")
	h.Ledger.MustApply(synced, &command.CreateToken{Tokens: []command.NewToken{
		{ID: "token", Hash: directory.Hash{1}, Name: "Okta", Kind: directory.TokenBearer},
	}})
	used := h.Ledger.Now().Truncate(time.Second)
	h.Ledger.Advance(time.Hour)
	h.Ledger.MustApply("", &command.TouchTokens{Uses: []command.TokenUse{
		{Organization: synced, ID: "token", At: directory.Time(used.UnixMicro())},
	}})
	list := apitest.Run(t, h, api.Do.ListOrganizations, apitest.AsOperator(), api.OrganizationQuery{Order: "-last_sync", Status: true})
	if first, second := list.Organizations[0].Status, list.Organizations[1].Status; first.LastSync == nil || !first.LastSync.Equal(used) ||
		second.LastSync != nil {
		t.Errorf("the last syncs are %v and %v, want %v and none", first.LastSync, second.LastSync, used)
	}
}
