package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file keeps a leaver from returning through a break-glass account at their address. Package state derives from the marks
// whether an account works.

// updateBreakGlassMarks marks the accounts of a user who loses access, and clears the marks of one who regains it. The old record is
// nil for a new or restored user.
func (tx *txn) updateBreakGlassMarks(o *state.Organization, old, next *directory.User) {
	isDeactivated := old != nil && (old.Active || old.IsActiveAtSource() && !next.IsActiveAtSource())
	isNewlyBlocked := next.Is(directory.Blocked) && (old == nil || !old.Is(directory.Blocked))
	switch {
	case next.Active:
		o.ClearBreakGlassMarksOf(next.ID)
	case isDeactivated || isNewlyBlocked:
		if old != nil { // Some identity providers rename a user as they deactivate them.
			tx.state.MarkBreakGlassAccounts(o, old)
		}
		tx.state.MarkBreakGlassAccounts(o, next)
	}
}

func clearBreakGlassMark(tx *txn, o *state.Organization, c *command.ClearBreakGlassMark) (command.Result, *directory.Error) {
	if !o.ClearBreakGlassMarks(c.Email) {
		return command.Result{}, nil
	}
	tx.audit("break_glass.mark_cleared", c.Email, "")
	return tx.resultForChange(tx.now), nil
}

// dropMarksOfRemovedAccounts lets an owner give an address to somebody else by removing it, which deletes its credentials too.
func dropMarksOfRemovedAccounts(o *state.Organization, old, next *directory.Organization) {
	for _, address := range old.BreakGlass {
		if !slices.Contains(next.BreakGlass, address) {
			o.ClearBreakGlassMarks(address)
		}
	}
}

func stoppedBreakGlassError() *directory.Error {
	return directory.Errorf(directory.KindForbidden, "email",
		"this break-glass account has stopped, because a user with its address has lost access")
}

// markEarlierLeavers is a migration. It must not run again for an organization, because that would undo what owners have cleared.
func (tx *txn) markEarlierLeavers() { tx.migrateBreakGlassAccounts(tx.state.MarkEarlierLeavers) }

// markAliasesOfEarlierLeavers is such a migration too.
func (tx *txn) markAliasesOfEarlierLeavers() {
	tx.migrateBreakGlassAccounts((*state.Organization).MarkAliasesOfEarlierLeavers)
}

func (tx *txn) migrateBreakGlassAccounts(migrate func(*state.Organization)) {
	for _, found := range slices.Collect(tx.state.Organizations()) {
		if len(found.Record().BreakGlass) > 0 {
			o, _ := tx.state.WritableOrganization(found.Record().ID)
			migrate(o)
		}
	}
}

func (tx *txn) markLeaversOfOlderArchive(a *state.ArrivingOrganization) {
	if a.Level() < levels.V0_43 && tx.state.Level() >= levels.V0_43 {
		tx.state.MarkEarlierLeavers(a.Organization)
	}
	if a.Level() < levels.V0_44 && tx.state.Level() >= levels.V0_44 {
		a.Organization.MarkAliasesOfEarlierLeavers()
	}
}
