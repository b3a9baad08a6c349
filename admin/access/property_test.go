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
	"domicile/test/tier"
)

// checkProperty verifies that a property holds for randomly generated organizations, at several points in each
// organization's history.
func checkProperty(t *testing.T, property func(r *randomOrg)) {
	for seed := range tier.Count[uint64](3, 25) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := newRandomOrg(t, seed)
			for range 8 {
				property(r)
				r.applyRandomCommands(8)
			}
		})
	}
}

// teamMembership is a user's membership in one team.
type teamMembership struct {
	name string
	role directory.RoleID
}

// accessSpec is a user's access without the reasons for it.
type accessSpec struct {
	role  directory.RoleID
	roles map[directory.RoleID]bool
	teams map[directory.TeamID]teamMembership
}

// deriveExpectedAccess is a simple reference implementation of the documented access rules. It scans all groups and then all
// grants.
func deriveExpectedAccess(
	o *state.Organization, s *directory.AccessSettings, user *directory.User, now directory.Time,
) accessSpec {
	found := accessSpec{roles: make(map[directory.RoleID]bool), teams: make(map[directory.TeamID]teamMembership)}
	if !user.Active {
		return found
	}
	order := []directory.RoleID{"", directory.RoleMember, directory.RoleAdministrator, directory.RoleOwner}
	higher := func(a, b directory.RoleID) directory.RoleID {
		return order[max(slices.Index(order, a), slices.Index(order, b))]
	}
	addRole := func(role directory.RoleID) {
		if slices.Contains(order, role) {
			found.role = higher(found.role, role)
		} else {
			found.roles[role] = true
		}
	}
	join := func(team directory.TeamID, role directory.RoleID) {
		if name, ok := expectedTeamNames(o, s)[team]; ok {
			found.teams[team] = teamMembership{name, higher(found.teams[team].role, role)}
		}
	}
	rules := s.Auto
	if s.Mode == directory.AccessManual {
		rules = s.Manual
	}
	addRole(cmp.Or(rules.DefaultRole, directory.RoleMember))
	if user.Source == directory.SourceRoot {
		addRole(directory.RoleOwner)
	}
	for group := range o.AllGroups() {
		if s.Waiting || user.Source != directory.SourceSCIM ||
			!slices.Contains(slices.Collect(o.MembersOf(group.Number)), user.Number) {
			continue
		}
		if change, ok := o.GroupIDChange(group.Origin()); ok && change.Withholds && !slices.Contains(change.Earlier, user.Number) {
			continue
		}
		for _, mapping := range rules.Roles {
			if mapping.Group == group.Origin() {
				addRole(mapping.Role)
			}
		}
		for _, mapping := range rules.Teams {
			if mapping.Group == group.Origin() {
				join(mapping.Team, mapping.Role)
			}
		}
		if shouldCreateTeam(s, group) {
			join(directory.AutomaticTeamID(acme, group.Origin()), cmp.Or(rules.TeamRole, directory.RoleMember))
		}
	}
	for _, overrides := range []bool{false, true} {
		for grant := range o.AllGrants() {
			_, isMember := found.teams[grant.Team]
			switch {
			case grant.User != user.Number || grant.Override != overrides || grant.Expires != 0 && grant.Expires <= now:
			case grant.Team == "":
				addRole(grant.Role)
			case !grant.Override:
				join(grant.Team, grant.Role)
			case isMember:
				found.teams[grant.Team] = teamMembership{found.teams[grant.Team].name, grant.Role}
			}
		}
	}
	return found
}

// filterPatterns holds the compiled form of each group filter.
var filterPatterns = map[string]*regexp.Regexp{}

func shouldCreateTeam(s *directory.AccessSettings, group *directory.Group) bool {
	passes := len(s.Auto.Filter) == 0
	for _, name := range s.Auto.Filter {
		if filterPatterns[name] == nil {
			filterPatterns[name] = regexp.MustCompile("^(?s:" + strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, ".*") + ")$")
		}
		passes = passes || filterPatterns[name].MatchString(group.DisplayNameKey)
	}
	return passes && s.Mode == directory.AccessAuto && !s.Waiting
}

