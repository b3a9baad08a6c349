package access_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/access"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

const acme directory.OrganizationID = "acme"

// scenarioRunner runs the sentences of a scenario against a test organization.
type scenarioRunner struct {
	*testing.T
	*fsmtest.Ledger
	idCount int                         // number of IDs generated so far
	teams   map[string]directory.TeamID // maps names to team IDs; if a name is reused, it maps to the first team
}

// newScenarioRunner creates an organization with the SCIM users Ada, Bob and Cleo, the invited user Dan, and the root
// user Rita.
func newScenarioRunner(t *testing.T, level uint64) *scenarioRunner {
	s := &scenarioRunner{
		T: t, Ledger: fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, level),
		teams: make(map[string]directory.TeamID),
	}
	s.Stop(time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC))
	s.MustApply(acme, &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme", Profile: directory.ProfileInterop},
	})
	for name, source := range map[string]directory.Source{
		"Ada": directory.SourceSCIM, "Bob": directory.SourceSCIM, "Cleo": directory.SourceSCIM,
	} {
		s.createUser(name, source)
	}
	s.createUser("Dan", directory.SourceInvited)
	s.createUser("Rita", directory.SourceRoot)
	if level >= levels.V0_5 {
		s.MustApply("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	}
	return s
}

func (s *scenarioRunner) createUser(name string, source directory.Source) {
	s.MustApply(acme, &command.CreateUser{
		ID: directory.ResourceID(name), Source: source, UserFields: newUserFields(name, true),
	})
}

func newUserFields(name string, active bool) command.UserFields {
	return command.UserFields{Active: active, UserName: name, UserNameKey: directory.Fold(name), Attributes: "{}"}
}

// sentences lists the steps that a scenario can contain. Each step has a pattern and a function, which receives the
// pattern's capture groups.
var sentences = []struct {
	pattern string
	do      func(s *scenarioRunner, args ...string)
}{
	{`the provider makes group (\w+)(?: of (.+))?`, func(s *scenarioRunner, w ...string) { s.createGroup(w[0], w[0], w[1]) }},
	{
		`the provider makes another group (\w+) of (.+)`,
		func(s *scenarioRunner, w ...string) { s.createGroup(w[0], "another "+w[0], w[1]) },
	},
	{`the provider renames group (\w+) to (\w+)`, func(s *scenarioRunner, w ...string) {
		fields := command.GroupFields{
			DisplayName: w[1], DisplayNameKey: directory.Fold(w[1]), ExternalID: s.groupByName(w[0]).ExternalID,
		}
		s.MustApply(acme, &command.UpdateGroup{ID: s.groupByName(w[0]).ID, Fields: &fields})
	}},
	{
		`the provider deletes group (\w+)`,
		func(s *scenarioRunner, w ...string) {
			s.MustApply(acme, &command.DeleteGroup{ID: s.groupByName(w[0]).ID})
		},
	},
	{`the provider adds (.+) to group (\w+)`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.UpdateGroup{
			ID: s.groupByName(w[1]).ID, Mode: command.MembersDelta, Add: s.parseMemberIDs(w[0]),
		})
	}},
	{`the provider takes (.+) out of group (\w+)`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.UpdateGroup{
			ID: s.groupByName(w[1]).ID, Mode: command.MembersDelta, Remove: s.parseMemberIDs(w[0]),
		})
	}},
	{`the provider (deactivates|activates) (\w+)`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.ReplaceUser{
			ID: directory.ResourceID(w[1]), UserFields: newUserFields(w[1], w[0] == "activates"),
		})
	}},
	{
		`the provider deletes (\w+)`,
		func(s *scenarioRunner, w ...string) {
			s.MustApply(acme, &command.DeleteUser{ID: directory.ResourceID(w[0])})
		},
	},
	{`the provider brings (\w+), who was invited`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.CreateUser{
			ID: directory.ResourceID(s.newID(w[0])), Source: directory.SourceSCIM, UserFields: newUserFields(w[0], true),
		})
	}},
	{`an owner invites (\w+) to team (\w+)`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.CreateUser{
			ID: directory.ResourceID(w[0]), Source: directory.SourceInvited, UserFields: newUserFields(w[0], true),
			Invitation: command.Invitation{Grants: []command.Grant{{Team: s.teamID(w[1]), Role: directory.RoleMember}}},
		})
	}},
	{
		`(\w+) is restored`,
		func(s *scenarioRunner, w ...string) {
			s.MustApply(acme, &command.RestoreUser{ID: directory.ResourceID(w[0])})
		},
	},
	{`(\w+) is taken from the provider`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.ConvertUsers{IDs: s.parseMemberIDs(w[0]), To: directory.SourceInvited})
	}},
	{`(\w+) is given to the provider`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.ConvertUsers{IDs: s.parseMemberIDs(w[0]), To: directory.SourceSCIM})
	}},

	{`an owner makes team (\w+)`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.PutTeam{
			ID: directory.TeamID(s.newID("team")), TeamFields: directory.TeamFields{Name: w[0]}, NameKey: directory.Fold(w[0]),
		})
	}},
	{`an owner puts (\w+) into team (\w+)(?: as (\w+))?( for an hour)?`, func(s *scenarioRunner, w ...string) {
		s.putGrant(command.Grant{
			User: directory.ResourceID(w[0]), Team: s.teamID(w[1]), Role: roleOrDefault(w[2]), Expires: s.parseExpiry(w[3]),
		})
	}},
	{`an owner takes (\w+) out of team (\w+)`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.ChangeGrants{
			Drop: []command.Grant{{User: directory.ResourceID(w[0]), Team: s.teamID(w[1])}},
		})
	}},
	{`an owner makes (\w+), who is in team (\w+), its (\w+)( for an hour)?`, func(s *scenarioRunner, w ...string) {
		s.putGrant(command.Grant{
			User: directory.ResourceID(w[0]), Team: s.teamID(w[1]), Override: true, Role: roleOrDefault(w[2]),
			Expires: s.parseExpiry(w[3]),
		})
	}},
	{`an owner makes (\w+) (administrator|owner|billing)( for an hour)?`, func(s *scenarioRunner, w ...string) {
		s.putGrant(command.Grant{User: directory.ResourceID(w[0]), Role: roleOrDefault(w[1]), Expires: s.parseExpiry(w[2])})
	}},
	{`(\w+) is (administrator|owner|billing) by hand no more`, func(s *scenarioRunner, w ...string) {
		s.MustApply(acme, &command.ChangeGrants{
			Drop: []command.Grant{{User: directory.ResourceID(w[0]), Role: roleOrDefault(w[1])}},
		})
	}},

	{`all groups make teams`, func(s *scenarioRunner, _ ...string) {
		s.updateSettings(func(a *directory.AccessSettings) {
			a.Mode = directory.AccessAuto
			a.Auto.Filter = nil
			a.Waiting = false
		})
	}},
	{`only groups called (.+) make teams`, func(s *scenarioRunner, w ...string) {
		s.updateSettings(func(a *directory.AccessSettings) {
			a.Mode, a.Auto.Filter = directory.AccessAuto, strings.Split(directory.Fold(w[0]), " or ")
		})
	}},
	{`groups make administrators of their team`, func(s *scenarioRunner, _ ...string) {
		s.updateSettings(func(a *directory.AccessSettings) { a.Auto.TeamRole = directory.RoleAdministrator })
	}},
	{`groups lead to teams by hand`, func(s *scenarioRunner, _ ...string) {
		s.updateSettings(func(a *directory.AccessSettings) { a.Mode = directory.AccessManual })
	}},
	{`group (\w+) leads to team (\w+)(?: as (\w+))?`, func(s *scenarioRunner, w ...string) {
		mapping := directory.GroupTeam{Group: s.groupByName(w[0]).Origin(), Team: s.teamID(w[1]), Role: roleOrDefault(w[2])}
		s.updateSettings(func(a *directory.AccessSettings) { a.Manual.Teams = append(slices.Clip(a.Manual.Teams), mapping) })
	}},
	{`group (\w+) makes people (\w+)`, func(s *scenarioRunner, w ...string) {
		mapping := directory.GroupRole{Group: s.groupByName(w[0]).Origin(), Role: roleOrDefault(w[1])}
		s.updateSettings(func(a *directory.AccessSettings) {
			in := a.ActiveRules()
			in.Roles = append(slices.Clip(in.Roles), mapping)
			a.OwnerByGroup = true
		})
	}},
	{`everybody is (\w+)`, func(s *scenarioRunner, w ...string) {
		s.updateSettings(func(a *directory.AccessSettings) { a.ActiveRules().DefaultRole = roleOrDefault(w[0]) })
	}},
	{
		`groups give nothing yet`,
		func(s *scenarioRunner, _ ...string) {
			s.updateSettings(func(a *directory.AccessSettings) { a.Waiting = true })
		},
	},
	{`the settings before are put back`, func(s *scenarioRunner, _ ...string) {
		before := s.organization().AccessHistory()
		s.updateSettings(func(a *directory.AccessSettings) { *a = *before[len(before)-1] })
	}},

	{`an hour passes`, func(s *scenarioRunner, _ ...string) { s.Advance(time.Hour) }},
	{`(\d+) days pass`, func(s *scenarioRunner, w ...string) {
		var days time.Duration
		fmt.Sscan(w[0], &days)
		s.Advance(days * 24 * time.Hour)
	}},
	{
		`the region is upgraded`,
		func(s *scenarioRunner, _ ...string) { s.MustApply("", &command.RaiseLevel{Level: levels.Max}) },
	},
	{`team (\w+) is the one that was (\w+)`, func(s *scenarioRunner, w ...string) {
		if now := s.findTeams(w[0]); len(now) != 1 || now[0].ID != s.teams[w[1]] {
			s.Errorf("team %s is %v, not %s", w[0], now, s.teams[w[1]])
		}
	}},
	{`nobody may rename team (\w+): (.+)`, func(s *scenarioRunner, w ...string) {
		stored, _ := s.organization().StoredTeam(s.teamID(w[0]))
		s.wantRejected(&command.PutTeam{
			ID: s.teamID(w[0]), ExpectVersion: cmp.Or(stored, new(directory.Team)).Version,
			TeamFields: directory.TeamFields{Name: "Other"}, NameKey: "other",
		}, w[1])
	}},
	{
		`nobody may delete team (\w+): (.+)`,
		func(s *scenarioRunner, w ...string) { s.wantRejected(&command.DeleteTeam{ID: s.teamID(w[0])}, w[1]) },
	},
	{`nobody may make another team (\w+): (.+)`, func(s *scenarioRunner, w ...string) {
		s.wantRejected(&command.PutTeam{
			ID: "another", TeamFields: directory.TeamFields{Name: w[0]}, NameKey: directory.Fold(w[0]),
		}, w[1])
	}},
	{`there is no team (\w+)`, func(s *scenarioRunner, w ...string) {
		if now := s.findTeams(w[0]); len(now) > 0 {
			s.Errorf("there is a team %s: %v", w[0], now)
		}
	}},
	{`there are two teams (\w+), and a list marks both`, func(s *scenarioRunner, w ...string) {
		if now := s.findTeams(w[0]); len(now) != 2 || !now[0].HasDuplicateName || !now[1].HasDuplicateName {
			s.Errorf("teams %s: %+v", w[0], now)
		}
	}},
}

