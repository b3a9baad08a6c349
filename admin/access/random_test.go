package access_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// randomOrg is an organization that changes at random. It draws from a small set of names, so collisions are frequent.
// The same seed always produces the same history.
type randomOrg struct {
	*scenarioRunner
	*rand.Rand
}

func newRandomOrg(t *testing.T, seed uint64) *randomOrg {
	r := &randomOrg{newScenarioRunner(t, levels.Max), rand.New(rand.NewPCG(seed, 3))}
	for i := range 12 {
		r.createUser(fmt.Sprint("person", i), directory.Source(1+r.IntN(20)/14)) // mostly SCIM users, some invited
	}
	r.createUser("person12", directory.SourceJIT)
	r.applyRandomCommands(40)
	return r
}

// applyRandomCommands proposes n random commands, occasionally changing the mappings or advancing the clock. Some of
// the commands are expected to be rejected.
func (r *randomOrg) applyRandomCommands(n int) {
	for range n {
		r.propose(r.randomCommand())
		if r.IntN(8) == 0 {
			r.propose(r.randomPutAccess())
		}
		if r.IntN(8) == 0 {
			r.Advance(time.Duration(r.IntN(60)) * time.Minute)
		}
	}
	if err := r.FSM.View().Check(); err != nil {
		r.Fatal(err)
	}
}

func (r *randomOrg) propose(p command.Payload) bool {
	_, err := r.Propose(r.Context(), command.Command{Organization: acme, Actor: "token:sync", Payload: p})
	return err == nil
}

func (r *randomOrg) now() directory.Time { return directory.Time(r.Now().UnixMicro()) }

func pickOneOf[T any](r *randomOrg, list ...T) T { return list[r.IntN(len(list))] }

func (r *randomOrg) randomUser() directory.ResourceID {
	return directory.ResourceID(fmt.Sprint("person", r.IntN(13)))
}

// randomRole returns a team role, or an organization role if team is empty.
func (r *randomOrg) randomRole(team directory.TeamID) directory.RoleID {
	if team != "" {
		return pickOneOf(r, directory.RoleMember, directory.RoleAdministrator)
	}
	return pickOneOf(r, directory.RoleAdministrator, directory.RoleOwner, "billing")
}

