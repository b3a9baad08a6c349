package match

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// deletedIndex holds an organization's deleted users by externalId, user name and address, newest first. The ledger has no such
// index, so a caller that examines every user builds one.
type deletedIndex map[string][]*directory.DeletedUser

func newDeletedIndex(o *state.Organization) deletedIndex {
	index := deletedIndex{}
	for deleted := range o.DeletedUsers() {
		for _, key := range append([]string{deleted.User.ExternalID, deleted.User.UserNameKey}, deleted.User.Emails...) {
			if key != "" && !slices.Contains(index[key], deleted) {
				index[key] = append(index[key], deleted)
			}
		}
	}
	return index
}

// deletedUsers iterates over the deleted users who may have one of the keys. Without an index, these are all of them.
func (m *matcher) deletedUsers(keys ...string) iter.Seq[*directory.DeletedUser] {
	if m.deleted == nil {
		return m.o.DeletedUsers()
	}
	var found []*directory.DeletedUser
	for _, key := range keys {
		found = append(found, m.deleted[key]...)
	}
	return slices.Values(found)
}
