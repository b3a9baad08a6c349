package match

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// TakesNamesFromSignIns reports whether sign-ins keep a user's names current. They do not if the user is kept for the holder of an
// unverified imported address, because the account may be someone else's.
func TakesNamesFromSignIns(user *directory.User) bool {
	return (user.Source == directory.SourceJIT || user.Source == directory.SourceInvited) && !user.EmailUnverified
}

// followNames gives a user's fields the account's names, and reports whether that changes them.
func (m *matcher) followNames(next *command.UserFields, user *directory.User, previous directory.Account) bool {
	names := m.namesToRecord()
	if user.Source == directory.SourceInvited && names == (directory.Names{}) {
		return false
	}
	before := *next
	if name := SanitizeDisplayName(m.id.Name); name != "" && name != user.DisplayName && !hasTypedName(user, previous) {
		next.DisplayName = name
		if user.Source == directory.SourceInvited {
			// The attribute displayName stays free for an owner, which distinguishes a typed name from this one.
			next.Attributes = directory.WithoutDisplayName(next.Attributes)
		} else {
			next.Attributes = directory.WithDisplayName(next.Attributes, name)
		}
	}
	next.Attributes = directory.WithNames(next.Attributes, names)
	return next.DisplayName != before.DisplayName || next.Attributes != before.Attributes
}

// namesToRecord returns the names that the user's document keeps. The account's display name is kept even beside a typed one, because
// its change is the only sign that given and family names outside the ID token may have changed.
func (m *matcher) namesToRecord() directory.Names {
	if m.isOwnersAnswer {
		return directory.Names{} // A later sign-in then finds the names new.
	}
	return directory.Names{
		Formatted: SanitizeDisplayName(m.id.Name), Given: SanitizeDisplayName(m.id.GivenName), Family: SanitizeDisplayName(m.id.FamilyName),
	}
}

// hasTypedName reports whether an owner may have chosen the user's display name.
func hasTypedName(user *directory.User, previous directory.Account) bool {
	switch {
	case user.DisplayName == user.UserName, directory.EmailDomain(user.DisplayName) != "":
		return false
	case user.Source == directory.SourceInvited:
		return user.HasDisplayNameAttribute()
	case previous.Name == "": // No link says where the name came from.
		return user.Modified != user.Created
	}
	return user.DisplayName != previous.Name
}
