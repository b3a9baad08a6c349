package httpapi_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// signInWithAlgorithm opens a session for the fixture's user, as if the ID token had been signed with the given
// algorithm.
func (f *orgFixture) signInWithAlgorithm(algorithm string) {
	f.env.t.Helper()
	connection, _ := f.readView().Connection(directory.ConnectionID(f.params["connection"]))
	_, hash := seal.MintToken("dom_us_session_")
	_, transaction := seal.MintToken("t")
	f.propose(&command.OpenSession{
		ID: directory.SessionID(seal.NewID()), Hash: hash, User: directory.ResourceID(f.params["user"]),
		Connection:        connection.ID,
		ConnectionVersion: connection.Version, Transaction: transaction,
		TransactionExpiry: directory.Time(time.Now().Add(time.Minute).UnixMicro()),
		Lifetime:          time.Hour.Microseconds(), Issuer: connection.Issuer, Subject: "subject of ann", Algorithm: algorithm,
	})
}

func (f *orgFixture) recordOfferedAlgorithm(algorithm string) {
	f.env.t.Helper()
	f.propose(&command.OfferAlgorithm{Connection: directory.ConnectionID(f.params["connection"]), Algorithm: algorithm})
}

func TestConnection_pinsSigningAlgorithm(t *testing.T) {
	env := newAdminEnv(t)
	f, other := env.newOrgFixture("acme"), env.newOrgFixture("other")
	path := f.path + "/connections/" + f.params["connection"]
	pin := func(session, algorithm string) adminRequest {
		return adminRequest{
			method: "POST", path: path + "/algorithm", session: session, body: fmt.Sprintf(`{"algorithm":%q}`, algorithm),
		}
	}
	checkAlgorithm := func(got map[string]any, algorithm, offered string) {
		t.Helper()
		if got["algorithm"] != algorithm || got["algorithm_offered"] != offered {
			t.Errorf("algorithm %v, offered %v; want %q, %q", got["algorithm"], got["algorithm_offered"], algorithm, offered)
		}
	}
	checkAlgorithm(env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path}), "", "")
	env.wantProblem(pin(f.owner, "RS256"), http.StatusConflict, "algorithm")
	f.signInWithAlgorithm("RS256")
	f.recordOfferedAlgorithm("ES256")
	checkAlgorithm(env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path, session: f.owner}), "RS256", "ES256")

	env.wantProblem(pin(f.owner, "PS256"), http.StatusConflict, "algorithm")
	env.wantProblem(pin(f.owner, strings.Repeat("x", 17)), http.StatusBadRequest, "algorithm")
	for body, field := range map[string]string{
		`{}`: "algorithm", `{"algorithm":null}`: "algorithm", `{"algorithm":["ES256"]}`: "algorithm",
		`{"algorithm":"ES256","alg":"x"}`: "alg",
	} {
		env.wantProblem(adminRequest{method: "POST", path: path + "/algorithm", session: f.owner, body: body},
			http.StatusBadRequest, field)
	}
	env.wantProblem(pin(other.owner, "ES256"), http.StatusNotFound, "")
	env.wantProblem(pin(f.member, "ES256"), http.StatusForbidden, "")
	foreign := adminRequest{
		method: "POST", path: f.path + "/connections/" + other.params["connection"] + "/algorithm", session: f.owner,
		body: `{"algorithm":""}`,
	}
	env.wantProblem(foreign, http.StatusNotFound, "")
	checkAlgorithm(env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path}), "RS256", "ES256")

	// pinning RS256 again dismisses the proposed switch to ES256
	checkAlgorithm(env.mustDo(http.StatusOK, pin(f.owner, "RS256")), "RS256", "")
	f.recordOfferedAlgorithm("ES256")
	checkAlgorithm(env.mustDo(http.StatusOK, pin(f.breakGlass, "ES256")), "ES256", "")
	checkAlgorithm(env.mustDo(http.StatusOK, pin(f.breakGlass, "ES256")), "ES256", "") // repeating the request changes nothing
	checkAlgorithm(env.mustDo(http.StatusOK, pin("", "")), "", "")
	f.signInWithAlgorithm("EdDSA")
	put := func(client string) map[string]any {
		t.Helper()
		issuer := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path})["issuer"]
		return env.mustDo(http.StatusOK, adminRequest{
			method: "PUT", path: path, body: fmt.Sprintf(`{"issuer":%q,"client_id":%q,"client_secret":"x"}`, issuer, client),
		})
	}
	checkAlgorithm(put("acme"), "EdDSA", "")
	checkAlgorithm(put("another"), "", "")
	checkAlgorithm(env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path}), "", "")

	rows := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: f.path + "/audit", session: f.owner})["audit"].([]any)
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
	env := newAdminEnv(t)
	list := func(query string) []any {
		t.Helper()
		return env.mustDo(http.StatusOK, adminRequest{method: "GET", path: "/api/v1/providers" + query})["providers"].([]any)
	}
	if all := list(""); len(all) != 0 {
		t.Fatalf("providers %v", all)
	}
	f := env.newOrgFixture("acme")
	connection, _ := f.readView().Connection(directory.ConnectionID(f.params["connection"]))
	fetched := directory.Time(time.Now().Add(-time.Hour).UnixMicro())
	putMetadata := func(issuer, text string, moves ...directory.EndpointMove) {
		t.Helper()
		put := &command.PutProvider{
			Issuer: issuer, Document: directory.ProviderMetadata, Text: text, Fetched: fetched, Moves: moves,
		}
		if p, ok := f.readView().Provider(issuer); ok {
			put.Seen = p.Metadata.Hash()
		}
		env.ledger.MustApply("", put)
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
		!equalJSON(got["connections"], []map[string]any{{"organization": f.id, "id": connection.ID, "enabled": true}}) ||
		!equalJSON(got["moves"], []map[string]any{
			{"endpoint": "token_endpoint", "from": "one.example", "to": "", "at": stamp(3)},
			{"endpoint": "jwks_uri", "from": "one.example", "to": "two.example", "at": stamp(4)},
		}) || strings.Contains(fmt.Sprint(got), "canary") {
		t.Fatalf("provider %v", got)
	}
	var issuers []any
	for token := ""; ; {
		page := env.mustDo(http.StatusOK, adminRequest{
			method: "GET", path: "/api/v1/providers?page_size=1&page_token=" + url.QueryEscape(token),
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
	env.wantProblem(adminRequest{method: "GET", path: "/api/v1/providers?page_size=0x"}, http.StatusBadRequest, "page_size")
	env.wantProblem(adminRequest{method: "GET", path: "/api/v1/providers?page_token=%25"}, http.StatusBadRequest, "page_token")
	for _, session := range []string{f.owner, f.breakGlass, f.member} {
		env.wantProblem(adminRequest{method: "GET", path: "/api/v1/providers", session: session}, http.StatusUnauthorized, "")
	}
	if got := env.do(adminRequest{
		method: "GET", path: "/api/v1/providers", token: "-",
	}); got.status != http.StatusUnauthorized {
		t.Errorf("without a token: status %d, want 401", got.status)
	}
}
