package recovery

import (
	"cmp"
	"maps"
	"slices"

	"domicile/fsm/directory"
)

// The oldest connection gets the organization's sign-in link, and the domains that no connection lists. A restore must therefore
// keep the order of the connections' creation times, although it cannot change the time of a connection that exists.

const reasonOvertakes = "this connection would take domains that it did not serve in the backup"

// comparePrecedence puts connections in the order in which they get domains: those that list domains, then the oldest. In another
// order, a restored connection could take a domain from one that has yet to be restored, and so become its successor.
func comparePrecedence(a, b *directory.Connection) int {
	return cmp.Or(cmp.Compare(min(len(b.Domains), 1), min(len(a.Domains), 1)), cmp.Compare(a.Created, b.Created))
}

// restoredCreationTime returns the creation time for a deleted connection, or 0 if it returns as the newest.
func (p *planner) restoredCreationTime(old *directory.Connection) directory.Time {
	// The IDs of a connection's groups depend on its creation time.
	if providesGroups(p.then, old) || !p.wouldOvertake(old) {
		return old.Created
	}
	return 0
}

// wouldOvertake reports whether age could give a deleted connection the place of an older one that does not return, or is now
// newer. Age gave such a connection no route in the backup, so it loses none as the newest.
func (p *planner) wouldOvertake(old *directory.Connection) bool {
	first := findOldestRival(p.then, old)
	if first == nil || first.Created >= old.Created {
		return false
	}
	if orZero(p.now.Connection(first.ID)).Created > old.Created { // That connection was created again.
		return true
	}
	// Only the connections from before the restore count, because a restored connection had no route when the restore began.
	isNewer := func(c *directory.Connection) bool { return c.Enabled && c.Created > old.Created }
	return slices.ContainsFunc(slices.Collect(p.start.Connections()), isNewer) && !p.willBeEnabled(first)
}

// wouldTakeUnlistedDomains reports whether age would give a deleted connection the domains that another serves without listing them.
func (p *planner) wouldTakeUnlistedDomains(old *directory.Connection) bool {
	current := findOldestRival(p.now, old)
	if !old.Enabled || len(old.Domains) > 0 || current == nil || current.Created < old.Created {
		return false
	}
	return slices.Contains(slices.Collect(maps.Values(p.now.DomainServers())), current.ID) && p.restoredCreationTime(old) != 0
}

// findOldestRival returns the oldest enabled connection that competes with c, or nil. For a connection without domains, only the
// others without domains count, because the domains that it serves matter more than the link.
func findOldestRival(org orgView, c *directory.Connection) (oldest *directory.Connection) {
	for other := range org.Connections() {
		competes := len(c.Domains) > 0 || len(other.Domains) == 0
		if other.Enabled && competes && (oldest == nil || other.Created < oldest.Created) {
			oldest = other
		}
	}
	return oldest
}

// willBeEnabled tries the steps for a connection on a copy of the ledger. They may need to be selected, and are rejected if another
// connection has taken its name, client or domains.
func (p *planner) willBeEnabled(old *directory.Connection) bool {
	trial := *p
	trial.apply = p.try
	trial.restoreConnection(old)
	return orZero(trial.now.Connection(old.ID)).Enabled
}
