package connection_test

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"testing"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

// connectWithMetadataURL creates an organization with a SAML connection, and returns the IDs of both.
func (h *harness) connectWithMetadataURL(t *testing.T) (org, connection string) {
	t.Helper()
	provider := samltest.NewProvider("urn:example:idp")
	server := httptest.NewServer(provider)
	t.Cleanup(server.Close)
	provider.Change(func(s *samltest.Settings) { s.URL = server.URL })
	org = h.CreateOrganization(t, "acme")
	return org, apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), api.NewConnection{
		Registration: api.Registration{SAML: &api.SAMLRegistration{MetadataURL: server.URL + samltest.PathMetadata}},
	}).ID
}

func parseRequestPatch[T any](t *testing.T, format string, args ...any) (patch api.Patch[T]) {
	t.Helper()
	if err := json.Unmarshal(fmt.Appendf(nil, format, args...), &patch); err != nil {
		t.Fatal(err)
	}
	return patch
}

// requestConnectionChange creates a request that changes the given JSON fields of a connection.
func (h *harness) requestConnectionChange(t *testing.T, org, connection, fields string) api.ConnectionRequest {
	t.Helper()
	return apitest.Run(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org),
		parseRequestPatch[api.NewConnectionRequest](t, `{"connection":%q,%s}`, connection, fields))
}

func TestSAMLRequest_keepsCertificatesThatWereReplacedSince(t *testing.T) {
	h := newHarness(t)
	org, id := h.connectWithMetadataURL(t)
	request := h.requestConnectionChange(t, org, id, `"saml":{"attributes":{"name":"cn"}}`)
	next := string(samltest.OtherKey().Certificate)
	apitest.Run(t, h, api.Do.UpdateSAMLMetadata, apitest.AsOwner(org, id),
		api.SAMLMetadataUpdate{Certificates: api.Document(saml.EncodeCertificate(next))})
	h.RunSteps(t, request, "submit", "approve", "activate")
	got := h.StoredConnection(t, org, id).SAML
	if len(got.Certificates) != 1 || got.Certificates[0] != next || got.MetadataURL != "" || got.Attributes.Name != "cn" {
		t.Errorf("certificates %q, metadata URL %q, attributes %+v", got.Fingerprints(), got.MetadataURL, got.Attributes)
	}
}

func TestSAMLRequest_forSignInURLKeepsCertificatesThatWereReplacedSince(t *testing.T) {
	h := newHarness(t)
	org, id := h.connectWithMetadataURL(t)
	request := h.requestConnectionChange(t, org, id, `"saml":{"sso_url":"https://idp.example/next"}`)
	request = h.RunSteps(t, request, "submit", "approve")
	next := string(samltest.OtherKey().Certificate)
	apitest.Run(t, h, api.Do.UpdateSAMLMetadata, apitest.AsOwner(org, id),
		api.SAMLMetadataUpdate{Certificates: api.Document(saml.EncodeCertificate(next))})
	h.RunSteps(t, request, "activate")
	if got := h.StoredConnection(t, org, id).SAML; len(got.Certificates) != 1 || got.Certificates[0] != next ||
		got.SSOURL != "https://idp.example/next" {
		t.Errorf("certificates %q, sign-in URL %q", got.Fingerprints(), got.SSOURL)
	}
}

func TestSAMLRequest_replacesProviderThatPatchDescribes(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org, id := h.connectWithMetadataURL(t)
	certificate := saml.EncodeCertificate(string(samltest.OtherKey().Certificate))
	request := h.requestConnectionChange(t, org, id,
		fmt.Sprintf(`"saml":{"entity_id":"urn:example:next","certificates":%q}`, certificate))
	if got := request.SAML; got.EntityID != "urn:example:next" || got.MetadataURL != "" ||
		string(got.Certificates) != certificate {
		t.Errorf("the request has the identity provider %+v", got)
	}
	// Responses omit the protocol of OpenID Connect, so a client that sends a response back omits it too.
	request = apitest.Run(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, request.ID),
		parseRequestPatch[api.ConnectionRequestEdit](t, `{"issuer":%q,"client_id":"domicile","client_secret":"hush"}`,
			issuer.URL))
	h.RunSteps(t, request, "submit", "approve", "activate")
	if got := h.StoredConnection(t, org, id); got.IsSAML() || got.Issuer != issuer.URL {
		t.Errorf("the connection uses %s at %s", got.AuthMethod, got.Issuer)
	}
}

func TestGroupClaim_setupLinkCannotChangeRequestedClaim(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	id := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(admintest.NewIssuer(t))).ID
	link := apitest.AsOwner(org, h.requestConnectionChange(t, org, id, `"groups":{"claim":"groups"}`).ID)
	link.ViaSetupLink = true
	edited := apitest.Run(t, h, api.Do.EditConnectionRequest, link,
		parseRequestPatch[api.ConnectionRequestEdit](t, `{"prompt":"login"}`))
	if edited.Groups == nil || edited.Groups.Claim != "groups" {
		t.Errorf("the request has the claim %+v", edited.Groups)
	}
	apitest.WantRejected(t, h, api.Do.EditConnectionRequest, link, directory.KindForbidden, "groups.claim",
		parseRequestPatch[api.ConnectionRequestEdit](t, `{"groups":{"claim":"roles"}}`))
}

// Stored requests have these bits.
func TestConnectionRequest_withoutSAMLMarksOnlyReleasedSettings(t *testing.T) {
	current := directory.CurrentChoices(nil, new(directory.Organization))
	request := *current
	if request.MarkUnchanged(current); request.Kept != 1<<14-1 {
		t.Errorf("the unchanged settings are %b", request.Kept)
	}
}
