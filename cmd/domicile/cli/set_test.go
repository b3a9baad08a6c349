package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/state"
	"domicile/internal/api"
)

// setCases lists, for each resource, the arguments of a "set" that creates it.
var setCases = [][]string{
	{"app", "set", "--name", "Billing", "--redirect-uri", "https://billing.example/callback?a=1&b=2"},
	{"webhook", "set", "--name", "Billing", "--to", "https://billing.example/events", "--type", "user."},
	{"api", "set", "--identifier", "https://api.example", "--name", "Billing", "--token-lifetime", "10m",
		"--scope", "read,write", "--default-scope", "read", "--assertion-token-lifetime", "24h"},
}

type setResult struct {
	ID, Name, Secret string
	ClientSecret     string `json:"client_secret"`
	Rotating         bool
}

func (r setResult) hasSecret() bool { return r.Secret+r.ClientSecret != "" }

func (s *shell) currentSeq() uint64 {
	view, err := s.ledger.View(s.t.Context(), state.Confirmed())
	if err != nil {
		s.t.Fatal(err)
	}
	return view.Seq()
}

func TestApp_newOnesAreBoundToAPIsAndOthersKeepTheirSetting(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	run := func(want bool, args ...string) string {
		t.Helper()
		var app api.Application
		if s.runJSON(&app, append([]string{"app"}, args...)...); app.BindAPIs != want {
			t.Errorf("%v: bind_apis is %t", args, app.BindAPIs)
		}
		return app.ID
	}
	const redirect = "--redirect-uri=https://app.example/callback"
	run(true, "create", "--name", "Created", redirect)
	run(true, "set", "--name", "Set", redirect)
	run(true, "set", "--name", "Set", "--refresh-tokens")
	unbound := run(false, "create", "--name", "Unbound", redirect, "--bind-apis=false")
	run(false, "set", "--name", "Unbound", "--refresh-tokens")
	run(false, "update", unbound, "--groups-claim")
}

func TestSet_secondRunChangesNothing(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	for _, args := range setCases {
		var first, second setResult
		s.runJSON(&first, args...)
		seq := s.currentSeq()
		s.runJSON(&second, args...)
		if !first.hasSecret() || second.hasSecret() || second.ID != first.ID || second.Name != "Billing" || second.Rotating {
			t.Errorf("%s: first %+v, then %+v", args[0], first, second)
		}
		if out := s.run(args...); !strings.Contains(out, "is up to date") || s.currentSeq() != seq {
			t.Errorf("%s wrote to the ledger, or printed:\n%s", args[0], out)
		}
		s.assertError(2, args[2]+" is required", args[0], "set")
		s.assertError(2, args[2]+" is required", args[0], "set", args[2], " ")
		s.assertError(2, "to create one", args[0], "set", args[2], "https://other.example")
	}
}

func TestSet_keepsOmittedFlagsAndIgnoresCaseOfNames(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var created, updated api.CreatedApplication
	s.runJSON(&created, "app", "set", "--name", "Billing Portal", "--redirect-uri", "https://billing.example/cb", "--refresh-tokens")
	s.runJSON(&updated, "app", "set", "--name", " billing\u00a0 PORTAL ", "--description", "Invoices", "--public=false")
	if updated.ID != created.ID || !updated.RefreshTokens || len(updated.RedirectURIs) != 1 || updated.Description != "Invoices" ||
		updated.Secret != "" || updated.Rotating {
		t.Errorf("created %+v, updated %+v", created, updated)
	}
	s.assertError(1, "--public cannot be changed", "app", "set", "--name", "Billing Portal", "--public")

	s.run("app", "set", "--name", "Billing Portal", "--agent-grants")
	s.assertError(2, "add --yes", "app", "set", "--name", "Billing Portal", "--agent-grants=false")
	s.run("app", "set", "--name", "Billing Portal", "--agent-grants=false", "--yes")

	var one, renamed, other setResult
	s.runJSON(&one, "api", "set", "--identifier", "https://api.example/a", "--name", "Billing")
	s.runJSON(&renamed, "api", "set", "--identifier", "https://api.example/a", "--name", "Invoices")
	s.runJSON(&other, "api", "set", "--identifier", "https://api.example/A", "--name", "Invoices")
	if renamed.ID != one.ID || renamed.Name != "Invoices" || other.ID == one.ID {
		t.Errorf("APIs: %+v, %+v and %+v", one, renamed, other)
	}
}

