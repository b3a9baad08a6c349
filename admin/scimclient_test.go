package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

func TestSCIMClient(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	other := h.CreateOrganization(t, "other")
	created := apitest.Run(t, h, api.Do.CreateScimClient, apitest.AsOperator(org), api.NewScimClient{
		Name: " Okta ", RedirectURIs: []string{"https://idp.example/back"},
	})
	id := directory.SCIMClientID(created.ID)
	stored, ok := h.StoredOrganization(org).SCIMClient(id)
	if !ok || stored.Name != "Okta" || !seal.EqualHash(stored.SecretHash, seal.HashToken(string(created.Secret))) {
		t.Fatalf("the ledger has %+v", stored)
	}
	_, hash := seal.MintToken("dom_us_")
	h.Ledger.MustApply(directory.OrganizationID(org), &command.CreateToken{Tokens: []command.NewToken{
		{ID: "access", Hash: hash, Kind: directory.TokenAccess, Client: id},
	}})
	if all := apitest.Run(t, h, api.Do.ListScimClients, apitest.AsOperator(org)).Clients; len(all) != 1 ||
		len(all[0].Tokens) != 1 || all[0].Tokens[0].ID != "access" {
		t.Fatalf("listed %+v", all)
	}
	if bearer := apitest.Run(t, h, api.Do.ListScimTokens, apitest.AsOperator(org)).Tokens; len(bearer) != 0 {
		t.Fatalf("a client's token is listed as %+v", bearer)
	}
	apitest.WantRejected(t, h, api.Do.GetScimClient, apitest.AsOperator(other, created.ID), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.DeleteScimClient, apitest.AsOperator(other, created.ID), directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.DeleteScimClient, apitest.AsOperator(org, created.ID))
	apitest.WantRejected(t, h, api.Do.DeleteScimClient, apitest.AsOperator(org, created.ID), directory.KindNotFound, "")
	if _, ok := h.Ledger.FSM.View().TokenByHash(hash); ok {
		t.Fatal("a token outlives its client")
	}
}

func TestSCIMClient_rejectsInvalidInput(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	for name, test := range map[string]struct {
		org   string
		in    api.NewScimClient
		kind  directory.Kind
		field string
	}{
		"no name":   {org, api.NewScimClient{Name: " "}, directory.KindInvalid, "name"},
		"control":   {org, api.NewScimClient{Name: "a\tb"}, directory.KindInvalid, "name"},
		"long name": {org, api.NewScimClient{Name: strings.Repeat("x", 201)}, directory.KindInvalid, "name"},
		"plain http": {
			org, api.NewScimClient{Name: "x", RedirectURIs: []string{"http://idp.example/"}}, directory.KindInvalid,
			"redirect_uris",
		},
		"many": {
			org, api.NewScimClient{Name: "x", RedirectURIs: make([]string, 11)}, directory.KindTooLarge, "redirect_uris",
		},
		"organization": {"nobody", api.NewScimClient{Name: "x"}, directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.CreateScimClient, apitest.AsOperator(test.org), test.kind, test.field, test.in)
		})
	}
	for i := range directory.MaxSCIMClients {
		apitest.Run(t, h, api.Do.CreateScimClient, apitest.AsOperator(org), api.NewScimClient{Name: fmt.Sprint(i)})
	}
	apitest.WantRejected(t, h, api.Do.CreateScimClient, apitest.AsOperator(org), directory.KindTooLarge, "",
		api.NewScimClient{Name: "one more"})
}

func TestSCIMCredentials_requirePlanThatIncludesSCIM(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	h.PutSettings(t, api.Settings{Plans: []api.Plan{basic}, DefaultPlan: "basic"})
	apitest.WantRejected(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), directory.KindForbidden, "",
		api.NewScimToken{Name: "x"})
	apitest.WantRejected(t, h, api.Do.CreateScimClient, apitest.AsOperator(org), directory.KindForbidden, "",
		api.NewScimClient{Name: "x"})
}

func TestSCIMToken_singleTokenModeRevokesOtherTokens(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	var old []string
	for i := range 2 {
		token := apitest.Run(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), api.NewScimToken{Name: fmt.Sprint(i)})
		if len(token.Revoked) != 0 {
			t.Fatalf("voided %v", token.Revoked)
		}
		old = append(old, token.ID)
	}
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"scim_token_mode": "single"}`))
	token := apitest.Run(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), api.NewScimToken{Name: "new"})
	if !slices.Equal(token.Revoked, old) {
		t.Fatalf("voided %v, want %v", token.Revoked, old)
	}
	if left := apitest.Run(t, h, api.Do.ListScimTokens, apitest.AsOperator(org)).Tokens; len(left) != 1 ||
		left[0].ID != token.ID {
		t.Fatalf("left %v", left)
	}
}