// expectedTeamNames returns a map from ID to name for all teams that would exist with the given settings. It includes
// both stored and group-derived teams.
func expectedTeamNames(o *state.Organization, s *directory.AccessSettings) map[directory.TeamID]string {
	teams := make(map[directory.TeamID]string)
	for stored := range o.StoredTeamsStartingAt("") {
		teams[stored.ID] = stored.Name
	}
	for group := range o.AllGroups() {
		if shouldCreateTeam(s, group) {
			teams[directory.AutomaticTeamID(acme, group.Origin())] = group.DisplayName
		}
	}
	return teams
}

func currentTeamNames(o *state.Organization) map[directory.TeamID]string {
	return expectedTeamNames(o, o.Rules().Settings())
}

// withoutReasons converts the result of directory.Derive to an accessSpec.
func withoutReasons(a directory.Access) accessSpec {
	found := accessSpec{a.Role, make(map[directory.RoleID]bool), make(map[directory.TeamID]teamMembership)}
	for _, role := range a.Roles {
		found.roles[role] = true
	}
	for _, team := range a.Teams {
		found.teams[team.ID] = teamMembership{team.Name, team.Role}
	}
	return found
}

// deriveAllAccess returns the access of every user in an organization.
func deriveAllAccess(o *state.Organization, now directory.Time) map[directory.ResourceID]accessSpec {
	all := make(map[directory.ResourceID]accessSpec)
	for user := range o.AllUsers() {
		all[user.ID] = withoutReasons(o.DeriveAccess(user, now))
	}
	return all
}

func (r *randomOrg) wantEqual(label string, got, want any) {
	r.Helper()
	if !reflect.DeepEqual(got, want) {
		r.Fatalf("%s:\n\t%+v\nwant\n\t%+v", label, got, want)
	}
}

func TestDerive_matchesReferenceImplementation(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		o := r.organization()
		for _, settings := range []*directory.AccessSettings{o.Rules().Settings(), &r.randomPutAccess().Settings} {
			for user := range o.AllUsers() {
				got := withoutReasons(directory.Derive(directory.NewRules(settings), o, user, r.now()))
				r.wantEqual(string(user.ID), got, deriveExpectedAccess(o, settings, user, r.now()))
			}
		}
	})
}

// A preview must match the actual result of applying the settings and converting the users, regardless of the page
// size.
func TestCompare_matchesAppliedChange(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		o, next := r.organization(), r.randomPutAccess()
		for user := range o.AllUsers() {
			if user.Source != directory.SourceRoot && r.IntN(3) == 0 {
				next.Convert = append(next.Convert, user.ID)
			}
		}
		changed := dryRunAll(r.FSM.View(), next)
		if changed == nil {
			return
		}
		opts := access.CompareOptions{Size: 1 + r.IntN(4), Now: r.now()}
		got := access.Compare(o, changed, opts)
		want := computeExpectedDifference(o, changed, r.now())
		r.wantEqual("users who gain and lose access", [2]int{got.Gain, got.Lose}, [2]int{want.Gain, want.Lose})
		r.wantEqual("teams", got.Teams, want.Teams)
		r.wantEqual("roles", got.Roles, want.Roles)
		paged := got.Page
		for page := got; page.More; paged = append(paged, page.Page...) {
			last := page.Page[len(page.Page)-1].User
			opts.Source, opts.Number = last.Source, last.Number
			page = access.Compare(o, changed, opts)
			r.wantEqual("the digest of another page", page.Digest, got.Digest)
		}
		r.wantEqual("users on all pages", userIDsInPage(paged), userIDsInPage(want.Page))
		same := access.Compare(changed, changed, opts)
		r.wantEqual("difference between identical settings", []int{
			same.Gain, same.Lose, len(same.Teams), len(same.Roles),
		}, []int{0, 0, 0, 0})
	})
}