// runSentence runs the step whose pattern matches the sentence.
func (s *scenarioRunner) runSentence(sentence string) {
	s.Helper()
	for _, step := range sentences {
		if match := regexp.MustCompile("^" + step.pattern + "$").FindStringSubmatch(sentence); match != nil {
			step.do(s, match[1:]...)
			for team := range access.IterateTeams(s.organization(), "") {
				if _, seen := s.teams[team.Name]; !seen {
					s.teams[team.Name] = team.ID
				}
			}
			return
		}
	}
	s.Fatalf("no step matches the sentence %q", sentence)
}

// wantRejected checks that the ledger rejects the command and that the error contains the given reason.
func (s *scenarioRunner) wantRejected(p command.Payload, reason string) {
	s.Helper()
	_, err := s.Propose(s.Context(), command.Command{Organization: acme, Payload: p})
	if err == nil || !strings.Contains(err.Error(), reason) {
		s.Errorf("%s: %v, want %q", p.Kind(), err, reason)
	}
}

func (s *scenarioRunner) newID(prefix string) string {
	s.idCount++
	return fmt.Sprintf("%s-%d", prefix, s.idCount)
}

func (s *scenarioRunner) parseMemberIDs(names string) (ids []directory.ResourceID) {
	for name := range strings.SplitSeq(names, " and ") {
		if group, ok := strings.CutPrefix(name, "group "); ok {
			name = string(s.groupByName(group).ID)
		}
		if name != "" {
			ids = append(ids, directory.ResourceID(name))
		}
	}
	return ids
}

