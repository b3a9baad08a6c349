package state

import (
	"fmt"
	"testing"

	"domicile/fsm/directory"
)

// addAccessData adds a team, an owner, two deleted groups, a restored membership, an API key and an invitation. The
// team has a manually added member with a role override.
func addAccessData(s *State, o *Organization) {
	o.PutTeam(&directory.Team{ID: "team", TeamFields: directory.TeamFields{Name: "Team"}, NameKey: "team", Version: 1})
	s.PutGrant(o, &directory.Grant{User: 1, Team: "team", Role: directory.RoleMember, Expires: 9000})
	s.PutGrant(o, &directory.Grant{User: 1, Team: "team", Override: true, Role: directory.RoleAdministrator})
	s.PutGrant(o, &directory.Grant{User: 2, Role: directory.RoleOwner})
	o.PutFormerGroup(&directory.FormerGroup{
		Group: directory.Group{ID: "group-9", Number: 900, ExternalID: "external"}, Deleted: 1000,
	}, 1000, nil)
	o.PutFormerGroup(&directory.FormerGroup{
		Group: directory.Group{ID: "group-8", Number: 901, Team: "former"}, Deleted: 1000,
	}, 1000, nil)
	o.RestoreMembership(0, 3, 901, 0)
	Keys.Put(s, &directory.Key{Organization: "acme", ID: "key", Hash: directory.Hash{77}})
	Invitations.Put(o, &directory.Invitation{Organization: "acme", User: "gone-0", Expires: 99_999})
}

func TestCheck_detectsInconsistentAccess(t *testing.T) {
	mapping := []directory.GroupTeam{{Group: "group-0", Team: "other", Role: directory.RoleMember}}
	for name, corrupt := range map[string]func(*State, *Organization){
		"grant to a missing user": func(s *State, o *Organization) {
			s.PutGrant(o, &directory.Grant{User: 99, Role: directory.RoleOwner})
		},
		"grant of a missing role": func(s *State, o *Organization) { s.PutGrant(o, &directory.Grant{User: 1, Role: "gone"}) },
		"grant in a missing team": func(s *State, o *Organization) {
			s.PutGrant(o, &directory.Grant{User: 1, Team: "gone", Role: directory.RoleMember})
		},
		"grant of an invalid team role": func(s *State, o *Organization) {
			s.PutGrant(o, &directory.Grant{User: 1, Team: "team", Role: directory.RoleOwner})
		},
		"empty index of groups by team": func(_ *State, o *Organization) { clearTree(&o.access.groups) },
		"settings with a future version": func(_ *State, o *Organization) {
			o.PutAccess(&directory.AccessSettings{Version: 99})
		},
		"group mapped to a missing team": func(_ *State, o *Organization) {
			o.PutAccess(&directory.AccessSettings{Version: 1, Manual: directory.AccessRules{Teams: mapping}})
		},
		"group mapped to a missing role": func(_ *State, o *Organization) {
			o.PutAccess(&directory.AccessSettings{
				Version: 1, Auto: directory.AccessRules{Roles: []directory.GroupRole{{Group: "group-0", Role: "gone"}}},
			})
		},
	} {
		s, _ := newSampleState(t)
		o, _ := s.WritableOrganization("acme")
		corrupt(s, o)
		if s.Publish().Check() == nil {
			t.Errorf("%s: Check did not detect the inconsistency", name)
		}
	}
}

// BeginEntry must remove only a limited number of expired grants per log entry. When it removes a user's last grant in
// a team, it must also remove the user's role override for that team.
func TestBeginEntry_removesExpiredGrants(t *testing.T) {
	s, o := newSampleState(t)
	for i := range 300 {
		o.PutTeam(&directory.Team{
			ID: directory.TeamID(fmt.Sprint("t", i)), TeamFields: directory.TeamFields{Name: "t"}, NameKey: fmt.Sprint("t", i),
		})
		s.PutGrant(o, &directory.Grant{
			User: 3, Team: directory.TeamID(fmt.Sprint("t", i)), Role: directory.RoleMember, Expires: 9000,
		})
	}
	for _, want := range []struct {
		at        directory.Time
		remaining int
	}{{8999, 303}, {9000, 46}, {9000, 1}} {
		s.BeginEntry(want.at)
		view := s.Publish()
		if o, _ := view.Organization("acme"); o.GrantCount() != want.remaining {
			t.Errorf("at %d there are %d grants, want %d", want.at, o.GrantCount(), want.remaining)
		}
		if err := view.Check(); err != nil {
			t.Error(err)
		}
	}
}
