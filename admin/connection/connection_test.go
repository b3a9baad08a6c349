package connection_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// decryptSecrets decrypts a connection's newest and previous client secrets. It also verifies that they were sealed with
// the expected context.
func (h *harness) decryptSecrets(t *testing.T, org, id string) (plain [2]string) {
	t.Helper()
	c := h.StoredConnection(t, org, id)
	for i, sealed := range []seal.Sealed{c.ClientSecret, c.PreviousSecret} {
		if len(sealed) == 0 {
			continue
		}
		secret, err := h.Keyring.Open(seal.Scope{
			Region: "us", Cluster: "cluster-1", Organization: org, Row: id, Field: "client_secret",
		}, sealed)
		if err != nil {
			t.Fatal(err)
		}
		plain[i] = secret.Reveal()
	}
	return plain
}

func (h *harness) wantSecrets(t *testing.T, org, id, newest, previous string) {
	t.Helper()
	if got := h.decryptSecrets(t, org, id); got != [2]string{newest, previous} {
		t.Fatalf("the client secrets are %q", got)
	}
}

func TestConnection_lifecycle(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	created := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(issuer))
	if created.Discovery.TokenEndpoint != issuer.URL+"/token" || created.AuthMethod != "client_secret_basic" ||
		created.Created.Unix() == 0 || !created.Enabled {
		t.Fatalf("created %+v with %+v", created, created.Discovery)
	}
	h.wantSecrets(t, org, created.ID, "hush", "")

	update := apitest.NewConnection(issuer)
	update.ClientSecret, update.Enabled, update.AuthMethod = "", new(false), "client_secret_post"
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, created.ID), update)
	got := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, created.ID))
	if got.Enabled || got.AuthMethod != "client_secret_post" || got.Created != created.Created {
		t.Fatalf("after the update: %+v", got)
	}
	h.wantSecrets(t, org, created.ID, "hush", "")

	if all := apitest.Run(t, h, api.Do.ListConnections, apitest.AsOperator(org)).Connections; len(all) != 1 {
		t.Fatalf("listed %v", all)
	}
	apitest.Run(t, h, api.Do.DeleteConnection, apitest.AsOperator(org, created.ID))
	apitest.WantRejected(t, h, api.Do.DeleteConnection, apitest.AsOperator(org, created.ID), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.GetConnection, apitest.AsOperator(org, created.ID), directory.KindNotFound, "")
}

func TestAttack44_preventsSecretReuseInConnection(t *testing.T) {
	h := newHarness(t)
	issuer := admintest.NewIssuer(t)
	other := admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	created := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(issuer))
	for name, change := range map[string]func(*api.NewConnection){
		"another issuer":    func(f *api.NewConnection) { f.Issuer = other.URL },
		"another client id": func(f *api.NewConnection) { f.ClientID = "other" },
	} {
		t.Run(name, func(t *testing.T) {
			f := apitest.NewConnection(issuer)
			f.ClientSecret = ""
			change(&f)
			apitest.WantRejected(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, created.ID),
				directory.KindInvalid, "client_secret", f)
			f.ClientSecret = "new"
			apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, created.ID), f)
			h.wantSecrets(t, org, created.ID, "new", "")
		})
	}
}

// Two enabled connections cannot share a domain, and a connection keeps its domains when its secret is rotated.
func TestPutConnection_rejectsDuplicateDomain(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	in := apitest.NewConnection(issuer)
	in.Domains = []string{" Acme.Example", "acme.test"}
	first := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), in)
	if !slices.Equal(first.Domains, []string{"acme.example", "acme.test"}) {
		t.Fatalf("put %+v", first)
	}
	apitest.Run(t, h, api.Do.RotateSecret, apitest.AsOperator(org, first.ID), api.NewSecret{Secret: "newer"})
	if got := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, first.ID)); len(got.Domains) != 2 {
		t.Fatalf("rotated %+v", got)
	}
	in.ClientID, in.Domains = "second", []string{"acme.test"}
	apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindConflict, "domains", in)
	in.Enabled = new(false)
	second := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), in)
	in.Enabled = new(true)
	apitest.WantRejected(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, second.ID), directory.KindConflict,
		"domains", in)
}

