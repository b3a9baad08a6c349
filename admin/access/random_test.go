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

// town is an organization that grows at random, over names so few that everything meets. The same seed makes the same one.
type town struct {
	*story
	*rand.Rand
}

func newTown(t *testing.T, seed uint64) *town {
	w := &town{newStory(t, command.FourthLevel), rand.New(rand.NewPCG(seed, 3))}
	for i := range 12 {
		w.person(fmt.Sprint("person", i), directory.Source(1+w.IntN(20)/14)) // some were invited
	}
	w.person("person12", directory.SourceJIT)
	w.live(40)
	return w
}

// live does some things; refusals are a part of life.
func (w *town) live(things int) {
	for range things {
		w.propose(w.fact())
		if w.IntN(8) == 0 {
			w.propose(w.putAccess())
		}
		if w.IntN(8) == 0 {
			w.Advance(time.Duration(w.IntN(60)) * time.Minute)
		}
	}
	if err := w.FSM.View().Check(); err != nil {
		w.Fatal(err)
	}
}

func (w *town) propose(p command.Payload) bool {
	_, err := w.Propose(w.Context(), command.Command{Organization: acme, Actor: "token:sync", Payload: p})
	return err == nil
}

func (w *town) now() directory.Time { return directory.Time(w.Now().UnixMicro()) }

func oneOf[T any](w *town, list ...T) T { return list[w.IntN(len(list))] }

func (w *town) somebody() directory.ResourceID {
	return directory.ResourceID(fmt.Sprint("person", w.IntN(13)))
}

// role is one that people may have in the organization, or in a team.
func (w *town) role(team directory.TeamID) directory.RoleID {
	if team != "" {
		return oneOf(w, directory.RoleMember, directory.RoleAdministrator)
	}
	return oneOf(w, directory.RoleAdministrator, directory.RoleOwner, "billing")
}

func (w *town) someTeam() directory.TeamID {
	ids := []directory.TeamID{"team0"}
	for id := range teamsByScan(w.organization()) {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return oneOf(w, ids...)
}

func (w *town) someGroup() *directory.Group {
	groups := slices.Collect(w.organization().AllGroups())
	if len(groups) == 0 {
		return &directory.Group{ID: "none"}
	}
	return oneOf(w, groups...)
}

func (w *town) groupFields() command.GroupFields {
	name := oneOf(w, "Sales", "Sales Europe", "Design", "Board", "Staff")
	return command.GroupFields{DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: fmt.Sprint("ext", w.IntN(9))}
}

// fact makes a command that changes what is known of people, groups and teams.
func (w *town) fact() command.Payload {
	switch n := w.IntN(40); {
	case n < 6:
		return &command.CreateGroup{
			ID: directory.ResourceID(w.id("group")), Source: directory.SourceSCIM, GroupFields: w.groupFields(),
			Members: []directory.ResourceID{w.somebody(), w.somebody(), w.somebody()},
		}
	case n < 8:
		return &command.DeleteGroup{ID: w.someGroup().ID}
	case n < 10:
		fields := w.groupFields()
		return &command.UpdateGroup{ID: w.someGroup().ID, Fields: &fields}
	case n < 12:
		return &command.PutTeam{ID: directory.TeamID(fmt.Sprint("team", w.IntN(4))), TeamFields: directory.TeamFields{Name: fmt.Sprint("Team ", w.IntN(4))}, NameKey: fmt.Sprint("team ", w.IntN(4))}
	case n < 13:
		return &command.DeleteTeam{ID: w.someTeam()}
	case n < 14:
		return &command.DeleteUser{ID: w.somebody()}
	case n < 16:
		return &command.RestoreUser{ID: w.somebody()}
	case n < 18:
		return &command.ConvertUsers{IDs: []directory.ResourceID{w.somebody()}, To: oneOf(w, directory.SourceSCIM, directory.SourceInvited)}
	default:
		return w.factAbout(w.somebody())
	}
}

// factAbout makes a command that is about one person only.
func (w *town) factAbout(id directory.ResourceID) command.Payload {
	switch w.IntN(8) {
	case 0:
		return &command.ReplaceUser{ID: id, UserFields: active(string(id), w.IntN(3) > 0)}
	case 1:
		return &command.UpdateGroup{ID: w.someGroup().ID, Mode: command.MembersDelta, Remove: []directory.ResourceID{id}}
	case 2, 3:
		return &command.UpdateGroup{ID: w.someGroup().ID, Mode: command.MembersDelta, Add: []directory.ResourceID{id}}
	case 4:
		team := oneOf(w, "", w.someTeam())
		return &command.ChangeGrants{Drop: []command.Grant{{User: id, Team: team, Override: team != "" && w.IntN(2) == 0}}}
	}
	team := oneOf(w, "", w.someTeam(), w.someTeam())
	grant := command.Grant{User: id, Team: team, Override: team != "" && w.IntN(2) == 0, Role: w.role(team)}
	if w.IntN(3) == 0 {
		grant.Expires = w.now() + directory.Time(w.IntN(7200_000_000))
	}
	return &command.ChangeGrants{Put: []command.Grant{grant}}
}

func (w *town) putAccess() *command.PutAccess {
	present := w.organization().Rules().Settings()
	next := directory.AccessSettings{
		Mode: directory.AccessMode(w.IntN(2)), Waiting: w.IntN(10) == 0, OwnerByGroup: true, //nolint:gosec // small
		Auto:   directory.AccessRules{DefaultRole: oneOf(w, "", "", directory.RoleAdministrator), TeamRole: oneOf(w, "", directory.RoleAdministrator)},
		Manual: directory.AccessRules{DefaultRole: oneOf(w, "", "", directory.RoleMember)},
	}
	for _, name := range []string{"sales*", "*e*", "design", "board", "*s*a*", "none"} {
		if w.IntN(6) == 0 {
			next.Auto.Filter = append(next.Auto.Filter, name)
		}
	}
	for range w.IntN(4) {
		next.Auto.Roles = append(next.Auto.Roles, directory.GroupRole{Group: w.someGroup().Origin(), Role: w.role("")})
		next.Manual.Roles = append(next.Manual.Roles, directory.GroupRole{Group: w.someGroup().Origin(), Role: w.role("")})
	}
	var kept []directory.TeamID
	for team := range w.organization().KeptTeamsFromName("") {
		kept = append(kept, team.ID)
	}
	for range 6 {
		if len(kept) > 0 {
			next.Manual.Teams = append(next.Manual.Teams, directory.GroupTeam{Group: w.someGroup().Origin(), Team: oneOf(w, kept...), Role: w.role("any")})
		}
	}
	return &command.PutAccess{ExpectVersion: present.Version, Settings: next}
}

// after applies commands to a copy of a view and returns its organization; nil where one is refused.
func after(v *state.View, commands ...command.Payload) *state.Organization {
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
