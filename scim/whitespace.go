package scim

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// trimNames removes the white space around a user's names and addresses. For a new user, current is
// nil. It waits for the level of v0.44, because older nodes would not find a trimmed user.
func (r *request) trimNames(ctx context.Context, sent command.UserFields, current *directory.User) (command.UserFields, error) {
	if !directory.MayBePadded(sent.UserNameKey, sent.DisplayName, sent.Emails) {
		return sent, nil
	}
	v, err := r.loadView(ctx, state.Local())
	if err != nil || v.level < levels.V0_44 {
		return sent, err
	}
	fields := sent.Trimmed()
	if keepsPaddedName(v.org, sent.UserNameKey, current) {
		fields.UserName, fields.UserNameKey = sent.UserName, sent.UserNameKey
	}
	return fields, nil
}

// keepsPaddedName reports whether a write means a user name that the upgrade could not trim. Its
// holder keeps it while the trimmed name is taken, and any other user conflicts with the holder.
func keepsPaddedName(o *state.Organization, key string, current *directory.User) bool {
	holder, isKept := o.UserByName(key)
	if !isKept || !directory.IsPadded(key) {
		return false
	}
	_, isTaken := o.UserByName(directory.TrimSpace(key))
	return isTaken || current == nil || current.ID != holder.ID
}

// freesPaddedName reports whether a user can now get the trimmed name, even with the same document.
func freesPaddedName(user *directory.User, next *command.UserFields) bool {
	return directory.IsPadded(user.UserNameKey) && !directory.IsPadded(next.UserNameKey)
}