func (r *randomOrg) randomTeam() directory.TeamID {
	ids := []directory.TeamID{"team0"}
	for id := range currentTeamNames(r.organization()) {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return pickOneOf(r, ids...)
}

func (r *randomOrg) randomGroup() *directory.Group {
	groups := slices.Collect(r.organization().AllGroups())
	if len(groups) == 0 {
		return &directory.Group{ID: "none"}
	}
	return pickOneOf(r, groups...)
}

func (r *randomOrg) randomGroupFields() command.GroupFields {
	name := pickOneOf(r, "Sales", "Sales Europe", "Design", "Board", "Staff")
	return command.GroupFields{
		DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: fmt.Sprint("ext", r.IntN(9)),
	}
}

// randomCommand returns a command that changes users, groups or teams.
func (r *randomOrg) randomCommand() command.Payload {
	switch n := r.IntN(40); {
	case n < 6:
		return &command.CreateGroup{
			ID: directory.ResourceID(r.newID("group")), Source: directory.SourceSCIM, GroupFields: r.randomGroupFields(),
			Members: []directory.ResourceID{r.randomUser(), r.randomUser(), r.randomUser()},
		}
	case n < 8:
		return &command.DeleteGroup{ID: r.randomGroup().ID}
	case n < 10:
		fields := r.randomGroupFields()
		return &command.UpdateGroup{ID: r.randomGroup().ID, Fields: &fields}
	case n < 12:
		return &command.PutTeam{
			ID:         directory.TeamID(fmt.Sprint("team", r.IntN(4))),
			TeamFields: directory.TeamFields{Name: fmt.Sprint("Team ", r.IntN(4))}, NameKey: fmt.Sprint("team ", r.IntN(4)),
		}
	case n < 13:
		return &command.DeleteTeam{ID: r.randomTeam()}
	case n < 14:
		return &command.DeleteUser{ID: r.randomUser()}
	case n < 16:
		return &command.RestoreUser{ID: r.randomUser()}
	case n < 18:
		return &command.ConvertUsers{
			IDs: []directory.ResourceID{r.randomUser()}, To: pickOneOf(r, directory.SourceSCIM, directory.SourceInvited),
		}
	default:
		return r.randomUserCommand(r.randomUser())
	}
}

// randomUserCommand returns a command that affects only the given user.
func (r *randomOrg) randomUserCommand(id directory.ResourceID) command.Payload {
	switch r.IntN(8) {
	case 0:
		return &command.ReplaceUser{ID: id, UserFields: newUserFields(string(id), r.IntN(3) > 0)}
	case 1:
		return &command.UpdateGroup{ID: r.randomGroup().ID, Mode: command.MembersDelta, Remove: []directory.ResourceID{id}}
	case 2, 3:
		return &command.UpdateGroup{ID: r.randomGroup().ID, Mode: command.MembersDelta, Add: []directory.ResourceID{id}}
	case 4:
		team := pickOneOf(r, "", r.randomTeam())
		return &command.ChangeGrants{Drop: []command.Grant{{User: id, Team: team, Override: team != "" && r.IntN(2) == 0}}}
	}
	team := pickOneOf(r, "", r.randomTeam(), r.randomTeam())
	grant := command.Grant{User: id, Team: team, Override: team != "" && r.IntN(2) == 0, Role: r.randomRole(team)}
	if r.IntN(3) == 0 {
		grant.Expires = r.now() + directory.Time(r.IntN(7200_000_000))
	}
	return &command.ChangeGrants{Put: []command.Grant{grant}}
}

func (r *randomOrg) randomPutAccess() *command.PutAccess {
	current := r.organization().Rules().Settings()
	next := directory.AccessSettings{
		Mode: directory.AccessMode(r.IntN(2)), Waiting: r.IntN(10) == 0, OwnerByGroup: true,
		Auto: directory.AccessRules{
			DefaultRole: pickOneOf(r, "", "", directory.RoleAdministrator),
			TeamRole:    pickOneOf(r, "", directory.RoleAdministrator),
		},
		Manual: directory.AccessRules{DefaultRole: pickOneOf(r, "", "", directory.RoleMember)},
	}
	for _, name := range []string{"sales*", "*e*", "design", "board", "*s*a*", "none"} {
		if r.IntN(6) == 0 {
			next.Auto.Filter = append(next.Auto.Filter, name)
		}
	}
	for range r.IntN(4) {
		next.Auto.Roles = append(next.Auto.Roles, directory.GroupRole{Group: r.randomGroup().Origin(), Role: r.randomRole("")})
		next.Manual.Roles = append(next.Manual.Roles, directory.GroupRole{
			Group: r.randomGroup().Origin(), Role: r.randomRole(""),
		})
	}
	var stored []directory.TeamID
	for team := range r.organization().StoredTeamsStartingAt("") {
		stored = append(stored, team.ID)
	}
	for range 6 {
		if len(stored) > 0 {
			next.Manual.Teams = append(next.Manual.Teams, directory.GroupTeam{
				Group: r.randomGroup().Origin(), Team: pickOneOf(r, stored...), Role: r.randomRole("any"),
			})
		}
	}
	return &command.PutAccess{ExpectVersion: current.Version, Settings: next}
}

// dryRunAll applies commands to a copy of a view and returns the resulting organization, or nil if a command is
// rejected.
func dryRunAll(v *state.View, commands ...command.Payload) *state.Organization {
	for _, p := range commands {
		result, next := fsm.DryRun(v, command.Command{Organization: acme, Payload: p})
		if result.Error != nil {
			return nil
		}
		v = next
	}
	o, _ := v.Organization(acme)
	return o
}
