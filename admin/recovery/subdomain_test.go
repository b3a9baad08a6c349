package recovery

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/internal/api"
)

const subdomain = "uk.acme.example"

func (w *world) addSubdomain() {
	w.MustApply(acme, &command.AddSubdomains{Parent: "acme.example", Names: []string{subdomain}})
}

func (w *world) wantSubdomain(want bool) {
	w.t.Helper()
	o := w.organization()
	if got := slices.Contains(o.Record().Domains, subdomain); got != want || want && orZero(o.Domain(subdomain)).Parent != "acme.example" {
		w.t.Errorf("the organization has the domains %q, and the subdomain %+v", o.Record().Domains, orZero(o.Domain(subdomain)))
	}
	if err := w.view().Check(); err != nil {
		w.t.Error(err)
	}
}

func TestRecover_restoresASubdomainOnlyWithItsParent(t *testing.T) {
	w := newWorld(t)
	w.addSubdomain()
	backup := w.takeBackup()
	w.changeSettings(func(s *settings) { s.Domains = []string{subdomain} })
	w.wantHeldBack(w.restore(api.Recovery{Backup: backup}), "acme.example", subdomain)
	w.run(w.runRecovery, api.Recovery{Backup: backup, ExtraIDs: []string{subdomain}})
	w.wantSubdomain(false)
	done := w.restore(api.Recovery{Backup: backup, ExtraIDs: []string{"acme.example", subdomain}})
	w.wantSubdomain(true)
	w.undo(done)
	w.wantSubdomain(false)
}

func TestRecover_removesANewerSubdomainOnlyIfSelected(t *testing.T) {
	w := newWorld(t)
	in := api.Recovery{Backup: w.takeBackup(), RemoveNewer: true}
	w.addSubdomain()
	in.ExtraIDs = w.restore(in).ConnectionsAlso
	w.wantSubdomain(true)
	done := w.restore(in)
	w.wantSubdomain(false)
	w.undo(done)
	w.wantSubdomain(true)
}

func TestRecover_deletedOrganizationReturnsWithoutTheSubdomainsOfATakenParent(t *testing.T) {
	for _, isTaken := range []bool{false, true} {
		w := newWorld(t)
		w.addSubdomain()
		backup := w.takeBackup()
		w.deleteOrganization()
		if isTaken {
			w.MustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
				Slug: "other", Name: "Other", Domains: []string{"acme.example"},
			}})
		}
		w.run(w.runRecovery, api.Recovery{Backup: backup})
		w.wantSubdomain(!isTaken)
	}
}

func TestRecover_withoutCopyReturnsOnlyTheSubdomainsThatWereLeft(t *testing.T) {
	for _, domains := range [][]string{{"acme.example", subdomain}, {"acme.example"}, nil} {
		w := newWorld(t)
		w.addSubdomain()
		backup := w.takeBackup()
		w.changeSettings(func(s *settings) { s.Domains = domains })
		w.deleteOrganizationWithoutCopy()
		w.restore(api.Recovery{Backup: backup})
		w.wantSubdomain(slices.Contains(domains, subdomain))
	}
}

func TestRecover_returnsSubdomainsInTheirOrder(t *testing.T) {
	w := newWorld(t)
	names := []string{subdomain, "sales." + subdomain}
	w.MustApply(acme, &command.AddSubdomains{Parent: "acme.example", Names: names})
	backup, want := w.takeBackup(), w.organization().Record().Domains
	w.changeSettings(func(s *settings) { s.Domains = []string{"acme.example"} })
	w.restore(api.Recovery{Backup: backup, ExtraIDs: names})
	if got := w.organization().Record().Domains; !slices.Equal(got, want) {
		t.Errorf("the domains are %q, want %q", got, want)
	}
}

func TestUndo_returnsTheSubdomainsThatEndedWithTheirParent(t *testing.T) {
	w := newWorld(t)
	w.changeSettings(func(s *settings) { s.Domains, s.BreakGlass = nil, nil })
	in := api.Recovery{Backup: w.takeBackup(), RemoveNewer: true, ExtraIDs: []string{"acme.example"}}
	w.changeSettings(func(s *settings) { s.Domains = []string{"acme.example"} })
	w.addSubdomain()
	done := w.restore(in)
	w.wantSubdomain(false)
	w.undo(done)
	w.wantSubdomain(true)
}
