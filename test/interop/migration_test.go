package interop

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"encoding/xml"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/crewjam/saml"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/op"

	"domicile/internal/saml/samltest"
	"domicile/test/region"
)

// Over HTTPS, the region is not in development mode, so its cookies are those of a production system.
func TestMigration_keepsSAMLProvidersUnchanged(t *testing.T) {
	for _, scheme := range []string{"http", "https"} {
		t.Run(scheme, func(t *testing.T) {
			m, key := newMigration(t, scheme), samltest.NewKey(time.Now().AddDate(1, 0, 0))
			providers := []*samlProvider{m.addSAMLCustomer(t, "acme", "old", key), m.addSAMLCustomer(t, "globex", "new", key)}
			before := readSAMLConfiguration(t, providers)
			m.rehearse(t, "--legacy-key-file", m.writeFile(t, "saml.pem", slices.Concat(
				pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key.Private)}),
				pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: key.Certificate}))))
			if !maps.Equal(before, readSAMLConfiguration(t, providers)) {
				t.Error("the configuration of an identity provider has changed")
			}
			for _, idp := range providers {
				for _, response := range idp.takeExchange().responses {
					if readProtection(t, response) != (protection{signedResponse: true, encrypted: true}) {
						t.Errorf("a response was not signed and encrypted: %s", response)
					}
				}
			}

			// Without the legacy key, Domicile signs with a key that the provider does not know.
			m.runCLI(t, "connection", "legacy", "acme", m.fetchConnection(t, "acme").ID, "--retire-key")
			m.setMoved("acme", true)
			m.requirePage(t, m.loginURL("acme"), "ada", simpleSAMLphp.badSignature)
		})
	}
}

// Both providers get their only client at the start, and cannot be configured later. Zitadel's responses have no iss
// parameter, so the operator must trust it.
func TestMigration_keepsOpenIDProvidersUnchanged(t *testing.T) {
	m := newMigration(t, "http")
	redirect := m.oldOrigin + "/oidc/callback"
	certified := newCertifiedProvider(t,
		map[string]any{"client_id": "old-system", "client_secret": secret, "redirect_uris": []string{redirect}}, false)
	m.addOIDCCustomer(t, "acme", certified.issuer)

	people, err := json.Marshal(map[string]storage.User{
		"g-1": {ID: "g-1", Username: "ada", Password: "secret", Email: "ada@globex.example", EmailVerified: true},
	})
	requireNoError(t, err)
	users, err := storage.StoreFromFile(m.writeFile(t, "zitadel.json", people))
	requireNoError(t, err)
	storage.RegisterClients(storage.WebClient("old-system", secret, redirect))
	zitadel := httptest.NewUnstartedServer(nil)
	t.Cleanup(zitadel.Close)
	issuer := "http://" + zitadel.Listener.Addr().String() + "/"
	zitadel.Config.Handler = exampleop.SetupServer(issuer, storage.NewStorage(users), slog.New(slog.DiscardHandler), false,
		op.WithAllowInsecure())
	zitadel.Start()
	m.addOIDCCustomer(t, "globex", issuer)

	m.rehearse(t, "--trust-shared-callback")
}

