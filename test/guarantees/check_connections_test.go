package guarantees

import "slices"

// connectionModel records the history of an organization's connections.
type connectionModel struct {
	waiting  []*waitingRequest
	backedUp map[string]*observation // by the name of the backup
}

// incarnationOf identifies a connection for as long as it keeps its provider. It is empty for nil.
func incarnationOf(connection object) string { return connection.id() + providerOf(connection) }

// checkProviders checks that a connection gets a provider only from a caller who selected it.
func (t *transition) checkProviders() {
	for _, connection := range t.after.resources["connection"] {
		if old := t.origin().findResource("connection", connection.id()); incarnationOf(old) != incarnationOf(connection) {
			t.checkArrivingProvider(old, connection)
		}
	}
	for _, old := range t.before.resources["connection"] {
		for _, request := range t.waiting {
			request.noteChange(old, t.after.findResource("connection", old.id()))
		}
	}
	if t.deletedWithoutCopy {
		t.waiting = nil
	}
}

func (t *transition) checkArrivingProvider(old, connection object) {
	switch {
	case t.action.operation == do.CreateConnection.Spec.ID || t.wasExplicitlyRequested(connection.id()+":provider"):
	case t.action.operation == do.RecoverOrganization.Spec.ID && t.wasExplicitlyRequested(connection.id()):
		if old == nil {
			t.succeeded["restore of a deleted connection"]++
		}
	case old != nil:
		t.fail(retiredProviders, "a side effect changed the provider of a connection", "%s", mustEncodeJSON(connection))
	default:
		t.fail(retiredProviders, "a deleted connection exists again", "%s", mustEncodeJSON(connection))
	}
}

// checkRoutesUnchanged checks that a restore without --also changes nothing that decides where users sign in.
func (sc *stepContext) checkRoutesUnchanged(before *observation, restored object) {
	for _, c := range diffFacts(before.facts, sc.now.facts) {
		decidesRoute := c.kind == "connection" && slices.Contains([]string{"id", "enabled", "domains"}, c.field) ||
			c.kind == "organization" && c.field == "domains"
		if decidesRoute {
			sc.fail(retiredProviders, "a restore changed a route without --also", "%v", c)
		}
	}
	for _, route := range restored.getObjects("routes") {
		if route.getObject("current").id() != route.getObject("new").id() {
			sc.fail(retiredProviders, "a restore reports another route without --also", "%v", route)
		}
	}
}
