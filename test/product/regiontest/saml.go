package regiontest

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// SAMLOrg is an organization with the domain SLUG.example and a SAML connection to its own identity provider.
type SAMLOrg struct {
	*AdminEnv
	ID         directory.OrganizationID
	Slug, Path string
	IdP        *samltest.Provider
	Connection api.Connection
}

// NewSAMLOrg returns the organization "acme" in a new region with two nodes. The settings are merged into the request that
// configures the connection, which otherwise uses a metadata URL and creates users just in time.
func NewSAMLOrg(t *testing.T, settings string) *SAMLOrg {
	t.Helper()
	o := (&AdminEnv{NewEnv(t, false)}).AddSAMLOrg("acme")
	o.SeedConnection()
	o.Connect(settings)
	return o
}

// AddSAMLOrg creates an organization and its identity provider, but no connection. The identity provider signs in ada.
func (env *AdminEnv) AddSAMLOrg(slug string) *SAMLOrg {
	env.T.Helper()
	created := env.MustDo(http.StatusCreated, AdminRequest{
		Method: "POST", Path: OrganizationsPath,
		Body: `{"slug":"` + slug + `","name":"x","scim":"active","domains":["` + slug + `.example"],` +
			`"root":{"email":"root@` + slug + `.example"}}`,
	})
	id := created["id"].(string)
	o := &SAMLOrg{
		AdminEnv: env, ID: directory.OrganizationID(id), Slug: slug, Path: OrganizationsPath + "/" + id,
		IdP: samltest.NewProvider("https://idp." + slug + ".example/saml"),
	}
	server := httptest.NewUnstartedServer(o.IdP)
	if server.TLS = env.TLS; env.TLS != nil {
		server.StartTLS()
	} else {
		server.Start()
	}
	env.T.Cleanup(server.Close)
	o.IdP.Change(func(s *samltest.Settings) { s.URL, s.Now = server.URL, env.Ledger.Clock.Now })
	o.Respond(func(*samltest.Response) {})
	return o
}

// sharedSAMLKey returns the key that SeedConnection gives to every connection.
var sharedSAMLKey = sync.OnceValues(func() (seal.Secret, error) { return saml.NewKey("Domicile", time.Now()) })

// SeedConnection stores a SAML connection directly in the ledger, with a key that all tests share. Connect then keeps that key.
// Otherwise it generates an RSA key, which takes longer than most tests. Seed at most one connection in a region, so that
// connections have different keys.
func (o *SAMLOrg) SeedConnection() {
	o.T.Helper()
	key, err := sharedSAMLKey()
	if err != nil {
		o.T.Fatal(err)
	}
	o.Connection.ID = cmp.Or(o.Connection.ID, seal.NewID())
	id, idp := directory.ConnectionID(o.Connection.ID), o.IdP.Settings()
	sealed, err := o.Parts.Keyring.Seal(oidc.ClientSecretScope(Identity, o.ID, id), key)
	if err != nil {
		o.T.Fatal(err)
	}
	var version uint64
	if old, ok := o.Ledger.FSM.View().Connection(id); ok {
		version = old.Version
	}
	o.Ledger.MustApply(o.ID, &command.PutConnection{
		ID: id, ExpectVersion: version, Issuer: idp.EntityID, ClientID: id.SAMLClientID(), ClientSecret: sealed, Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthSAML, SAML: directory.SAMLSettings{
			SSOURL: idp.URL + samltest.PathSSO, Certificates: []string{string(idp.Keys[0].Certificate)},
		}},
	})
}

// Connect creates the organization's connection, or replaces it if it exists.
func (o *SAMLOrg) Connect(settings string) {
	o.T.Helper()
	patch := api.Patch[map[string]any]{}
	if err := json.Unmarshal([]byte("{"+settings+"}"), &patch); err != nil {
		o.T.Fatal(err)
	}
	in, _ := patch.Apply(map[string]any{
		"just_in_time": true, "saml": map[string]any{"metadata_url": o.IdP.Settings().URL + samltest.PathMetadata},
	})
	body, _ := json.Marshal(in)
	method, path := "POST", "/connections"
	if o.Connection.ID != "" {
		method, path = "PUT", path+"/"+o.Connection.ID
	}
	o.Connection = api.Connection{}
	o.Call(method, path, string(body), &o.Connection)
}

// Call sends an operator's request about the organization, which must succeed. It decodes the response into out, if not nil.
func (o *SAMLOrg) Call(method, path, body string, out any) {
	o.T.Helper()
	got := o.Do(AdminRequest{Method: method, Path: o.Path + path, Body: body})
	if got.Status/100 != 2 {
		o.T.Fatalf("%s %s: %d\n%s", method, path, got.Status, got.Body)
	}
	if out != nil {
		if err := json.Unmarshal([]byte(got.Body), out); err != nil {
			o.T.Fatal(err)
		}
	}
}

// Respond makes the identity provider change each valid response for ada with the given function.
func (o *SAMLOrg) Respond(change func(*samltest.Response)) {
	o.IdP.Change(func(s *samltest.Settings) {
		s.Respond = func(_ samltest.Request, r *samltest.Response) {
			r.NameID, r.NameIDFormat = "ada@"+o.Slug+".example", samltest.FormatEmail
			change(r)
		}
	})
}

// Follow opens a URL, follows all redirects and automatic forms, and returns the last page.
func (o *SAMLOrg) Follow(b *oidctest.Browser, start string) Reply {
	o.T.Helper()
	resp, visited, err := b.SignIn(o.T.Context(), start, "", "")
	if err != nil {
		o.T.Fatalf("%v after %q", err, visited)
	}
	body, _ := io.ReadAll(resp.Body)
	return Reply{resp.StatusCode, resp.Header, string(body)}
}

// TrySignIn signs in with a new browser, and returns the sign-in log's newest row.
func (o *SAMLOrg) TrySignIn() api.SignInRow {
	o.T.Helper()
	o.FlushRefusals() // an earlier refusal would otherwise be written last
	o.Follow(o.NewBrowser(), o.Connection.InitiateURI)
	return o.LastSignIn()
}

// MustSignIn signs in with a new browser, and returns the user's ID.
func (o *SAMLOrg) MustSignIn() string {
	o.T.Helper()
	row := o.TrySignIn()
	if row.Session == "" {
		o.T.Fatalf("the sign-in was refused: %+v", row)
	}
	return row.User
}

// FlushRefusals writes the refusals that the nodes have queued to the sign-in log.
func (o *SAMLOrg) FlushRefusals() {
	for _, n := range o.Nodes {
		n.Services().SignIn.Flush(o.T.Context())
	}
}

// LastSignIn returns the sign-in log's newest row.
func (o *SAMLOrg) LastSignIn() api.SignInRow {
	o.T.Helper()
	o.FlushRefusals()
	var log api.SignInLog
	if o.Call("GET", "/sign-ins", "", &log); len(log.Rows) == 0 {
		o.T.Fatal("the sign-in log is empty")
	}
	return log.Rows[0]
}

// State checks the ledger's consistency, and returns the organization's current state.
func (o *SAMLOrg) State() *state.Organization {
	view, _ := o.Ledger.View(o.T.Context(), state.Confirmed())
	if err := view.Check(); err != nil {
		o.T.Fatal(err)
	}
	found, _ := view.Organization(o.ID)
	return found
}