func (s *scenarioRunner) createGroup(name, externalID, members string) {
	s.MustApply(acme, &command.CreateGroup{
		ID: directory.ResourceID(s.newID("group")), Source: directory.SourceSCIM, Members: s.parseMemberIDs(members),
		GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: externalID},
	})
}

func (s *scenarioRunner) groupByName(name string) *directory.Group {
	for group := range s.organization().GroupsByName(directory.Fold(name)) {
		return group
	}
	s.Fatalf("there is no group %s", name)
	return nil
}

func (s *scenarioRunner) findTeams(name string) (teams []access.Team) {
	for team := range access.IterateTeams(s.organization(), directory.Fold(name)) {
		if team.Name == name {
			teams = append(teams, team)
		}
	}
	return teams
}

func (s *scenarioRunner) teamID(name string) directory.TeamID {
	found := s.findTeams(name)
	if len(found) == 0 {
		s.Fatalf("there is no team %s", name)
	}
	return found[0].ID
}

func (s *scenarioRunner) parseExpiry(hour string) directory.Time {
	if hour == "" {
		return 0
	}
	return directory.Time(s.Now().Add(time.Hour).UnixMicro())
}

func roleOrDefault(name string) directory.RoleID {
	return cmp.Or(directory.RoleID(name), directory.RoleMember)
}

