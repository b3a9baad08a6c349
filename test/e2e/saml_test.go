package e2e

import (
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

// The leader creates the connection and starts the sign-in. It is killed just before the browser posts the response, which
// therefore reaches a follower during the election. That follower needs our private key to decrypt the assertion.
func TestSAML_signInSurvivesKilledLeader(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	leader, followers := findRoles(t, r)
	f := &fixture{Region: r}
	f.expectNoElection(t, leader)
	var err error
	if f.org, err = r.NewOrganization(t.Context(), leader, "acme", "", "acme.example"); err != nil {
		t.Fatal(err)
	}
	ada := newIdPUser("ada", "Ada Byron")
	id := f.provisionUser(t, leader, ada)

	idp := samltest.NewProvider("urn:example:idp")
	server := httptest.NewServer(idp)
	t.Cleanup(server.Close)
	idp.Change(func(s *samltest.Settings) { s.URL = server.URL })
	var connection api.Connection
	if err := r.CallAdmin(t.Context(), leader, http.MethodPost, "/organizations/"+f.org.ID+"/connections", map[string]any{
		"saml": map[string]any{"metadata_url": server.URL + samltest.PathMetadata, "encrypt_assertions": true},
	}, &connection); err != nil {
		t.Fatal(err)
	}
	certificate := fetchCertificate(t, connection.SAMLSetup.CertificateURL)
	var requests atomic.Int32
	idp.Change(func(s *samltest.Settings) {
		s.Respond = func(_ samltest.Request, response *samltest.Response) {
			requests.Add(1)
			response.NameID, response.SignResponse, response.EncryptTo = ada.Email, true, certificate
		}
	})

	balancer := &rerouteTransport{from: hostOf(r.Nodes[0]), to: hostOf(leader)}
	browser := oidctest.NewBrowser(balancer)
	browser.StopAt = func(next *url.URL) bool {
		if strings.HasSuffix(next.Path, "/acs") && leader.PID() != 0 {
			balancer.to = hostOf(followers[0])
			err = leader.Kill()
		}
		return err != nil
	}
	resp, trail, signInErr := browser.SignIn(t.Context(), connection.InitiateURI, "", "")
	if err != nil || signInErr != nil || leader.PID() != 0 {
		t.Fatalf("kill the leader: %v; sign in: %v; visited %q", err, signInErr, trail)
	}
	if resp.StatusCode != http.StatusOK || requests.Load() != 1 {
		t.Fatalf("status %d after %d requests to the identity provider, want 200 after 1; visited %q", resp.StatusCode,
			requests.Load(), trail)
	}

	balancer.from = ""
	if err := r.StartNodes(t.Context(), leader); err != nil {
		t.Fatal(err)
	}
	for _, node := range r.Nodes {
		wait.Until(t, "the session is accepted at "+node.Name, func() bool {
			status, _ := f.getSession(t, browser, node)
			return status == http.StatusOK
		})
	}
	if rows := f.listSignIns(t, leader, ""); len(rows) != 1 || rows[0]["user"] != id {
		t.Errorf("the sign-in log has %v, want one sign-in of %s", rows, id)
	}
}

func fetchCertificate(t *testing.T, location string) *x509.Certificate {
	t.Helper()
	_, body, err := region.SendJSONRequest(t.Context(), region.NewClient(), http.MethodGet, location, "", "", nil)
	block, _ := pem.Decode(body)
	if block == nil {
		t.Fatalf("%s has no certificate (%v): %s", location, err, body)
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return certificate
}
