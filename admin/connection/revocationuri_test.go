package connection_test

import (
	"testing"

	"domicile/admin/apitest"
	"domicile/internal/api"
)

// The endpoint rejects every request for a SAML connection, so an administrator must not be led to register it.
func TestSAMLConnection_hasNoRevocationURI(t *testing.T) {
	h := newHarness(t)
	org, connection := h.connectWithMetadataURL(t)
	if got := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOwner(org, connection), api.None{}); got.RevocationURI != "" || got.SAMLSetup == nil {
		t.Errorf("the connection has the URLs %+v", got.ConnectionSetup)
	}
	if got := h.requestConnectionChange(t, org, connection, `"saml":{"attributes":{"name":"cn"}}`); got.RevocationURI != "" || got.SAMLSetup == nil {
		t.Errorf("the request has the URLs %+v", got.ConnectionSetup)
	}
}
