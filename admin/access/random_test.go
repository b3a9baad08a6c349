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
	"domicile/fsm/state"
)

// randomOrg is an organization that changes at random. It uses so few distinct names that collisions are frequent. The
// same seed always produces the same history.
type randomOrg struct {
	*story
	*rand.Rand
}

func newRandomOrg(t *testing.T, seed uint64) *randomOrg {
	w := &randomOrg{newStory(t, command.FourthLevel), rand.New(rand.NewPCG(seed, 3))}
	for i := range 12 {
		w.createUser(fmt.Sprint("person", i), directory.Source(1+w.IntN(20)/14)) // mostly SCIM users, some invited
	}
	w.createUser("person12", directory.SourceJIT)
	w.applyRandomCommands(40)
	return w
}

// applyRandomCommands proposes n random commands, occasionally changing the mappings or advancing the clock. Some of
// the commands are expected to be rejected.
func (w *randomOrg) applyRandomCommands(n int) {
	for range n {
		w.propose(w.randomCommand())
		if w.IntN(8) == 0 {
			w.propose(w.randomPutAccess())
		}
		if w.IntN(8) == 0 {
			w.Advance(time.Duration(w.IntN(60)) * time.Minute)
		}
	}
	if err := w.FSM.View().Check(); err != nil {
		w.Fatal(err)
	}
}

func (w *randomOrg) propose(p command.Payload) bool {
	_, err := w.Propose(w.Context(), command.Command{Organization: acme, Actor: "token:sync", Payload: p})
	return err == nil
}

func (w *randomOrg) now() directory.Time { return directory.Time(w.Now().UnixMicro()) }

func oneOf[T any](w *randomOrg, list ...T) T { return list[w.IntN(len(list))] }

func (w *randomOrg) randomUser() directory.ResourceID {
	return directory.ResourceID(fmt.Sprint("person", w.IntN(13)))
}

// randomRole returns a team role, or an organization role if team is empty.
func (w *randomOrg) randomRole(team directory.TeamID) directory.RoleID {
	if team != "" {
		return oneOf(w, directory.RoleMember, directory.RoleAdministrator)
	}
	return oneOf(w, directory.RoleAdministrator, directory.RoleOwner, "billing")
}

func (w *randomOrg) randomTeam() directory.TeamID {
	ids := []directory.TeamID{"team0"}
	for id := range teamsByScan(w.organization()) {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return oneOf(w, ids...)
}

func (w *randomOrg) randomGroup() *directory.Group {
	groups := slices.Collect(w.organization().AllGroups())
	if len(groups) == 0 {
		return &directory.Group{ID: "none"}
	}
	return oneOf(w, groups...)
}

func (w *randomOrg) randomGroupFields() command.GroupFields {
	name := oneOf(w, "Sales", "Sales Europe", "Design", "Board", "Staff")
	return command.GroupFields{
		DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: fmt.Sprint("ext", w.IntN(9)),
	}
}

// randomCommand returns a command that changes users, groups or teams.
func (w *randomOrg) randomCommand() command.Payload {
	switch n := w.IntN(40); {
	case n < 6:
		return &command.CreateGroup{
			ID: directory.ResourceID(w.newID("group")), Source: directory.SourceSCIM, GroupFields: w.randomGroupFields(),
			Members: []directory.ResourceID{w.randomUser(), w.randomUser(), w.randomUser()},
		}
	case n < 8:
		return &command.DeleteGroup{ID: w.randomGroup().ID}
	case n < 10:
		fields := w.randomGroupFields()
		return &command.UpdateGroup{ID: w.randomGroup().ID, Fields: &fields}
	case n < 12:
		return &command.PutTeam{
			ID:         directory.TeamID(fmt.Sprint("team", w.IntN(4))),
			TeamFields: directory.TeamFields{Name: fmt.Sprint("Team ", w.IntN(4))}, NameKey: fmt.Sprint("team ", w.IntN(4)),
		}
	case n < 13:
		return &command.DeleteTeam{ID: w.randomTeam()}
	case n < 14:
		return &command.DeleteUser{ID: w.randomUser()}
	case n < 16:
		return &command.RestoreUser{ID: w.randomUser()}
	case n < 18:
		return &command.ConvertUsers{
			IDs: []directory.ResourceID{w.randomUser()}, To: oneOf(w, directory.SourceSCIM, directory.SourceInvited),
		}
	default:
		return w.randomUserCommand(w.randomUser())
	}
}

// randomUserCommand returns a command that affects only the given user.
func (w *randomOrg) randomUserCommand(id directory.ResourceID) command.Payload {
	switch w.IntN(8) {
	case 0:
		return &command.ReplaceUser{ID: id, UserFields: newUserFields(string(id), w.IntN(3) > 0)}
	case 1:
		return &command.UpdateGroup{ID: w.randomGroup().ID, Mode: command.MembersDelta, Remove: []directory.ResourceID{id}}
	case 2, 3:
		return &command.UpdateGroup{ID: w.randomGroup().ID, Mode: command.MembersDelta, Add: []directory.ResourceID{id}}
	case 4:
		team := oneOf(w, "", w.randomTeam())
		return &command.ChangeGrants{Drop: []command.Grant{{User: id, Team: team, Override: team != "" && w.IntN(2) == 0}}}
	}
	team := oneOf(w, "", w.randomTeam(), w.randomTeam())
	grant := command.Grant{User: id, Team: team, Override: team != "" && w.IntN(2) == 0, Role: w.randomRole(team)}
	if w.IntN(3) == 0 {
		grant.Expires = w.now() + directory.Time(w.IntN(7200_000_000))
	}
	return &command.ChangeGrants{Put: []command.Grant{grant}}
}

func (w *randomOrg) randomPutAccess() *command.PutAccess {
	current := w.organization().Rules().Settings()
	next := directory.AccessSettings{
		Mode: directory.AccessMode(w.IntN(2)), Waiting: w.IntN(10) == 0, OwnerByGroup: true,
		Auto: directory.AccessRules{
			DefaultRole: oneOf(w, "", "", directory.RoleAdministrator), TeamRole: oneOf(w, "", directory.RoleAdministrator),
		},
		Manual: directory.AccessRules{DefaultRole: oneOf(w, "", "", directory.RoleMember)},
	}
	for _, name := range []string{"sales*", "*e*", "design", "board", "*s*a*", "none"} {
		if w.IntN(6) == 0 {
			next.Auto.Filter = append(next.Auto.Filter, name)
		}
	}
	for range w.IntN(4) {
		next.Auto.Roles = append(next.Auto.Roles, directory.GroupRole{Group: w.randomGroup().Origin(), Role: w.randomRole("")})
		next.Manual.Roles = append(next.Manual.Roles, directory.GroupRole{
			Group: w.randomGroup().Origin(), Role: w.randomRole(""),
		})
	}
	var stored []directory.TeamID
	for team := range w.organization().StoredTeamsFromName("") {
		stored = append(stored, team.ID)
	}
	for range 6 {
		if len(stored) > 0 {
			next.Manual.Teams = append(next.Manual.Teams, directory.GroupTeam{
				Group: w.randomGroup().Origin(), Team: oneOf(w, stored...), Role: w.randomRole("any"),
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
