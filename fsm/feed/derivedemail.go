package feed

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// findChangedDerivedEmails returns the users who have no event yet, but whose derived address, or its verification, has changed. The
// cause is a change of the organization, or another user who has taken or given up the address.
func (e *emitter) findChangedDerivedEmails(numbers []directory.Number, after []*state.Person) (users []*directory.User) {
	o := e.organization
	old, next := cmp.Or(e.changes.Record, o.Record()), o.Record()
	isNew := e.changes.RecordChanged && e.changes.Record == nil // Every user of a snapshot or an arrival has an event already.
	if isNew || !old.DeriveEmails && !next.DeriveEmails {
		return nil
	}
	affected := slices.Concat(e.findAffectedByOrganization(old, next), e.findAffectedByOtherUsers(numbers, after))
	if len(affected) == 0 {
		return nil
	}
	hasEvent := make(map[directory.Number]bool)
	for _, row := range e.rows {
		if row.User != nil {
			hasEvent[row.Number] = true
		}
	}
	for _, user := range affected {
		if !hasEvent[user.Number] {
			hasEvent[user.Number] = true
			users = append(users, user)
		}
	}
	return users
}

func (e *emitter) findAffectedByOrganization(old, next *directory.Organization) (users []*directory.User) {
	if old.DeriveEmails == next.DeriveEmails && old.RootEmail == next.RootEmail && slices.Equal(old.Domains, next.Domains) {
		return nil
	}
	for user := range e.organization.UsersWithoutPreparedUpdates() {
		shown := e.shownUser(&state.Person{User: user, Former: e.organization.FormerPersonOf(user)})
		address := next.DerivedEmail(shown)
		isVerifiable := func(o *directory.Organization) bool {
			return address != o.RootEmail && slices.Contains(o.Domains, directory.EmailDomain(address))
		}
		if address != old.DerivedEmail(shown) || address != "" && isVerifiable(old) != isVerifiable(next) {
			users = append(users, user)
		}
	}
	return users
}

// findAffectedByOtherUsers returns the users who have just become, or ceased to be, the only holder of their derived address.
func (e *emitter) findAffectedByOtherUsers(numbers []directory.Number, after []*state.Person) (users []*directory.User) {
	var moved []string
	for i, n := range numbers {
		if old, next := e.changes.People[n].User, after[i].User; old != next {
			moved = appendLostAddresses(appendLostAddresses(moved, old, next), next, old)
		}
	}
	slices.Sort(moved)
	for _, address := range slices.Compact(moved) {
		var keepers []*directory.User
		for user := range e.organization.UsersWithAddress(address) {
			if before, isChanged := e.changes.People[user.Number]; isChanged && !hasAddress(before.User, address) {
				continue
			}
			if keepers = append(keepers, user); len(keepers) > 1 {
				break // They shared the address before, and still do.
			}
		}
		if len(keepers) == 1 && e.organization.Record().DerivedEmail(keepers[0]) == address {
			users = append(users, keepers[0])
		}
	}
	return users
}

// appendLostAddresses appends the user name and the addresses that one record has and the other lacks. Either may be nil.
func appendLostAddresses(list []string, from, to *directory.User) []string {
	if from == nil {
		return list
	}
	if !hasAddress(to, from.UserNameKey) {
		list = append(list, from.UserNameKey)
	}
	for _, address := range from.Emails {
		if !hasAddress(to, address) {
			list = append(list, address)
		}
	}
	return list
}

func hasAddress(user *directory.User, address string) bool {
	return user != nil && (user.UserNameKey == address || slices.Contains(user.Emails, address))
}
