package recovery

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// The oldest connection gets the organization's sign-in link, and the domains that no connection lists. A restore must therefore
// keep the order of the connections' creation times, although it cannot change the time of a connection that exists.

const reasonOvertakes = "this connection would take precedence over one that was older in the backup"

// comparePrecedence puts connections in the order in which they get domains: those that list domains, then the oldest. In another
// order, a restored connection could take a domain from one that has yet to be restored, and so become its successor.
func comparePrecedence(a, b *directory.Connection) int {
	return cmp.Or(cmp.Compare(min(len(b.Domains), 1), min(len(a.Domains), 1)), cmp.Compare(a.Created, b.Created))
}

// keepsItsPlace reports whether a deleted connection returns with its original creation time, instead of as the newest.
func (p *planner) keepsItsPlace(old *directory.Connection) bool {
	hasPeers := len(slices.Collect(p.then.Connections())) > 1
	return hasPeers && p.now.region.Level() >= command.Level13 && !p.overtakesOlder(old) && !p.overtakesStandIn(old)
}

// overtakesOlder reports whether a connection that was older in the backup has been created again, and so is now newer.
func (p *planner) overtakesOlder(old *directory.Connection) bool {
	for older := range p.then.Connections() {
		if current, exists := p.now.Connection(older.ID); exists && older.Created < old.Created && current.Created > old.Created {
			return true
		}
	}
	return false
}

// overtakesStandIn reports whether a new connection may have taken the place of a deleted one that was older in the backup.
func (p *planner) overtakesStandIn(old *directory.Connection) bool {
	isOlderAndDeleted := func(c *directory.Connection) bool {
		_, exists := p.now.Connection(c.ID)
		return !exists && c.Created < old.Created
	}
	isNew := func(c *directory.Connection) bool {
		_, existed := p.then.Connection(c.ID)
		return !existed && c.Created > old.Created
	}
	return slices.ContainsFunc(slices.Collect(p.then.Connections()), isOlderAndDeleted) &&
		slices.ContainsFunc(slices.Collect(p.now.Connections()), isNew)
}
