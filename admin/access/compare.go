package access

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Difference describes how a change affects the access of an organization's users.
type Difference struct {
	People int // total number of users
	Gain   int // number of users who join a team, gain a role or are promoted
	Lose   int // number of users who lose a team or role, or are demoted; a user can count in both Gain and Lose
	Teams  []TeamDifference
	Roles  []RoleDifference
	Page   []UserDifference // the users whose access changes, limited to CompareOptions.Size
	More   bool             // true if there are more affected users after Page
	Digest string           // hash of the changes; equal digests mean that the same users gain and lose the same access
}

// TeamDifference describes how a change affects one team.
type TeamDifference struct {
	ID           directory.TeamID
	Name         string
	New, Removed bool
	Gain, Lose   int // Gain counts users who join or are promoted; Lose counts users who leave or are demoted
}

// RoleDifference counts the users who gain and lose an organization role.
type RoleDifference struct {
	Role       directory.RoleID
	Gain, Lose int
}

// UserDifference holds a user's access before and after a change.
type UserDifference struct {
	User          *directory.User
	Before, After directory.Access
}

// CompareOptions selects the page of users that Compare returns, and the time at which access is evaluated.
type CompareOptions struct {
	Size   int
	Source directory.Source // Source and Number identify the last user on the previous page
	Number directory.Number
	Now    directory.Time
}

// isOnEarlierPage reports whether a user belongs on an earlier page.
func (opts *CompareOptions) isOnEarlierPage(user *directory.User) bool {
	return user.Source < opts.Source || user.Source == opts.Source && user.Number <= opts.Number
}

// Compare computes how a change affects every user's access. The change may add or remove users, or change who manages
// them. The result has totals for each team and role, and one page of the affected users.
func Compare(before, after *state.Organization, opts CompareOptions) Difference {
	numbers, isLimited := after.FindAffectedUsers(before)
	if !isLimited {
		return compareAmong((*state.Organization).AllUsers, before, after, opts)
	}
	return compareAmong(func(o *state.Organization) iter.Seq[*directory.User] { return o.SelectUsers(numbers) }, before, after, opts)
}

// compareAmong compares the users that usersOf selects from each version of the organization. They must include the added users.
func compareAmong(
	usersOf func(*state.Organization) iter.Seq[*directory.User], before, after *state.Organization, opts CompareOptions,
) Difference {
	c := comparison{
		before: before,
		after:  after,
		opts:   opts,
		digest: sha256.New(),
		teams:  make(map[directory.TeamID]*TeamDifference),
		roles:  make(map[directory.RoleID]*RoleDifference),

		deriveBefore: new(directory.Deriver),
		deriveAfter:  new(directory.Deriver),
	}
	active, deactivated := before.UserCountsByStatus()
	c.People = active + deactivated
	if before.Rules() != after.Rules() { // A team moves only together with new mappings.
		c.compareGroupDerivedTeams()
	}
	for user := range usersOf(before) {
		c.compareUser(user)
	}
	for user := range usersOf(after) {
		if _, existed := before.UserByNumber(user.Number); !existed {
			c.People++
			c.compareUser(user)
		}
	}
	return c.result()
}

// deriveUserAccess returns the access of the user with number n. The result is empty if the user does not exist.
func deriveUserAccess(d *directory.Deriver, o *state.Organization, n directory.Number, now directory.Time) directory.Access {
	user, ok := o.UserByNumber(n)
	if !ok {
		return directory.Access{}
	}
	return d.Derive(o.Rules(), o, user, now)
}

type comparison struct {
	Difference
	before *state.Organization
	after  *state.Organization
	opts   CompareOptions
	digest hash.Hash
	teams  map[directory.TeamID]*TeamDifference
	roles  map[directory.RoleID]*RoleDifference

	deriveBefore, deriveAfter *directory.Deriver // replaced when the page keeps their results

	gains, loses bool // whether the current user gains or loses access
}

// compareGroupDerivedTeams records the group-derived teams that the change adds or removes.
func (c *comparison) compareGroupDerivedTeams() {
	for group := range c.before.AllGroups() {
		if next, ok := c.after.GroupByNumber(group.Number); ok && next.Team != group.Team {
			if c.before.CurrentTeam(group.Team).Exists && !c.after.CurrentTeam(group.Team).Exists {
				c.getOrAddTeamDifference(group.Team).Removed = true
				fmt.Fprintf(c.digest, "%s %t\n", group.Team, false)
			}
			continue
		}
		id, before := c.before.Rules().AutoTeamOf(group)
		other, after := c.after.Rules().AutoTeamOf(group)
		if before == after {
			continue
		}
		id = cmp.Or(id, other)
		_, wasStored := c.before.StoredTeam(id)
		if _, isStored := c.after.StoredTeam(id); wasStored || before && isStored {
			continue
		}
		team := c.getOrAddTeamDifference(id)
		team.New, team.Removed = after, before
		fmt.Fprintf(c.digest, "%s %t\n", id, after)
	}
}