// rehearse follows docs/apps/migration.md for the customers acme and globex. Each has a different person with the login name ada.
func (m *migration) rehearse(t *testing.T, importFlags ...string) {
	acme, globex := m.old.findCustomer("acme"), m.old.findCustomer("globex")
	runStep(t, "people sign in at the old system", func(t *testing.T) {
		m.requirePage(t, m.loginURL("acme"), "ada", "User 1 of acme, through the old system")
		m.requirePage(t, m.loginURL("acme"), "bob", "User 2 of acme, through the old system")
		m.requirePage(t, m.loginURL("globex"), "ada", "User 3 of globex, through the old system")
	})
	runStep(t, "the import creates users and connections", func(t *testing.T) { m.importTables(t, importFlags) })
	runStep(t, "a moved customer has the same users", func(t *testing.T) {
		m.setMoved("acme", true)
		m.requirePage(t, m.loginURL("acme"), "ada", "User 1 of acme, through Domicile")
		m.requirePage(t, m.loginURL("acme"), "bob", "User 2 of acme, through Domicile")
	})
	runStep(t, "its tile leads through Domicile", func(t *testing.T) {
		m.requirePage(t, acme.tileURL, "ada", "User 1 of acme, through Domicile")
	})
	runStep(t, "a customer who has not moved stays with the old system", func(t *testing.T) {
		m.requirePage(t, m.loginURL("globex"), "ada", "User 3 of globex, through the old system")
		m.requirePage(t, globex.tileURL, "ada", "User 3 of globex, through the old system")
	})
	runStep(t, "a second customer moves with the same legacy values", func(t *testing.T) {
		m.setMoved("globex", true)
		m.requirePage(t, m.loginURL("globex"), "ada", "User 3 of globex, through Domicile")
		m.requirePage(t, globex.tileURL, "ada", "User 3 of globex, through Domicile")
	})
	// The identity provider still authenticates the leaver, so only the SCIM request can end the access.
	runStep(t, "a leaver is refused", func(t *testing.T) {
		scim := region.API{Client: m.region.Client, Base: m.region.Nodes[0].URL + oldSCIMPath, Token: oldSCIMToken("acme")}
		requireNoError(t, scim.Do(t.Context(), http.MethodPatch, "/Users/2", map[string]any{
			"schemas":    []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"},
			"Operations": []map[string]any{{"op": "replace", "path": "active", "value": false}},
		}, nil))
		m.requirePage(t, m.loginURL("acme"), "bob", "You don’t have access")
	})
	runStep(t, "the leaver stays out after the customer has moved back", func(t *testing.T) {
		m.applyEvents(t)
		m.setMoved("acme", false)
		m.requirePage(t, m.loginURL("acme"), "bob", "user 2 is inactive")
		m.requirePage(t, acme.tileURL, "bob", "user 2 is inactive")
		m.requirePage(t, m.loginURL("acme"), "ada", "User 1 of acme, through the old system")
		m.requirePage(t, m.loginURL("globex"), "ada", "User 3 of globex, through Domicile")
	})
}

// A migration moves the customers of an oldSystem.
type migration struct {
	*stage
	old *oldSystem
}

const oldSCIMPath = "/directory/scim/v2"

func oldSCIMToken(slug string) string { return "the-scim-token-of-the-old-system-for-" + slug }

func newMigration(t *testing.T, scheme string) *migration {
	t.Helper()
	old := &oldSystem{pending: map[string]*customer{}}
	server := httptest.NewServer(old)
	t.Cleanup(server.Close)
	m := &migration{newStage(t, scheme, server.URL), old}
	client, err := newRelyingParty(t.Context(), m.front.Client(), m.front.URL+"/oidc", m.app, m.oldOrigin+"/domicile/callback")
	requireNoError(t, err)
	old.change(func() { old.domicile = client })
	return m
}

// addSAMLCustomer starts SimpleSAMLphp, and exchanges metadata between it and the old system.
func (m *migration) addSAMLCustomer(t *testing.T, slug, providerKey string, key *samltest.Key) *samlProvider {
	t.Helper()
	idp := startSAMLProvider(t, simpleSAMLphp, strings.HasPrefix(m.oldOrigin, "https:"))
	idp.configure(t, samlSettings{
		SignResponse: true, SignAssertion: true, Encrypt: true, WantSignedRequests: true, Key: providerKey, EntityID: "urn:example:" + slug,
		Users: map[string]map[string][]string{
			"ada": {"mail": {"ada@" + slug + ".example"}}, "bob": {"mail": {"bob@" + slug + ".example"}},
		},
	})
	metadata := download(t, idp.Client(), idp.URL+idp.metadataPath)
	certificate, err := x509.ParseCertificate(key.Certificate)
	requireNoError(t, err)
	acs, err := url.Parse(m.oldOrigin + "/saml/acs")
	requireNoError(t, err)
	sp := &saml.ServiceProvider{
		EntityID: m.oldOrigin + "/saml", AcsURL: *acs, Key: key.Private, Certificate: certificate, AllowIDPInitiated: true,
		SignatureMethod: "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256", AuthnNameIDFormat: saml.PersistentNameIDFormat,
	}
	requireNoError(t, xml.Unmarshal(metadata, &sp.IDPMetadata))
	own, err := xml.Marshal(sp.Metadata())
	requireNoError(t, err)
	idp.writeFile(t, "sp.xml", own)
	m.addCustomer(&customer{
		slug: slug, serviceProvider: sp, tileURL: idp.URL + idp.portalPath + "?spentityid=" + url.QueryEscape(sp.EntityID),
		columns: map[string]string{
			"idp_entity_id": sp.IDPMetadata.EntityID, "idp_metadata": string(metadata), "sign_requests": "true", "encrypt_assertions": "true",
			"legacy_entity_id": sp.EntityID, "legacy_acs_url": acs.String(), "legacy_name_id_format": samltest.FormatPersistent,
		},
	})
	return idp
}

