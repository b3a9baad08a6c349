package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file stores the answer "different person" apart from its hold, which expires and ends with its connection.

// isAskedBySignIn reports whether the rules for sign-ins have asked about a hold's candidates, and not SCIM or the Google sync.
func isAskedBySignIn(hold *directory.Hold) bool {
	return len(hold.Candidates) > 0 && (hold.Cause < directory.HoldDuplicate || hold.Cause == directory.HoldErasedAccount)
}

// checkDeclinedLimit must pass before a hold's answer is stored. An answer that was dropped silently would let the account in later.
func checkDeclinedLimit(o *state.Organization, hold *directory.Hold) *directory.Error {
	if _, exists := o.DeclinedAccount(hold.DeclinedID()); exists || o.DeclinedAccountCount() < directory.MaxRefusedAccounts {
		return nil
	}
	return directory.Errorf(directory.KindTooLarge, "", "an organization can have at most %d refused accounts", directory.MaxRefusedAccounts)
}

// declineAccount stores that a held account belongs to none of its candidates. A duplicate keeps the account.
func (tx *txn) declineAccount(o *state.Organization, hold *directory.Hold, at directory.Time, actor string) {
	if tx.state.Level() < levels.V0_43 {
		return
	}
	users := hold.Candidates
	if hold.Cause == directory.HoldDuplicate {
		users = users[:1]
	}
	o.DeclineAccount(directory.DeclinedAccount{
		RefusedAccount: directory.RefusedAccount{ID: hold.DeclinedID(), Email: hold.Account.Email, Created: at, Actor: actor}, Users: users,
	})
}

// storeDecisions stores the hashes of the people who were blocked, and the answers that were given, before v0.43.
func (tx *txn) storeDecisions(found *state.Organization) {
	tx.state.RememberBlockedPersons(found)
	for _, hold := range slices.Collect(found.Holds()) {
		if hold.Declined {
			o, _ := tx.state.WritableOrganization(found.Record().ID)
			tx.declineAccount(o, hold, hold.First, "")
		}
	}
}