func (c *comparison) getOrAddTeamDifference(id directory.TeamID) *TeamDifference {
	team, ok := c.teams[id]
	if !ok {
		team = &TeamDifference{ID: id, Name: c.teamName(id)}
		c.teams[id] = team
	}
	return team
}

// teamName returns a team's name after the change, or its old name if the change removes the team.
func (c *comparison) teamName(id directory.TeamID) string {
	return cmp.Or(c.after.CurrentTeam(id).Name, c.before.CurrentTeam(id).Name, c.before.TeamName(id))
}

func (c *comparison) compareUser(user *directory.User) {
	p := &UserDifference{
		User:   user,
		Before: deriveUserAccess(c.deriveBefore, c.before, user.Number, c.opts.Now),
		After:  deriveUserAccess(c.deriveAfter, c.after, user.Number, c.opts.Now),
	}
	c.gains, c.loses = false, false
	before := sortTeamsByID(p.Before.Teams)
	after := sortTeamsByID(p.After.Teams)
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(after) == 0 || len(before) > 0 && before[0].ID < after[0].ID:
			c.compareTeamRole(p, before[0].ID, before[0].Role, "")
			before = before[1:]
		case len(before) == 0 || after[0].ID < before[0].ID:
			c.compareTeamRole(p, after[0].ID, "", after[0].Role)
			after = after[1:]
		default:
			c.compareTeamRole(p, before[0].ID, before[0].Role, after[0].Role)
			before, after = before[1:], after[1:]
		}
	}
	c.compareRoles(p)
	if c.gains {
		c.Gain++
	}
	if c.loses {
		c.Lose++
	}
	switch {
	case !c.gains && !c.loses || c.opts.isOnEarlierPage(p.User):
	case len(c.Page) < c.opts.Size:
		c.Page = append(c.Page, *p)
		c.deriveBefore, c.deriveAfter = new(directory.Deriver), new(directory.Deriver)
	default:
		c.More = true
	}
}

func sortTeamsByID(teams []directory.TeamAccess) []directory.TeamAccess {
	slices.SortFunc(teams, func(a, b directory.TeamAccess) int { return cmp.Compare(a.ID, b.ID) })
	return teams
}

// compareTeamRole records a change of a user's role in a team. An empty role means that the user is not a member.
func (c *comparison) compareTeamRole(p *UserDifference, id directory.TeamID, before, after directory.RoleID) {
	if before == after {
		return
	}
	team := c.getOrAddTeamDifference(id)
	if after.Rank() > before.Rank() {
		team.Gain++
		c.gains = true
	} else {
		team.Lose++
		c.loses = true
	}
	fmt.Fprintf(c.digest, "%d %s %s %s\n", p.User.Number, id, before, after)
}

// compareRoles records the changes to a user's organization roles. A promotion does not count as losing the lower
// role, and a demotion does not count as gaining it.
func (c *comparison) compareRoles(p *UserDifference) {
	before, after := p.Before.Role, p.After.Role
	c.gains = c.gains || after.Rank() > before.Rank()
	c.loses = c.loses || after.Rank() < before.Rank()
	switch {
	case after.Rank() > before.Rank():
		c.recordGainedRole(p, after)
	case after.Rank() < before.Rank():
		c.recordLostRole(p, before)
	}
	if before != after {
		fmt.Fprintf(c.digest, "%d %s %s\n", p.User.Number, before, after)
	}
	for _, role := range p.Before.Roles {
		if !slices.Contains(p.After.Roles, role) {
			c.recordLostRole(p, role)
			c.loses = true
		}
	}
	for _, role := range p.After.Roles {
		if !slices.Contains(p.Before.Roles, role) {
			c.recordGainedRole(p, role)
			c.gains = true
		}
	}
}

func (c *comparison) recordLostRole(p *UserDifference, role directory.RoleID) {
	if role != directory.RoleMember { // every user is at least a member
		c.getOrAddRoleDifference(role).Lose++
		fmt.Fprintf(c.digest, "%d -%s\n", p.User.Number, role)
	}
}

func (c *comparison) recordGainedRole(p *UserDifference, role directory.RoleID) {
	if role != directory.RoleMember {
		c.getOrAddRoleDifference(role).Gain++
		fmt.Fprintf(c.digest, "%d +%s\n", p.User.Number, role)
	}
}

func (c *comparison) getOrAddRoleDifference(id directory.RoleID) *RoleDifference {
	role, ok := c.roles[id]
	if !ok {
		role = &RoleDifference{Role: id}
		c.roles[id] = role
	}
	return role
}

func (c *comparison) result() Difference {
	for _, team := range c.teams {
		c.Teams = append(c.Teams, *team)
	}
	slices.SortFunc(c.Teams, func(a, b TeamDifference) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	for _, role := range c.roles {
		c.Roles = append(c.Roles, *role)
	}
	slices.SortFunc(c.Roles, func(a, b RoleDifference) int { return cmp.Compare(a.Role, b.Role) })
	c.Digest = hex.EncodeToString(c.digest.Sum(nil)[:16])
	return c.Difference
}
