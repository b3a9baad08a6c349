package oidc

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
	"domicile/oidc/provider"
)

// During client secret rotation, sign-in works with whichever secret the IdP currently has.
func TestFlow_fallsBackToPreviousSecret(t *testing.T) {
	const previous = "domicile_oidc_previous_secret_total"
	f := newFlow(t)
	f.addAlice(nil)
	f.putConnection("a newer secret", flowSecret)
	f.mustSignIn("alice@acme.example")
	if f.counterValue(previous) != 1 || !strings.Contains(f.logs.String(), `"connection":"connection"`) ||
		strings.Contains(f.logs.String(), flowSecret) || strings.Contains(f.logs.String(), "a newer secret") {
		t.Errorf("counted %v, logs %s", f.counterValue(previous), f.logs)
	}
	if n := f.provider.CountRequests(oidctest.EndpointToken); n != 2 {
		t.Errorf("%d requests to the token endpoint", n)
	}
	f.mustSignIn("alice@acme.example")
	if n := f.provider.CountRequests(oidctest.EndpointToken); n != 3 {
		t.Errorf("%d requests; the secret that worked should be tried first", n)
	}
	// The IdP is updated with the new secret.
	f.provider.SetClient(oidctest.Client{ID: "client", Secret: "a newer secret"})
	f.mustSignIn("alice@acme.example")
	f.provider.ResetRequests()
	f.mustSignIn("alice@acme.example")
	if n := f.provider.CountRequests(oidctest.EndpointToken); n != 1 || f.counterValue(previous) != 2 {
		t.Errorf("%d requests, counted %v", n, f.counterValue(previous))
	}
	f.provider.SetClient(oidctest.Client{ID: "client", Secret: "a third one"})
	f.assertSignInRefused("alice@acme.example", ReasonClientSecret)
	f.provider.ResetRequests()
	f.putConnection("wrong", "")
	f.assertSignInRefused("alice@acme.example", ReasonClientSecret)
	if n := f.provider.CountRequests(oidctest.EndpointToken); n != 1 {
		t.Errorf("%d requests with one secret", n)
	}
}

// ProbeClientCredentials determines which of two secrets an IdP accepts, without a sign-in.
func TestProbeClientCredentials(t *testing.T) {
	f := newFlow(t)
	for name, c := range map[string]struct {
		newest, previous string
		faults           []oidctest.Fault
		wantNewest, all  bool
	}{
		"the newest is wrong":     {"wrong", flowSecret, nil, true, false},
		"the newest works":        {flowSecret, "before", nil, false, false},
		"both are wrong":          {"wrong", "wrong, too", nil, true, true},
		"the only one is wrong":   {"wrong", "", nil, true, true},
		"the only one works":      {flowSecret, "", nil, false, false},
		"IdP rejects all clients": {"wrong", flowSecret, []oidctest.Fault{oidctest.TokenClient}, true, true},
	} {
		f.putConnection(c.newest, c.previous)
		f.provider.SetFaults(oidctest.Faults{Lasting: c.faults})
		o, _ := f.ledger.FSM.View().Organization(acme)
		conn, _ := o.Connection(connection)
		if newest, all := f.service.ProbeClientCredentials(t.Context(), conn); newest != c.wantNewest || all != c.all {
			t.Errorf("%s: newest %v, all %v", name, newest, all)
		}
	}
}

// Some IdPs invalidate the code when client authentication fails, so trying the wrong secret fails the sign-in. Each
// node must remember which secret works, so that only its first sign-in fails.
func TestFlow_remembersWhichSecretWorks(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.putConnection("a newer secret", flowSecret)
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.CodeBurned}})
	f.assertSignInRefused("alice@acme.example", ReasonCodeSpent)
	if ReasonCodeSpent.Class() != ClassExpired {
		t.Error("the user is not prompted to start again")
	}
	f.mustSignIn("alice@acme.example")
	f.restart() // a restarted node does not know which secret to try first
	f.assertSignInRefused("alice@acme.example", ReasonCodeSpent)
	f.mustSignIn("alice@acme.example")
}

