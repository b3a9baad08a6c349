package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// This file applies an organization's sign-in policy to the sessions that are already open. The ledger does that when a rule gets
// stricter, so session checks need not read the policy, and relaxing a rule revives nothing.

// tightensSignInPolicy reports whether a change of an organization's record can forbid an open session.
func tightensSignInPolicy(old, next *directory.Organization) bool {
	was, is := old.SignIn, next.SignIn
	shortensIdle := is.SessionIdle != 0 && (was.SessionIdle == 0 || is.SessionIdle < was.SessionIdle)
	addsDomain := slices.ContainsFunc(next.Domains, func(domain string) bool { return !slices.Contains(old.Domains, domain) })
	return is.Lifetime() < was.Lifetime() || shortensIdle || is.RequireSSO && (!was.RequireSSO || addsDomain)
}

// enforceSignInPolicy ends the sessions and agent grants that bypass required single sign-on, and shortens the other browser sessions
// to the current limits. EnforceAgentRules shortens the grants.
func (tx *txn) enforceSignInPolicy() {
	o, refusal := tx.writableOrganization()
	if refusal != nil || tx.state.Level() < levels.V0_43 {
		return
	}
	for _, session := range slices.Collect(o.Sessions()) {
		next := o.Record().SignIn.Limit(*session)
		ends := bypassesSSO(o, session) || next.Expired(tx.now)
		if !ends && next.Idle == session.Idle && next.Expires == session.Expires {
			continue
		}
		switch _, exists := tx.state.Session(session.Hash); {
		case !exists: // It has just ended with its lineage.
		case ends:
			tx.state.DeleteSession(session)
		default:
			state.Sessions.Put(o, new(next))
		}
	}
}

// bypassesSSO reports whether a session or a grant comes from a passkey, an emailed code or a product's login that its user may no
// longer use.
func bypassesSSO(o *state.Organization, session *directory.Session) bool {
	if session.Kind != directory.SessionLocal {
		return false
	}
	user, _ := o.UserByNumber(session.UserNumber)
	address := user.UserNameKey
	if user.Source != directory.SourceInvited || !looksLikeEmail(address) {
		address = cmp.Or(user.Email(), address) // SCIM has had the user since the sign-in, and may have changed the user name.
	}
	if session.Vouched {
		return o.IsReservedForSSO(address)
	}
	return user.Source != directory.SourceRoot && o.RequiresSSO(address)
}