func TestSet_refusesSeveralMatches(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var first, second, ofAcme setResult
	s.runJSON(&first, "webhook", "create", "--name", "Billing", "--to", "https://billing.example/1")
	s.runJSON(&second, "webhook", "create", "--name", "billing", "--to", "https://billing.example/2")
	for _, id := range []string{first.ID, second.ID} {
		s.assertError(1, id, "webhook", "set", "--name", "Billing", "--paused")
	}
	if s.runJSON(&ofAcme, "webhook", "set", "--of", "acme", "--name", "Billing", "--to", "https://acme.example/"); !ofAcme.hasSecret() {
		t.Error("an organization's webhook matched one of the region")
	}
}

func TestSet_refusesToDeleteTheTokenOfAStream(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("Splunk 123"), 0o600); err != nil {
		t.Fatal(err)
	}
	set := func(args ...string) []string {
		return append([]string{"webhook", "set", "--of", "acme", "--name", "Splunk"}, args...)
	}
	s.run(set("--format", "splunk", "--to", "https://siem.example/1", "--header-name", "Authorization", "--header-value-file", token)...)
	s.assertError(1, "--header-value-file", set("--to", "https://siem.example/2")...)
	s.assertError(1, "--header-value-file", set("--header-name", "X-Token")...)
	var stream api.Webhook
	for _, args := range [][]string{set("--to", "https://siem.example/1", "--paused"), set("--to", "https://siem.example/2", "--header-value-file", token)} {
		if s.runJSON(&stream, args...); !stream.HasHeaderValue {
			t.Errorf("%v deleted the token", args)
		}
		stream = api.Webhook{}
	}
	s.run(set("--header-name", "")...)
}

func TestSet_concurrentRunsEndWithOneResource(t *testing.T) {
	t.Parallel()
	const runs = 3
	s := newShell(t)
	region, _ := url.Parse(s.url)
	for _, args := range setCases {
		// No run may create the resource before all have found that it is missing.
		var creating sync.WaitGroup
		creating.Add(runs)
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				creating.Done()
				creating.Wait()
			}
			httputil.NewSingleHostReverseProxy(region).ServeHTTP(w, r)
		}))
		defer proxy.Close()
		results := make([]setResult, runs)
		var running sync.WaitGroup
		for i := range results {
			running.Go(func() {
				out, problem, _ := s.runRaw("", slices.Concat(args, []string{"-o", "json", "--url", proxy.URL, "--token-file", s.tokenFile})...)
				if _, object, _ := strings.Cut(out, "\n"); json.Unmarshal([]byte(object), &results[i]) != nil {
					t.Errorf("%s: %s\n%s", args[0], problem, out)
				}
			})
		}
		running.Wait()
		var left []setResult
		if s.runJSON(&left, args[0], "list"); len(left) != 1 {
			t.Fatalf("%s: %d are left", args[0], len(left))
		}
		if slices.ContainsFunc(results, func(r setResult) bool { return r.ID != left[0].ID }) {
			t.Errorf("%s: the runs printed %+v, but %s is left", args[0], results, left[0].ID)
		}
		if secrets := slices.DeleteFunc(results, func(r setResult) bool { return !r.hasSecret() }); len(secrets) != 1 {
			t.Errorf("%s: %d runs printed a secret", args[0], len(secrets))
		}
	}
}
