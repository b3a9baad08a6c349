package state

import (
	"reflect"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file compares what decides sign-ins in two published views. It lists the data that decides nothing, so a new table or field
// counts as a difference until somebody adds it here.

// framesWithoutSignInFacts lists the tables that no sign-in reads to decide who may sign in. The verified domains are in the
// organization's record.
var framesWithoutSignInFacts = []byte{frameSession, frameMessage, frameDomain}

// HasSameSignInFacts reports whether nothing but an organization's SignInPolicy can make its sign-ins end differently than in an
// earlier view.
func (v *View) HasSameSignInFacts(old *View, id directory.OrganizationID) bool {
	before, existed := old.Organization(id)
	after, exists := v.Organization(id)
	if !existed || !exists {
		return false
	}
	hasSameRegion := old.level == v.level && old.settings == v.settings && haveSameSignInTables(&old.sets, &v.sets)
	hasSameDirectory := before.users.IsSameAs(&after.users) && before.groups.IsSameAs(&after.groups) &&
		before.memberGroups == after.memberGroups && before.losses.restored == after.losses.restored && before.Rules() == after.Rules()
	return hasSameRegion && hasSameDirectory && haveSameSignInTables(&before.sets, &after.sets) &&
		haveSameSignInFields(*before.record, *after.record)
}

func haveSameSignInTables(a, b *recordSets) bool {
	for frame := range a {
		if a[frame] != b[frame] && !slices.Contains(framesWithoutSignInFacts, byte(frame)) {
			return false
		}
	}
	return true
}

func haveSameSignInFields(a, b directory.Organization) bool {
	if !slices.Equal(a.Domains, b.Domains) || !slices.Equal(a.BreakGlass, b.BreakGlass) {
		return false
	}
	b.Domains, b.BreakGlass = a.Domains, a.BreakGlass // DeepEqual would tell an empty list from nil.
	b.SignIn, b.Modified, b.Version = a.SignIn, a.Modified, a.Version
	b.Name, b.ReferenceID, b.Phone, b.Withheld = a.Name, a.ReferenceID, a.Phone, a.Withheld
	b.AgentIdle, b.AgentLifetime = a.AgentIdle, a.AgentLifetime
	b.LongGrantsWithoutSync, b.ForbiddenApplications = a.LongGrantsWithoutSync, a.ForbiddenApplications
	return reflect.DeepEqual(a, b)
}

// ChangedSessions returns the organization's sessions and agent grants that have ended or changed in a later view, in the order of
// Sessions.
func (o *Organization) ChangedSessions(later *View) (sessions []*directory.Session) {
	next, exists := later.Organization(o.record.ID)
	if !exists {
		return slices.Collect(o.Sessions())
	}
	tree.Diff(Sessions.readOnlySet(&o.sets).rows, Sessions.readOnlySet(&next.sets).rows, func(old, _ **directory.Session) {
		if old != nil {
			sessions = append(sessions, *old)
		}
	})
	return sessions
}
