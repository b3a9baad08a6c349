package guarantees

import (
	"maps"
	"slices"
)

// connectionModel records the history of an organization's connections.
type connectionModel struct {
	former   map[string]*formerConnection // by incarnationOf
	waiting  []*waitingRequest
	backedUp map[string]*observation // by the name of the backup
	// beforeGap holds the backups from before a restore without a copy. The region cannot rule out a successor since then.
	beforeGap []*observation
}

// A formerConnection is a connection that was deleted, or whose provider was replaced.
type formerConnection struct {
	connection   object
	domains      []string // the domains that only it served
	listers      []string // the connections that listed a domain of their own, if it listed none
	hasSuccessor bool     // another connection has since had its ID or served its domains
	hasRival     bool     // another connection, perhaps a disabled one, may count as its successor
}

// incarnationOf identifies a connection for as long as it keeps its provider. It is empty for nil.
func incarnationOf(connection object) string { return connection.id() + providerOf(connection) }

// checkProviders checks that a connection gets a provider only from a caller who selected it.
func (t *transition) checkProviders() {
	for _, connection := range t.after.resources["connection"] {
		old := t.before.findResource("connection", connection.id())
		if incarnationOf(old) != incarnationOf(connection) {
			t.checkArrivingProvider(old, connection)
			delete(t.former, incarnationOf(connection))
		}
	}
	for _, old := range t.before.resources["connection"] {
		connection := t.after.findResource("connection", old.id())
		if incarnationOf(old) != incarnationOf(connection) {
			served := slices.DeleteFunc(t.domains(), func(domain string) bool {
				isShared := slices.ContainsFunc(t.before.connectionsFor(domain), fieldIsNot("id", old.id()))
				return !t.before.serves(old, domain) || isShared
			})
			t.former[incarnationOf(old)] = &formerConnection{connection: old, domains: served, listers: t.findListers(old)}
		}
		for _, request := range t.waiting {
			request.noteChange(old, connection)
		}
	}
	for _, f := range t.former {
		if t.deletedWithoutCopy { // The region knows only the successors in the backup.
			f.hasSuccessor, f.hasRival = false, true
		}
		for _, connection := range t.after.resources["connection"] {
			overlaps := slices.ContainsFunc(f.domains, func(domain string) bool { return t.after.serves(connection, domain) })
			hasID := connection.id() == f.connection.id()
			f.hasSuccessor = f.hasSuccessor || hasID ||
				overlaps && connection.getBool("enabled") && !slices.Contains(f.listers, incarnationOf(connection))
			f.hasRival = f.hasRival || hasID || overlaps || len(f.domains) == 0 || len(connection.getStrings("domains")) == 0 ||
				len(f.connection.getStrings("domains")) == 0
		}
	}
	if t.deletedWithoutCopy {
		t.waiting, t.beforeGap = nil, slices.Collect(maps.Values(t.backedUp))
	}
}

// findListers returns the disabled and deleted connections for which one without domains was standing in. They do not replace it by
// taking their domains back.
func (t *transition) findListers(standIn object) (listers []string) {
	connections := t.before.filterResources("connection", fieldIs("enabled", false))
	for _, f := range t.former {
		connections = append(connections, f.connection)
	}
	for _, connection := range connections {
		wasEnabled := slices.ContainsFunc(t.backups, func(name string) bool {
			return t.backedUp[name].findResource("connection", connection.id()).getBool("enabled")
		})
		if wasEnabled && len(standIn.getStrings("domains")) == 0 && len(connection.getStrings("domains")) > 0 {
			listers = append(listers, incarnationOf(connection))
		}
	}
	return listers
}

func (t *transition) checkArrivingProvider(old, connection object) {
	isRestore := t.action.operation == do.RecoverOrganization.ID
	f := t.former[incarnationOf(connection)]
	switch {
	case t.action.operation == do.CreateConnection.ID || t.wasExplicitlyRequested(connection.id()+":provider"):
	case isRestore && (t.wasExplicitlyRequested(connection.id())):
	case isRestore && (old == nil || t.deletedWithoutCopy) && !connection.getBool("enabled"):
	case old != nil:
		t.fail(retiredProviders, "a side effect changed the provider of a connection", "%s", mustEncodeJSON(connection))
	case !isRestore:
		t.fail(retiredProviders, "a deleted connection exists again", "%s", mustEncodeJSON(connection))
	case f != nil && f.hasSuccessor:
		t.fail(retiredProviders, "a connection that had a successor is enabled again", "%s", mustEncodeJSON(connection))
	}
}

// checkRestoredConnections checks that a restore without --also brings back the deleted connections that had no successor,
// and leaves the successors of the others in use.
func (sc *stepContext) checkRestoredConnections(backup, before *observation, exactly bool) {
	for _, old := range backup.filterResources("connection", fieldIs("enabled", true)) {
		f := sc.former[incarnationOf(old)]
		if f == nil {
			if before.findResource("connection", old.id()) == nil {
				sc.succeeded["restore of a deleted connection"]++
			}
			continue
		}
		if !f.hasRival && !slices.Contains(sc.beforeGap, backup) && f.connection["updated_at"] == old["updated_at"] {
			sc.fail(retiredProviders, "a deleted connection without a successor was not restored", "%s", old.id())
		}
		if exactly && before.findResource("connection", old.id()).getBool("enabled") {
			continue // The connection has only got another provider, and an exact restore gives it its domains back.
		}
		for _, domain := range f.domains {
			successors := before.connectionsFor(domain)
			if exactly && len(successors) > 1 {
				continue // An exact restore may remove those to which the sign-in page does not lead.
			}
			for _, successor := range successors {
				if !slices.ContainsFunc(sc.now.connectionsFor(domain), fieldIs("id", successor.id())) {
					sc.fail(retiredProviders, "a restore took a domain from a successor", "%s from %s", domain, successor.id())
				}
			}
		}
	}
}
