package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
)

// A change of the organization's record can change what applications see of every user: the attributes, the derived address, and
// whether the address is verified. This file prepares the users' events.

// updateEffects holds the events of the users whom a change of the organization's record affects.
type updateEffects struct {
	source           *state.Organization // the organization before the change
	level            uint64
	domains          []string // after the change
	affectsRecipient bool
	updates          *state.PreparedUpdates
	// unprepared lists the unconfirmed users. Their events can show a former record, which depends on more than their own.
	unprepared []directory.Number
}

// mayUpdateManyUsers reports whether a command makes the ledger look at every user of a large organization.
func mayUpdateManyUsers(o *state.Organization, p command.Payload) bool {
	old, mayUpdate := o.Record(), true
	switch p := p.(type) {
	case *command.UpdateOrganization:
		affectsDerivedEmails := old.DeriveEmails != p.DeriveEmails || old.DeriveEmails && old.RootEmail != p.RootEmail
		mayUpdate = affectsDerivedEmails || !slices.Equal(old.Withheld, p.Withheld) || !slices.Equal(old.Domains, p.Domains)
	case *command.CheckDomain:
		mayUpdate = p.Found != slices.Contains(old.Domains, p.Name)
	case *command.DeleteDomain:
		mayUpdate = slices.Contains(old.Domains, p.Name)
	}
	return mayUpdate && hasManyUsers(o, p)
}

// prepareUserUpdates runs the real handler on a fork.
func prepareUserUpdates(tx *txn, p command.Payload) any {
	source, ok := tx.findPreparableOrganization()
	if !ok {
		return nil
	}
	_, refusal := handlers[p.Kind()](tx, p)
	o, _ := tx.writableOrganization()
	if refusal != nil || o.Record() == source.Record() {
		return nil
	}
	effects := &updateEffects{
		source: source, level: tx.state.Level(), domains: o.Record().Domains,
		affectsRecipient: tx.affectsRecipient(source.Record(), o.Record()),
		updates:          feed.PrepareUpdates(o, tx.state.Level(), tx.feedCause()),
	}
	tx.state.PrepareEviction(source, effects.updates)
	for user := range o.AllUsers() {
		if user.Is(directory.Unconfirmed) {
			effects.unprepared = append(effects.unprepared, user.Number)
		}
	}
	return effects
}

// usePreparedUpdates does nothing without a usable preparation. Every user is then visited.
func (tx *txn) usePreparedUpdates(old, next *directory.Organization) {
	effects, ok := tx.prepared.(*updateEffects)
	if !ok {
		return
	}
	o, _ := tx.writableOrganization()
	// Only the domains depend on more than the command and the old record.
	isSameChange := old == effects.source.Record() && slices.Equal(next.Domains, effects.domains)
	hasSameRules := effects.level == tx.state.Level() && effects.affectsRecipient == tx.affectsRecipient(old, next)
	if isSameChange && hasSameRules && !tx.mayAutoActivate(o) { // An activation can change the record again.
		o.UsePreparedUpdates(effects.updates, effects.source, effects.unprepared)
		tx.usedPrepared = true
	}
}

// mayAutoActivate reports whether a connection request waits for its automatic activation.
func (tx *txn) mayAutoActivate(o *state.Organization) bool {
	return tx.state.Settings().AutoActivate && slices.ContainsFunc(slices.Collect(o.ConnectionRequests()),
		func(request *directory.ConnectionRequest) bool { return isRequestComplete(o, request) })
}