func TestPutConnection_rejectsInvalidInput(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	other := h.CreateOrganization(t, "other")
	created := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(issuer))
	requests := issuer.RequestCount()
	for name, test := range map[string]struct {
		change func(*api.NewConnection)
		field  string
	}{
		"issuer missing":    {func(f *api.NewConnection) { f.Issuer = "" }, "issuer"},
		"issuer with query": {func(f *api.NewConnection) { f.Issuer += "?x=1" }, "issuer"},
		"issuer a file":     {func(f *api.NewConnection) { f.Issuer = "file:///issuer" }, "issuer"},
		"issuer long":       {func(f *api.NewConnection) { f.Issuer += "/" + strings.Repeat("a", 600) }, "issuer"},
		"client id missing": {func(f *api.NewConnection) { f.ClientID = "" }, "client_id"},
		"client id control": {func(f *api.NewConnection) { f.ClientID = "a\r\nb" }, "client_id"},
		"secret long": {
			func(f *api.NewConnection) { f.ClientSecret = api.Secret(strings.Repeat("x", 2049)) }, "client_secret",
		},
		"secret control":  {func(f *api.NewConnection) { f.ClientSecret = "a\nb" }, "client_secret"},
		"auth method":     {func(f *api.NewConnection) { f.AuthMethod = "none" }, "auth_method"},
		"scope":           {func(f *api.NewConnection) { f.Scopes = []string{"a b"} }, "scopes"},
		"scope not ASCII": {func(f *api.NewConnection) { f.Scopes = []string{"ä"} }, "scopes"},
		"scopes many":     {func(f *api.NewConnection) { f.Scopes = make([]string, 21) }, "scopes"},
		"domain":          {func(f *api.NewConnection) { f.Domains = []string{"nodots"} }, "domains"},
		"domain twice":    {func(f *api.NewConnection) { f.Domains = []string{"a.example", "A.example"} }, "domains"},
	} {
		t.Run(name, func(t *testing.T) {
			f := apitest.NewConnection(issuer)
			test.change(&f)
			apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindInvalid, test.field, f)
		})
	}
	apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator("nobody"), directory.KindNotFound, "",
		apitest.NewConnection(issuer))
	apitest.WantRejected(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, "nothing"), directory.KindNotFound, "",
		apitest.NewConnection(issuer))
	apitest.WantRejected(t, h, api.Do.ReplaceConnection, apitest.AsOperator(other, created.ID), directory.KindNotFound,
		"", apitest.NewConnection(issuer))
	if issuer.RequestCount() != requests {
		t.Fatal("the issuer was contacted for a request that could have been rejected locally")
	}
	apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(other), directory.KindConflict, "client_id",
		apitest.NewConnection(issuer))
	bare := apitest.NewConnection(issuer)
	bare.ClientSecret = ""
	apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindInvalid, "client_secret", bare)
}

