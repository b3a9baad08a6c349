package access

import (
	"slices"
	"sync"
	"weak"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// CountMembers counts the Members of a team. It looks at hardly any record: lists have many teams, and some of them everybody.
func CountMembers(o *state.Organization, id directory.TeamID, now directory.Time) int {
	var numbers []directory.Number
	for _, group := range teamGroups(o, id) {
		numbers = append(numbers, o.FilterProvisioned(o.Members(group.Number))...)
		numbers = append(numbers, o.FilterProvisioned(slices.Collect(o.RestoredMembers(group.Number, 0)))...)
	}
	for grant := range o.GrantsIn(id) {
		if user, ok := o.UserByNumber(grant.User); ok && user.Active && !grant.Override && !grant.Expired(now) {
			numbers = append(numbers, grant.User)
		}
	}
	slices.Sort(numbers)
	return len(slices.Compact(numbers))
}

// memberCountCache remembers the counts of one organization. Any change of an organization makes a new record of it, and the counts start again. A grant
// that has ended may be counted until it is swept, which is such a change.
type memberCountCache struct {
	mu    sync.Mutex
	org   weak.Pointer[state.Organization] // guarded by mu, as what follows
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
