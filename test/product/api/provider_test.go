package api_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

func recordOfferedAlgorithm(f *regiontest.OrgFixture, algorithm string) {
	f.Env.T.Helper()
	f.Propose(&command.OfferAlgorithm{Connection: directory.ConnectionID(f.Params["connection"]), Algorithm: algorithm})
}

func TestConnection_pinsSigningAlgorithm(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	path := f.Path + "/connections/" + f.Params["connection"]
	pin := func(session, algorithm string) regiontest.AdminRequest {
		return regiontest.AdminRequest{
			Method: "POST", Path: path + "/algorithm", Session: session, Body: fmt.Sprintf(`{"algorithm":%q}`, algorithm),
		}
	}
	checkAlgorithm := func(got map[string]any, algorithm, offered string) {
		t.Helper()
		if got["algorithm"] != algorithm || got["algorithm_offered"] != offered {
			t.Errorf("algorithm %v, offered %v; want %q, %q", got["algorithm"], got["algorithm_offered"], algorithm, offered)
		}
	}
	checkAlgorithm(env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path}), "", "")
	env.WantProblem(pin(f.Owner, "RS256"), http.StatusConflict, "algorithm")
	f.SignInWithAlgorithm("RS256")
	recordOfferedAlgorithm(f, "ES256")
	checkAlgorithm(env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "GET", Path: path, Session: f.Owner,
	}), "RS256", "ES256")

	env.WantProblem(pin(f.Owner, "PS256"), http.StatusConflict, "algorithm")
	env.WantProblem(pin(f.Owner, strings.Repeat("x", 17)), http.StatusBadRequest, "algorithm")
	for body, field := range map[string]string{
		`{}`: "algorithm", `{"algorithm":null}`: "algorithm", `{"algorithm":["ES256"]}`: "algorithm",
		`{"algorithm":"ES256","alg":"x"}`: "alg",
	} {
		env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/algorithm", Session: f.Owner, Body: body},
			http.StatusBadRequest, field)
	}
	env.WantProblem(pin(other.Owner, "ES256"), http.StatusNotFound, "")
	env.WantProblem(pin(f.Member, "ES256"), http.StatusForbidden, "")
	foreign := regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/connections/" + other.Params["connection"] + "/algorithm", Session: f.Owner,
		Body: `{"algorithm":""}`,
	}
	env.WantProblem(foreign, http.StatusNotFound, "")
	checkAlgorithm(env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path}), "RS256", "ES256")

	// pinning RS256 again dismisses the proposed switch to ES256
	checkAlgorithm(env.MustDo(http.StatusOK, pin(f.Owner, "RS256")), "RS256", "")
	recordOfferedAlgorithm(f, "ES256")
	checkAlgorithm(env.MustDo(http.StatusOK, pin(f.BreakGlass, "ES256")), "ES256", "")
	checkAlgorithm(env.MustDo(http.StatusOK, pin(f.BreakGlass, "ES256")), "ES256", "") // repeating the request changes nothing
	checkAlgorithm(env.MustDo(http.StatusOK, pin("", "")), "", "")
	f.SignInWithAlgorithm("EdDSA")
	put := func(client string) map[string]any {
		t.Helper()
		issuer := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path})["issuer"]
		return env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "PUT", Path: path, Body: fmt.Sprintf(`{"issuer":%q,"client_id":%q,"client_secret":"x"}`, issuer, client),
		})
	}
	checkAlgorithm(put("acme"), "EdDSA", "")
	checkAlgorithm(put("another"), "", "")
	checkAlgorithm(env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path}), "", "")

	rows := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/audit", Session: f.Owner,
	})["audit"].([]any)
	var details []string
	for _, row := range rows {
		if row := row.(map[string]any); row["event"] == "connection.algorithm" {
			details = append(details, fmt.Sprint(row["detail"]))
		}
	}
	want := []string{"EdDSA", "none, before ES256", "ES256, before RS256", "RS256", "RS256"}
	if !slices.Equal(details, want) {
		t.Errorf("audit %q", details)
	}
}