func TestPutConnection_validatesDiscoveryDocument(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	// forbiddenURL returns the issuer's URL with its host replaced by a local IP address that nodes are not allowed to
	// call.
	forbiddenURL := func(i *admintest.Issuer) string { return strings.Replace(i.URL, "127.0.0.1", "0.0.0.0", 1) }
	for name, test := range map[string]struct {
		modify func(*admintest.Issuer)
		suffix string // appended to the issuer's URL in the request
		ok     bool
	}{
		"trailing slash in request":  {func(*admintest.Issuer) {}, "/", true},
		"trailing slash in document": {func(i *admintest.Issuer) { i.SetField("issuer", i.URL+"/") }, "", true},
		"another issuer":             {func(i *admintest.Issuer) { i.SetField("issuer", "https://evil.example") }, "", false},
		"no issuer":                  {func(i *admintest.Issuer) { i.SetField("issuer", nil) }, "", false},
		"path differs":               {func(i *admintest.Issuer) { i.SetField("issuer", i.URL+"/tenant") }, "", false},
		"not found":                  {func(*admintest.Issuer) {}, "/tenant", false},
		"issuer not a string":        {func(i *admintest.Issuer) { i.SetField("issuer", 5) }, "", false},
		"no token endpoint":          {func(i *admintest.Issuer) { i.SetField("token_endpoint", nil) }, "", false},
		"script endpoint": {
			func(i *admintest.Issuer) { i.SetField("authorization_endpoint", "javascript:alert(1)") }, "", false,
		},
		"relative keys": {func(i *admintest.Issuer) { i.SetField("jwks_uri", "/keys") }, "", false},
		"forbidden token endpoint": {
			func(i *admintest.Issuer) { i.SetField("token_endpoint", forbiddenURL(i)+"/token") }, "", false,
		},
		"forbidden JWKS URI": {func(i *admintest.Issuer) { i.SetField("jwks_uri", forbiddenURL(i)+"/keys") }, "", false},
		"forbidden userinfo endpoint": {
			func(i *admintest.Issuer) { i.SetField("userinfo_endpoint", forbiddenURL(i)+"/me") }, "", false,
		},
		"odd userinfo": {func(i *admintest.Issuer) { i.SetField("userinfo_endpoint", "ftp://x/") }, "", false},
		"too large":    {func(i *admintest.Issuer) { i.SetField("padding", strings.Repeat("x", 70<<10)) }, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			issuer := admintest.NewIssuer(t)
			test.modify(issuer)
			f := apitest.NewConnection(issuer)
			f.Issuer += test.suffix
			if !test.ok {
				apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindInvalid, "issuer", f)
				return
			}
			if created := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org),
				f); created.Issuer != created.Discovery.Issuer {
				t.Fatalf("created %+v with %+v", created, created.Discovery)
			}
		})
	}
}

// If a list field of the discovery document contains a string, the string is treated as a list with one entry. Any
// other type causes an error that names the field.
func TestPutConnection_parsesDiscoveryLists(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	issuer.SetField("token_endpoint_auth_methods_supported", "client_secret_basic")
	created := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(issuer))
	if !slices.Equal(created.Discovery.AuthMethods, []string{"client_secret_basic"}) {
		t.Fatalf("%+v", created.Discovery)
	}
	issuer.SetField("token_endpoint_auth_methods_supported", 7)
	msg := apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindInvalid, "issuer",
		apitest.NewConnection(issuer))
	if !strings.Contains(msg, "token_endpoint_auth_methods_supported has the wrong type") {
		t.Error(msg)
	}
}

func TestAttack39_discoveryDoesNotFollowRedirects(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	server := httptest.NewServer(http.RedirectHandler(issuer.URL+"/.well-known/openid-configuration", http.StatusFound))
	t.Cleanup(server.Close)
	f := apitest.NewConnection(issuer)
	f.Issuer = server.URL
	apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(h.CreateOrganization(t, "acme")),
		directory.KindInvalid, "issuer", f)
	if issuer.RequestCount() != 0 {
		t.Fatal("the redirect was followed")
	}
}

func TestPutConnection_storesOptionalSettings(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	f := apitest.NewConnection(issuer)
	expires := time.Now().Add(90 * 24 * time.Hour).Truncate(time.Second)
	f.Issuer = "  " + issuer.URL + "/.well-known/openid-configuration "
	f.SecretExpires = &expires
	f.ResponseMode = "form_post"
	f.Prompt = "login"
	f.MaxAge = 3600
	f.ACRValues = []string{"phr"}
	f.SharedRedirect = true
	f.TrustSharedCallback = true
	f.JustInTime = true
	id := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), f).ID
	got := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, id))
	if got.Issuer != issuer.URL || !got.SecretExpires.Equal(expires) || got.ResponseMode != "form_post" ||
		got.Prompt != "login" || got.MaxAge != 3600 || !slices.Equal(got.ACRValues, []string{"phr"}) ||
		!got.SharedRedirect || !got.JustInTime {
		t.Fatalf("got %+v", got)
	}
	f.ClientSecret, f.SecretExpires = "", nil
	if updated := apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, id),
		f); !updated.SecretExpires.Equal(expires) {
		t.Fatalf("the unchanged secret now expires at %v", updated.SecretExpires)
	}
	f.AuthMethod = "private_key_jwt"
	if updated := apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, id), f); updated.SecretExpires != nil {
		t.Fatalf("after switching to private_key_jwt: %+v", updated)
	}
	h.wantSecrets(t, org, id, "", "")
	apitest.WantRejected(t, h, api.Do.RotateSecret, apitest.AsOperator(org, id), directory.KindConflict, "",
		api.NewSecret{Secret: "x"})
}

