package state

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// breakGlassMarks has a record for each break-glass account and each user with its address who has lost access.
var breakGlassMarks = declareTable(table[*directory.BreakGlassMark]{
	frame: frameBreakGlassMark, fields: record.BreakGlassMark,
	order: func(a, b *directory.BreakGlassMark) bool {
		return lessHash(a.Address, b.Address) || a.Address == b.Address && a.User < b.User
	},

	nothingToErase: "The table contains only IDs and hashes.",
	lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
})

func (o *Organization) breakGlassHash(address string) directory.Hash {
	return o.fingerprint("break-glass", address)
}

// BreakGlassMarks returns the marks of the break-glass account with a case-folded address.
func (o *Organization) BreakGlassMarks(address string) []*directory.BreakGlassMark {
	if breakGlassMarks.Count(o) == 0 {
		return nil
	}
	hash := o.breakGlassHash(address)
	return slices.Collect(tree.TakeWhile(breakGlassMarks.from(o, &directory.BreakGlassMark{Address: hash}),
		func(m *directory.BreakGlassMark) bool { return m.Address == hash }))
}

// BreakGlassStatus derives the status of a break-glass account from its marks.
func (o *Organization) BreakGlassStatus(address string) directory.BreakGlassStatus {
	switch marks := o.BreakGlassMarks(address); {
	case len(marks) == 0:
		return directory.BreakGlassActive
	case !slices.ContainsFunc(marks, func(m *directory.BreakGlassMark) bool { return !m.IsAdvisory }):
		return directory.BreakGlassUnreviewed
	case slices.ContainsFunc(marks, func(m *directory.BreakGlassMark) bool { return o.HasBlock(m.User) }), o.hasRootOrActiveOwner():
		return directory.BreakGlassStopped
	}
	return directory.BreakGlassLastResort
}

// IsBreakGlassStopped reports whether a case-folded address belongs to a break-glass account that cannot be used.
func (o *Organization) IsBreakGlassStopped(address string) bool {
	return o.record.AccountKind(address) == directory.AccountBreakGlass && o.BreakGlassStatus(address) == directory.BreakGlassStopped
}

// hasRootOrActiveOwner counts an owner whose role has expired until the sweep, which errs on the side of refusing.
func (o *Organization) hasRootOrActiveOwner() bool {
	return o.record.RootEmail != "" || o.HasActiveOwner("", 0)
}

// MarkBreakGlassAccounts marks the accounts at a user's user name and addresses, and ends their
// sessions and enrollment links. Such accounts exist only in or below the organization's domains.
func (s *State) MarkBreakGlassAccounts(o *Organization, user *directory.User) {
	s.markBreakGlassAccounts(o, user, func(address string) bool {
		return user.HasEmailAddress(address) || s.level >= levels.V0_44 && isAliasOf(user, address)
	})
}

func isAliasOf(user *directory.User, address string) bool {
	return !user.HasEmailAddress(address) && slices.Contains(user.Emails, address)
}

func (s *State) markBreakGlassAccounts(o *Organization, user *directory.User, isUsers func(address string) bool) {
	if s.level < levels.V0_43 || user.Source == directory.SourceRoot {
		return
	}
	for _, address := range o.record.BreakGlass {
		if !isUsers(address) {
			continue
		}
		o.putBreakGlassMark(address, user.ID, false)
		if root, ok := o.RootUser(); ok {
			s.DeleteSessionsOf(o, root.Number, func(session *directory.Session) bool {
				return session.Kind == directory.SessionBreakGlass && session.Email == address
			})
		}
		if creds, ok := o.Credentials(address); ok && len(creds.Links) > 0 {
			next := *creds
			next.Links = nil
			s.PutCredentials(o, &next)
		}
	}
}

func (o *Organization) putBreakGlassMark(address string, user directory.ResourceID, isAdvisory bool) {
	if len(o.BreakGlassMarks(address)) >= directory.MaxBreakGlassMarks && !o.HasBlock(user) {
		user = ""
	}
	breakGlassMarks.Put(o, &directory.BreakGlassMark{
		Address: o.breakGlassHash(address), User: directory.ResourceID(strings.Clone(string(user))), IsAdvisory: isAdvisory,
	})
}

// ClearBreakGlassMarks deletes all marks of an account, and reports whether it had any.
func (o *Organization) ClearBreakGlassMarks(address string) bool {
	marks := o.BreakGlassMarks(address)
	breakGlassMarks.deleteAll(o, slices.Values(marks))
	return len(marks) > 0
}

// ClearBreakGlassMarksOf deletes the marks that a user has caused.
func (o *Organization) ClearBreakGlassMarksOf(user directory.ResourceID) {
	if breakGlassMarks.Count(o) > 0 {
		breakGlassMarks.deleteFunc(o, func(m *directory.BreakGlassMark) bool { return m.User == user })
	}
}

// MarkEarlierLeavers migrates an organization from before v0.43. It marks the break-glass accounts of blocked users. Those of other
// leavers get an advisory mark, because the address may have passed to a colleague long ago.
func (s *State) MarkEarlierLeavers(o *Organization) {
	for _, address := range o.record.BreakGlass {
		for _, user := range o.usersWithoutAccessAt(address) {
			if user.HasEmailAddress(address) && !o.HasBlock(user.ID) {
				o.putBreakGlassMark(address, user.ID, true)
			}
		}
	}
	for block := range blocks.all(o) {
		if user := o.UserIncludingDeleted(block.User); user != nil {
			s.markBreakGlassAccounts(o, user, user.HasEmailAddress)
		}
	}
}

// MarkAliasesOfEarlierLeavers migrates an organization from before v0.44. The marks are advisory,
// and accounts that have a mark get no other, so that the upgrade stops no account.
func (o *Organization) MarkAliasesOfEarlierLeavers() {
	for _, address := range o.record.BreakGlass {
		if len(o.BreakGlassMarks(address)) > 0 {
			continue
		}
		for _, user := range o.usersWithoutAccessAt(address) {
			if isAliasOf(user, address) {
				o.putBreakGlassMark(address, user.ID, true)
			}
		}
	}
}

// usersWithoutAccessAt returns the inactive and the deleted users who are listed under an address.
func (o *Organization) usersWithoutAccessAt(address string) []*directory.User {
	users := slices.Collect(o.UsersByEmail(address))
	if user, ok := o.UserByName(address); ok {
		users = append(users, user)
	}
	users = slices.DeleteFunc(users, func(u *directory.User) bool { return u.Active })
	for deleted := range o.DeletedUsersByName(address) {
		users = append(users, deleted.User)
	}
	return users
}

func (o *Organization) hasBreakGlassAccountOf(mark *directory.BreakGlassMark) bool {
	return slices.ContainsFunc(o.record.BreakGlass, func(address string) bool { return o.breakGlassHash(address) == mark.Address })
}

func (c *checker) checkBreakGlassMarks(o *Organization) {
	for mark := range breakGlassMarks.all(o) {
		c.assert(o.hasBreakGlassAccountOf(mark), "user %s has marked a break-glass account that does not exist", mark.User)
	}
}
