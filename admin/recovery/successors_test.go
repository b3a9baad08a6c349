package recovery

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/api"
)

// Once the facts about a successor may have been dropped, the connection is restored only if it is selected.
func TestRecover_requiresOptInBeyondLimitOfConnectionFacts(t *testing.T) {
	w := newWorld(t)
	w.changeConnection(func(c *command.PutConnection) { c.Domains = []string{"acme.example"} })
	older := w.takeBackup()
	for n := 0; n <= directory.MaxConnectionFacts; {
		put := &command.PutConnection{ID: "other", Issuer: "https://other.example", ClientID: "other", Enabled: true}
		for range directory.MaxDomains {
			put.Domains, n = append(put.Domains, fmt.Sprintf("d%d.example", n)), n+1
		}
		w.MustApply(acme, put)
	}
	newer := w.takeBackup()
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	w.wantHeldBack(w.restore(api.Recovery{Backup: older}), "entra")
	if w.wantHeldBack(w.restore(api.Recovery{Backup: newer})); !w.connection().Enabled {
		t.Error("the connection was not restored from a backup whose facts are complete")
	}
}

func TestRecover_restoresADisabledConnectionWithTheOneThatServedItsDomain(t *testing.T) {
	w := newWorld(t)
	w.changeConnection(func(c *command.PutConnection) { c.Domains, c.Enabled = []string{"acme.example"}, false })
	w.MustApply(acme, &command.PutConnection{
		ID: "a-first", Issuer: "https://other.example", ClientID: "other", Enabled: true, Domains: []string{"acme.example"},
	})
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	w.MustApply(acme, &command.DeleteConnection{ID: "a-first"})
	w.wantHeldBack(w.restore(api.Recovery{Backup: name}))
	if w.connection().ID != "entra" || w.connection().Enabled {
		t.Errorf("the connection is %+v", w.connection())
	}
}

func TestRecover_countsASuccessorForADomainThatWasInheritedAfterTheBackup(t *testing.T) {
	w := newWorld(t)
	put := func(id directory.ConnectionID) {
		w.MustApply(acme, &command.PutConnection{
			ID: id, Issuer: "https://other.example", ClientID: string(id), Enabled: true, Domains: []string{"acme.example"},
		})
	}
	w.changeConnection(func(c *command.PutConnection) { c.Domains = nil })
	put("first")
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteConnection{ID: "first"})
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	put("successor")
	w.wantHeldBack(w.restore(api.Recovery{Backup: name}), "entra", "first")
}

func TestRecover_doesNotBringBackAProviderThatWasRolledBack(t *testing.T) {
	w := newWorld(t)
	w.changeConnection(func(c *command.PutConnection) { c.Domains = nil })
	w.MustApply(acme, &command.PutConnection{ID: "trial", Issuer: "https://other.example", ClientID: "other", Enabled: true})
	name := w.takeBackup()
	w.changeConnection(func(c *command.PutConnection) { c.Enabled = false })
	w.changeConnection(func(c *command.PutConnection) { c.Enabled = true })
	w.MustApply(acme, &command.DeleteConnection{ID: "trial"})
	w.wantHeldBack(w.restore(api.Recovery{Backup: name}), "trial")
}

func TestRecover_restoresAConnectionThatStoodInForAnother(t *testing.T) {
	w := newWorld(t)
	w.changeConnection(func(c *command.PutConnection) { c.Domains = []string{"acme.example"} })
	w.MustApply(acme, &command.PutConnection{ID: "main", Issuer: "https://other.example", ClientID: "other", Enabled: true})
	name := w.takeBackup()
	w.changeConnection(func(c *command.PutConnection) { c.Enabled = false })
	w.changeConnection(func(c *command.PutConnection) { c.Enabled = true })
	w.MustApply(acme, &command.DeleteConnection{ID: "main"})
	w.wantHeldBack(w.restore(api.Recovery{Backup: name}))
	if _, ok := w.organization().Connection("main"); !ok {
		t.Error("the connection was not restored")
	}
}

func TestRecover_ownStepsMakeNoConnectionASuccessor(t *testing.T) {
	for name, domains := range map[string][]string{"listed domain": {"acme.example"}, "older connection": nil} {
		for _, other := range []directory.ConnectionID{"a-first", "z-last"} {
			w := newWorld(t)
			w.changeConnection(func(c *command.PutConnection) { c.Domains = domains })
			w.Advance(time.Second)
			w.MustApply(acme, &command.PutConnection{ID: other, Issuer: "https://other.example", ClientID: "other", Enabled: true})
			backup, want := w.takeBackup(), w.organization().DomainServers()
			w.MustApply(acme, &command.DeleteConnection{ID: other})
			w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
			w.Service.Now = func() time.Time { // Restored connections differ in age only if time passes between the steps.
				w.Advance(time.Microsecond)
				return w.Clock.Now()
			}
			w.wantHeldBack(w.restore(api.Recovery{Backup: backup}))
			if got := w.organization().DomainServers(); !maps.Equal(got, want) {
				t.Errorf("%s beside %s: the domains are served by %v, want %v", name, other, got, want)
			}
		}
	}
}

