package access_test

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/admin/access"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// inTowns tries a property on random organizations at several moments of their lives.
func inTowns(t *testing.T, property func(w *town)) {
	for seed := range uint64(25) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newTown(t, seed)
			for range 8 {
				property(w)
				w.live(8)
			}
		})
	}
}

// place is somebody's in a team.
type place struct {
	name string
	role directory.RoleID
}

// spec is what somebody may do, without the reasons.
type spec struct {
	role  directory.RoleID
	roles map[directory.RoleID]bool
	teams map[directory.TeamID]place
}

// specified says what somebody may do by the rules as people are told them: one look at all groups, then one at all that was given.
func specified(o *state.Organization, s *directory.AccessSettings, user *directory.User, now directory.Time) spec {
	found := spec{roles: make(map[directory.RoleID]bool), teams: make(map[directory.TeamID]place)}
	if !user.Active {
		return found
	}
	order := []directory.RoleID{"", directory.RoleMember, directory.RoleAdministrator, directory.RoleOwner}
	higher := func(a, b directory.RoleID) directory.RoleID {
		return order[max(slices.Index(order, a), slices.Index(order, b))]
	}
	hold := func(role directory.RoleID) {
		if slices.Contains(order, role) {
			found.role = higher(found.role, role)
		} else {
			found.roles[role] = true
		}
	}
	join := func(team directory.TeamID, role directory.RoleID) {
		if there, ok := teamsBySettings(o, s)[team]; ok {
			found.teams[team] = place{there, higher(found.teams[team].role, role)}
		}
	}
	in := s.Auto
	if s.Mode == directory.AccessManual {
		in = s.Manual
	}
	hold(cmp.Or(in.DefaultRole, directory.RoleMember))
	if user.Source == directory.SourceRoot {
		hold(directory.RoleOwner)
	}
	for group := range o.AllGroups() {
		if s.Waiting || user.Source != directory.SourceSCIM || !slices.Contains(slices.Collect(o.MembersOf(group.Number)), user.Number) {
			continue
		}
		for _, mapping := range in.Roles {
			if mapping.Group == group.Origin() {
				hold(mapping.Role)
			}
		}
		for _, mapping := range in.Teams {
			if mapping.Group == group.Origin() {
				join(mapping.Team, mapping.Role)
			}
		}
		if makesTeam(s, group) {
			join(directory.AutomaticTeam(acme, group.Origin()), cmp.Or(in.TeamRole, directory.RoleMember))
		}
	}
	for _, overrides := range []bool{false, true} {
		for grant := range o.AllGrants() {
			_, there := found.teams[grant.Team]
			switch {
			case grant.User != user.Number || grant.Override != overrides || grant.Expires != 0 && grant.Expires <= now:
			case grant.Team == "":
				hold(grant.Role)
			case !grant.Override:
				join(grant.Team, grant.Role)
			case there:
				found.teams[grant.Team] = place{found.teams[grant.Team].name, grant.Role}
			}
		}
	}
	return found
}

func makesTeam(s *directory.AccessSettings, group *directory.Group) bool {
	passes := len(s.Auto.Filter) == 0
	for _, name := range s.Auto.Filter {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, ".*")
		passes = passes || regexp.MustCompile("^(?s:"+pattern+")$").MatchString(group.DisplayNameKey)
	}
	return passes && s.Mode == directory.AccessAuto && !s.Waiting
}

// teamsBySettings names the teams that there are: those that are kept, and those that groups make.
func teamsBySettings(o *state.Organization, s *directory.AccessSettings) map[directory.TeamID]string {
	teams := make(map[directory.TeamID]string)
	for kept := range o.KeptTeamsFromName("") {
		teams[kept.ID] = kept.Name
	}
	for group := range o.AllGroups() {
		if makesTeam(s, group) {
			teams[directory.AutomaticTeam(acme, group.Origin())] = group.DisplayName
		}
	}
	return teams
}

func teamsByScan(o *state.Organization) map[directory.TeamID]string {
	return teamsBySettings(o, o.Rules().Settings())
}

// withoutReasons is what Derive says as a spec.
func withoutReasons(a directory.Access) spec {
	found := spec{a.Role, make(map[directory.RoleID]bool), make(map[directory.TeamID]place)}
	for _, role := range a.Roles {
		found.roles[role] = true
	}
	for _, team := range a.Teams {
		found.teams[team.ID] = place{team.Name, team.Role}
	}
	return found
}

// everybody derives what all people of an organization may do.
func everybody(o *state.Organization, now directory.Time) map[directory.ResourceID]spec {
	all := make(map[directory.ResourceID]spec)
	for user := range o.AllUsers() {
		all[user.ID] = withoutReasons(o.Access(user, now))
	}
	return all
}

func (w *town) equal(what string, got, want any) {
	w.Helper()
	if !reflect.DeepEqual(got, want) {
		w.Fatalf("%s:\n\t%+v\nwant\n\t%+v", what, got, want)
	}
}

