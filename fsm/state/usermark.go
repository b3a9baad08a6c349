package state

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// declareUserMarks declares a table that lists some of an organization's users, including deleted ones.
func declareUserMarks(frame byte) *table[*directory.UserMark] {
	return declareTable(table[*directory.UserMark]{
		frame: frame, fields: record.UserMark,
		order: func(a, b *directory.UserMark) bool { return a.User < b.User },
		onErase: func(t *table[*directory.UserMark], e *erasure) {
			t.Delete(e.organization, &directory.UserMark{User: e.user.ID})
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})
}

func newUserMark(user directory.ResourceID) *directory.UserMark {
	return &directory.UserMark{User: directory.ResourceID(strings.Clone(string(user)))}
}

// paddedUsers holds the users whose name the upgrade to v0.44 could not trim. They may have been renamed since.
var paddedUsers = declareUserMarks(framePaddedUser)

// NotePaddedUser lists a user who keeps the white space around their user name.
func (o *Organization) NotePaddedUser(user directory.ResourceID) {
	paddedUsers.Put(o, newUserMark(user))
}

// PaddedUsers returns the existing users who still have such a name.
func (o *Organization) PaddedUsers() (users []*directory.User) {
	for mark := range paddedUsers.all(o) {
		if user, ok := o.User(mark.User); ok && directory.IsPadded(user.UserNameKey) {
			users = append(users, user)
		}
	}
	return users
}

// usersWithPaddedName returns the users whose name is the given one with white space after it, or with one space before it. No index
// finds other leading white space.
func (o *Organization) usersWithPaddedName(trimmed string) []*directory.User {
	if paddedUsers.Count(o) == 0 {
		return nil
	}
	users := slices.AppendSeq(slices.Collect(o.UsersByNamePrefix(trimmed)), o.UsersByNamePrefix(" "+trimmed))
	return slices.DeleteFunc(users, func(user *directory.User) bool { return directory.TrimSpace(user.UserNameKey) != trimmed })
}
