package fsm

import (
	"sync"
	"sync/atomic"

	"domicile/fsm/command"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// A command that processes a whole organization would block all other organizations while it is applied. A node can do the
// slow part of such a command in advance, on another goroutine. The result is only a cache: the handler uses it if its inputs
// are unchanged, and otherwise does the work itself. Nodes therefore reach the same state whether or not they have prepared.

// preparer describes how to prepare one kind of command.
type preparer struct {
	isSlow  func(*state.View, *command.Command) bool
	prepare func(*txn, command.Payload) any // runs on a fork of a view; returns nil if there is nothing to keep
}

var preparers = map[command.Kind]preparer{
	command.KindArrive:             {isLargeArrival, prepareArrival},
	command.KindPutAccess:          {inOrganization(hasManyUsers), prepareMappingChange},
	command.KindDeleteGroup:        {inOrganization(isLargeGroupDeletion), prepareGroupDeletion},
	command.KindRemoveLeftover:     {inOrganization(isLargeGroupDeletion), prepareGroupDeletion},
	command.KindUpdateOrganization: {inOrganization(mayUpdateManyUsers), prepareUserUpdates},
	command.KindCheckDomain:        {inOrganization(mayUpdateManyUsers), prepareUserUpdates},
	command.KindAddSubdomains:      {inOrganization(mayUpdateManyUsers), prepareUserUpdates},
	command.KindDeleteDomain:       {inOrganization(mayUpdateManyUsers), prepareUserUpdates},
	command.KindDeleteOrganization: {isLargeRemoval, prepareRemoval},
	command.KindStepMove:           {isLargeRemoval, prepareRemoval},
}

// minPreparedUsers is the number of users from which a command that visits each of them is prepared.
const minPreparedUsers = 1000

// inOrganization adapts a function that takes the command's organization to preparer.isSlow.
func inOrganization(isSlow func(*state.Organization, command.Payload) bool) func(*state.View, *command.Command) bool {
	return func(view *state.View, c *command.Command) bool {
		o, ok := view.Organization(c.Organization)
		return ok && isSlow(o, c.Payload)
	}
}

func hasManyUsers(o *state.Organization, _ command.Payload) bool {
	active, deactivated := o.UserCountsByStatus()
	return active+deactivated >= minPreparedUsers
}

// findPreparableOrganization returns the published version of the command's organization, if the effects on its users can be prepared.
// Before v0.42, the cause of one user's loss can depend on another's grant. A node that is catching up may still have such a level.
func (tx *txn) findPreparableOrganization() (*state.Organization, bool) {
	source, ok := tx.state.Organization(tx.organizationID)
	return source, ok && tx.state.Level() >= levels.V0_42
}

// preparations holds the results of Prepare until their commands are applied. It is safe for concurrent use.
type preparations struct {
	used    atomic.Uint64 // number of results that handlers have used
	mu      sync.Mutex
	results map[string]any // by preparationKey; guarded by mu
}

// preparationKey identifies what a command does. It omits the deadline, which may be renewed before the command is applied.
func preparationKey(c *command.Command) string {
	intent := command.Command{RequestID: c.RequestID, Organization: c.Organization, Payload: c.Payload}
	return string(intent.Encode())
}

func (p *preparations) put(key string, result any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.results == nil {
		p.results = make(map[string]any)
	}
	p.results[key] = result
}

// take removes and returns a result, or returns nil. A result is used only once, because handlers modify it.
func (p *preparations) take(key string) any {
	p.mu.Lock()
	defer p.mu.Unlock()
	result := p.results[key]
	delete(p.results, key)
	return result
}

// ShouldPrepare reports whether a command is slow enough to be worth a call to Prepare on every node.
func (f *FSM) ShouldPrepare(c *command.Command) bool {
	p, ok := preparers[c.Payload.Kind()]
	return ok && p.isSlow(f.View(), c)
}

// Prepare does the slow part of a command before the command is applied. It changes no state, and is safe for concurrent
// use. The caller must eventually call discard, which frees the result if the command was never applied.
func (f *FSM) Prepare(c *command.Command) (discard func()) {
	p, ok := preparers[c.Payload.Kind()]
	if !ok {
		return func() {}
	}
	key := preparationKey(c)
	f.prepared.put(key, p.prepare(newTxn(f.View().Fork(), c), c.Payload))
	return func() { f.prepared.take(key) }
}

// takePreparation returns the result of Prepare for a command, or nil.
func (f *FSM) takePreparation(c *command.Command) any {
	if _, ok := preparers[c.Payload.Kind()]; !ok {
		return nil
	}
	return f.prepared.take(preparationKey(c))
}

// PreparedCount returns the number of commands whose preparation this node has used.
func (f *FSM) PreparedCount() uint64 { return f.prepared.used.Load() }