func TestDerive_specified(t *testing.T) {
	inTowns(t, func(w *town) {
		o := w.organization()
		for _, settings := range []*directory.AccessSettings{o.Rules().Settings(), &w.putAccess().Settings} {
			for user := range o.AllUsers() {
				got := withoutReasons(directory.Derive(directory.NewRules(settings), o, user, w.now()))
				w.equal(string(user.ID), got, specified(o, settings, user, w.now()))
			}
		}
	})
}

// A preview tells what is seen after the settings were applied and people converted, whatever the size of its pages.
func TestCompare_isWhatFollows(t *testing.T) {
	inTowns(t, func(w *town) {
		o, next := w.organization(), w.putAccess()
		for user := range o.AllUsers() {
			if user.Source != directory.SourceRoot && w.IntN(3) == 0 {
				next.Convert = append(next.Convert, user.ID)
			}
		}
		then := after(w.FSM.View(), next)
		if then == nil {
			return
		}
		ask := access.Ask{Size: 1 + w.IntN(4), Now: w.now()}
		got := access.Compare(o, then, ask)
		want := seen(o, then, w.now())
		w.equal("people who gain and lose", [2]int{got.Gain, got.Lose}, [2]int{want.Gain, want.Lose})
		w.equal("teams", got.Teams, want.Teams)
		w.equal("roles", got.Roles, want.Roles)
		paged := got.Page
		for page := got; page.More; paged = append(paged, page.Page...) {
			last := page.Page[len(page.Page)-1].User
			ask.Source, ask.Number = last.Source, last.Number
			page = access.Compare(o, then, ask)
			w.equal("the digest of another page", page.Digest, got.Digest)
		}
		w.equal("people on all pages", peopleOf(paged), peopleOf(want.Page))
		same := access.Compare(then, then, ask)
		w.equal("what the same settings change", []int{same.Gain, same.Lose, len(same.Teams), len(same.Roles)}, []int{0, 0, 0, 0})
	})
}

func peopleOf(page []access.Person) (ids []directory.ResourceID) {
	for _, person := range page {
		ids = append(ids, person.User.ID)
	}
	return ids
}