func userIDsInPage(page []access.UserDifference) (ids []directory.ResourceID) {
	for _, person := range page {
		ids = append(ids, person.User.ID)
	}
	return ids
}

// computeExpectedDifference compares two states of an organization by brute force. Both states must have the same users.
func computeExpectedDifference(before, after *state.Organization, now directory.Time) (d access.Difference) {
	accessBefore := deriveAllAccess(before, now)
	accessAfter := deriveAllAccess(after, now)
	old, current := currentTeamNames(before), currentTeamNames(after)
	teams := make(map[directory.TeamID]*access.TeamDifference)
	roles := make(map[directory.RoleID]*access.RoleDifference)
	for id, name := range old {
		_, stays := current[id]
		teams[id] = &access.TeamDifference{ID: id, Name: name, Removed: !stays}
	}
	for id, name := range current {
		_, existed := old[id]
		teams[id] = &access.TeamDifference{ID: id, Name: name, New: !existed}
	}
	role := func(id directory.RoleID) *access.RoleDifference {
		if roles[id] == nil {
			roles[id] = &access.RoleDifference{Role: id}
		}
		return roles[id]
	}
	for user := range before.AllUsers() {
		a, b := accessBefore[user.ID], accessAfter[user.ID]
		gains, loses := b.role.Rank() > a.role.Rank(), b.role.Rank() < a.role.Rank()
		if loses && a.role != directory.RoleMember {
			role(a.role).Lose++
		}
		if gains && b.role != directory.RoleMember {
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
			d.Page = append(d.Page, access.UserDifference{User: user})
		}
	}
	for _, team := range teams {
		if team.New || team.Removed || team.Gain+team.Lose > 0 {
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

func TestPutAccess_canBeUndone(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		o, next := r.organization(), r.randomPutAccess()
		changed := dryRunAll(r.FSM.View(), next)
		if changed == nil {
			return
		}
		undo := &command.PutAccess{
			ExpectVersion: changed.Rules().Settings().Version,
			Settings:      *changed.AccessHistory()[len(changed.AccessHistory())-1],
		}
		if changed = dryRunAll(r.FSM.View(), next, undo); changed == nil {
			r.Fatal("restoring the previous settings was rejected")
		}
		got, want := deriveAllAccess(changed, r.now()), deriveAllAccess(o, r.now())
		for _, spec := range slices.Concat(slices.Collect(maps.Values(got)), slices.Collect(maps.Values(want))) {
			for id, team := range spec.teams { // A team keeps the name that automatic mode gave it in between.
				spec.teams[id] = teamMembership{role: team.role}
			}
		}
		r.wantEqual("access after changing and restoring the settings", got, want)
	})
}

func TestPutAccess_preservesManualGrants(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		next := r.randomPutAccess()
		next.Settings.Mode = 1 - r.organization().Rules().Settings().Mode
		changed := dryRunAll(r.FSM.View(), next)
		if changed == nil {
			return
		}
		for grant := range r.organization().AllGrants() {
			user, ok := changed.UserByNumber(grant.User)
			if !ok || !user.Active || grant.Override || grant.Expired(r.now()) {
				continue
			}
			found := changed.DeriveAccess(user, r.now())
			reasons := found.Reasons
			for _, team := range found.Teams {
				if team.ID == grant.Team {
					reasons = team.Reasons
				}
			}
			if !slices.ContainsFunc(reasons, func(reason directory.Reason) bool { return reason.Grant == grant }) {
				r.Fatalf("%s lost %+v", user.ID, grant)
			}
		}
	})
}

