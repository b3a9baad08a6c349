package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// Keycloak, for example, uses the same URL as its issuer and as its entity ID.
func TestConnectionsByIssuer_omitsSAMLConnections(t *testing.T) {
	const issuer = "https://idp.example"
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.withAcme(0)
	l.mustApply("acme", &command.PutConnection{
		ID: "saml", Issuer: issuer, ClientID: "saml:saml", ConnectionSettings: directory.ConnectionSettings{
			AuthMethod: directory.AuthSAML, SAML: directory.SAMLSettings{SSOURL: issuer + "/sso", Certificates: []string{"der"}},
		},
	})
	l.mustApply("acme", &command.PutConnection{ID: "last", Issuer: issuer, ClientID: "z"})
	l.mustApply("acme", &command.DeleteConnection{ID: "connection"})
	if !l.fsm.View().IsProviderInUse(issuer) {
		t.Error("the SAML connection hides an OpenID Connect connection")
	}
	l.mustApply("acme", &command.DeleteConnection{ID: "last"})
	if l.fsm.View().IsProviderInUse(issuer) {
		t.Error("the SAML connection counts as a user of the discovery document")
	}
}
