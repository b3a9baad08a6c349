package recovery

import (
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

var routedDomains = []string{"acme.example", "sub.example", "third.example"}

// newWorldWithoutConnections has a running clock, because restored connections differ in age only if time passes between the steps.
func newWorldWithoutConnections(t *testing.T) *world {
	w := newWorld(t)
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	w.changeSettings(func(s *settings) { s.Domains = routedDomains })
	w.Service.Now = func() time.Time {
		w.Advance(time.Microsecond)
		return w.Clock.Now()
	}
	return w
}

func (w *world) addConnection(id directory.ConnectionID, groupsClaim string, domains ...string) {
	put := &command.PutConnection{ID: id, Issuer: "https://other.example", ClientID: string(id), Enabled: true, Domains: domains}
	put.Groups.Name = groupsClaim
	w.Advance(time.Second)
	w.MustApply(acme, put)
}

func (w *world) deleteConnections(ids ...directory.ConnectionID) {
	for _, id := range ids {
		w.MustApply(acme, &command.DeleteConnection{ID: id})
	}
}

// routes returns the connection of each domain, and under "" that of the organization's sign-in link.
func (w *world) routes() map[string]directory.ConnectionID {
	routes := make(map[string]directory.ConnectionID)
	for _, domain := range append([]string{""}, routedDomains...) {
		routes[domain] = orZero(w.organization().ConnectionForDomain(domain)).ID
	}
	return routes
}

func (w *world) wantRoutes(want map[string]directory.ConnectionID) {
	w.t.Helper()
	if got := w.routes(); !maps.Equal(got, want) {
		w.t.Errorf("the routes are %v, want %v", got, want)
	}
}

func TestRecover_returnsEveryRouteToItsConnection(t *testing.T) {
	for seed := range uint64(100) {
		random, w := rand.New(rand.NewPCG(seed, 1)), newWorldWithoutConnections(t)
		var deleted []directory.ConnectionID
		var selected []string
		for i, n := range random.Perm(4)[:2+random.IntN(3)] {
			id, groupsClaim := directory.ConnectionID(rune('a'+n)), []string{"", "groups"}[random.IntN(2)]
			if i < len(routedDomains) && random.IntN(2) == 0 {
				w.addConnection(id, groupsClaim, routedDomains[i])
			} else {
				w.addConnection(id, groupsClaim)
			}
			if random.IntN(3) > 0 {
				deleted, selected = append(deleted, id), append(selected, string(id))
			}
		}
		backup, want := w.takeBackup(), w.routes()
		w.deleteConnections(deleted...)
		w.restore(api.Recovery{Backup: backup, ExtraIDs: selected})
		if w.wantRoutes(want); t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

func TestRecover_keepsAStandbyBehindAConnectionThatWasRestoredAsTheNewest(t *testing.T) {
	for groupsClaim, heldBack := range map[string][]string{"": nil, "groups": {"standby"}} {
		w := newWorldWithoutConnections(t)
		w.addConnection("main", "")
		first := w.takeBackup()
		w.addConnection("standby", groupsClaim)
		second, want := w.takeBackup(), w.routes()
		w.deleteConnections("standby", "main")
		w.wantHeldBack(w.restore(api.Recovery{Backup: first}))
		w.wantHeldBack(w.restore(api.Recovery{Backup: second}), heldBack...)
		w.wantRoutes(want)
	}
}

func TestRecover_leavesTheSignInLinkWithTheReplacementOfTheOldestConnection(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("main", "")
	w.addConnection("subsidiary", "", "sub.example")
	backup := w.takeBackup()
	w.deleteConnections("main", "subsidiary")
	w.addConnection("replacement", "")
	want := w.routes()
	want["sub.example"] = "subsidiary"
	w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"subsidiary"}})
	w.wantRoutes(want)
}
