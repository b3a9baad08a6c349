package move

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

func TestConsent_acceptsExistingKeysCreatedByOwner(t *testing.T) {
	us, eu := newCluster(t, "us", "one"), newCluster(t, "eu", "two")
	us.log = fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, levels.V0_11)
	us.Proposer = us.log
	us.Viewer = us.log
	us.Ledger.Try = us.Try
	us.log.MustApply(acme, &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: acme, Name: "Acme"},
	})
	for i, key := range [][2]string{
		{"a", "user:ann"}, {"b", "key:a"}, {"c", "operator"}, {"d", "key:c"}, {"e", "key:revoked"},
	} {
		must(us.log.Propose(t.Context(), command.Command{Organization: acme, Actor: key[1], Payload: &command.CreateKey{
			ID: directory.KeyID(key[0]), Hash: directory.Hash{byte(i + 1)}, KeyFields: directory.KeyFields{
				Name: key[0], Rights: []string{"organizations:write"},
				Expires: directory.Time(us.log.Now().Add(time.Hour).UnixMicro()),
			},
		}}))
	}
	us.log.MustApply("", &command.RaiseLevel{Level: levels.Max})
	must(us.requestMove(t.Context(), operator, toAPIDestination(eu.localCluster())))
	consent := func(key string) (api.MoveStatus, error) {
		caller := api.Caller{Actor: "key:" + key, Authority: api.Owner, Permissions: []string{"organizations:write"}}
		return us.giveConsent(t.Context(), api.Call{Caller: caller, Organization: acme}, api.MoveConsent{Region: "eu"})
	}
	for _, key := range []string{"c", "d", "e"} {
		wantError(t, "an API key created by an owner")(consent(key))
	}
	if move, err := consent("b"); err != nil || move.State != "consented" {
		t.Errorf("the move is %s: %v", move.State, err)
	}
}
