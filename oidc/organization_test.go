package oidc

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// addOrganization creates an organization whose ID is its slug. If the issuer is not empty, it also gets a connection.
func (l *ledger) addOrganization(slug, name, issuer string) {
	l.tb.Helper()
	id := directory.OrganizationID(slug)
	l.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: slug, Name: name}})
	if issuer != "" {
		l.MustApply(id, &command.PutConnection{ID: directory.ConnectionID(slug), Issuer: issuer, ClientID: slug, Enabled: true})
	}
}

// newCrowdedLedger returns a ledger with n more organizations, each with its own issuer.
func newCrowdedLedger(tb testing.TB, n int) *ledger {
	l := newLedger(tb)
	for i := range n {
		l.addOrganization(fmt.Sprint("org-", i), fmt.Sprint("Company ", i), fmt.Sprint(testIssuer, "/", i))
	}
	return l
}

func TestResolveSlug_findsOrganizationByName(t *testing.T) {
	l := newLedger(t)
	l.addOrganization("mueller", "Müller & Söhne", testIssuer)
	l.addOrganization("exact", "North Wind", testIssuer)
	l.addOrganization("loose", "Northwind", testIssuer)
	l.addOrganization("twin-1", "Twin", testIssuer)
	l.addOrganization("twin-2", "Twin", testIssuer)
	l.addOrganization("local", "No Provider", "")
	l.addOrganization("renamed", "Old Name", testIssuer)
	l.MustApply("renamed", &command.UpdateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "renamed", Name: "New Name"},
	})
	l.addOrganization("deleted", "New Name", testIssuer)
	l.MustApply("deleted", &command.DeleteOrganization{})
	s := l.newService()
	for _, test := range []struct {
		name         string
		includeLocal bool
		want         string
	}{
		{"MÜLLER & SÖHNE", false, "mueller"}, {"mueller soehne", false, "mueller"}, {"Muller-Sohne", false, "mueller"},
		{"north wind", false, "exact"}, {"northwind", false, "loose"}, {"north-wind", false, "typed"},
		{"Twin", false, "typed"}, {"No Provider", false, "typed"}, {"No Provider", true, "local"},
		{"Old Name", true, "typed"}, {"New Name", true, "renamed"}, {"North", true, "typed"}, {"&", true, "typed"},
	} {
		if got := s.ResolveSlug(t.Context(), "typed", test.name, test.includeLocal); got != test.want {
			t.Errorf("%q resolves to %q, want %q", test.name, got, test.want)
		}
	}
}

func TestResolveSlug_doesNotVisitOtherOrganizations(t *testing.T) {
	allocations := func(organizations int) float64 {
		s := newCrowdedLedger(t, organizations).newService()
		return testing.AllocsPerRun(10, func() { s.ResolveSlug(t.Context(), "unknown", "Unknown Ltd", false) })
	}
	if few, many := allocations(20), allocations(400); many > few {
		t.Errorf("an unknown name takes %.0f allocations with 400 organizations, and %.0f with 20", many, few)
	}
}

func BenchmarkLookups(b *testing.B) {
	for _, organizations := range []int{20, 20_000} {
		l := newCrowdedLedger(b, organizations)
		s, view := l.newService(), l.FSM.View()
		b.Run(fmt.Sprint("unknown name/", organizations), func(b *testing.B) {
			for b.Loop() {
				s.ResolveSlug(b.Context(), "company-none", "Company None", false)
			}
		})
		b.Run(fmt.Sprint("issuer/", organizations), func(b *testing.B) {
			for b.Loop() {
				if _, ok := findConnectionByIssuer(view, testIssuer+"/7"); !ok {
					b.Fatal("the connection was not found")
				}
			}
		})
	}
}
