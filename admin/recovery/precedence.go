package recovery

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// The oldest connection gets the organization's sign-in link, and the domains that no connection lists. A restore must therefore
// keep the order of the connections' creation times, although it cannot change the time of a connection that exists.

const reasonOvertakes = "this connection would take the domains of one that was older in the backup"

// comparePrecedence puts connections in the order in which they get domains: those that list domains, then the oldest. In another
// order, a restored connection could take a domain from one that has yet to be restored, and so become its successor.
func comparePrecedence(a, b *directory.Connection) int {
	return cmp.Or(cmp.Compare(min(len(b.Domains), 1), min(len(a.Domains), 1)), cmp.Compare(a.Created, b.Created))
}

// restoredCreationTime returns the creation time for a deleted connection, or 0 if it returns as the newest.
func (p *planner) restoredCreationTime(old *directory.Connection) directory.Time {
	// The IDs of a connection's groups depend on its creation time.
	if providesGroups(p.then, old) || p.now.region.Level() >= command.Level13 && !p.wouldOvertake(old) {
		return old.Created
	}
	return 0
}

// wouldOvertake reports whether a deleted connection had to yield in the backup to one that has since been replaced or created again.
// Age gave such a connection no route in the backup, so it loses none as the newest.
func (p *planner) wouldOvertake(old *directory.Connection) bool {
	var first *directory.Connection
	for c := range p.then.Connections() {
		competes := len(old.Domains) > 0 || len(c.Domains) == 0 // The domains matter more than the link.
		if c.Enabled && competes && (first == nil || c.Created < first.Created) {
			first = c
		}
	}
	if first == nil || first.Created >= old.Created {
		return false
	}
	current := orZero(p.now.Connection(first.ID))
	facts, _ := p.now.ConnectionFactsSince(p.then.Organization)
	staysReplaced := !current.Enabled && !slices.Contains(p.selected, string(first.ID)) && p.hasSuccessor(first, facts)
	return staysReplaced || current.Created > old.Created
}
