package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

func TestSCIMClient(t *testing.T) {
	h := newHarness(t)
	org, other := h.organization(t, "acme"), h.organization(t, "other")
	made := run(t, h, api.Do.CreateScimClient, at(org), api.NewScimClient{Name: " Okta ", RedirectURIs: []string{"https://idp.example/back"}})
	id := directory.SCIMClientID(made.ID)
	stored, ok := h.stored(org).SCIMClient(id)
	if !ok || stored.Name != "Okta" || !seal.EqualHash(stored.SecretHash, seal.HashToken(string(made.Secret))) {
		t.Fatalf("the ledger has %+v", stored)
	}
	_, hash := seal.MintToken("dom_us_")
	h.ledger.Must(directory.OrganizationID(org), &command.CreateToken{Tokens: []command.NewToken{
		{ID: "access", Hash: hash, Kind: directory.TokenAccess, Client: id},
	}})
	if all := run(t, h, api.Do.ListScimClients, at(org)).Clients; len(all) != 1 || len(all[0].Tokens) != 1 || all[0].Tokens[0].ID != "access" {
		t.Fatalf("listed %+v", all)
	}
	if bearer := run(t, h, api.Do.ListScimTokens, at(org)).Tokens; len(bearer) != 0 {
		t.Fatalf("a client's token is listed as %+v", bearer)
	}
	refused(t, h, api.Do.GetScimClient, at(other, made.ID), directory.KindNotFound, "")
	refused(t, h, api.Do.DeleteScimClient, at(other, made.ID), directory.KindNotFound, "")
	run(t, h, api.Do.DeleteScimClient, at(org, made.ID))
	refused(t, h, api.Do.DeleteScimClient, at(org, made.ID), directory.KindNotFound, "")
	if _, ok := h.ledger.FSM.View().TokenByHash(hash); ok {
		t.Fatal("a token outlives its client")
	}
}

func TestSCIMClient_refusals(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	for name, test := range map[string]struct {
		org   string
		in    api.NewScimClient
		kind  directory.Kind
		field string
	}{
		"no name":      {org, api.NewScimClient{Name: " "}, directory.KindInvalid, "name"},
		"control":      {org, api.NewScimClient{Name: "a\tb"}, directory.KindInvalid, "name"},
		"long name":    {org, api.NewScimClient{Name: strings.Repeat("x", 201)}, directory.KindInvalid, "name"},
		"plain http":   {org, api.NewScimClient{Name: "x", RedirectURIs: []string{"http://idp.example/"}}, directory.KindInvalid, "redirect_uris"},
		"many":         {org, api.NewScimClient{Name: "x", RedirectURIs: make([]string, 11)}, directory.KindTooLarge, "redirect_uris"},
		"organization": {"nobody", api.NewScimClient{Name: "x"}, directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			refused(t, h, api.Do.CreateScimClient, at(test.org), test.kind, test.field, test.in)
		})
	}
	for i := range directory.MaxSCIMClients {
		run(t, h, api.Do.CreateScimClient, at(org), api.NewScimClient{Name: fmt.Sprint(i)})
	}
	refused(t, h, api.Do.CreateScimClient, at(org), directory.KindTooLarge, "", api.NewScimClient{Name: "one more"})
}

func TestCredentials_wantAPlanWithSCIM(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	h.settle(t, api.Settings{Plans: []api.Plan{basic}, DefaultPlan: "basic"})
	refused(t, h, api.Do.CreateScimToken, at(org), directory.KindForbidden, "", api.NewScimToken{Name: "x"})
	refused(t, h, api.Do.CreateScimClient, at(org), directory.KindForbidden, "", api.NewScimClient{Name: "x"})
}

func TestToken_singleVoidsTheOthers(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	var old []string
	for i := range 2 {
		token := run(t, h, api.Do.CreateScimToken, at(org), api.NewScimToken{Name: fmt.Sprint(i)})
		if len(token.Voided) != 0 {
			t.Fatalf("voided %v", token.Voided)
		}
		old = append(old, token.ID)
	}
	run(t, h, api.Do.UpdateOrganization, at(org), change(`{"scim_token_mode": "single"}`))
	token := run(t, h, api.Do.CreateScimToken, at(org), api.NewScimToken{Name: "new"})
	if !slices.Equal(token.Voided, old) {
		t.Fatalf("voided %v, want %v", token.Voided, old)
	}
	if left := run(t, h, api.Do.ListScimTokens, at(org)).Tokens; len(left) != 1 || left[0].ID != token.ID {
		t.Fatalf("left %v", left)
	}
}
