package dev

import (
	"context"
	"crypto/rsa"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
	"domicile/test/region"
)

// samlDemo is the organization that signs in with SAML. It has no SCIM, so sign-ins create its users and their groups.
var samlDemo = demoOrganization{"bletchley", "Bletchley", "bletchley.example", []person{
	{"joan", "Joan Elisabeth", []string{"Cryptanalysis", "Engineering"}}, {"tommy", "Tommy Harold", []string{"Engineering"}},
}}

// samlEntityID contains no port, so that users keep their links if the base port changes.
const samlEntityID = "urn:domicile:dev:idp"

func (o *Options) samlAddr() string        { return region.LoopbackAddress(o.BasePort + 201) }
func (o *Options) samlURL() string         { return "http://" + o.samlAddr() }
func (o *Options) samlMetadataURL() string { return o.samlURL() + samltest.PathMetadata }

// startSAMLProvider starts the SAML side of the demo identity provider.
func (in *installation) startSAMLProvider() error {
	key, err := loadOrCreateSAMLKey(filepath.Join(in.Dir, "idp-saml-key.pem"))
	if err != nil {
		return fmt.Errorf("cannot load the key of the demo SAML provider: %w", err)
	}
	listener, err := net.Listen("tcp", in.samlAddr())
	if err != nil {
		return fmt.Errorf("cannot start the demo SAML provider: %w", err)
	}
	provider := samltest.NewProvider(samlEntityID)
	provider.Change(func(s *samltest.Settings) { s.URL, s.Keys = in.samlURL(), []*samltest.Key{key} })
	in.manifest.SAML.MetadataURL = in.samlMetadataURL()
	in.serve(listener, samltest.LoginPage{Provider: provider, Accounts: in.listSAMLAccounts})
	return nil
}

// loadOrCreateSAMLKey keeps the key between runs, because a connection that was set up from a file cannot learn a new one.
func loadOrCreateSAMLKey(path string) (*samltest.Key, error) {
	raw, err := os.ReadFile(path)
	key := seal.NewSecret(string(raw))
	if errors.Is(err, os.ErrNotExist) {
		if key, err = saml.NewKey("Demo identity provider", time.Now()); err == nil {
			err = os.WriteFile(path, []byte(key.Reveal()), 0o600)
		}
	}
	if err != nil {
		return nil, err
	}
	signer, _ := seal.ParseSigningKey(key)
	private, isRSA := signer.(*rsa.PrivateKey)
	certificate, err := saml.CertificateOf(key)
	if !isRSA || err != nil {
		return nil, fmt.Errorf("%s is damaged; delete it to get a new key", path)
	}
	return &samltest.Key{Private: private, Certificate: []byte(certificate)}, nil
}

// listSAMLAccounts includes the accounts of the OpenID provider, so that any organization can be switched to SAML.
func (in *installation) listSAMLAccounts() (accounts []samltest.Account) {
	for _, p := range samlDemo.people {
		accounts = append(accounts, samltest.Account{Email: samlDemo.email(p), Name: p.name, Groups: p.groups})
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, user := range in.manifest.IdP.Users {
		accounts = append(accounts, samltest.Account{Email: user.Email})
	}
	return accounts
}

// seedSAML creates whatever the first region lacks of the SAML organization.
func (in *installation) seedSAML(ctx context.Context) (*SAMLOrganizationManifest, error) {
	admin := client{in.adminClient(0)}
	id, err := findOrganization(ctx, admin, samlDemo)
	if id == "" && err == nil {
		id, err = createOrganization(ctx, admin, samlDemo, "off")
	}
	if err != nil {
		return nil, err
	}
	connection, err := in.connectSAMLProvider(ctx, admin, "/organizations/"+id+"/connections")
	if err != nil {
		return nil, err
	}
	o := &SAMLOrganizationManifest{
		Region: in.layouts[0].id, ID: id, Slug: samlDemo.slug, Name: samlDemo.name, Connection: connection,
	}
	for _, p := range samlDemo.people {
		o.Users = append(o.Users, samlDemo.email(p))
	}
	return o, nil
}

// connectSAMLProvider returns the ID of the connection to the demo provider. An existing connection keeps its settings, unless
// the provider's port has changed.
func (in *installation) connectSAMLProvider(ctx context.Context, admin client, path string) (id string, err error) {
	var existing api.Connections
	if err := admin.do(ctx, http.MethodGet, path, nil, &existing); err != nil {
		return "", err
	}
	fields := map[string]any{
		"just_in_time": true, "saml": map[string]any{"metadata_url": in.samlMetadataURL()},
		"groups": map[string]any{"claim": samltest.GroupsAttribute},
	}
	if len(existing.Connections) == 0 {
		return createFirstConnection(ctx, admin, path, fields)
	}
	i := slices.IndexFunc(existing.Connections, func(c api.Connection) bool { return c.SAML != nil && c.SAML.EntityID == samlEntityID })
	if i < 0 {
		return existing.Connections[0].ID, nil // The developer has switched the organization to another provider.
	}
	c := &existing.Connections[i]
	if c.SAML.SSOURL != in.samlURL()+samltest.PathSSO {
		err = admin.do(ctx, http.MethodPut, path+"/"+c.ID, fields, nil)
	}
	return c.ID, err
}