// seen is the difference between two moments of an organization with the same people.
func seen(before, after *state.Organization, now directory.Time) (d access.Difference) {
	was, is := everybody(before, now), everybody(after, now)
	old, present := teamsByScan(before), teamsByScan(after)
	teams, roles := make(map[directory.TeamID]*access.TeamDifference), make(map[directory.RoleID]*access.RoleDifference)
	for id, name := range old {
		_, stays := present[id]
		teams[id] = &access.TeamDifference{ID: id, Name: name, Gone: !stays}
	}
	for id, name := range present {
		_, was := old[id]
		teams[id] = &access.TeamDifference{ID: id, Name: name, New: !was}
	}
	role := func(id directory.RoleID) *access.RoleDifference {
		if roles[id] == nil {
			roles[id] = &access.RoleDifference{Role: id}
		}
		return roles[id]
	}
	for user := range before.AllUsers() {
		a, b := was[user.ID], is[user.ID]
		gains, loses := b.role.Rank() > a.role.Rank(), b.role.Rank() < a.role.Rank()
		if a.role != b.role && a.role != directory.RoleMember {
			role(a.role).Lose++
		}
		if a.role != b.role && b.role != directory.RoleMember {
			role(b.role).Gain++
		}
		for id := range a.roles {
			if !b.roles[id] {
				role(id).Lose++
				loses = true
			}
		}
		for id := range b.roles {
			if !a.roles[id] {
				role(id).Gain++
				gains = true
			}
		}
		for id, team := range teams {
			switch x, y := a.teams[id].role.Rank(), b.teams[id].role.Rank(); {
			case a.teams[id].role == b.teams[id].role:
			case x < y:
				team.Gain++
				gains = true
			default:
				team.Lose++
				loses = true
			}
		}
		if gains {
			d.Gain++
		}
		if loses {
			d.Lose++
		}
		if gains || loses {
			d.Page = append(d.Page, access.Person{User: user})
		}
	}
	for _, team := range teams {
		if team.New || team.Gone || team.Gain+team.Lose > 0 {
			d.Teams = append(d.Teams, *team)
		}
	}
	slices.SortFunc(d.Teams, func(a, b access.TeamDifference) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	for _, id := range slices.Sorted(maps.Keys(roles)) {
		d.Roles = append(d.Roles, *roles[id])
	}
	return d
}

func TestPutAccess_undone(t *testing.T) {
	inTowns(t, func(w *town) {
		o, next := w.organization(), w.putAccess()
		then := after(w.FSM.View(), next)
		if then == nil {
			return
		}
		back := &command.PutAccess{ExpectVersion: then.Rules().Settings().Version, Settings: *then.AccessBefore()[len(then.AccessBefore())-1]}
		if then = after(w.FSM.View(), next, back); then == nil {
			w.Fatal("the settings before were refused")
		}
		w.equal("access after other settings and back", everybody(then, w.now()), everybody(o, w.now()))
	})
}

func TestPutAccess_keepsWhatIsByHand(t *testing.T) {
	inTowns(t, func(w *town) {
		next := w.putAccess()
		next.Settings.Mode = 1 - w.organization().Rules().Settings().Mode
		then := after(w.FSM.View(), next)
		if then == nil {
			return
		}
		for grant := range w.organization().AllGrants() {
			user, there := then.UserByNumber(grant.User)
			if !there || !user.Active || grant.Override || grant.Expired(w.now()) {
				continue
			}
			found := then.Access(user, w.now())
			reasons := found.Why
			for _, team := range found.Teams {
				if team.ID == grant.Team {
					reasons = team.Why
				}
			}
			if !slices.ContainsFunc(reasons, func(why directory.Reason) bool { return why.Grant == grant }) {
				w.Fatalf("%s lost %+v", user.ID, grant)
			}
		}
	})
}

// Commands about different people give the same in either order.
func TestFacts_commute(t *testing.T) {
	inTowns(t, func(w *town) {
		for range 10 {
			one, other := w.somebody(), w.somebody()
			if one == other {
				continue
			}
			a, b := w.factAbout(one), w.factAbout(other)
			first, second := after(w.FSM.View(), a, b), after(w.FSM.View(), b, a)
			if first == nil || second == nil {
				continue // one of them is refused, perhaps because of the other
			}
			w.equal(fmt.Sprintf("%+v and %+v", a, b), everybody(first, w.now()), everybody(second, w.now()))
		}
	})
}

func TestMembers_scanned(t *testing.T) {
	inTowns(t, func(w *town) {
		o := w.organization()
		for id := range teamsByScan(o) {
			var want []directory.ResourceID
			for user := range o.AllUsers() {
				if _, in := withoutReasons(o.Access(user, w.now())).teams[id]; in {
					want = append(want, user.ID)
				}
			}
			var got []directory.ResourceID
			after := directory.Number(0)
			for more := true; more; { // one by one, as on pages
				more = false
				for user := range access.Members(o, id, after, w.now()) {
					got, after, more = append(got, user.ID), user.Number, true
					break
				}
			}
			byNumber := func(a, b directory.ResourceID) int {
				x, _ := o.Number(a)
				y, _ := o.Number(b)
				return cmp.Compare(x, y)
			}
			slices.SortFunc(want, byNumber)
			w.equal("members of "+string(id), got, want)
			var whole []directory.ResourceID
			for user := range access.Members(o, id, 0, w.now()) {
				whole = append(whole, user.ID)
			}
			w.equal("members of "+string(id)+" at once", whole, want)
			w.equal("count of "+string(id), access.Count(o, id, w.now()), len(want))
		}
	})
}

// A search by role finds everybody who has it, also by a place in a group that was restored.
func TestFilter_scanned(t *testing.T) {
	inTowns(t, func(w *town) {
		for loss := range w.organization().Losses() {
			var people []directory.ResourceID
			for fact := range w.organization().Lost(loss.Seq, 0) {
				if user, there := w.organization().UserByNumber(fact.User); there && !slices.Contains(people, user.ID) {
					people = append(people, user.ID)
				}
			}
			if len(people) > 0 {
				w.Must(acme, &command.RestoreLoss{Loss: loss.Seq, Users: people})
			}
		}
		o := w.organization()
		for _, role := range []directory.RoleID{directory.RoleOwner, directory.RoleAdministrator, directory.RoleMember} {
			f := access.Filter{Role: role}
			found, want := make(map[directory.ResourceID]bool), make(map[directory.ResourceID]bool)
			for user := range f.Candidates(o, 0, w.now()) {
				if f.Passes(o, user, w.now()) {
					found[user.ID] = true
				}
			}
			for user := range o.AllUsers() {
				if o.Access(user, w.now()).Role == role {
					want[user.ID] = true
				}
			}
			w.equal("people who are "+string(role), found, want)
		}
	})
}

func TestTeams_scanned(t *testing.T) {
	inTowns(t, func(w *town) {
		o := w.organization()
		names := make(map[string]int)
		want := teamsByScan(o)
		for _, name := range want {
			names[directory.Fold(name)]++
		}
		got := make(map[directory.TeamID]string)
		last := ""
		for team := range access.Teams(o, "") {
			got[team.ID] = team.Name
			if place := team.Key + "\x00" + string(team.ID); place <= last {
				w.Fatalf("team %q comes after %q", place, last)
			} else {
				last = place
			}
			w.equal("a mark that "+team.Name+" is twice", team.Twin, names[team.Key] > 1)
			found, ok := access.Find(o, team.ID)
			w.equal("what is found of "+team.Name, found, team)
			w.equal("that it is found", ok, true)
		}
		w.equal("teams", got, want)
	})
}