func TestRotateSecret(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	other := h.CreateOrganization(t, "other")
	id := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(issuer)).ID
	expires := time.Now().Add(time.Hour).Truncate(time.Second)
	if rotated := apitest.Run(t, h, api.Do.RotateSecret, apitest.AsOperator(org, id),
		api.NewSecret{Secret: "newer", Expires: &expires}); !rotated.Rotating || !rotated.SecretExpires.Equal(expires) {
		t.Fatalf("rotated %+v", rotated)
	}
	h.wantSecrets(t, org, id, "newer", "hush")
	update := apitest.NewConnection(issuer)
	update.ClientSecret = ""
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, id), update)
	h.wantSecrets(t, org, id, "newer", "hush")
	if repeated := apitest.Run(t, h, api.Do.RotateSecret, apitest.AsOperator(org, id),
		api.NewSecret{Secret: "newer"}); repeated.SecretExpires != nil {
		t.Fatalf("after submitting the same secret again: %+v", repeated)
	}
	h.wantSecrets(t, org, id, "newer", "hush")
	third := api.NewSecret{Secret: "third"}
	apitest.WantRejected(t, h, api.Do.RotateSecret, apitest.AsOperator(org, id), directory.KindConflict, "", third)
	third.ReplaceNewest = true
	apitest.Run(t, h, api.Do.RotateSecret, apitest.AsOperator(org, id), third)
	h.wantSecrets(t, org, id, "third", "hush")
	apitest.Run(t, h, api.Do.DropPreviousSecret, apitest.AsOperator(org, id))
	h.wantSecrets(t, org, id, "third", "")
	apitest.WantRejected(t, h, api.Do.DropPreviousSecret, apitest.AsOperator(org, id), directory.KindNotFound, "")
	past := time.Now().Add(-time.Hour)
	for name, test := range map[string]struct {
		org   string
		in    api.NewSecret
		kind  directory.Kind
		field string
	}{
		"no secret": {org, api.NewSecret{}, directory.KindInvalid, "client_secret"},
		"long": {
			org, api.NewSecret{Secret: api.Secret(strings.Repeat("x", 2049))}, directory.KindInvalid, "client_secret",
		},
		"already expired": {
			org, api.NewSecret{Secret: "x", Expires: &past}, directory.KindInvalid, "expires_at",
		},
		"connection of another organization": {other, api.NewSecret{Secret: "x"}, directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.RotateSecret, apitest.AsOperator(test.org, id), test.kind, test.field, test.in)
		})
	}
}

// Only one of several concurrent rotations succeeds. The others return an error, so no secret is silently lost.
func TestRotateSecret_onlyOneConcurrentRotationSucceeds(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	id := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), apitest.NewConnection(issuer)).ID
	var group sync.WaitGroup
	errs := make([]error, 4)
	for i := range errs {
		group.Go(func() {
			_, errs[i] = api.Run(t.Context(), h.Service, api.Do.RotateSecret, apitest.AsOperator(org, id),
				api.NewSecret{Secret: "new " + api.Secret(rune('a'+i))})
		})
	}
	group.Wait()
	succeeded := 0
	for _, err := range errs {
		switch directory.KindOf(err) {
		case 0:
			succeeded++
		case directory.KindConflict, directory.KindUnavailable:
		default:
			t.Fatal(err)
		}
	}
	if got := h.decryptSecrets(t, org, id); succeeded != 1 || !strings.HasPrefix(got[0], "new ") || got[1] != "hush" {
		t.Fatalf("%d rotations succeeded, and the secrets are %q", succeeded, got)
	}
}

