package fsm

import (
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file binds a waiting request to the connection and identity provider that existed when it was saved. Every change of
// a connection is noted on its waiting request at once, so the binding also holds if the change is later reversed.

// noteChangeOnRequest tells a connection's waiting request about a change. The old connection is nil if the connection is
// new, and the next one is nil if it was deleted. The request keeps its version, because nobody has edited it.
func (tx *txn) noteChangeOnRequest(o *state.Organization, id directory.ConnectionID, old, next *directory.Connection) {
	if tx.state.Level() < levels.V0_41 {
		return
	}
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if request.Connection == id && request.State.IsEditable() {
			noted := *request
			noted.NoteChange(old, next)
			if tx.state.Level() >= levels.V0_42 {
				noted.NoteRemovedCertificates(old, next)
			}
			state.ConnectionRequests.Put(o, &noted)
		}
	}
}

// noteChangedDomains records which connections serve an organization's new domains. If a domain was removed, the test of a
// switch must be repeated, because users may have been matched by an address in that domain.
func (tx *txn) noteChangedDomains(old, next *directory.Organization) {
	if tx.state.Level() < levels.V0_41 {
		return
	}
	o, _ := tx.state.WritableOrganization(next.ID)
	connections := slices.Collect(o.Connections())
	tx.state.RecordDomainTakeovers(o, directory.DomainServers(old.Domains, connections))
	isRemoved := func(domain string) bool { return !slices.Contains(next.Domains, domain) }
	if len(connections) == 0 || !slices.ContainsFunc(old.Domains, isRemoved) {
		return
	}
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if request.State.IsEditable() && request.Tested != 0 {
			untested := *request
			untested.Tested = 0
			state.ConnectionRequests.Put(o, &untested)
		}
	}
}

func isWaitingSinceEarlierLevel(request *directory.ConnectionRequest) bool {
	return request.State.IsEditable() && !request.ListsFields()
}

// bindEarlierRequests notes on waiting requests what happened to their connections before v0.41. Only the requests and the
// audit log know about that. A request stays valid unless they show a change.
func (tx *txn) bindEarlierRequests(o *state.Organization) {
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if !isWaitingSinceEarlierLevel(request) {
			continue
		}
		replaced, disabled := findChangesSinceSaved(o, request)
		connection, _ := o.Connection(request.Connection)
		noted := *request
		noted.KeepsDisabled = noted.KeepsDisabled || disabled
		if request.WasSavedForAnotherProvider(connection) || len(replaced) > 0 && keptClient(request, connection, replaced) {
			noted.MarkOutdated(request.ToConnection())
		} else if len(replaced) > 0 {
			noted.MarkOutdated(nil)
		}
		state.ConnectionRequests.Put(o, &noted)
	}
}

// keptClient reports whether a request is for the identity provider that its connection had when the request was saved. The
// connection is nil if it no longer exists, and replaced is the result of findChangesSinceSaved.
func keptClient(request *directory.ConnectionRequest, connection *directory.Connection, replaced map[string]string) bool {
	return !slices.ContainsFunc(directory.ConnectionFields, func(f directory.ConnectionField) bool {
		earlier, changed := replaced[f.Name]
		if !changed && connection != nil {
			earlier = fmt.Sprint(f.Value(connection))
		}
		return f.Is(directory.FieldReplacesProvider) && earlier != fmt.Sprint(f.Value(request.ToConnection()))
	})
}

// findChangesSinceSaved reads from the audit log whether a request's connection was replaced or disabled after the request
// was last saved. For each field whose change replaced the identity provider, it returns the value from that time. Creating and
// deleting the connection count as replacing it.
func findChangesSinceSaved(o *state.Organization, request *directory.ConnectionRequest) (replaced map[string]string, disabled bool) {
	replacesProvider := func(change directory.AuditChange) bool {
		return slices.ContainsFunc(directory.ConnectionFields, func(f directory.ConnectionField) bool {
			return f.Name == change.Field && f.Is(directory.FieldReplacesProvider)
		})
	}
	replaced = make(map[string]string)
	for row := range o.AuditRows() {
		switch {
		case precedesLastSave(row, request):
			return replaced, disabled
		case row.Event == "request.disabled":
			other, ok := o.ConnectionRequest(directory.ConnectionRequestID(row.Subject))
			disabled = disabled || ok && other.Connection == request.Connection
		case row.Subject != string(request.Connection):
		case row.Event == "connection.deleted":
			replaced["issuer"] = "" // rows from before v0.11 list no changes
			fallthrough
		case row.Event == "connection.changed":
			for _, change := range row.Changes {
				if replacesProvider(change) {
					replaced[change.Field] = change.Old // the log is read backward, so the oldest value remains
				}
			}
			disabled = disabled || slices.Contains(strings.Split(row.Detail, ", "), "disabled")
		}
	}
	return replaced, disabled
}

// precedesLastSave reports whether an audit row records that a request was saved, or is older than the request.
func precedesLastSave(row *directory.AuditRow, request *directory.ConnectionRequest) bool {
	return row.At < request.Created || row.Event == "request.changed" && row.Subject == string(request.ID)
}