// Commands that affect different users produce the same result in either order.
func TestCommands_areOrderIndependentAcrossUsers(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		for range 10 {
			one, other := r.randomUser(), r.randomUser()
			if one == other {
				continue
			}
			a, b := r.randomUserCommand(one), r.randomUserCommand(other)
			first := dryRunAll(r.FSM.View(), a, b)
			second := dryRunAll(r.FSM.View(), b, a)
			if first == nil || second == nil {
				continue // one command was rejected, possibly because of the other
			}
			r.wantEqual(fmt.Sprintf("%+v and %+v", a, b), deriveAllAccess(first, r.now()), deriveAllAccess(second, r.now()))
		}
	})
}

func TestTeamMembers_matchesFullScan(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		o := r.organization()
		for id := range currentTeamNames(o) {
			var want []directory.ResourceID
			for user := range o.AllUsers() {
				if _, in := withoutReasons(o.DeriveAccess(user, r.now())).teams[id]; in {
					want = append(want, user.ID)
				}
			}
			var got []directory.ResourceID
			after := directory.Number(0)
			for more := true; more; { // read one member at a time to simulate pagination
				more = false
				for user := range access.TeamMembers(o, id, after, r.now()) {
					got = append(got, user.ID)
					after = user.Number
					more = true
					break
				}
			}
			byNumber := func(a, b directory.ResourceID) int {
				x, _ := o.NumberOf(a)
				y, _ := o.NumberOf(b)
				return cmp.Compare(x, y)
			}
			slices.SortFunc(want, byNumber)
			r.wantEqual("members of "+string(id), got, want)
			var all []directory.ResourceID
			for user := range access.TeamMembers(o, id, 0, r.now()) {
				all = append(all, user.ID)
			}
			r.wantEqual("members of "+string(id)+" at once", all, want)
			r.wantEqual("count of "+string(id), access.CountMembers(o, id, r.now()), len(want))
		}
	})
}

// A search by role finds every user who has the role, even if the role comes from a restored group membership.
func TestFilter_matchesFullScan(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		for loss := range r.organization().Losses() {
			var users []directory.ResourceID
			for fact := range r.organization().LossFacts(loss.Seq, 0) {
				if user, ok := r.organization().UserByNumber(fact.User); ok && !slices.Contains(users, user.ID) {
					users = append(users, user.ID)
				}
			}
			if len(users) > 0 && !r.organization().Rules().Settings().Waiting { // Mappings that are on hold refuse a restore.
				r.MustApply(acme, &command.RestoreLoss{Loss: loss.Seq, Users: users})
			}
		}
		o := r.organization()
		for _, role := range []directory.RoleID{directory.RoleOwner, directory.RoleAdministrator, directory.RoleMember} {
			f := access.Filter{Role: role}
			found := make(map[directory.ResourceID]bool)
			want := make(map[directory.ResourceID]bool)
			for user := range f.FindCandidates(o, 0, r.now()) {
				if f.Matches(o, user, r.now()) {
					found[user.ID] = true
				}
			}
			for user := range o.AllUsers() {
				if o.DeriveAccess(user, r.now()).Role == role {
					want[user.ID] = true
				}
			}
			r.wantEqual("users with the role "+string(role), found, want)
		}
	})
}

func TestIterateTeams_matchesFullScan(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		o := r.organization()
		names := make(map[string]int)
		want := currentTeamNames(o)
		for _, name := range want {
			names[directory.Fold(name)]++
		}
		got := make(map[directory.TeamID]string)
		last := ""
		for team := range access.IterateTeams(o, "") {
			got[team.ID] = team.Name
			if position := team.Key + "\x00" + string(team.ID); position <= last {
				r.Fatalf("team %q comes after %q", position, last)
			} else {
				last = position
			}
			r.wantEqual("whether "+team.Name+" is marked as a duplicate name", team.HasDuplicateName, names[team.Key] > 1)
			found, ok := access.FindTeam(o, team.ID)
			r.wantEqual("lookup of "+team.Name, found, team)
			r.wantEqual("whether the team was found", ok, true)
		}
		r.wantEqual("teams", got, want)
	})
}
