package access

import (
	"slices"
	"sync"
	"weak"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// CountMembers returns the number of users that TeamMembers would yield. It avoids reading user records where possible,
// because listing teams requires a count for each team and some teams contain every user.
func CountMembers(o *state.Organization, id directory.TeamID, now directory.Time) int {
	var numbers []directory.Number
	for _, group := range findTeamGroups(o, id) {
		members := o.WithoutWithheld(group.Number, o.CollectMembers(group.Number))
		numbers = append(numbers, o.FilterEntitledMembers(group, members)...)
		numbers = append(numbers, o.FilterEntitledMembers(group, slices.Collect(o.RestoredMembers(group.Number, 0)))...)
	}
	for grant := range o.TeamGrants(id) {
		if user, ok := o.UserByNumber(grant.User); ok && user.Active && !grant.Override && !grant.Expired(now) {
			numbers = append(numbers, grant.User)
		}
	}
	slices.Sort(numbers)
	return len(slices.Compact(numbers))
}

// memberCountCache caches the sizes of one organization's teams. The cache is reset whenever the organization changes,
// because each change produces a new *state.Organization. The passage of time does not reset it, so an expired grant
// may still be counted until the next change.
type memberCountCache struct {
	mu    sync.Mutex
	org   weak.Pointer[state.Organization] // org and teams are guarded by mu
	teams map[directory.TeamID]int
}

func (c *memberCountCache) get(o *state.Organization, id directory.TeamID, now directory.Time) int {
	c.mu.Lock()
	if c.org.Value() != o {
		c.org, c.teams = weak.Make(o), make(map[directory.TeamID]int)
	}
	teams := c.teams
	count, known := teams[id]
	c.mu.Unlock()
	if known {
		return count
	}
	count = CountMembers(o, id, now)
	c.mu.Lock()
	teams[id] = count
	c.mu.Unlock()
	return count
}
