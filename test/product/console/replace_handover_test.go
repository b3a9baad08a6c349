package console_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func TestHandover_isRefusedWhileAnOldCredentialWorks(t *testing.T) {
	for _, way := range []string{"revoke", "keep"} {
		t.Run(way, func(t *testing.T) {
			m := newSyncedMigration(t)
			token := regiontest.MustRunAsOwner(m.Tenant, api.Do.ListScimTokens, api.None{}, "").Tokens[0].ID
			client := regiontest.MustRunAsOwner(m.Tenant, api.Do.CreateScimClient, api.NewScimClient{Name: "Okta"}, "").ID
			m.switchSignIn()
			env := regiontest.AdminEnv{Env: m.Tenant.Env}
			method, path, _ := strings.Cut(api.Do.StartHandover.Spec.Endpoint(string(m.Tenant.ID), ""), " ")
			handover := regiontest.AdminRequest{Method: method, Path: path}
			if got := env.Do(handover); got.Status != http.StatusConflict || !strings.Contains(got.Body, token+", "+client) {
				t.Fatalf("with the old credentials: %d %s", got.Status, got.Body)
			}
			if way == "keep" {
				env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: method, Path: path, Body: `{"keep_credentials":true}`})
			} else {
				regiontest.MustRunAsOwner(m.Tenant, api.Do.RevokeScimToken, api.None{}, token)
				regiontest.MustRunAsOwner(m.Tenant, api.Do.DeleteScimClient, api.None{}, client)
				m.Env.CreateSCIMToken(m.ID)
			}
			env.MustDo(http.StatusOK, handover)
		})
	}
}

func TestReplacement_startsTheHandoverIfTheOwnerKeepsAnOlderCredential(t *testing.T) {
	m := newSyncedMigration(t)
	client := regiontest.MustRunAsOwner(m.Tenant, api.Do.CreateScimClient, api.NewScimClient{Name: "Okta"}, "").ID
	m.switchSignIn()
	question := m.post("/replace/revoke", "do", "revoke", "old", client)
	m.confirm("/replace/revoke", "revoke", question, "Okta is revoked.", "test (…test) keeps working")
	if regiontest.MustRunAsOwner(m.Tenant, api.Do.GetReplacement, api.None{}, "").HandoverStarted == nil {
		t.Error("the handover has not started")
	}
	if got := m.trySCIM("GET", "/Users", ""); got.Status != http.StatusOK {
		t.Errorf("the kept token gets the status %d", got.Status)
	}
}
