package e2e

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/test/region"
)

// After a move within a region, the identity provider goes on with its token, people sign in with its client secret, and the organization's
// webhook hears of the move from the old cluster and of what follows from the new one.
func TestMove_betweenClusters(t *testing.T) {
	single := func(o *region.Options) { o.Size = 1 }
	one, two := startRegion(t, single), startRegion(t, single)
	ada := person("ada", "Ada Byron")
	w := newWorld(t, one, ada)
	id := w.provision(t, one.Nodes[0], ada)
	browser, _ := w.signIn(t, one.Nodes[0], one.Nodes[0], ada)
	heard := make(chan string, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event api.Event
		_ = json.NewDecoder(r.Body).Decode(&event) // then it has no type
		heard <- event.Type
	}))
	defer receiver.Close()
	hears := func(want string) {
		t.Helper()
		select {
		case got := <-heard:
			if got != want {
				t.Errorf("the webhook got %q, want %s", got, want)
			}
		case <-time.After(30 * time.Second):
			t.Fatalf("the webhook got no %s", want)
		}
	}
	if err := one.AgreeOnMove(t.Context(), w.org, two); err != nil {
		t.Fatal(err)
	}
	if err := operate(t, one, one.Nodes[0], "webhook", "create", "--of", "acme", "--name", "App", "--to", receiver.URL, "--type", "user."); err != nil {
		t.Fatal(err)
	}
	if err := one.MoveOrganization(t.Context(), w.org, two, 0); err != nil {
		t.Fatal(err)
	}
	hears("organization.moved")
	if status, _ := w.session(t, browser, one.Nodes[0]); status != http.StatusUnauthorized {
		t.Errorf("a session in the old cluster: status %d", status)
	}
	w.Region = two
	if _, answer := w.signIn(t, two.Nodes[0], two.Nodes[0], ada); answer.StatusCode != http.StatusOK {
		t.Errorf("a sign-in in the new cluster: status %d", answer.StatusCode)
	}
	if rows := w.signIns(t, two.Nodes[0], "user="+id); len(rows) != 2 || rows[0]["linked"] == true {
		t.Errorf("the log or the link did not move: %v", rows)
	}
	w.setActive(t, two.Nodes[0], id, false)
	hears("user.deactivated")
}
