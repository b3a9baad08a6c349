package oidc

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/oidc/local"
)

// LocksOut reports whether a user of an organization can sign in before a change, and cannot after it. It has no rules of its own: it
// passes the same attempts to the functions of sign-in, once with each view.
func LocksOut(before, after *state.View, organization directory.OrganizationID, user *directory.User, now directory.Time) bool {
	o, ok := before.Organization(organization)
	if !ok {
		return false
	}
	attempts := possibleSignIns(before, o, user)
	return !canSignIn(after, organization, user.ID, attempts, now) && canSignIn(before, organization, user.ID, attempts, now)
}

// simulatedSignIn is a sign-in through an account at an identity provider.
type simulatedSignIn struct {
	start      StartRequest
	connection *directory.Connection // whose provider has the account
	identity   identity
}

// possibleSignIns returns an attempt for each account that a user has, or presumably has, at an identity provider: the linked ones, and one
// at each provider that is responsible for their address. A change of our settings gives nobody an account at another provider.
func possibleSignIns(view *state.View, o *state.Organization, user *directory.User) []simulatedSignIn {
	address := cmp.Or(user.Email(), user.UserName)
	start := StartRequest{OrganizationSlug: o.Record().Slug, Email: address}
	routed, _ := findConnection(view, start)
	var attempts []simulatedSignIn
	usable := false // whether a link is through an enabled connection
	for link := range o.LinksOf(user.ID) {
		connection, ok := o.Connection(link.Connection)
		if !ok {
			continue
		}
		usable = usable || connection.Enabled
		a := simulatedSignIn{start, connection, presumedIdentity(o, connection, user)}
		a.identity.issuer, a.identity.subject = link.Issuer, link.Subject
		if routed == nil || routed.ID != connection.ID { // The user starts at the provider, or with the connection's own link.
			a.start = StartRequest{Connection: connection.ID}
		}
		attempts = append(attempts, a)
	}
	for connection := range o.Connections() {
		// An address without a responsible connection still leads to one. That is the best guess, unless the user signs in through another.
		fallback := routed != nil && routed.ID == connection.ID && !usable
		if connection.Enabled && (fallback || o.IsAuthoritative(connection, emailDomain(address))) && !hasLinkOnConnection(o, connection, user) {
			attempts = append(attempts, simulatedSignIn{start, connection, presumedIdentity(o, connection, user)})
		}
	}
	return attempts
}

// presumedIdentity is what a provider says about a user if it agrees with the directory.
func presumedIdentity(o *state.Organization, connection *directory.Connection, user *directory.User) identity {
	id := identity{
		issuer: connection.Issuer, external: user.ExternalID, usernames: []string{user.UserName},
		email: cmp.Or(user.Email(), user.UserName), emailVerified: true, shared: providerProfile(connection).DomainClaim != "",
	}
	id.domain = emailDomain(id.email)
	if org := o.Record(); !isOrganizationDomain(org, id.domain) && len(org.Domains) > 0 && hasLinkOnConnection(o, connection, user) {
		id.domain = org.Domains[0] // The account has signed in, so it belongs to one of the domains.
	}
	return id
}

// canSignIn reports whether a user gets a session without an identity provider, or by one of the attempts.
func canSignIn(view *state.View, organization directory.OrganizationID, id directory.ResourceID, attempts []simulatedSignIn, now directory.Time) bool {
	o, ok := view.Organization(organization)
	if !ok {
		return false
	}
	user, ok := o.User(id)
	if !ok || o.InvitationExpired(user, now) || o.IsLockedOut(user, now) {
		return false
	}
	return local.CanSignIn(o, user) || slices.ContainsFunc(attempts, func(a simulatedSignIn) bool {
		connection, ok := findConnection(view, a.start)
		if !ok || connection.ID != a.connection.ID || !planAllowsSignIn(view, connection) {
			return false
		}
		found, refusal := matchUser(o, connection, &a.identity)
		return refusal == nil && found.ID == id
	})
}
