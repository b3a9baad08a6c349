package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// RenamePlan is the effect of renaming every user to their primary e-mail address: who gets which name, and who cannot
// because somebody keeps that name or got it before, in the order of AllUsers. The command RenameUsers does it where
// nothing collides.
func (o *Organization) RenamePlan() (renames []directory.Rename, collisions []directory.RenameCollision) {
	claims := make(map[string]*directory.User)
	for user := range o.AllUsers() {
		to, needsRename := user.RenameTarget()
		if !needsRename {
			continue
		}
		other, claimed := claims[to]
		if !claimed {
			other = o.userKeepingName(to)
		}
		if other != nil {
			collisions = append(collisions, directory.RenameCollision{Address: to, User: user, With: other})
			continue
		}
		claims[to] = user
		renames = append(renames, directory.Rename{User: user, To: to})
	}
	return renames, collisions
}

// userKeepingName finds the user who has a name and would keep it, or nil.
func (o *Organization) userKeepingName(name string) *directory.User {
	holder, ok := o.UserByName(name)
	if !ok {
		return nil
	}
	if _, needsRename := holder.RenameTarget(); needsRename {
		return nil
	}
	return holder
}

// RenameUsers replaces users by others that differ in their names only, all at once, so that one may get the name that
// another one had.
func (o *Organization) RenameUsers(old, next []*directory.User) {
	for _, user := range old {
		tree.Delete(&o.usersByName, user)
	}
	for i, user := range next {
		o.addUser(old[i], user)
	}
}
