package recovery

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/tier"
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

// disableConnection also changes the connection's domains, if any are given.
func (w *world) disableConnection(id directory.ConnectionID, domains ...string) {
	put := command.NewPutConnection(orZero(w.organization().Connection(id)))
	if put.Enabled = false; domains != nil {
		put.Domains = domains
	}
	w.MustApply(acme, put)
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

// addRandomConnection adds a connection that may be disabled, provide groups, or have a name or a domain that is still free.
func (w *world) addRandomConnection(random *rand.Rand, id directory.ConnectionID) {
	put := &command.PutConnection{ID: id, Issuer: "https://other.example", ClientID: string(id), Enabled: random.IntN(4) > 0}
	put.Groups.Name = []string{"", "groups"}[random.IntN(2)]
	isNamed := func(c *directory.Connection) bool { return c.Name != "" }
	if !slices.ContainsFunc(slices.Collect(w.organization().Connections()), isNamed) && random.IntN(2) == 0 {
		put.Name = "Okta"
	}
	domain := routedDomains[random.IntN(len(routedDomains))]
	if _, listed := w.organization().ConnectionByListedDomain(domain); !listed && random.IntN(2) == 0 {
		put.Domains = []string{domain}
	}
	w.Advance(time.Second)
	w.MustApply(acme, put)
}

// connectionsBackup describes the connections in a backup.
type connectionsBackup struct {
	name    string
	routes  map[string]directory.ConnectionID
	general directory.ConnectionID // the oldest enabled connection without domains
}

// forRandomConnections backs up random connections, disables or deletes some, adds new ones, and then calls check.
func forRandomConnections(t *testing.T, check func(*world, connectionsBackup)) {
	for seed := range uint64(tier.Count(60, 400)) {
		random, w := rand.New(rand.NewPCG(seed, 1)), newWorldWithoutConnections(t)
		var ids []string
		for _, n := range random.Perm(6) {
			ids = append(ids, string(rune('a'+n)))
		}
		old := ids[:1+random.IntN(4)]
		for _, id := range old {
			w.addRandomConnection(random, directory.ConnectionID(id))
		}
		backup := connectionsBackup{name: w.takeBackup(), routes: w.routes()}
		backup.general = directory.DomainServers(nil, slices.Collect(w.organization().Connections()))[directory.AnyDomain]
		for _, id := range old {
			switch random.IntN(8) {
			case 0:
				w.disableConnection(directory.ConnectionID(id))
			case 1:
				w.disableConnection(directory.ConnectionID(id), routedDomains[random.IntN(len(routedDomains))])
			}
			if random.IntN(3) > 0 {
				w.deleteConnections(directory.ConnectionID(id))
			}
		}
		for _, id := range ids[4 : 4+random.IntN(3)] {
			w.addRandomConnection(random, directory.ConnectionID(id))
		}
		if check(w, backup); t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

func TestRecover_exactRestoreAndItsUndoReturnEveryRoute(t *testing.T) {
	forRandomConnections(t, func(w *world, backup connectionsBackup) {
		before := w.routes()
		var ids []string
		for _, id := range "abcdef" {
			ids = append(ids, string(id), string(id)+":domains")
		}
		done := w.restore(api.Recovery{Backup: backup.name, ExtraIDs: ids, RemoveNewer: true})
		if w.wantRoutes(backup.routes); done.Applied > 0 {
			w.undo(done)
			w.wantRoutes(before)
		}
	})
}

func TestRecover_movesADomainOnlyToItsConnectionInTheBackup(t *testing.T) {
	forRandomConnections(t, func(w *world, backup connectionsBackup) {
		before := w.organization().DomainServers()
		w.run(w.runRecovery, api.Recovery{Backup: backup.name}) // A step may be rejected, because its name is taken.
		after := w.organization().DomainServers()
		for domain, id := range before {
			if after[domain] != id && after[domain] != backup.routes[domain] {
				t.Errorf("%s went from %s to %s, but had %s in the backup", domain, id, after[domain], backup.routes[domain])
			}
		}
	})
}

// A connection may need its age for its groups, or for the domains that nobody lists. Any other must leave the link alone.
func TestRecover_movesTheLinkOnlyToItsConnectionInTheBackup(t *testing.T) {
	for _, isSelected := range []bool{false, true} {
		forRandomConnections(t, func(w *world, backup connectionsBackup) {
			in, before := api.Recovery{Backup: backup.name}, w.routes()[""]
			if isSelected {
				in.ExtraIDs = []string{string(backup.routes[""])}
			}
			w.run(w.runRecovery, in) // A step may be rejected, because its name or domain is taken.
			after := orZero(w.organization().ConnectionForDomain(""))
			if before != "" && after.ID != before && after.ID != backup.routes[""] && after.Groups.Name == "" && after.ID != backup.general {
				t.Errorf("the link went from %s to %s, but had %s in the backup", before, after.ID, backup.routes[""])
			}
		})
	}
}

func TestRecover_leavesTheLinkAloneIfTheOldestConnectionDoesNotReturn(t *testing.T) {
	for name, c := range map[string]struct {
		isDisabled, isDeleted bool
		newDomain             string
		also                  []string
	}{
		"replaced":                        {false, true, "acme.example", nil},
		"replaced and selected":           {false, true, "acme.example", []string{"main"}},
		"disabled, replaced and selected": {true, false, "acme.example", []string{"main"}},
		"disabled":                        {true, false, "third.example", nil},
		"disabled and deleted":            {true, true, "third.example", nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorldWithoutConnections(t)
			w.addConnection("main", "", "acme.example")
			w.addConnection("subsidiary", "", "sub.example")
			backup := w.takeBackup()
			w.deleteConnections("subsidiary")
			if c.isDisabled {
				w.disableConnection("main")
			}
			if c.isDeleted {
				w.deleteConnections("main")
			}
			w.addConnection("new", "", c.newDomain)
			want := w.routes()
			want["sub.example"] = "subsidiary"
			w.run(w.runRecovery, api.Recovery{Backup: backup, ExtraIDs: c.also})
			w.wantRoutes(want)
		})
	}
}

func TestRecover_leavesTheLinkAloneIfTheOldestConnectionNowListsATakenDomain(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("main", "")
	w.addConnection("subsidiary", "", "sub.example")
	backup := w.takeBackup()
	w.deleteConnections("subsidiary")
	w.disableConnection("main", "acme.example")
	w.addConnection("new", "", "acme.example")
	want := w.routes()
	want["sub.example"] = "subsidiary"
	w.run(w.runRecovery, api.Recovery{Backup: backup, ExtraIDs: []string{"main", "subsidiary"}})
	w.wantRoutes(want)
}

func TestRecover_leavesTheLinkAloneIfAnOlderStandbyIsDisabledAgain(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("main", "", "acme.example")
	w.addConnection("standby", "")
	w.disableConnection("standby")
	w.addConnection("subsidiary", "", "sub.example")
	backup := w.takeBackup()
	w.deleteConnections("main", "subsidiary")
	w.addConnection("new", "", "acme.example", "third.example")
	enable := command.NewPutConnection(orZero(w.organization().Connection("standby")))
	enable.Enabled = true
	w.MustApply(acme, enable)
	w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"subsidiary"}})
	if link := w.routes()[""]; link != "new" {
		t.Errorf("the link leads to %s", link)
	}
}

