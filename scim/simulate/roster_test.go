package simulate

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func newTestPlan(d Dialect, seed uint64, people, teams int) rosterPlan {
	return rosterPlan{
		seed: seed, people: people, teams: teams, domain: "x.example", groupSuffix: "(x)", externalID: d.users.externalID,
		deletes: !d.users.neverDeletes, clears: d.users.clears,
	}
}

func TestRoster_isDeterministic(t *testing.T) {
	p := newTestPlan(entraDialect(), 7, 120, 12)
	one, other := p.initialRoster(), p.initialRoster()
	for cycle := range 4 {
		if !reflect.DeepEqual(one, other) {
			t.Fatalf("two rosters with the same seed differ in cycle %d", cycle)
		}
		before := one.clone()
		next := p.nextRoster(one, cycle+1)
		if !reflect.DeepEqual(one, before) {
			t.Fatalf("cycle %d changed the roster that it started from", cycle+1)
		}
		one, other = next, p.nextRoster(other, cycle+1)
	}
	q := newTestPlan(entraDialect(), 8, 120, 12)
	if reflect.DeepEqual(p.initialRoster(), q.initialRoster()) {
		t.Error("a different seed produced the same directory")
	}
}

func TestRoster_isConsistent(t *testing.T) {
	for _, d := range Dialects() {
		for _, size := range []struct{ people, teams int }{{1, 0}, {1, 1}, {2, 3}, {50, 5}, {400, 40}} {
			for seed := range uint64(5) {
				t.Run(fmt.Sprintf("%s/%d/%d/%d", d.Name, size.people, size.teams, seed), func(t *testing.T) {
					p := newTestPlan(d, seed, size.people, size.teams)
					r := p.initialRoster()
					for cycle := range 6 {
						checkRoster(t, &p, &r)
						r = p.nextRoster(r, cycle+1)
					}
				})
			}
		}
	}
}

func checkRoster(t *testing.T, p *rosterPlan, r *Roster) {
	t.Helper()
	names, ids := make(map[string]bool), make(map[string]bool)
	for i := range r.People {
		n := &r.People[i]
		if n.Deleted && !p.deletes {
			t.Fatalf("%s is deleted, but this IdP never deletes users", n.UserName)
		}
		if n.Deleted {
			continue
		}
		if key := strings.ToLower(n.UserName); names[key] || ids[n.ExternalID] {
			t.Fatalf("duplicate user %s", n.UserName)
		}
		names[strings.ToLower(n.UserName)], ids[n.ExternalID] = true, true
		if n.Manager != noManager && (n.Manager == i || r.People[n.Manager].Deleted) {
			t.Fatalf("%s reports to %d, who is deleted or the same person", n.UserName, n.Manager)
		}
	}
	teams := make(map[string]bool)
	for i := range r.Teams {
		team := &r.Teams[i]
		if team.Deleted {
			continue
		}
		if teams[team.Name] {
			t.Fatalf("duplicate team %s", team.Name)
		}
		teams[team.Name] = true
		for m := range team.Members {
			if r.People[m].Deleted {
				t.Fatalf("team %s has a deleted member", team.Name)
			}
		}
	}
}

func TestRoster_generatesEveryKindOfChange(t *testing.T) {
	p := newTestPlan(entraDialect(), 3, 200, 30)
	before := p.initialRoster()
	counts := make(map[string]int)
	for cycle := range 3 {
		after := p.nextRoster(before, cycle+1)
		counts["hired"] += len(after.People) - len(before.People)
		counts["founded"] += len(after.Teams) - len(before.Teams)
		for i := range before.People {
			a, b := &before.People[i], &after.People[i]
			for kind, occurred := range map[string]bool{
				"renamed": a.UserName != b.UserName, "promoted": a.Title != b.Title, "suspended": a.Active && !b.Active,
				"restored": !a.Active && b.Active && !a.Deleted, "deleted": !a.Deleted && b.Deleted,
				"came back": a.Deleted && !b.Deleted,
				"moved":     a.Manager != b.Manager,
			} {
				if occurred {
					counts[kind]++
				}
			}
		}
		for i := range before.Teams {
			a, b := &before.Teams[i], &after.Teams[i]
			for kind, occurred := range map[string]bool{
				"team renamed": a.Name != b.Name, "dissolved": !a.Deleted && b.Deleted,
				"joined": len(keysNotIn(b.Members, a.Members)) > 0,
				"left":   !b.Deleted && len(keysNotIn(a.Members, b.Members)) > 0,
			} {
				if occurred {
					counts[kind]++
				}
			}
		}
		before = after
	}
	for _, kind := range []string{
		"hired", "founded", "renamed", "promoted", "suspended", "restored", "deleted", "came back", "moved", "team renamed",
		"dissolved", "joined", "left",
	} {
		if counts[kind] == 0 {
			t.Errorf("the change \"%s\" did not occur in three cycles", kind)
		}
	}
}
