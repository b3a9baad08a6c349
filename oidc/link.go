package oidc

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// matchUser finds the provisioned user of an identity. With an issuer that all customers share, the account must belong to the
// organization. An existing link then decides, unless the directory contradicts it. Without a link, the strongest hint that matches a
// user decides, and weaker hints are ignored. Users that the identity cannot claim count as absent; if one is linked to another
// identity, the owner may want to know.
func matchUser(o *state.Organization, connection *directory.Connection, id *identity) (*directory.User, *Refusal) {
	org := o.Record()
	if id.shared && !isOrganizationDomain(org, id.domain) {
		return nil, refuse(ReasonForeignAccount, nil) // an account that has left the organization too
	}
	byID, found := findByExternalID(o, id.external)
	if link, ok := o.Link(connection.ID, id.issuer, id.subject); ok && !(found && isStaleLink(o, link, byID)) {
		user, ok := o.User(link.User)
		if !ok || user.Source == directory.SourceRoot {
			return nil, refuse(ReasonLinkConflict, nil).withUser(link.User)
		}
		return requireActive(user)
	}
	if found {
		return requireActive(byID)
	}
	refusal := refuse(ReasonNotProvisioned, nil)
	if user, ok := findByUserName(o, connection, id); ok {
		if !hasLinkOnConnection(o, connection, user) {
			return requireActive(user)
		}
		refusal = refuse(ReasonLinkConflict, nil).withUser(user.ID)
	}
	if user, ok := findByEmail(o, connection, id); ok {
		if !hasAnyLink(o, user) {
			return requireActive(user)
		}
		refusal = refuse(ReasonLinkConflict, nil).withUser(user.ID)
	}
	return nil, refusal
}

// isStaleLink reports whether a link leads to a different user than the one that the directory identifies by the identity's own
// id: to a user who cannot sign in, or to one with another id.
func isStaleLink(o *state.Organization, link *directory.Link, byID *directory.User) bool {
	user, ok := o.User(link.User)
	return link.User != byID.ID && (!ok || !user.Active || user.ExternalID != "")
}

// conflictingLinks lists the links that conflict with linking an identity to the user that the directory identifies by the
// identity's own id: the account was created again at the provider, or now belongs to somebody else.
func conflictingLinks(o *state.Organization, connection *directory.Connection, id *identity, user *directory.User) []*directory.Link {
	if byID, found := findByExternalID(o, id.external); !found || byID.ID != user.ID {
		return nil
	}
	var links []*directory.Link
	if link, ok := o.Link(connection.ID, id.issuer, id.subject); ok && link.User != user.ID {
		links = append(links, link)
	}
	for link := range o.LinksOf(user.ID) {
		if link.Connection == connection.ID && (link.Issuer != id.issuer || link.Subject != id.subject) {
			links = append(links, link)
		}
	}
	return links
}

// isOrganizationDomain reports whether a provider names one of the organization's domains. Only letter case is ignored: non-ASCII look-alikes are
// other names.
func isOrganizationDomain(org *directory.Organization, domain string) bool {
	return directory.IsASCII(domain) && slices.Contains(org.Domains, strings.ToLower(domain))
}

// belongsToOtherConnection reports whether an address is in a domain of the organization that another connection is for.
func belongsToOtherConnection(o *state.Organization, connection *directory.Connection, address string) bool {
	domain := emailDomain(address)
	return slices.Contains(o.Record().Domains, domain) && !o.IsAuthoritative(connection, domain)
}

func requireActive(user *directory.User) (*directory.User, *Refusal) {
	if !user.Active {
		return nil, refuse(ReasonInactive, nil).withUser(user.ID)
	}
	return user, nil
}

// findByExternalID compares texts, never numbers: "7" is not "07". Only SCIM sets the attribute.
func findByExternalID(o *state.Organization, external string) (*directory.User, bool) {
	if external == "" {
		return nil, false
	}
	return findUnique(o.UsersByExternalID(external), func(u *directory.User) bool { return u.Source == directory.SourceSCIM })
}

// findByUserName matches the userName of a user that the identity provider itself provisioned. The userName of an invited user is an
// e-mail address, and proves nothing unless the provider vouches for it. A name equal to the e-mail address of the identity is
// treated as an address and must pass the checks for addresses, and so must one in a domain that belongs to another connection
// of the organization. The root user's address never matches.
func findByUserName(o *state.Organization, connection *directory.Connection, id *identity) (*directory.User, bool) {
	for _, name := range id.usernames {
		key := directory.Fold(name)
		if key == "" || key == o.Record().RootEmail || (key == directory.Fold(id.email) && id.emailDenied) ||
			belongsToOtherConnection(o, connection, name) {
			continue
		}
		user, ok := o.UserByName(key)
		if ok && user.EmailUnverified && key == user.Email() {
			continue
		}
		// Folding is for letter case. Names beyond ASCII must be the same, or "ſ" would pass for "s".
		if ok && user.Source == directory.SourceSCIM && (directory.IsASCII(name) && directory.IsASCII(user.UserName) || name == user.UserName) {
			return user, true
		}
	}
	return nil, false
}

// findByEmail matches an e-mail address that the provider vouches for, in a domain of this organization that belongs to the
// connection. It must be the userName of a user, or the address of exactly one.
func findByEmail(o *state.Organization, connection *directory.Connection, id *identity) (*directory.User, bool) {
	address := directory.Fold(strings.TrimSpace(id.email))
	if !id.emailVerified || address == o.Record().RootEmail || !o.IsAuthoritative(connection, emailDomain(id.email)) {
		return nil, false
	}
	if user, ok := o.UserByName(address); ok && isClaimable(user) {
		return user, true
	}
	return findUnique(o.UsersByEmail(address), isClaimable)
}

// isClaimable reports whether an identity may become the user's by a matching name or address at all: anybody but the root
// user, who signs in by other means, and a user whose address was imported as unverified.
func isClaimable(user *directory.User) bool {
	switch user.Source {
	case directory.SourceSCIM, directory.SourceInvited, directory.SourceJIT:
		return !user.EmailUnverified
	default:
		return false
	}
}

// hasLinkOnConnection reports whether the user has an identity on this connection already. Then a matching name is not enough for a
// second one: the first may belong to a predecessor.
func hasLinkOnConnection(o *state.Organization, connection *directory.Connection, user *directory.User) bool {
	for link := range o.LinksOf(user.ID) {
		if link.Connection == connection.ID {
			return true
		}
	}
	return false
}

// hasAnyLink reports whether the user already has an identity on any connection. Then a matching address is not enough for a second one: a
// provider must not take over another provider's user by e-mail.
func hasAnyLink(o *state.Organization, user *directory.User) bool {
	for range o.LinksOf(user.ID) {
		return true
	}
	return false
}

// findUnique returns the user of the sequence that passes, and none if several do.
func findUnique(users iter.Seq[*directory.User], match func(*directory.User) bool) (*directory.User, bool) {
	var found *directory.User
	for user := range users {
		if !match(user) {
			continue
		}
		if found != nil {
			return nil, false
		}
		found = user
	}
	return found, found != nil
}