// The previous secret is tried only if the IdP rejects the current secret. It is not tried if the IdP is down or
// rejects the code.
func TestFlow_triesPreviousSecretOnlyAfterRejection(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	f.putConnection(flowSecret, "the old one")
	for fault, want := range map[oidctest.Fault]Reason{
		oidctest.TokenFails: ReasonProviderDown, oidctest.TokenError: ReasonExchange,
	} {
		f.provider.ResetRequests()
		f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{fault}})
		f.assertSignInRefused("alice@acme.example", want)
		if n := f.provider.CountRequests(oidctest.EndpointToken); n != 1 {
			t.Errorf("%s: %d requests", fault, n)
		}
	}
}

func TestCredentialOrder_limitsSize(t *testing.T) {
	order := newCredentialOrder()
	for i := range 3 * maxCredentialOrders {
		order.markAccepted(&directory.Connection{ID: directory.ConnectionID(fmt.Sprint(i))}, clientCredential{previous: true})
	}
	if len(order.accepted) > maxCredentialOrders {
		t.Errorf("%d connections are remembered", len(order.accepted))
	}
}

func TestClassifyExchangeError(t *testing.T) {
	tokenErr := func(status int, code, description string) error {
		return fmt.Errorf("exchange: %w", &provider.Error{
			Kind: provider.Rejected, Status: status, Code: code, Description: description,
		})
	}
	const entra = "https://login.microsoftonline.com/7a9b1c1e-0000-4000-8000-000000000001/v2.0"
	for _, test := range []struct {
		issuer string
		err    error
		want   Reason
	}{
		{
			entra, tokenErr(401, "invalid_client",
				"AADSTS7000222: The provided client secret keys for app are expired."), ReasonClientSecretExpired,
		},
		{entra, tokenErr(401, "invalid_client", "AADSTS7000215: Invalid client secret provided."), ReasonClientSecret},
		{testIssuer, tokenErr(401, "invalid_client", "AADSTS7000222: copied"), ReasonClientSecret},
		{testIssuer, tokenErr(400, "invalid_client", ""), ReasonClientSecret},
		{testIssuer, tokenErr(401, "unauthorized_client", "Invalid client or Invalid client credentials"), ReasonClientSecret},
		{testIssuer, tokenErr(401, "", ""), ReasonClientSecret},
		{testIssuer, tokenErr(400, "invalid_grant", ""), ReasonExchange},
		{testIssuer, &provider.Error{Kind: provider.Unavailable, Status: 429}, ReasonProviderDown},
		{testIssuer, &provider.Error{Kind: provider.InvalidResponse, Status: 200}, ReasonProviderUnreadable},
		{testIssuer, errors.New("no route"), ReasonProviderDown},
	} {
		refusal := classifyExchangeError(&directory.Connection{Issuer: test.issuer}, test.err)
		if refusal == nil || refusal.Reason != test.want {
			t.Errorf("%v: %v, want %s", test.err, refusal, test.want)
		}
	}
	if classifyExchangeError(&directory.Connection{}, nil) != nil {
		t.Error("got a refusal for a nil error")
	}
}

// Vendor-specific error codes are recognized only at the start of error_description, and only for the vendor that
// defines them.
func TestValidateAuthResponse_recognizesVendorErrorCodes(t *testing.T) {
	entra := &provider.Metadata{Issuer: "https://sts.windows.net/7a9b1c1e-0000-4000-8000-000000000001/"}
	for _, test := range []struct {
		meta        *provider.Metadata
		description string
		want        Reason
	}{
		{entra, "AADSTS50105: The signed in user is not assigned to a role.", ReasonProviderNotAssigned},
		{entra, "AADSTS53003: Access has been blocked.", ReasonProviderAccount},
		{entra, "AADSTS65001: nobody consented.", ReasonProviderConsent},
		{entra, "<b>AADSTS50105:</b>", ReasonProviderRefused},
		{&provider.Metadata{Issuer: testIssuer}, "AADSTS50105: x", ReasonProviderRefused},
		{
			&provider.Metadata{Issuer: "https://acme.okta.com"}, "User is not assigned to the client application.",
			ReasonProviderNotAssigned,
		},
	} {
		refusal := validateAuthResponse(map[string][]string{
			"error": {"access_denied"}, "error_description": {test.description},
		}, test.meta, false)
		if refusal == nil || refusal.Reason != test.want || refusal.Provider != "access_denied" {
			t.Errorf("%q: %+v, want %s", test.description, refusal, test.want)
		}
	}
}
