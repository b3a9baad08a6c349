package dev

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"domicile/internal/api"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
	"domicile/test/region"
)

// newBusyHandler responds with 503 to two of every three requests for a method and path. It applies one of those two.
func newBusyHandler(next http.Handler) http.Handler {
	var mu sync.Mutex
	attempts := make(map[string]int)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		attempts[r.Method+r.URL.Path]++
		switch attempts[r.Method+r.URL.Path] % 3 {
		case 0:
			next.ServeHTTP(w, r)
			return
		case 2:
			next.ServeHTTP(httptest.NewRecorder(), r)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})
}

func TestSeeding_addsCompleteDataInBusyRegion(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	env := regiontest.NewEnv(t, true)
	busy := httptest.NewServer(newBusyHandler(env.Nodes[0]))
	defer busy.Close()
	provider, err := oidctest.New(oidctest.Config{})
	must(err)
	defer provider.Close()
	rl := regionLayout{id: "us", base: busy.Listener.Addr().(*net.TCPAddr).Port}
	admin := client{region.API{Client: busy.Client(), Base: busy.URL + "/api/v1", Token: regiontest.OperatorToken}}

	org, err := seedRegion(t.Context(), rl, admin, provider.Issuer(), "secret", Manifest{})
	must(err)
	path := "/organizations/" + org.ID
	for _, name := range []string{"first", "second"} {
		_, err := createWebhook(t.Context(), admin, path+"/webhooks", map[string]string{"name": name, "url": provider.Issuer() + "/" + name})
		must(err)
	}
	earlier := Manifest{Regions: []RegionManifest{{ID: rl.id, Organizations: []OrganizationManifest{org}}}}
	again, err := seedRegion(t.Context(), rl, admin, provider.Issuer(), "secret", earlier)
	if err != nil || again.ID != org.ID {
		t.Errorf("the next start got the organization %q, want %q: %v", again.ID, org.ID, err)
	}

	var users api.Users
	var groups api.Groups
	var connections api.Connections
	var webhooks api.Webhooks
	for list, out := range map[string]any{"/users": &users, "/groups": &groups, "/connections": &connections, "/webhooks": &webhooks} {
		must(admin.do(t.Context(), http.MethodGet, path+list, nil, out))
	}
	got := [...]int{len(users.Users), len(groups.Groups), len(connections.Connections), len(webhooks.Webhooks)}
	if want := [...]int{5, 3, 1, 2}; got != want {
		t.Errorf("users, groups, connections and webhooks: got %v, want %v", got, want)
	}
}

func TestStep_showsProgressUntilItGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		err := runStep(&out, "waiting", func() error { return retry(t.Context(), func() error { return os.ErrDeadlineExceeded }) })
		if !strings.HasPrefix(fmt.Sprint(err), "waiting: gave up after 10m0s") || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the error is %v", err)
		}
		if !strings.HasPrefix(out.String(), "waiting…\n  still waiting (5s)\n  still waiting (10s)\n") {
			t.Errorf("the output is %.100q", out.String())
		}
	})
}
