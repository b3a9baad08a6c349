package httpapi_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

func TestConnectionForm_acceptsSecretIfProviderRejectsTheCodeWith401(t *testing.T) {
	tn := newUnconnectedTenant(t)
	tn.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.TokenGrant401}})
	wantTexts(t, tn.saveCredentials(tn.openAsOperator(), "").body, "The credentials were saved.")
}

// An older node renders the form without the checkbox, and that form may be saved without a secret.
func TestConnectionForm_checksClientOnlyIfItHasTheCheckbox(t *testing.T) {
	tn := newUnconnectedTenant(t)
	b := tn.openAsOperator()
	form := url.Values{"do": {"create"}, "issuer": {tn.provider.Issuer()}, "client_id": {"client-acme"}}
	if got := tn.env.do(b, http.MethodPost, "/console/acme/connect/generic", form); got.status != http.StatusSeeOther {
		t.Errorf("status %d with errors at %v", got.status, listInvalidFields(got))
	}
}

func TestConnectionForm_changesAuthMethodAfterTheExpiryDate(t *testing.T) {
	for _, method := range []string{"private_key_jwt", "client_secret_post"} {
		e, tn, b := newTenantWithOwner(t)
		c := tn.storedConnection()
		tn.propose(&command.PutConnection{
			ID: c.ID, ExpectVersion: c.Version, Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret,
			ConnectionSettings: c.ConnectionSettings, Enabled: true,
			SecretExpires: directory.Time(e.ledger.Now().Add(-72 * time.Hour).UnixMicro()),
		})
		page := tn.fillIn(b, "/connect/generic?connection="+string(c.ID), "create", "auth_method", method, "check_client", "false")
		if page.status != http.StatusOK {
			t.Errorf("%s: status %d with errors at %v", method, page.status, listInvalidFields(page))
		}
	}
}

func TestOverview_reportsConnectionWhoseSecretsAreBothRejected(t *testing.T) {
	_, tn, b := newTenantWithOwner(t)
	tn.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.TokenClient}})
	tn.fillIn(b, "/sign-in", "replace-secret", "client_secret", "wrong too")
	tn.checkConsolePage(b, "", []string{">Urgent<", "rejected the client secret"}, nil)
}