func (s *scenarioRunner) putGrant(grant command.Grant) {
	s.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{grant}})
}

// updateSettings applies a change to the current access settings and stores the result.
func (s *scenarioRunner) updateSettings(change func(*directory.AccessSettings)) {
	next := *s.organization().Rules().Settings()
	version := next.Version
	change(&next)
	s.MustApply(acme, &command.PutAccess{ExpectVersion: version, Settings: next})
}

func (s *scenarioRunner) organization() *state.Organization {
	o, _ := s.FSM.View().Organization(acme)
	return o
}

// describeAccess returns a summary of each user's roles and teams. It omits users who are only ordinary members of the
// organization.
func (s *scenarioRunner) describeAccess() string {
	var all []string
	for user := range s.organization().AllUsers() {
		found := s.organization().DeriveAccess(user, directory.Time(s.Now().UnixMicro()))
		var parts []string
		switch {
		case found.Role == "":
			parts = append(parts, "nothing")
		case found.Role != directory.RoleMember && user.Source != directory.SourceRoot:
			parts = append(parts, string(found.Role))
		}
		for _, role := range found.Roles {
			parts = append(parts, string(role))
		}
		slices.SortFunc(found.Teams, func(a, b directory.TeamAccess) int { return cmp.Compare(a.Name, b.Name) })
		for _, team := range found.Teams {
			parts = append(parts, string(team.Role)+" of "+team.Name)
		}
		if len(parts) > 0 {
			all = append(all, user.UserName+": "+strings.Join(parts, ", "))
		}
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}
