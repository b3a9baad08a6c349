package apps

import (
	"slices"
	"strings"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// issueMachineToken handles the client_credentials grant (RFC 6749 §4.4). It writes nothing to the ledger.
func (s *Service) issueMachineToken(view *state.View, client *directory.MachineClient, r *authserver.Request) (Tokens, error) {
	if err := authserver.RequireParams(r.Form, "grant_type"); err != nil {
		return Tokens{}, err
	}
	if r.Form.Get("grant_type") != grantClientCredentials {
		return Tokens{}, authserver.NewError(authserver.CodeUnauthorizedClient,
			"a machine client must use the %s grant", grantClientCredentials)
	}
	switch resources := r.Form[paramResource]; {
	case len(resources) > 1:
		return Tokens{}, newMultipleResourcesError()
	case len(resources) == 1 && normalizeResource(resources[0]) != normalizeResource(client.API):
		return Tokens{}, authserver.NewError(authserver.CodeInvalidTarget, "this client can only call %s", client.API)
	}
	api, ok := view.APIByIdentifier(client.API)
	if !ok || len(client.EffectiveScopes(api)) == 0 {
		return Tokens{}, authserver.NewError(authserver.CodeUnauthorizedClient,
			"none of this client's scopes is available to machine clients any longer")
	}
	scopes, authErr := selectMachineScopes(client.EffectiveScopes(api), strings.Fields(r.Form.Get("scope")))
	if authErr != nil {
		return Tokens{}, authErr
	}
	now := s.now()
	t := &accessToken{
		Machine: client.ID, API: api.ID, Scopes: scopes, Issued: now, Expires: now + api.TokenLifetime(), Seq: client.Version,
		Era: view.Era(),
	}
	claims, ok := s.lookupMachineClaims(view, t, api)
	if !ok {
		return Tokens{}, authserver.NewError(authserver.CodeUnauthorizedClient, "the organization is suspended")
	}
	text, err := s.signAccessToken(view, api, t, claims, s.tokens.Seal)
	return Tokens{Access: seal.NewSecret(text), Expires: unixSeconds(api.TokenLifetime()), Scopes: scopes}, err
}

// selectMachineScopes returns the requested scopes, or all allowed scopes if the request names none (RFC 6749 §3.3).
func selectMachineScopes(allowed, requested []string) ([]string, *authserver.Error) {
	if len(requested) == 0 {
		return allowed, nil
	}
	if slices.ContainsFunc(requested, func(scope string) bool { return !slices.Contains(allowed, scope) }) {
		return nil, authserver.NewError(authserver.CodeInvalidScope,
			"this client can request only these scopes: %s", strings.Join(allowed, " "))
	}
	return directory.IntersectScopes(allowed, requested), nil
}

// lookupMachineClaims returns the current claims for a machine client's token, or false if the token is no longer active.
func (s *Service) lookupMachineClaims(view *state.View, t *accessToken, api *directory.API) (APIClaims, bool) {
	// A client that was revoked and then restored has a new version, so its earlier tokens stay revoked.
	client, ok := view.MachineClient(t.Machine)
	if !ok || client.Version != t.Seq || t.Era != view.Era() {
		return APIClaims{}, false
	}
	o, ok := view.Organization(client.Organization)
	scopes := directory.IntersectScopes(t.Scopes, api.MachineScopes)
	if !ok || o.Record().Suspended || len(scopes) == 0 {
		return APIClaims{}, false
	}
	return APIClaims{
		Issuer: s.issuer, Audience: api.Identifier, Subject: string(client.ID), ClientID: string(client.ID),
		Scope: strings.Join(scopes, " "), Issued: unixSeconds(t.Issued), Expires: unixSeconds(t.Expires),
		Organization: newOrganizationInfo(o.Record()),
	}, true
}
