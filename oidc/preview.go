package oidc

import (
	"cmp"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/oidc/local"
	"domicile/oidc/match"
)

// WouldLockOut reports whether a change would lock out a user who can currently sign in, and whether the user could no longer sign
// in by entering their address. It simulates the user's possible sign-ins with the real sign-in logic, before and after the change.
func WouldLockOut(
	before, after *state.View, organization directory.OrganizationID, user *directory.User, now directory.Time,
) (entirely, byAddress bool) {
	o, ok := before.Organization(organization)
	if !ok {
		return false, false
	}
	attempts := listPossibleSignIns(before, o, user)
	has := simulateSignIns(after, organization, user.ID, attempts, now)
	if has.atAll && has.byAddress {
		return false, false
	}
	had := simulateSignIns(before, organization, user.ID, attempts, now)
	return had.atAll && !has.atAll, had.byAddress && !has.byAddress
}

// simulatedSignIn describes a hypothetical sign-in with an account at an identity provider.
type simulatedSignIn struct {
	start      StartRequest
	connection *directory.Connection // connection to the IdP that holds the account
	identity   match.Identity
}

// listPossibleSignIns returns a simulated sign-in for each of the user's identity provider accounts. Besides the linked
// accounts, the user is assumed to have an account at each identity provider that serves their email domain. The view
// must predate the previewed change, because changing Domicile's settings does not create accounts at an identity
// provider.
func listPossibleSignIns(view *state.View, o *state.Organization, user *directory.User) []simulatedSignIn {
	address := cmp.Or(user.Email(), user.UserName)
	start := StartRequest{OrganizationSlug: o.Record().Slug, Email: address}
	routed, _ := findConnection(view, start)
	var attempts []simulatedSignIn
	usable := false // whether the user has a link on an enabled connection
	for link := range o.LinksOf(user.ID) {
		connection, ok := o.Connection(link.Connection)
		if !ok {
			continue
		}
		usable = usable || connection.Enabled
		a := simulatedSignIn{start, connection, predictIdentity(o, connection, user, link)}
		if routed == nil || routed.ID != connection.ID {
			// Entering the email address would not select this connection. Assume that the user starts at the IdP or
			// follows a direct link.
			a.start = StartRequest{Connection: connection.ID}
		}
		attempts = append(attempts, a)
	}
	for connection := range o.Connections() {
		// If no connection is authoritative for an email address, the sign-in goes to a fallback connection. Assume
		// that the user has an account there, unless the user is already linked through an enabled connection.
		fallback := routed != nil && routed.ID == connection.ID && !usable
		if connection.Enabled && (fallback || o.IsAuthoritative(connection, match.EmailDomain(address))) &&
			!isLinkedAt(o, connection, user) {
			identity := predictIdentity(o, connection, user, nil)
			if usable { // The user's ID and user name come from the linked account, so another may share only the address.
				identity.ExternalID, identity.UserNames = "", nil
			}
			attempts = append(attempts, simulatedSignIn{start, connection, identity})
		}
	}
	return attempts
}

func predictIdentity(
	o *state.Organization, connection *directory.Connection, user *directory.User, link *directory.Link,
) match.Identity {
	id := match.Predict(o, connection, user, link)
	id.SharedIssuer = providerProfile(connection).DomainClaim != ""
	return id
}

// waysIn says whether a user can sign in at all, and on the region's sign-in page, which knows nothing but the address.
type waysIn struct{ atAll, byAddress bool }

// simulateSignIns returns how a user can sign in, either locally or through the given sign-ins. It decides each at most once, because
// an account's user does not depend on where the sign-in began.
func simulateSignIns(
	view *state.View, organization directory.OrganizationID, id directory.ResourceID, attempts []simulatedSignIn,
	now directory.Time,
) (ways waysIn) {
	o, ok := view.Organization(organization)
	if !ok {
		return ways
	}
	user, ok := o.User(id)
	if !ok || !o.CanAcceptInvitation(user, now) || o.IsLockedOut(user, now) {
		return ways
	}
	if local.CanSignIn(view, o, user, now) {
		return waysIn{atAll: true, byAddress: true}
	}
	for i := range attempts {
		a := &attempts[i]
		reaches := func(start StartRequest) bool {
			connection, ok := findConnection(view, start)
			return ok && connection.ID == a.connection.ID
		}
		isNewWay := !ways.atAll && reaches(a.start)
		isNewWayByAddress := !ways.byAddress && reaches(StartRequest{Email: a.start.Email})
		if (isNewWay || isNewWayByAddress) && a.endsAs(view, id) {
			ways = waysIn{atAll: ways.atAll || isNewWay, byAddress: ways.byAddress || isNewWayByAddress}
		}
	}
	return ways
}

// endsAs reports whether the sign-in ends as the given user, once it has reached its connection.
func (a *simulatedSignIn) endsAs(view *state.View, id directory.ResourceID) bool {
	connection, ok := view.Connection(a.connection.ID)
	if !ok || !planAllowsSignIn(view, connection) {
		return false
	}
	result := match.Decide(view, connection, &a.identity)
	return result.Refusal == 0 && result.User != nil && result.User.ID == id
}
