package console_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

func TestConnectionForm_acceptsSecretIfProviderRejectsTheCodeWith401(t *testing.T) {
	tn := newUnconnectedTenant(t)
	tn.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.TokenGrant401}})
	regiontest.WantTexts(t, tn.SaveCredentials(tn.OpenAsOperator(), "").Body, "The credentials were saved.")
}

func TestConnectionForm_checksClientOnlyIfItHasTheCheckbox(t *testing.T) {
	tn := newUnconnectedTenant(t)
	b := tn.OpenAsOperator()
	form := url.Values{"do": {"create"}, "issuer": {tn.Provider.Issuer()}, "client_id": {"client-acme"}}
	if got := tn.Env.Do(b, http.MethodPost, "/console/acme/connect/generic", form); got.Status != http.StatusSeeOther {
		t.Errorf("status %d with errors at %v", got.Status, regiontest.ListInvalidFields(got))
	}
}

func TestConnectionForm_changesAuthMethodAfterTheExpiryDate(t *testing.T) {
	for _, method := range []string{"private_key_jwt", "client_secret_post"} {
		e, tn, b := newTenantWithOwner(t)
		c := storedConnection(tn)
		tn.Propose(&command.PutConnection{
			ID: c.ID, ExpectVersion: c.Version, Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret,
			ConnectionSettings: c.ConnectionSettings, Enabled: true,
			SecretExpires: directory.Time(e.Ledger.Now().Add(-72 * time.Hour).UnixMicro()),
		})
		page := tn.FillIn(b, "/connect/generic?connection="+string(c.ID), "create", "auth_method", method, "check_client", "false")
		if page.Status != http.StatusOK {
			t.Errorf("%s: status %d with errors at %v", method, page.Status, regiontest.ListInvalidFields(page))
		}
	}
}

func TestOverview_reportsConnectionWhoseSecretsAreBothRejected(t *testing.T) {
	_, tn, b := newTenantWithOwner(t)
	tn.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.TokenClient}})
	tn.FillIn(b, "/sign-in", "replace-secret", "client_secret", "wrong too")
	checkConsolePage(tn, b, "", []string{">Urgent<", "rejected the client secret"}, nil)
}
