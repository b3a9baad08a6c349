package state

import (
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
)

// Profile is what applications see of a user. Sign-ins and provisioning never read it to find a user.
type Profile struct {
	Name          string
	Email         string // case-folded; empty if the user has none
	EmailVerified bool
	// IsEmailDerived means that Email is not the user's first stored address.
	IsEmailDerived bool
	// IsEmailInDoubt means that Email may be somebody else's, so it must not be sent where it cannot be marked as unverified.
	IsEmailInDoubt bool

	organization *directory.Organization
	user         *directory.User
}

// ProfileOf returns what tokens, identity headers and events say about a user. The record may be an earlier one.
func (o *Organization) ProfileOf(user *directory.User) Profile {
	p := Profile{
		Name: cmp.Or(user.DisplayName, user.UserName), Email: user.Email(), EmailVerified: o.record.IsEmailVerified(user),
		IsEmailInDoubt: user.EmailUnverified, organization: o.record, user: user,
	}
	if address := o.record.DerivedEmail(user); address != "" {
		p.Email, p.IsEmailDerived = address, true
		// The events of an unconfirmed user can show a former record, whose addresses are in no index.
		p.IsEmailInDoubt = user.EmailUnverified || user.Is(directory.Unconfirmed) || o.isAddressOfAnother(address, user)
		p.EmailVerified = !p.IsEmailInDoubt && slices.Contains(o.record.Domains, directory.EmailDomain(address))
	}
	return p
}

// Emails returns Email, followed by the user's other addresses.
func (p Profile) Emails() []string {
	if !p.IsEmailDerived {
		return p.user.Emails
	}
	return append([]string{p.Email}, slices.DeleteFunc(slices.Clone(p.user.Emails), func(other string) bool { return other == p.Email })...)
}

// Attributes returns the given and family names and the other directory.ProfileAttributes, unless they are withheld. It is not a
// field, because it reads the whole document.
func (p Profile) Attributes() directory.Attributes {
	return p.organization.DisclosedAttributes(p.user, directory.ProfileAttributes)
}

// isAddressOfAnother checks the root user's address separately, because that user has no record before the first sign-in.
func (o *Organization) isAddressOfAnother(address string, user *directory.User) bool {
	for other := range o.UsersWithAddress(address) {
		if other.ID != user.ID {
			return true
		}
	}
	return address == o.record.RootEmail
}

// UsersWithAddress iterates over the users who have a case-folded address as their user name or as any of their email addresses.
func (o *Organization) UsersWithAddress(address string) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		named, ok := o.UserByName(address)
		if ok && !yield(named) {
			return
		}
		for user := range o.UsersByEmail(address) {
			if user.UserNameKey != address && !yield(user) {
				return
			}
		}
	}
}

// maxDocumentsSampled limits the users whose work address CanDeriveEmails looks for, because that unpacks their documents. A sample
// is enough for an offer, because an identity provider usually marks the addresses of all its users in the same way.
const maxDocumentsSampled = 200

// CanDeriveEmails reports whether turning on DeriveEmails would change an address. Of the users with several addresses, it checks only
// the first maxDocumentsSampled.
func (o *Organization) CanDeriveEmails() bool {
	if o.record.DeriveEmails {
		return false
	}
	deriving := *o.record
	deriving.DeriveEmails = true
	withSeveral := 0
	for user := range o.UsersBySource(directory.SourceSCIM, 0) {
		if len(user.Emails) > 1 {
			if withSeveral++; withSeveral > maxDocumentsSampled {
				continue
			}
		}
		if deriving.DerivedEmail(user) != "" {
			return true
		}
	}
	return false
}