func TestListProviders_returnsStoredMetadata(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	list := func(query string) []any {
		t.Helper()
		return env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "GET", Path: "/api/v1/providers" + query,
		})["providers"].([]any)
	}
	if all := list(""); len(all) != 0 {
		t.Fatalf("providers %v", all)
	}
	f := env.NewOrgFixture("acme")
	connection, _ := f.ReadView().Connection(directory.ConnectionID(f.Params["connection"]))
	fetched := directory.Time(time.Now().Add(-time.Hour).UnixMicro())
	putMetadata := func(issuer, text string, moves ...directory.EndpointMove) {
		t.Helper()
		put := &command.PutProvider{
			Issuer: issuer, Document: directory.ProviderMetadata, Text: text, Fetched: fetched, Moves: moves,
		}
		if p, ok := f.ReadView().Provider(issuer); ok {
			put.Seen = p.Metadata.Hash()
		}
		env.Ledger.MustApply("", put)
		fetched++
	}
	putMetadata(connection.Issuer, "{}")
	putMetadata(connection.Issuer, `{"canary":1}`, directory.EndpointMove{
		Endpoint: "jwks_uri", From: "one.example", To: "two.example",
	})
	putMetadata(connection.Issuer, "{ }", directory.EndpointMove{Endpoint: "token_endpoint", From: "one.example"})
	putMetadata("https://a.example", "{}")
	putMetadata("https://b.example/?x=1&y=é", "{}")

	exact := list("?issuer=" + url.QueryEscape(connection.Issuer))
	if len(exact) != 1 {
		t.Fatalf("providers %v", exact)
	}
	got := exact[0].(map[string]any)
	stamp := func(back directory.Time) string {
		return time.UnixMicro(int64(fetched - back)).UTC().Format(time.RFC3339Nano)
	}
	if got["connection_count"] != 1.0 || got["keys_fetched_at"] != nil || got["fetched_at"] == nil ||
		!regiontest.EqualJSON(got["connections"], []map[string]any{{"organization": f.ID, "id": connection.ID, "enabled": true}}) ||
		!regiontest.EqualJSON(got["moves"], []map[string]any{
			{"endpoint": "token_endpoint", "from": "one.example", "to": "", "at": stamp(3)},
			{"endpoint": "jwks_uri", "from": "one.example", "to": "two.example", "at": stamp(4)},
		}) || strings.Contains(fmt.Sprint(got), "canary") {
		t.Fatalf("provider %v", got)
	}
	var issuers []any
	for token := ""; ; {
		page := env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "GET", Path: "/api/v1/providers?page_size=1&page_token=" + url.QueryEscape(token),
		})
		for _, p := range page["providers"].([]any) {
			issuers = append(issuers, p.(map[string]any)["issuer"])
		}
		next, more := page["next_page_token"].(string)
		if token = next; !more {
			break
		}
	}
	if want := []any{connection.Issuer, "https://a.example", "https://b.example/?x=1&y=é"}; !slices.Equal(issuers, want) {
		t.Errorf("issuers %q", issuers)
	}
	if unknown := list("?issuer=https%3A%2F%2Funknown.example"); len(unknown) != 0 {
		t.Errorf("providers %v", unknown)
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/providers?page_size=0x",
	}, http.StatusBadRequest, "page_size")
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/providers?page_token=%25",
	}, http.StatusBadRequest, "page_token")
	for _, session := range []string{f.Owner, f.BreakGlass, f.Member} {
		env.WantProblem(regiontest.AdminRequest{
			Method: "GET", Path: "/api/v1/providers", Session: session,
		}, http.StatusUnauthorized, "")
	}
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/providers", Token: "-",
	}); got.Status != http.StatusUnauthorized {
		t.Errorf("without a token: status %d, want 401", got.Status)
	}
}

func TestConnections_canBeCreatedUpdatedAndDeleted(t *testing.T) {
	env, issuer := regiontest.NewAdminEnv(t), admintest.NewIssuer(t)
	path := env.CreateOrganization("acme") + "/connections"
	body := func(more string) string { return `{"issuer":"` + issuer.URL + `/","client_id":"domicile"` + more + `}` }
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: path, Body: body(`,"client_secret":"hush-hush","scopes":["groups"]`),
	})
	connPath := path + "/" + created["id"].(string)
	discovery := created["discovery"].(map[string]any)
	if created["issuer"] != issuer.URL || discovery["token_endpoint"] != issuer.URL+"/token" || created["enabled"] != true ||
		created["redirect_uri"] != "https://us.example.com/signin-oidc/"+created["id"].(string) ||
		created["auth_method"] != "client_secret_basic" {
		t.Fatalf("created connection = %v", created)
	}
	put := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: connPath, Body: body(`,"auth_method":"client_secret_post","enabled":false`),
	})
	if put["enabled"] != false || put["auth_method"] != "client_secret_post" || !regiontest.EqualJSON(put["scopes"], []string{}) {
		t.Fatalf("put %v", put)
	}
	got := env.Do(regiontest.AdminRequest{Method: "GET", Path: connPath})
	list := env.Do(regiontest.AdminRequest{Method: "GET", Path: path})
	for _, text := range []string{got.Body, list.Body, env.Logs.String()} {
		if strings.Contains(text, "hush") || strings.Contains(text, "client_secret\"") || strings.Contains(text, "sealed") {
			t.Fatalf("the client secret is exposed in plain or encrypted form: %s", text)
		}
	}
	if !strings.Contains(list.Body, created["id"].(string)) {
		t.Fatalf("listed %s", list.Body)
	}
	env.WantProblem(regiontest.AdminRequest{Method: "PUT", Path: connPath, Body: strings.Replace(body(""), "domicile", "other", 1)},
		http.StatusBadRequest, "client_secret")
	env.WantProblem(regiontest.AdminRequest{Method: "PUT", Path: connPath, Body: body(`,"client_secret":"[redacted]"`)},
		http.StatusBadRequest, "client_secret")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path, Body: body(`,"client_secret":"x"`)}, http.StatusConflict,
		"client_id")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: path, Body: `{"issuer":"https://10.0.0.1","client_id":"x","client_secret":"x"}`,
	}, http.StatusBadRequest, "issuer")
	env.WantProblem(regiontest.AdminRequest{Method: "PUT", Path: path + "/unknown", Body: body("")}, http.StatusNotFound, "")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: connPath})
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: connPath}, http.StatusNotFound, "")
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: connPath}, http.StatusNotFound, "")
}
