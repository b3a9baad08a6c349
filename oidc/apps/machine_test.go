package apps_test

import (
	"net/url"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

const robot directory.MachineClientID = "robot"

func (h *harness) addMachineClient() {
	h.t.Helper()
	h.MustApply(acme, &command.CreateMachineClient{ID: robot, MachineClientFields: directory.MachineClientFields{
		Name: "Robot", API: invoicesURI, Scopes: []string{"read", "write"}, SecretHash: seal.HashToken("secret of robot"),
	}})
}

func machineRequest(pairs ...string) authserver.Request {
	return authserver.Request{Form: overrideParams(url.Values{
		"grant_type": {"client_credentials"}, "client_id": {string(robot)}, "client_secret": {"secret of robot"},
	}, pairs...)}
}

func (h *harness) obtainMachineToken(pairs ...string) apps.Tokens {
	h.t.Helper()
	tokens, err := h.IssueTokens(h.t.Context(), machineRequest(pairs...))
	if err != nil {
		h.t.Fatal(err)
	}
	return tokens
}

func TestMachineToken_namesOrganizationAndNoUser(t *testing.T) {
	h := newAPIHarness(t)
	h.addMachineClient()
	seq := h.FSM.View().Seq()
	tokens := h.obtainMachineToken()
	if tokens.ID.Reveal() != "" || tokens.Refresh.Reveal() != "" || tokens.Expires != 120 || h.FSM.View().Seq() != seq {
		t.Errorf("%+v; the seq went from %d to %d", tokens, seq, h.FSM.View().Seq())
	}
	_, claims := h.verifyJWT(tokens.Access.Reveal())
	for _, got := range []map[string]any{claims, h.introspect(invoices, tokens.Access)} {
		if got["sub"] != string(robot) || got["client_id"] != string(robot) || got["aud"] != invoicesURI ||
			got["scope"] != "read write" || got["organization"].(map[string]any)["id"] != string(acme) ||
			got["sid"] != nil || got["organization_role"] != nil {
			t.Errorf("claims %v", got)
		}
	}
	if got := h.audienceOf(h.obtainMachineToken("scope", "write", "resource", invoicesURI)); got != invoicesURI+" write" {
		t.Errorf("the narrowed token is for %q", got)
	}
	h.assertActive(reports, tokens.Access, false)
	_, err := h.UserInfo(t.Context(), tokens.Access.Reveal())
	assertOAuthError(t, err, authserver.CodeInvalidToken, false)
	assertOAuthError(t, h.Revoke(t.Context(), machineRequest("token", tokens.Access.Reveal())),
		authserver.CodeUnsupportedToken, false)
	h.mustRevoke(billing, tokens.Access)
	h.assertActive(invoices, tokens.Access, true)
}

func TestAttack61_machineClientCannotExceedItsGrant(t *testing.T) {
	h := newAPIHarness(t)
	h.addMachineClient()
	for code, pairs := range map[authserver.Code][]string{
		authserver.CodeInvalidClient:      {"client_secret", ""},
		authserver.CodeInvalidRequest:     {"grant_type", ""},
		authserver.CodeInvalidScope:       {"scope", "read admin"},
		authserver.CodeInvalidTarget:      {"resource", reportsURI},
		authserver.CodeUnauthorizedClient: {"grant_type", "refresh_token"},
		authserver.CodeUnsupportedGrant:   {"client_id", string(billing), "client_secret", secret},
	} {
		_, err := h.IssueTokens(t.Context(), machineRequest(pairs...))
		assertOAuthError(t, err, code, false)
	}
}

func TestMachineToken_stopsWorking(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*harness)
		code authserver.Code
	}{
		"client revoked": {
			func(h *harness) { h.MustApply(acme, &command.DeleteMachineClient{ID: robot}) }, authserver.CodeInvalidClient,
		},
		"organization deleted": {
			func(h *harness) { h.MustApply(acme, &command.DeleteOrganization{}) }, authserver.CodeInvalidClient,
		},
		"organization suspended": {func(h *harness) {
			h.replaceAcmeSettings(func(o *command.OrganizationFields) { o.Suspended = true })
		}, authserver.CodeUnauthorizedClient},
		"scopes withdrawn": {func(h *harness) {
			h.updateAPI(invoices, func(a *directory.APIFields) { a.MachineScopes = []string{"admin"} })
		}, authserver.CodeUnauthorizedClient},
	} {
		t.Run(name, func(t *testing.T) {
			h := newAPIHarness(t)
			h.addMachineClient()
			token := h.obtainMachineToken().Access
			h.assertActive(invoices, token, true)
			c.end(h)
			h.assertActive(invoices, token, false)
			_, err := h.IssueTokens(t.Context(), machineRequest())
			assertOAuthError(t, err, c.code, false)
		})
	}
}

func TestMachineToken_losesWithdrawnScope(t *testing.T) {
	h := newAPIHarness(t)
	h.addMachineClient()
	token := h.obtainMachineToken().Access
	h.updateAPI(invoices, func(a *directory.APIFields) { a.MachineScopes = []string{"read", "admin"} })
	if got := h.introspect(invoices, token)["scope"]; got != "read" || h.audienceOf(h.obtainMachineToken()) != invoicesURI+" read" {
		t.Errorf("the old token has the scopes %v, and a new one is for %s", got, h.audienceOf(h.obtainMachineToken()))
	}
}

func TestMachineToken_staysRevokedWhenClientIsRestored(t *testing.T) {
	h := newAPIHarness(t)
	h.addMachineClient()
	token := h.obtainMachineToken().Access
	h.MustApply(acme, &command.DeleteMachineClient{ID: robot})
	h.Advance(time.Second)
	h.addMachineClient()
	h.assertActive(invoices, token, false)
	h.assertActive(invoices, h.obtainMachineToken().Access, true)
}

func TestMachineToken_endsWhenTimeIsRepaired(t *testing.T) {
	h := newAPIHarness(t)
	h.addMachineClient()
	token := h.obtainMachineToken().Access
	h.JumpAndRepair()
	h.assertActive(invoices, token, false)
	h.assertActive(invoices, h.obtainMachineToken().Access, true)
}