func TestRecover_leavesTheLinkAloneIfAStandbyReturnsWithoutItsMainConnection(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("main", "")
	w.addConnection("standby", "")
	backup := w.takeBackup()
	w.deleteConnections("standby", "main")
	w.addConnection("new", "", "acme.example")
	w.wantHeldBack(w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"standby"}}), "main")
	w.wantRoutes(map[string]directory.ConnectionID{"": "new", "acme.example": "new", "sub.example": "standby", "third.example": "standby"})
}

func TestRecover_holdsBackAnIdleConnectionThatWouldTakeTheDomainsOfASuccessor(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("main", "", routedDomains...)
	w.addConnection("idle", "")
	backup := w.takeBackup()
	w.deleteConnections("idle", "main")
	w.addConnection("successor", "")
	want := w.routes()
	w.wantHeldBack(w.restore(api.Recovery{Backup: backup}), "idle", "main")
	w.wantRoutes(want)
}

func TestRecover_keepsTheOrderOfConnectionsIfNoOtherHasTheLink(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("main", "", "acme.example")
	w.addConnection("second", "")
	w.addConnection("subsidiary", "", "sub.example")
	backup := w.takeBackup()
	w.disableConnection("main")
	want := w.routes()
	w.deleteConnections("subsidiary", "second")
	w.wantHeldBack(w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"subsidiary", "second"}}), "main")
	w.wantRoutes(want)
}

func TestRecover_keepsAConnectionAheadOfOneWithGroupsIfNoOtherHasTheLink(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("main", "", "acme.example")
	w.addConnection("second", "", "sub.example")
	w.addConnection("third", "groups", "third.example")
	backup := w.takeBackup()
	w.disableConnection("main")
	want := w.routes()
	w.deleteConnections("third", "second")
	w.wantHeldBack(w.restore(api.Recovery{Backup: backup}), "main")
	w.wantRoutes(want)
}

func TestRecover_reportsTheLinkIfOnlyOneConnectionRemains(t *testing.T) {
	w := newWorldWithoutConnections(t)
	w.addConnection("first", "")
	w.addConnection("main", "", routedDomains...)
	backup := w.takeBackup()
	w.deleteConnections("first")
	if link := w.undo(w.restore(api.Recovery{Backup: backup})).Routes[0]; link.Domain != "" || !link.Changes() {
		t.Errorf("the first route is %+v", link)
	}
}

func TestRecover_keepsConnectionsBehindOneThatWasCreatedAgain(t *testing.T) {
	for groupsClaim, heldBack := range map[string][]string{"": nil, "groups": {"standby"}} {
		w := newWorldWithoutConnections(t)
		w.addConnection("main", "")
		w.addConnection("standby", groupsClaim)
		w.addConnection("subsidiary", "", "sub.example")
		backup, want := w.takeBackup(), w.routes()
		w.deleteConnections("standby", "main", "subsidiary")
		w.addConnection("main", "")
		w.wantHeldBack(w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"subsidiary"}}), heldBack...)
		w.wantRoutes(want)
	}
}

func TestRecover_returnsTheDomainsAndReportsTheLinkIfASubsidiaryWasCreatedAgain(t *testing.T) {
	for _, groupsClaim := range []string{"", "groups"} {
		w := newWorldWithoutConnections(t)
		w.addConnection("subsidiary", "", "sub.example")
		w.addConnection("main", groupsClaim)
		w.addConnection("standby", "")
		backup, want := w.takeBackup(), w.routes()
		w.deleteConnections("standby", "main", "subsidiary")
		w.addConnection("subsidiary", "", "sub.example")
		done := w.restore(api.Recovery{Backup: backup})
		want[""] = "main"
		w.wantRoutes(want)
		if link := done.Routes[0]; link.Domain != "" || link.Current.ID != "subsidiary" || link.New.ID != "main" {
			t.Errorf("the first route is %+v", link)
		}
	}
}
