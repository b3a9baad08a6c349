package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var formerNames = declareTable(table[*directory.FormerName]{
	frame: frameFormerName, fields: record.FormerName,
	order:   func(a, b *directory.FormerName) bool { return a.User < b.User || a.User == b.User && a.Name < b.Name },
	indexes: []*index[*directory.FormerName]{formerNamesByName},
	version: func(n *directory.FormerName) uint64 { return n.Seq },
	onErase: func(t *table[*directory.FormerName], e *erasure) {
		t.deleteAll(e.organization, formerNamesInTable(t, e.organization, e.user.ID))
	},
	lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
})

var formerNamesByName = &index[*directory.FormerName]{less: func(a, b *directory.FormerName) bool {
	return a.Name < b.Name || a.Name == b.Name && a.User < b.User
}}

// FormerHolders iterates over the records of the existing and deleted users who gave up a name. The name is an external ID, or
// a case-folded user name or email address.
func (o *Organization) FormerHolders(name string) iter.Seq[*directory.FormerName] {
	return tree.TakeWhile(tree.From(formerNames.indexTree(o, formerNamesByName), &directory.FormerName{Name: name}),
		func(n *directory.FormerName) bool { return n.Name == name })
}

// HadName reports whether a user ever gave up a case-folded user name or email address. The user may have it again.
func (o *Organization) HadName(user directory.ResourceID, name string) bool {
	_, ok := formerNames.get(o, &directory.FormerName{User: user, Name: name})
	return ok
}

// WasRenamed reports whether a user ever gave up a user name, an email address or an external ID.
func (o *Organization) WasRenamed(user directory.ResourceID) bool {
	for range o.FormerNamesOf(user) {
		return true
	}
	return false
}

func formerNamesInTable(
	t *table[*directory.FormerName], o *Organization, user directory.ResourceID,
) iter.Seq[*directory.FormerName] {
	return tree.TakeWhile(t.from(o, &directory.FormerName{User: user}),
		func(n *directory.FormerName) bool { return n.User == user })
}

// FormerNamesOf iterates over the user names, email addresses and external IDs that a user has given up.
func (o *Organization) FormerNamesOf(user directory.ResourceID) iter.Seq[*directory.FormerName] {
	return formerNamesInTable(formerNames, o, user)
}

// RecordFormerNames compares a user's old and current records, and stores each user name, email address and external ID
// that was removed.
func (s *State) RecordFormerNames(o *Organization, old *directory.User) {
	if s.level < levels.V0_19 {
		return
	}
	if user, ok := o.User(old.ID); ok {
		s.recordRemovedNames(o, old, user)
	}
}

// RenameDeletedUser replaces the record that a deleted user has left behind, and remembers the names that it gives up.
func (s *State) RenameDeletedUser(o *Organization, deleted *directory.DeletedUser, user *directory.User) {
	next := *deleted
	next.User = user
	DeletedUsers.Put(o, &next)
	s.recordRemovedNames(o, deleted.User, user)
	if o.HasBlock(user.ID) {
		s.RememberBlockedPerson(o, user)
	}
}

func (s *State) recordRemovedNames(o *Organization, old, user *directory.User) {
	if old.ExternalID != "" && old.ExternalID != user.ExternalID {
		s.putFormerName(o, old.ID, old.ExternalID, true)
	}
	removed := slices.DeleteFunc(append([]string{old.UserNameKey}, old.Emails...), func(name string) bool {
		return name == user.UserNameKey || slices.Contains(user.Emails, name)
	})
	if s.level >= levels.V0_44 && len(removed) > 0 {
		o.endConfirmationsOf(user.ID, removed)
	}
	if s.level >= levels.V0_41 { // Aliases must not evict the external ID, user name and primary address of the same change.
		removed = removed[:min(len(removed), directory.MaxFormerNames-1)]
	}
	for _, name := range removed {
		s.putFormerName(o, old.ID, name, false)
	}
}

// endConfirmationsOf ends an owner's confirmation of the links whose account has one of the names that a user gives up. If the user
// lacked that name at the time too, the fingerprint would fit again, and admit the next person to get the name.
func (o *Organization) endConfirmationsOf(user directory.ResourceID, names []string) {
	for _, link := range slices.Collect(o.LinksOf(user)) {
		_, subject, _ := strings.Cut(link.Subject, ":")
		// The ledger cannot fold case beyond ASCII, so such a subject may be any of the names.
		mayBeSubject := slices.Contains(names, directory.LowerASCII(subject)) || !directory.IsASCII(subject)
		if link.Confirmed != "" && (mayBeSubject || slices.Contains(names, link.Account.Email)) {
			next := *link
			next.Confirmed = ""
			Links.Put(o, &next)
		}
	}
}

func (s *State) putFormerName(o *Organization, user directory.ResourceID, name string, external bool) {
	// Clone the strings so that the record does not keep the user's old document in memory.
	formerNames.Put(o, &directory.FormerName{
		User: directory.ResourceID(strings.Clone(string(user))), Name: strings.Clone(name), External: external, Seq: s.seq,
	})
	if all := slices.Collect(o.FormerNamesOf(user)); len(all) > directory.MaxFormerNames {
		formerNames.Delete(o, slices.MinFunc(all, func(a, b *directory.FormerName) int { return cmp.Compare(a.Seq, b.Seq) }))
	}
}

// AddTrimmedFormerNames lets sign-ins recognize the former names that have white space around them.
// The padded names stay, because an erasure must still find them in the logs.
func (s *State) AddTrimmedFormerNames(found *Organization) {
	for _, former := range slices.Collect(formerNames.all(found)) {
		trimmed := *former
		trimmed.Name = directory.TrimSpace(former.Name)
		if !former.External && trimmed.Name != "" && !found.HadName(former.User, trimmed.Name) {
			o, _ := s.WritableOrganization(found.record.ID)
			formerNames.Put(o, &trimmed)
		}
	}
}

func (c *checker) checkFormerNames(o *Organization) {
	for former := range formerNames.all(o) {
		c.assert(o.IsIDInUse(former.User), "user %s has a former name but does not exist", former.User)
	}
}
