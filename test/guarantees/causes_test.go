package guarantees

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A cause is a reason why a person can end up with the wrong user, and no rule can know.
// docs/customers/sign-in-outcomes.md lists the same five.
type cause string

const (
	reusedName      cause = "a name belongs to somebody else than Domicile was told, and no permanent ID tells the two apart"
	newNames        cause = "a person has new names, and no permanent ID connects them with their user"
	leaversAccount  cause = "a leaver's account still works, and has a name that is now another user's"
	changedIDs      cause = "the provider or its IDs have changed, so that only names connect accounts with users"
	reusedDirectory cause = "the directory has said that two people are one"
)

func (w *world) excuse(c cause) { w.excuses[c]++ }

// formatExcuses returns a table of how often each cause applied.
func formatExcuses(counts map[cause]int) string {
	var table strings.Builder
	for _, c := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(&table, "%8d  %s\n", counts[c], c)
	}
	return table.String()
}

// explainWrongUser returns the cause for which the sign-in could end as another person's user, or "".
func (t *transition) explainWrongUser(user object) cause {
	sent := t.signIn.sent
	// The limits keep a connection from the active users of another, so their IDs say nothing here.
	identified := slices.DeleteFunc(t.before.filterUsers(t.isIdentifiedBy(sent)), func(other object) bool {
		isForeign := t.before.belongsToOtherConnection(other, sent.connection) && !t.before.isLinkedAt(other, sent.connection)
		return isActive(other) && isForeign
	})
	hasSameExternalID := func(other object) bool {
		return other["external_id"] != nil && other["external_id"] == user["external_id"]
	}
	own := t.before.filterUsers(t.belongsTo(t.signIn.person))
	switch {
	case user["source"] == "scim" && slices.ContainsFunc(identified, hasSameExternalID):
		return reusedDirectory
	case len(identified) > 0, t.hasOtherAccount(user, sent), !t.looksLike(user, sent):
		return ""
	case len(own) > 0 && !slices.ContainsFunc(own, isActiveAtSource):
		return leaversAccount
	case slices.ContainsFunc(t.accounts[user.id()], func(a *knownAccount) bool { return a.idSource != "" && a.state != unlinked }):
		return changedIDs
	}
	return reusedName
}

// isIdentifiedBy returns a condition that holds for the users of whom the product was told that they have the account's permanent ID.
func (m *identityModel) isIdentifiedBy(sent *assertion) func(object) bool {
	return func(user object) bool {
		isProvisioned := user["source"] == "scim" && sent.externalID() != "" && user["external_id"] == sent.externalID()
		return isProvisioned || slices.ContainsFunc(m.accounts[user.id()], func(a *knownAccount) bool {
			return a.isRemembered() && a.hasSameID(sent)
		})
	}
}

// hasOtherAccount reports whether a user has signed in through the same client, with another permanent ID of the same kind.
func (m *identityModel) hasOtherAccount(user object, sent *assertion) bool {
	return slices.ContainsFunc(m.accounts[user.id()], func(a *knownAccount) bool {
		isSameClient := a.provider == sent.provider && a.connection == sent.connection && a.since == sent.since
		return a.isRemembered() && isSameClient && sent.ids[a.idSource] != "" && !a.hasSameID(sent)
	})
}

// looksLike reports whether an account sends a user's address, or their login and no address. It may also send what the user's own
// account has sent, unless the user has given up one of those names since.
func (m *identityModel) looksLike(user object, sent *assertion) bool {
	return hasNameOf(user, sent) || slices.ContainsFunc(m.accounts[user.id()], func(a *knownAccount) bool { return a.hasSameNames(sent) })
}

// surelyLooksLike is looksLike without the accounts that the product may have forgotten.
func (m *identityModel) surelyLooksLike(user object, sent *assertion) bool {
	return hasNameOf(user, sent) || slices.ContainsFunc(m.accounts[user.id()], func(a *knownAccount) bool {
		return a.isRemembered() && a.hasSameNames(sent)
	})
}

func hasNameOf(user object, sent *assertion) bool {
	return namesOf(user).has(cmp.Or(sent.address, sent.userName)) && !user.getBool("email_unverified")
}

// isPointedToBy returns a condition that holds for the users who have or had any of an account's names or IDs in any way.
func (m *identityModel) isPointedToBy(sent *assertion) func(object) bool {
	return func(user object) bool {
		return slices.ContainsFunc(sent.values(), func(value string) bool {
			return m.everNamed[user.id()][value] ||
				slices.ContainsFunc(m.accounts[user.id()], func(a *knownAccount) bool { return slices.Contains(a.values(), value) })
		})
	}
}