// readSAMLConfiguration returns the content of every file that the providers read, apart from their sessions.
func readSAMLConfiguration(t *testing.T, providers []*samlProvider) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, idp := range providers {
		for _, name := range []string{"settings.json", "sp.xml", "old.crt", "old.key", "new.crt", "new.key"} {
			content, err := os.ReadFile(filepath.Join(idp.dir, name))
			requireNoError(t, err)
			files[filepath.Join(idp.dir, name)] = string(content)
		}
	}
	return files
}

func (m *migration) addOIDCCustomer(t *testing.T, slug, issuer string) {
	t.Helper()
	redirect := m.oldOrigin + "/oidc/callback"
	client, err := newRelyingParty(t.Context(), m.region.Client, issuer, application{"old-system", secret}, redirect)
	requireNoError(t, err)
	m.addCustomer(&customer{
		slug: slug, relyingParty: client, tileURL: m.oldOrigin + "/oidc/tile?customer=" + slug,
		columns: map[string]string{
			"issuer": issuer, "client_id": "old-system", "client_secret": secret, "shared_redirect": "true", "legacy_redirect_uri": redirect,
		},
	})
}

func (m *migration) addCustomer(c *customer) {
	m.old.change(func() { m.old.customers = append(m.old.customers, c) })
}

func (m *migration) setMoved(slug string, moved bool) {
	m.old.change(func() { m.old.findCustomer(slug).moved = moved })
}

// importTables imports the old system's tables. No identity provider sends the addresses in them, so only the subject
// can lead a sign-in to its user.
func (m *migration) importTables(t *testing.T, flags []string) {
	var users, connections []map[string]string
	m.old.change(func() {
		for _, c := range m.old.customers {
			row := map[string]string{"organization": c.slug, "organization_domain": c.slug + ".example"}
			maps.Copy(row, c.columns)
			connections = append(connections, row)
		}
		for n, u := range m.old.users {
			id, c := strconv.Itoa(n+1), u.customer
			email := "user" + id + "@" + c.slug + ".example"
			row := map[string]string{
				"organization": c.slug, "id": id, "email": email, "email_verified": "true", "subject": u.subject, "scim_id": id, "user_name": email,
				"scim_path": oldSCIMPath, "scim_token_sha256": fmt.Sprintf("%x", sha256.Sum256([]byte(oldSCIMToken(c.slug)))),
			}
			for _, name := range []string{"idp_entity_id", "issuer", "client_id"} {
				if value, ok := c.columns[name]; ok {
					row[name] = value
				}
			}
			users = append(users, row)
		}
	})
	args := []string{
		"import", m.writeTable(t, "users.csv", users), m.writeTable(t, "connections.csv", connections), "--create-organizations",
	}
	unchanged := []byte("can keep the URLs and keys")
	report, _ := m.newCommand(t, append(args, "--dry-run")...).Output() // fails if it rejects a row
	if len(report) == 0 || bytes.Count(report, unchanged) == len(connections) {
		t.Errorf("want a report that misses %s, got:\n%s", flags[0], report)
	}
	if report := m.runCLI(t, append(args, flags...)...); bytes.Count(report, unchanged) != len(connections) {
		t.Errorf("want all connections to move unchanged, got:\n%s", report)
	}
	for _, c := range m.old.customers {
		uri := m.fetchConnection(t, c.slug).InitiateURI
		m.old.change(func() { c.initiateURI = uri })
	}
}

// applyEvents brings the old users table up to date from the event feed.
func (m *migration) applyEvents(t *testing.T) {
	t.Helper()
	var feed struct {
		Events []struct {
			Type string
			User struct {
				ReferenceID string `json:"reference_id"`
			}
		}
	}
	requireNoError(t, m.region.CallAdmin(t.Context(), m.region.Nodes[0], http.MethodGet, "/events", nil, &feed))
	for _, event := range feed.Events {
		if active, ok := map[string]bool{"user.activated": true, "user.deactivated": false, "user.deleted": false}[event.Type]; ok {
			requireNoError(t, m.old.setActive(event.User.ReferenceID, active))
		}
	}
}
