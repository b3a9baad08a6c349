package api_test

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/wire"
	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/test/product/regiontest"
)

// followerLedger returns each result as a follower receives it, with only the fields that are encoded.
type followerLedger struct{ *fsmtest.Ledger }

func (l followerLedger) Propose(ctx context.Context, c command.Command) (command.Result, error) {
	result, err := l.Ledger.Propose(ctx, c)
	w := wire.NewWriter(nil)
	result.Encode(w)
	result = command.DecodeResult(wire.NewReader(string(w.Bytes())))
	return result, cmp.Or(result.Err(), err)
}

func newFollowerEnv(t *testing.T) *regiontest.AdminEnv {
	env := &regiontest.AdminEnv{Env: regiontest.NewEnv(t, true)}
	env.Parts.Ledger = followerLedger{env.Ledger}
	env.ReplaceNodes(1)
	return env
}

func creation(path, body string) regiontest.AdminRequest {
	return regiontest.AdminRequest{Method: "POST", Path: path, Body: body}
}

func conflictWith(code string, org directory.OrganizationID, id string) api.Conflict {
	return api.Conflict{Code: code, ExistingID: id, ExistingOrganization: string(org)}
}

func wantConflict(t *testing.T, got regiontest.Reply, field string, want api.Conflict) {
	t.Helper()
	var p api.Problem
	if err := json.Unmarshal([]byte(got.Body), &p); err != nil {
		t.Fatal(err)
	}
	if p.Type != "urn:domicile:problem:conflict" || p.Field != field || p.Conflict != want {
		t.Errorf("got %d %s\nwant the field %q and %+v", got.Status, got.Body, field, want)
	}
}

// beforeNextWrite calls f after the next request has passed its node's checks, but before the ledger applies it.
func beforeNextWrite(env *regiontest.AdminEnv, f func()) {
	env.Ledger.SetBeforeApplyHook(func(command.Command) error {
		env.Ledger.SetBeforeApplyHook(nil)
		f()
		return nil
	})
}

func TestConflict_namesTheFirstOfTwoCreations(t *testing.T) {
	issuer := admintest.NewIssuer(t).URL
	client := func(id string) string {
		return `"issuer":"` + issuer + `","client_secret":"hush","client_id":"` + id + `"`
	}
	for _, c := range []struct{ code, field, path, first, second string }{
		{"slug_taken", "slug", "", `"slug":"a","name":"A"`, ""},
		{
			"organization_reference_id_taken", "reference_id", "",
			`"slug":"a","name":"A","reference_id":"17"`, `"slug":"b","name":"B","reference_id":"17"`,
		},
		{
			"domain_taken", "domains", "",
			`"slug":"a","name":"A","domains":["z.example"]`, `"slug":"b","name":"B","domains":["b.example","Z.example."]`,
		},
		{"email_taken", "userName", "/users", `"email":"pat@x.example"`, `"email":"Pat <PAT@x.example>"`},
		{
			"user_reference_id_taken", "reference_id", "/users",
			`"email":"pat@x.example","reference_id":"1"`, `"email":"sam@x.example","reference_id":"1"`,
		},
		{"team_name_taken", "name", "/teams", `"name":"Sales"`, `"name":" SALES"`},
		{
			"client_taken", "client_id", "/connections",
			client("a"), strings.Replace(client("a"), issuer, issuer+"/.well-known/openid-configuration", 1),
		},
		{"connection_name_taken", "name", "/connections", client("a") + `,"name":"Staff"`, client("b") + `,"name":"Staff"`},
		{
			"connection_domain_taken", "domains", "/connections",
			client("a") + `,"domains":["acme.example"]`, client("b") + `,"domains":["acme.example"]`,
		},
		{"request_in_progress", "connection", "/connection-requests", `"connection":"CONNECTION","just_in_time":true`, ""},
	} {
		t.Run(c.code, func(t *testing.T) {
			env := newFollowerEnv(t)
			f := env.NewOrgFixture("acme")
			request := func(fields string) regiontest.AdminRequest {
				body := "{" + strings.ReplaceAll(fields, "CONNECTION", f.Params["connection"]) + "}"
				if c.path == "" {
					return creation(regiontest.OrganizationsPath, body)
				}
				return creation(f.Path+c.path, body)
			}
			winner := make(chan string, 1)
			beforeNextWrite(env, func() { winner <- env.MustDo(http.StatusCreated, request(c.first))["id"].(string) })
			second := request(cmp.Or(c.second, c.first))
			concurrent := env.Do(second)
			if len(winner) == 0 {
				t.Fatalf("the request did not reach the ledger: %s", concurrent.Body)
			}
			want := conflictWith(c.code, f.ID, <-winner)
			if c.path == "" {
				want.ExistingOrganization = want.ExistingID
			}
			wantConflict(t, concurrent, c.field, want)
			wantConflict(t, env.Do(second), c.field, want)
		})
	}
}

