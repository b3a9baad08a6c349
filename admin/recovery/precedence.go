package recovery

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// The oldest connection gets the organization's sign-in link, and the domains that no connection lists. A restore must therefore
// keep the order of the connections' creation times, although it cannot change the time of a connection that exists.

const reasonOvertakes = "this connection would take the domains or the sign-in link of one that was older in the backup"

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

// wouldOvertake reports whether age would put a deleted connection first, although it had to yield to another in the backup.
// Age gave such a connection no route in the backup, so it loses none as the newest.
func (p *planner) wouldOvertake(old *directory.Connection) bool {
	first := findOldestRival(p.then, old)
	if first == nil || first.Created >= old.Created {
		return false
	}
	if orZero(p.now.Connection(first.ID)).Created > old.Created { // That connection was created again.
		return true
	}
	current := findOldestRival(p.now, old)
	return current != nil && current.Created > old.Created && !p.willBeEnabled(first)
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

// willBeEnabled reports whether a connection that was enabled in the backup is enabled after this pass of the restore.
func (p *planner) willBeEnabled(old *directory.Connection) bool {
	current, exists := p.now.Connection(old.ID)
	if exists && current.Enabled {
		return true
	}
	if !slices.Contains(p.selected, string(old.ID)) && (exists || p.findReasonNotToRestore(old) != "") {
		return false
	}
	put := toPutConnection(old)
	put.ExpectVersion = orZero(current, exists).Version
	result, _ := p.dryRun(p.now.region, &put) // Another connection may have taken its name, client or domains.
	return result.Err() == nil
}
