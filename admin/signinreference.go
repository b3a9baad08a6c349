package admin

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/collections"
	"domicile/oidc/match"
)

// newReferenceFilter selects the sign-ins whose page showed a reference.
func newReferenceFilter(o *state.Organization, typed string) rowFilter[*directory.SignIn] {
	reference := normalizeReference(typed)
	logged := map[string]bool{strings.ToUpper(typed): true, reference: true}
	if !hasRefusal(o, reference) {
		for row := range findHeldSignIns(o, reference, 0) {
			logged[row.Reference] = true
		}
	}
	delete(logged, "")
	keys := state.TextKeys(typed)
	for code := range logged {
		keys = append(keys, state.TextKeys(code)...)
	}
	return rowFilter[*directory.SignIn]{keys, func(row *directory.SignIn) bool { return logged[row.Reference] }}
}

// findHeldSignIns iterates over the held sign-ins since a time whose page showed a normalized reference. No log may have that
// reference, because it is needed to give an account an owner's access. So it is calculated again for each held sign-in among the
// refusals, of which there are at most directory.MaxRefusals.
func findHeldSignIns(o *state.Organization, reference string, since directory.Time) iter.Seq[*directory.SignIn] {
	if len(reference) != match.ReferenceLength {
		return slices.Values([]*directory.SignIn(nil))
	}
	shown := match.FormatReference(reference)
	return collections.Filter(o.FindSignIns(state.Refused, state.LogQuery{Since: since}), func(row *directory.SignIn) bool {
		return row.Rule == directory.RuleHeld && row.Details != nil && slices.Contains(listHoldReferences(o, row), shown)
	})
}

// listHoldReferences returns the references that a held sign-in may have shown. The row does not say whether the question was about
// its account or about its user.
func listHoldReferences(o *state.Organization, row *directory.SignIn) []string {
	account := &row.Details.Account
	references := []string{match.AccountReference(&directory.HeldAccount{
		Connection: row.Connection, Subject: account.Subject, Account: directory.Account{Email: account.Email},
	})}
	user := o.UserIncludingDeleted(row.User)
	if user == nil {
		return references
	}
	references = append(references, match.UserReference(user))
	// The answer "different person" moves the external ID to a new user, who has the account's address.
	for holder := range o.UsersByEmail(account.Email) {
		if holder != user {
			references = append(references, match.UserReference(&directory.User{ID: user.ID, ExternalID: holder.ExternalID}))
		}
	}
	return references
}