func TestConflict_namesOnlyWhatTheCallerMayRead(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	acme, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	const rights = `"rights":["domains:write","sign-in:write","organizations:read"]`
	ownKey := env.MustDo(http.StatusCreated, creation(acme.Path+"/keys", `{"name":"x",`+rights+`}`))["key"].(string)
	link := env.MustDo(http.StatusCreated, creation(acme.Path+"/setup-links", `{"steps":["domains","sign-in"]}`))
	client := func(f *regiontest.OrgFixture) string {
		c, _ := f.ReadView().Connection(directory.ConnectionID(f.Params["connection"]))
		return `"issuer":"` + c.Issuer + `","client_id":"` + c.ClientID + `","client_secret":"hush"`
	}
	for name, c := range map[string]struct {
		token, session, linkCookie       string
		seesOrganization, seesConnection bool
	}{
		"operator":                    {seesOrganization: true, seesConnection: true},
		"region key":                  {token: env.CreateAPIKeyAuthHeader(rights), seesOrganization: true, seesConnection: true},
		"key without read permission": {token: env.CreateAPIKeyAuthHeader(`"rights":["domains:write","sign-in:write"]`), seesConnection: true},
		"limited key":                 {token: env.CreateAPIKeyAuthHeader(rights + `,"organizations":["` + string(acme.ID) + `"]`)},
		"organization's key":          {token: "Bearer " + ownKey},
		"owner":                       {session: acme.Owner},
		"break-glass account":         {session: acme.BreakGlass},
		"setup link":                  {linkCookie: env.FollowLink("GET", regiontest.LinkPath(t, link), "/console/acme/setup")},
	} {
		t.Run(name, func(t *testing.T) {
			send := func(path, body string) regiontest.Reply {
				r := creation(acme.Path+path, body)
				r.Token, r.Session, r.LinkCookie, r.Site = c.token, c.session, c.linkCookie, "same-origin"
				got := env.Do(r)
				reveals := strings.Contains(got.Body, string(other.ID)) || strings.Contains(got.Body, other.Params["connection"])
				if reveals && !c.seesConnection {
					t.Errorf("the response reveals the other organization: %s", got.Body)
				}
				return got
			}
			domain, connection := api.Conflict{Code: "domain_taken"}, api.Conflict{Code: "client_taken"}
			if c.seesOrganization {
				domain = conflictWith(domain.Code, other.ID, string(other.ID))
			}
			if c.seesConnection {
				connection = conflictWith(connection.Code, other.ID, other.Params["connection"])
			}
			wantConflict(t, send("/domains", `{"name":"other.example"}`), "name", domain)
			wantConflict(t, send("/connection-requests", `{`+client(other)+`}`), "client_id", connection)
			wantConflict(t, send("/connection-requests", `{`+client(other)+`,"domains":["other.example"]}`), "domains", domain)
			var p api.Problem
			got := send("/connection-requests", `{`+client(other)+`,"domains":["co.uk","other.example"]}`)
			if json.Unmarshal([]byte(got.Body), &p) != nil || len(p.OtherErrors) != 1 || p.OtherErrors[0].Conflict != domain {
				t.Errorf("got %s, want also %+v", got.Body, domain)
			}
			wantConflict(t, send("/connection-requests", `{`+client(acme)+`}`), "client_id",
				conflictWith("client_taken", acme.ID, acme.Params["connection"]))
		})
	}
}

func TestConflict_keepsItsCodeIfTheResourceIsDeletedMeanwhile(t *testing.T) {
	env := newFollowerEnv(t)
	f := env.NewOrgFixture("acme")
	env.Ledger.SetAfterApplyHook(func(command.Command) error {
		env.Ledger.SetAfterApplyHook(nil)
		f.Propose(&command.DeleteTeam{ID: directory.TeamID(f.Params["team"])})
		return nil
	})
	wantConflict(t, env.Do(creation(f.Path+"/teams", `{"name":"Payments"}`)), "name", api.Conflict{Code: "team_name_taken"})
}

func TestConflict_asksForARetryRatherThanOmitItsCode(t *testing.T) {
	env := newFollowerEnv(t)
	f := env.NewOrgFixture("acme")
	env.Ledger.SetAfterApplyHook(func(command.Command) error {
		env.Ledger.SetUnavailable(true)
		return nil
	})
	env.MustDo(http.StatusServiceUnavailable, creation(f.Path+"/teams", `{"name":"Payments"}`))
}

func TestConflict_withTheRootUser(t *testing.T) {
	env := newFollowerEnv(t)
	o := env.AddSAMLOrg("acme")
	invite := creation(o.Path+"/users", `{"email":"root@acme.example"}`)
	wantConflict(t, env.Do(invite), "email", api.Conflict{Code: "email_reserved"})
	env.OpenLocalSession(o.ID, "root@acme.example", "")
	root, _ := o.State().RootUser()
	wantConflict(t, env.Do(invite), "email", conflictWith("email_reserved", o.ID, string(root.ID)))
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: o.Path + "/users/" + string(root.ID)})
}