func TestDiscovery_warnsAboutUnsupportedSettings(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	setDefaults := func(i *admintest.Issuer) {
		i.SetField("code_challenge_methods_supported", []string{"plain", "S256"})
		i.SetField("authorization_response_iss_parameter_supported", true)
		i.SetField("token_endpoint_auth_methods_supported", []string{"client_secret_basic", "private_key_jwt"})
	}
	for name, test := range map[string]struct {
		issuer    func(*admintest.Issuer)
		configure func(*api.NewConnection)
		want      []string
	}{
		"none": {func(*admintest.Issuer) {}, func(*api.NewConnection) {}, nil},
		"no S256": {
			func(i *admintest.Issuer) { i.SetField("code_challenge_methods_supported", nil) }, func(*api.NewConnection) {},
			[]string{"no_s256"},
		},
		"shared, iss": {func(*admintest.Issuer) {}, func(f *api.NewConnection) { f.SharedRedirect = true }, nil},
		"shared, no iss": {
			func(i *admintest.Issuer) { i.SetField("authorization_response_iss_parameter_supported", nil) },
			func(f *api.NewConnection) { f.SharedRedirect, f.TrustSharedCallback = true, true },
			[]string{"shared_redirect_without_iss"},
		},
		"post": {
			func(*admintest.Issuer) {}, func(f *api.NewConnection) { f.AuthMethod = "client_secret_post" },
			[]string{"auth_method_not_offered"},
		},
		"methods omitted": {
			func(i *admintest.Issuer) { i.SetField("token_endpoint_auth_methods_supported", nil) },
			func(*api.NewConnection) {}, nil,
		},
		"form_post": {
			func(*admintest.Issuer) {}, func(f *api.NewConnection) { f.ResponseMode = "form_post" },
			[]string{"form_post_not_offered"},
		},
		"HS256 only": {
			func(i *admintest.Issuer) {
				i.SetField("id_token_signing_alg_values_supported", []string{"HS256", "none"})
			},
			func(*api.NewConnection) {}, []string{"no_known_algorithm"},
		},
		"lists too long": {func(i *admintest.Issuer) {
			i.SetField("response_modes_supported", slices.Repeat([]string{strings.Repeat("x", 400)}, 99))
		}, func(*api.NewConnection) {}, nil},
		"everything else": {func(i *admintest.Issuer) {
			i.SetField("backchannel_logout_supported", true)
			i.SetField("end_session_endpoint", i.URL+"/out")
		}, func(*api.NewConnection) {}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			issuer := admintest.NewIssuer(t)
			setDefaults(issuer)
			test.issuer(issuer)
			f := apitest.NewConnection(issuer)
			test.configure(&f)
			discovery := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), f).Discovery
			var codes []string
			for _, warning := range discovery.Warnings {
				codes = append(codes, warning.Code)
				if warning.Detail == "" {
					t.Errorf("warning %s has no detail", warning.Code)
				}
			}
			if !slices.Equal(codes, test.want) {
				t.Fatalf("got warnings %v, want %v", codes, test.want)
			}
			for _, mode := range discovery.ResponseModes {
				if len(mode) > 110 || len(discovery.ResponseModes) > 50 {
					t.Fatal("the list from the identity provider was not truncated")
				}
			}
		})
	}
}

// White space around a pasted client ID or secret is trimmed, because it would make every sign-in fail.
func TestPutConnection_trimsClientIDAndSecret(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	in := apitest.NewConnection(issuer)
	in.ClientID, in.ClientSecret = " domicile\t", "\ufeffhush \u200b\r\n"
	created := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), in)
	if created.ClientID != "domicile" {
		t.Fatalf("%+v", created)
	}
	apitest.Run(t, h, api.Do.RotateSecret, apitest.AsOperator(org, created.ID), api.NewSecret{Secret: " new er "})
	h.wantSecrets(t, org, created.ID, "new er", "hush")
	apitest.WantRejected(t, h, api.Do.RotateSecret, apitest.AsOperator(org, created.ID), directory.KindInvalid,
		"client_secret", api.NewSecret{Secret: " \n"})
}