func TestRecover_olderConnectionKeepsItsDomainsBesideOneThatProvidesGroups(t *testing.T) {
	w := newWorld(t)
	w.changeConnection(func(c *command.PutConnection) { c.Domains = nil })
	w.Advance(time.Second)
	other := &command.PutConnection{ID: "other", Issuer: "https://other.example", ClientID: "other", Enabled: true}
	other.Groups.Name = "groups"
	w.MustApply(acme, other)
	backup, want := w.takeBackup(), w.organization().DomainServers()
	w.MustApply(acme, &command.DeleteConnection{ID: "other"})
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	w.Advance(time.Second)
	w.wantHeldBack(w.restore(api.Recovery{Backup: backup}))
	if got := w.organization().DomainServers(); !maps.Equal(got, want) {
		t.Errorf("the domains are served by %v, want %v", got, want)
	}
}

// The backup is migrated, but v0.19 did not record that another connection had replaced this one.
func TestRecover_keepsOutConnectionWhoseSuccessorCameAndWentInV0_19(t *testing.T) {
	w := newWorldAtLevel(t, levels.V0_19)
	backup := w.takeBackup()
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	w.MustApply(acme, &command.PutConnection{ID: "other", Issuer: "https://other.example", ClientID: "other", Enabled: true})
	w.MustApply(acme, &command.DeleteConnection{ID: "other"})
	w.MustApply("", &command.RaiseLevel{Level: levels.Max})
	w.wantHeldBack(w.restore(api.Recovery{Backup: backup}), "entra")
}

func TestRecover_restoresOneOfTwoConnectionsWithoutDomainsFromBackupOfV0_11(t *testing.T) {
	w := newWorldAtLevel(t, levels.V0_11)
	w.changeConnection(func(c *command.PutConnection) { c.Domains = nil })
	w.Advance(time.Second)
	w.MustApply(acme, &command.PutConnection{ID: "other", Issuer: "https://other.example", ClientID: "other", Enabled: true})
	backup := w.takeBackup()
	w.MustApply(acme, &command.DeleteConnection{ID: "other"})
	w.MustApply("", &command.RaiseLevel{Level: levels.Max})
	w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"other"}})
	if _, ok := w.organization().Connection("other"); !ok {
		t.Error("the connection was not restored")
	}
}

func TestRecover_undoGivesADomainBackToTheOlderOfTwoConnections(t *testing.T) {
	w := newWorld(t)
	w.changeConnection(func(c *command.PutConnection) { c.Domains = nil })
	backup := w.takeBackup()
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	w.Advance(time.Second)
	w.MustApply(acme, &command.PutConnection{ID: "other", Issuer: "https://other.example", ClientID: "other", Enabled: true})
	w.Advance(time.Second)
	w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"entra"}})
	w.Advance(time.Second)
	want := w.organization().DomainServers()
	done := w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"entra"}, RemoveNewer: true})
	w.Advance(time.Second)
	w.wantHeldBack(w.undo(done))
	if got := w.organization().DomainServers(); !maps.Equal(got, want) {
		t.Errorf("the domains are served by %v, want %v", got, want)
	}
}

func TestRecover_undoGivesADomainBackToTheConnectionThatListedIt(t *testing.T) {
	w := newWorld(t)
	w.changeConnection(func(c *command.PutConnection) { c.Domains, c.Enabled = nil, false })
	backup := w.takeBackup()
	w.MustApply(acme, &command.PutConnection{
		ID: "z-last", Issuer: "https://other.example", ClientID: "other", Enabled: true, Domains: []string{"acme.example"},
	})
	w.changeConnection(func(c *command.PutConnection) { c.Enabled = true })
	w.wantHeldBack(w.undo(w.restore(api.Recovery{Backup: backup, RemoveNewer: true})))
	if got := w.organization().DomainServers()["acme.example"]; got != "z-last" {
		t.Errorf("the domain is served by %q", got)
	}
}

func TestRecover_undoBringsBackEveryConnectionThatTheRestoreRemoved(t *testing.T) {
	w := newWorld(t)
	w.MustApply(acme, &command.DeleteConnection{ID: "entra"})
	backup := w.takeBackup()
	ids := []directory.ConnectionID{"a-first", "z-last"}
	for _, id := range ids {
		w.MustApply(acme, &command.PutConnection{ID: id, Issuer: "https://other.example", ClientID: string(id), Enabled: true})
	}
	w.wantHeldBack(w.undo(w.restore(api.Recovery{Backup: backup, RemoveNewer: true})))
	for _, id := range ids {
		if _, ok := w.organization().Connection(id); !ok {
			t.Errorf("the connection %s is missing", id)
		}
	}
}
