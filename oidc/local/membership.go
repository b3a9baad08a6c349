package local

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// membership is the account of an active invited user in one organization.
type membership struct {
	account
	expired   bool // the invitation has expired or stopped
	lockedOut bool // the organization is suspended, and the user is not an owner
	rank      int
	created   directory.Time
}

// findMemberships returns the accounts that an email address has as an invited user, including those that must use the
// identity provider. Any organization can invite any email address, so a new invitation must not displace the organization
// that the user already uses. The order of the result is:
//   - the organization that owns the email domain
//   - those that would allow the sign-in
//   - those where the user has signed in before
//   - those without a pending invitation
//   - the one that added the user most recently
func findMemberships(view *state.View, email string, now directory.Time) []membership {
	var found []membership
	domain := directory.EmailDomain(email)
	for o := range view.OrganizationsThatInvited(email) {
		acct, ok := findAccount(o, email)
		if !ok || acct.kind != directory.AccountInvited {
			continue
		}
		user, _ := o.User(acct.user)
		m := membership{
			account: acct, expired: !o.CanAcceptInvitation(user, now), lockedOut: o.IsLockedOut(user, now), created: user.Created,
		}
		switch {
		case m.expired:
		case slices.Contains(o.Record().Domains, domain):
			m.rank = 5
		case m.lockedOut:
			m.rank = 1
		case o.HasSignedInLocallySinceLastChange(user):
			m.rank = 4
		case acct.invitation == nil:
			// Rank this organization below those where the user has signed in, because the user may have been added
			// without their consent. That can happen if the user was imported, converted to an invited user, or given a
			// new email address.
			m.rank = 3
		default:
			m.rank = 2
		}
		found = append(found, m)
	}
	slices.SortFunc(found, func(a, b membership) int {
		return cmp.Or(cmp.Compare(b.rank, a.rank), cmp.Compare(b.created, a.created),
			cmp.Compare(b.organization.ID, a.organization.ID))
	})
	return found
}

// withoutExpired returns the memberships whose invitation has neither expired nor stopped.
func withoutExpired(memberships []membership) []membership {
	return slices.DeleteFunc(slices.Clone(memberships), func(m membership) bool { return m.expired })
}
