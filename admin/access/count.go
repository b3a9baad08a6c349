package access

import (
	"slices"
	"sync"
	"weak"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Count counts the Members of a team. It looks at hardly any record: lists have many teams, and some of them everybody.
func Count(o *state.Organization, id directory.TeamID, now directory.Time) int {
	var people []directory.Number
	for _, group := range groupsOf(o, id) {
		people = append(people, o.Led(o.Members(group.Number))...)
		people = append(people, o.Led(slices.Collect(o.RestoredIn(group.Number, 0)))...)
	}
	for grant := range o.GrantsIn(id) {
		if user, ok := o.UserByNumber(grant.User); ok && user.Active && !grant.Override && !grant.Expired(now) {
			people = append(people, grant.User)
		}
	}
	slices.Sort(people)
	return len(slices.Compact(people))
}

// counts remembers the counts of one organization. Any change of an organization makes a new record of it, and the counts start again. A grant
// that has ended may be counted until it is swept, which is such a change.
type counts struct {
	mu    sync.Mutex
	of    weak.Pointer[state.Organization] // guarded by mu, as what follows
	teams map[directory.TeamID]int
}

func (c *counts) in(o *state.Organization, id directory.TeamID, now directory.Time) int {
	c.mu.Lock()
	if c.of.Value() != o {
		c.of, c.teams = weak.Make(o), make(map[directory.TeamID]int)
	}
	teams := c.teams
	count, known := teams[id]
	c.mu.Unlock()
	if known {
		return count
	}
	count = Count(o, id, now)
	c.mu.Lock()
	teams[id] = count
	c.mu.Unlock()
	return count
}
