package local

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// newCrowdedView returns a view with n organizations. Organization i has invited the user guest-i@contractor.org.
func newCrowdedView(tb testing.TB, n int) *state.View {
	l := fsmtest.New(tb, testIdentity(), levels.Max)
	for i := range n {
		slug, email := fmt.Sprint("org-", i), fmt.Sprintf("guest-%d@contractor.org", i)
		id := directory.OrganizationID(slug)
		l.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: slug, Name: slug}})
		l.MustApply(id, &command.CreateUser{ID: "guest", Source: directory.SourceInvited, UserFields: command.UserFields{
			Active: true, UserName: email, UserNameKey: email, Emails: []string{email}, Attributes: "{}",
		}})
	}
	return l.FSM.View()
}

func findSeventhGuest(tb testing.TB, view *state.View) {
	if found := findMemberships(view, "guest-7@contractor.org", view.Timestamp()); len(found) != 1 ||
		found[0].organization.ID != "org-7" {
		tb.Fatalf("found %+v", found)
	}
}

func TestFindMemberships_doesNotVisitOtherOrganizations(t *testing.T) {
	allocations := func(organizations int) float64 {
		view := newCrowdedView(t, organizations)
		return testing.AllocsPerRun(10, func() { findSeventhGuest(t, view) })
	}
	if few, many := allocations(20), allocations(400); many > few+2 {
		t.Errorf("the search takes %.0f allocations with 400 organizations, and %.0f with 20", many, few)
	}
}

func BenchmarkFindMemberships(b *testing.B) {
	for _, organizations := range []int{20, 20_000} {
		view := newCrowdedView(b, organizations)
		b.Run(fmt.Sprint(organizations), func(b *testing.B) {
			for b.Loop() {
				findSeventhGuest(b, view)
			}
		})
	}
}
