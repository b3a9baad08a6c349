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
		to, moves := user.RenameTarget()
		if !moves {
			continue
		}
		with, claimed := claims[to]
		if !claimed {
			with = o.keeper(to)
		}
		if with != nil {
			collisions = append(collisions, directory.RenameCollision{Address: to, User: user, With: with})
			continue
		}
		claims[to] = user
		renames = append(renames, directory.Rename{User: user, To: to})
	}
	return renames, collisions
}

// keeper finds the user who has a name and would keep it, or nil.
func (o *Organization) keeper(name string) *directory.User {
	holder, ok := o.UserByName(name)
	if !ok {
		return nil
	}
	if _, moves := holder.RenameTarget(); moves {
		return nil
	}
	return holder
}

// RenameUsers replaces users by others that differ in their names only, all at once, so that one may get the name that
// another one had.
func (o *Organization) RenameUsers(old, next []*directory.User) {
	for _, user := range old {
		tree.Delete(&o.usersName, user)
	}
	for i, user := range next {
		o.addUser(old[i], user)
	}
}
