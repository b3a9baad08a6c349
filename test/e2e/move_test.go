package e2e

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/test/region"
	"domicile/test/wait"
)

// After an organization moves between two clusters of a region, its SCIM token and client secret must still work. Its
// webhook must receive the move event from the old cluster, and later events from the new one.
func TestMove_keepsCredentialsAndWebhook(t *testing.T) {
	t.Parallel()
	single := func(o *region.Options) { o.Size = 1 }
	one, two := startRegion(t, single), startRegion(t, single)
	ada := newIdPUser("ada", "Ada Byron")
	f := newFixture(t, one, ada)
	id := f.provisionUser(t, one.Nodes[0], ada)
	browser, _ := f.signIn(t, one.Nodes[0], one.Nodes[0], ada)
	events := make(chan string, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event api.Event
		_ = json.NewDecoder(r.Body).Decode(&event) // on error, the event type stays empty, which fails the test
		events <- event.Type
	}))
	defer receiver.Close()
	wantEvent := func(want string) {
		t.Helper()
		select {
		case got := <-events:
			if got != want {
				t.Errorf("the webhook got %q, want %s", got, want)
			}
		case <-time.After(wait.Timeout):
			t.Fatalf("the webhook got no %s", want)
		}
	}
	if err := one.PrepareMove(t.Context(), f.org, two); err != nil {
		t.Fatal(err)
	}
	if err := runCLI(t, one, one.Nodes[0], "webhook", "create", "--of", "acme", "--name", "App", "--to", receiver.URL,
		"--type", "user."); err != nil {
		t.Fatal(err)
	}
	if err := one.MoveOrganization(t.Context(), f.org, two, 0); err != nil {
		t.Fatal(err)
	}
	wantEvent("organization.moved")
	if status, _ := f.getSession(t, browser, one.Nodes[0]); status != http.StatusUnauthorized {
		t.Errorf("a session in the old cluster: status %d", status)
	}
	f.Region = two
	if _, resp := f.signIn(t, two.Nodes[0], two.Nodes[0], ada); resp.StatusCode != http.StatusOK {
		t.Errorf("a sign-in in the new cluster: status %d", resp.StatusCode)
	}
	if rows := f.listSignIns(t, two.Nodes[0], "user="+id); len(rows) != 2 || rows[0]["linked"] == true {
		t.Errorf("the log or the link did not move: %v", rows)
	}
	f.setUserActive(t, two.Nodes[0], id, false)
	wantEvent("user.deactivated")
}
