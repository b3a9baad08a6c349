package admin_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

func TestSCIMToken(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	soon := time.Now().Add(time.Hour)
	token := apitest.Run(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), api.NewScimToken{Name: "Okta", Expires: &soon})
	text := string(token.Token)
	if region, ok := seal.ParseTokenRegion(text); !ok || region != "us" || !strings.HasSuffix(text, token.Hint) {
		t.Fatalf("token of region %q with hint %q", region, token.Hint)
	}
	stored, ok := h.Ledger.FSM.View().TokenByHash(seal.HashToken(text))
	if !ok || string(stored.ID) != token.ID || string(stored.Organization) != org ||
		stored.Expires != directory.Time(soon.UnixMicro()) {
		t.Fatalf("the ledger has %+v", stored)
	}
	apitest.Run(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), api.NewScimToken{Name: "Second"})
	if tokens := apitest.Run(t, h, api.Do.ListScimTokens, apitest.AsOperator(org)).Tokens; len(tokens) != 2 ||
		tokens[0].Name != "Okta" || tokens[1].Name != "Second" {
		t.Fatalf("listed %v", tokens)
	}
	apitest.Run(t, h, api.Do.RevokeScimToken, apitest.AsOperator(org, token.ID))
	apitest.WantRejected(t, h, api.Do.RevokeScimToken, apitest.AsOperator(org, token.ID), directory.KindNotFound, "")
	if _, ok := h.Ledger.FSM.View().TokenByHash(seal.HashToken(text)); ok {
		t.Fatal("the revoked token still exists")
	}
}

func TestSCIMToken_rejectsInvalidInput(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	other := h.CreateOrganization(t, "other")
	past := time.Now().Add(-time.Second)
	for name, test := range map[string]struct {
		org   string
		in    api.NewScimToken
		kind  directory.Kind
		field string
	}{
		"no name":              {org, api.NewScimToken{Name: " "}, directory.KindInvalid, "name"},
		"long name":            {org, api.NewScimToken{Name: strings.Repeat("x", 201)}, directory.KindInvalid, "name"},
		"control":              {org, api.NewScimToken{Name: "a\nb"}, directory.KindInvalid, "name"},
		"past":                 {org, api.NewScimToken{Name: "x", Expires: &past}, directory.KindInvalid, "expires_at"},
		"unknown organization": {"nobody", api.NewScimToken{Name: "x"}, directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.CreateScimToken, apitest.AsOperator(test.org), test.kind, test.field, test.in)
		})
	}
	token := apitest.Run(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), api.NewScimToken{Name: "x"})
	apitest.WantRejected(t, h, api.Do.RevokeScimToken, apitest.AsOperator(other, token.ID), directory.KindNotFound, "")
}

func TestSCIMToken_enforcesLimitPerOrganization(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	for i := range directory.MaxTokens {
		apitest.Run(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), api.NewScimToken{Name: fmt.Sprint(i)})
	}
	apitest.WantRejected(t, h, api.Do.CreateScimToken, apitest.AsOperator(org), directory.KindTooLarge, "",
		api.NewScimToken{Name: "one more"})
}