func TestConflict_withProvisionedData(t *testing.T) {
	env := newFollowerEnv(t)
	f := env.NewOrgFixture("acme")
	user := f.ProvisionUser("bo@acme.example")
	invite := creation(f.Path+"/users", `{"email":"bo@acme.example"}`)
	wantConflict(t, env.Do(invite), "userName", conflictWith("email_taken", f.ID, user))
	f.MustSendSCIM("PUT", "/Users/"+user,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"bo@acme.example","active":false}`)
	wantConflict(t, env.Do(invite), "confirm", conflictWith("user_deprovisioned", f.ID, user))
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: "/scim/v2/" + string(f.ID) + "/Users/" + user, Token: f.Params["bearer"],
	})
	wantConflict(t, env.Do(invite), "confirm", conflictWith("user_deprovisioned", f.ID, user))

	preview := env.MustDo(http.StatusOK, creation(f.Path+"/access/preview", `{"mode":"auto"}`))["preview"].(string)
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/access", Body: `{"mode":"auto","preview":"` + preview + `"}`,
	})
	f.MustSendSCIM("POST", "/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Admins"}`)
	teams := regiontest.FetchJSON[api.Teams](env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/teams"}).Teams
	wantConflict(t, env.Do(creation(f.Path+"/teams", `{"name":"admins"}`)), "name", conflictWith("team_name_taken", f.ID, teams[0].ID))
}

func TestConflict_betweenSAMLConnections(t *testing.T) {
	env := newFollowerEnv(t)
	o := env.AddSAMLOrg("acme")
	create := creation(o.Path+"/connections", `{"saml":{"metadata_url":"`+o.IdP.Settings().URL+samltest.PathMetadata+`"}}`)
	beforeNextWrite(env, func() { env.MustDo(http.StatusCreated, create) })
	got := env.Do(create)
	var first string
	for c := range o.State().Connections() {
		first = string(c.ID)
	}
	wantConflict(t, got, "id", conflictWith("connection_id_taken", o.ID, first))

	second := env.MustDo(http.StatusCreated, create)["id"].(string)
	const values = `{"entity_id":"urn:old"}`
	env.MustDo(http.StatusOK, legacyUpdate(o.Path, first, values))
	wantConflict(t, env.Do(legacyUpdate(o.Path, second, values)), "", conflictWith("legacy_entity_id_taken", o.ID, first))
}

func legacyUpdate(organizationPath, connection, body string) regiontest.AdminRequest {
	return regiontest.AdminRequest{Method: "PUT", Path: organizationPath + "/connections/" + connection + "/legacy", Body: body}
}

func TestConflict_betweenOpenIDConnections(t *testing.T) {
	env := newFollowerEnv(t)
	f := env.NewOrgFixture("acme")
	client := `"issuer":"` + admintest.NewIssuer(t).URL + `","client_id":"a","client_secret":"hush"`
	wantConflict(t, env.Do(creation(f.Path+"/connections", `{`+client+`,"shared_redirect":true}`)), "trust_shared_callback",
		api.Conflict{Code: "shared_callback_untrusted"})

	request := f.Path + "/connection-requests/" + f.CreateResource("/connection-requests", `{`+client+`}`)
	version, _ := json.Marshal(env.MustDo(http.StatusOK, creation(request+"/submit", `{}`))["version"])
	env.MustDo(http.StatusOK, creation(request+"/approve", `{"version":`+string(version)+`}`))
	winner := make(chan string, 1)
	beforeNextWrite(env, func() { winner <- f.CreateResource("/connections", `{`+client+`}`) })
	got := env.Do(creation(request+"/activate", `{}`))
	if len(winner) == 0 {
		t.Fatalf("the activation did not reach the ledger: %s", got.Body)
	}
	second := <-winner
	wantConflict(t, got, "client_id", conflictWith("client_taken", f.ID, second))

	values := `{"redirect_uri":"https://` + env.ServerURL().Host + `/old"}`
	env.MustDo(http.StatusOK, legacyUpdate(f.Path, second, values))
	wantConflict(t, env.Do(legacyUpdate(f.Path, f.Params["connection"], values)), "",
		conflictWith("legacy_redirect_uri_taken", f.ID, second))

	beforeNextWrite(env, func() { f.Propose(&command.DeleteConnection{ID: directory.ConnectionID(second)}) })
	wantConflict(t, env.Do(creation(f.Path+"/connection-requests", `{"connection":"`+second+`","just_in_time":true}`)), "connection",
		api.Conflict{Code: "connection_changed"})
}

func TestConflict_whenAnOrganizationGetsAnotherDomain(t *testing.T) {
	env := newFollowerEnv(t)
	acme, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	got := env.Do(regiontest.AdminRequest{Method: "PATCH", Path: acme.Path, Body: `{"domains":["acme.example","other.example"]}`})
	wantConflict(t, got, "domains", conflictWith("domain_taken", other.ID, string(other.ID)))
}

func TestConflict_whenASubdomainIsBelowAnotherOrganizationsDomain(t *testing.T) {
	env := newFollowerEnv(t)
	acme, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: other.Path, Body: `{"domains":["other.example","labs.acme.example"]}`})
	got := env.Do(creation(acme.Path+"/domains/acme.example/subdomains", `{"names":["uk.acme.example","a.labs.acme.example"]}`))
	wantConflict(t, got, "names", conflictWith("domain_taken", other.ID, string(other.ID)))
}
