package admin_test

import (
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/api"
)

func TestListOrganizations_takesLastSyncFromTokensOfOlderData(t *testing.T) {
	h := newHarnessAtLevel(t, levels.V0_19)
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
	h.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
	list := apitest.Run(t, h, api.Do.ListOrganizations, apitest.AsOperator(), api.OrganizationQuery{Order: "-last_sync", Status: true})
	if first, second := list.Organizations[0].Status, list.Organizations[1].Status; first.LastSync == nil || !first.LastSync.Equal(used) ||
		second.LastSync != nil {
		t.Errorf("the last syncs are %v and %v, want %v and none", first.LastSync, second.LastSync, used)
	}
}
