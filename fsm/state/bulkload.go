package state

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// The functions in this file build an organization's largest indexes in bulk, which determines how fast a node starts.

// loadUsers is a bulk version of addUser, for an organization that has no users yet. Each step fills different trees, so
// the steps can run concurrently.
func (o *Organization) loadUsers(users []*directory.User, run StepRunner) {
	run(func() { o.loadRecords(users) }, func() { o.loadEmailIndex(users) }, func() { o.loadNameIndexes(users) })
}

func (o *Organization) loadRecords(users []*directory.User) {
	tree.FillRecords(&o.users, users)
	tree.FillByText(&o.usersByName, users, func(user *directory.User) string { return user.UserNameKey })
	external := slices.DeleteFunc(slices.Clone(users), func(user *directory.User) bool { return user.ExternalID == "" })
	tree.FillByText(&o.usersByExternalID, external, func(user *directory.User) string { return user.ExternalID })
}

func (o *Organization) loadEmailIndex(users []*directory.User) {
	emails := make([]emailRow, 0, countEmails(users))
	for _, user := range users {
		for _, email := range user.Emails {
			emails = append(emails, emailRow{email, user})
		}
	}
	tree.FillByText(&o.usersByEmail, emails, func(row emailRow) string { return row.email })
}

func countEmails(users []*directory.User) (count int) {
	for _, user := range users {
		count += len(user.Emails)
	}
	return count
}

// loadNameIndexes fills the indexes for searching and sorting users by name.
func (o *Organization) loadNameIndexes(users []*directory.User) {
	users = slices.Clone(users)
	slices.SortFunc(users, func(a, b *directory.User) int { return cmp.Compare(a.Number, b.Number) })
	sorted := make([]sortedName, 0, len(users))
	o.names.Fill(func(yield func(directory.Number, []byte) bool) {
		var line []byte
		for _, user := range users {
			sorted, line = append(sorted, sortedNameOf(user)), appendSearchableText(line[:0], user)
			if !yield(user.Number, line) {
				return
			}
		}
	})
	tree.FillByText(&o.sorted, sorted, func(row sortedName) string { return row.name })
}

// loadMemberships is a bulk version of AddMember. It records no changes for the feed.
func (o *Organization) loadMemberships(rows []memberGroup) {
	byGroup := make([]groupMember, len(rows))
	for i, row := range rows {
		byGroup[i] = groupMember{row.group, row.member}
	}
	tree.Fill(&o.members, byGroup, func(row groupMember) uint64 { return uint64(row.group)<<32 | uint64(row.member) })
	tree.Fill(&o.memberGroups, rows, func(row memberGroup) uint64 { return uint64(row.member)<<32 | uint64(row.group) })
}
