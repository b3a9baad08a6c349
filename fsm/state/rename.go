package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// PlanRenames computes the effect of changing every user name to the user's primary email address. It returns the
// renames and the collisions, in the order of AllUsers. A collision occurs if the new name belongs to a user who is not
// being renamed, or if an earlier rename already claims it. The RenameUsers command applies the plan only if there are
// no collisions.
func (o *Organization) PlanRenames() (renames []directory.UserRename, collisions []directory.RenameCollision) {
	claims := make(map[string]*directory.User)
	for user := range o.AllUsers() {
		to, needsRename := user.EmailAsUserName()
		if !needsRename {
			continue
		}
		other, claimed := claims[to]
		if !claimed {
			other = o.findUserExemptFromRename(to)
		}
		if other != nil {
			collisions = append(collisions, directory.RenameCollision{Address: to, User: user, With: other})
			continue
		}
		claims[to] = user
		renames = append(renames, directory.UserRename{User: user, To: to})
	}
	return renames, collisions
}

// findUserExemptFromRename returns the user with the given name. It returns nil if there is no such user or if that user would
// be renamed.
func (o *Organization) findUserExemptFromRename(name string) *directory.User {
	holder, ok := o.UserByName(name)
	if !ok {
		return nil
	}
	if _, needsRename := holder.EmailAsUserName(); needsRename {
		return nil
	}
	return holder
}

// RenameUsers replaces each record old[i] with next[i]. The two records must differ only in the user name. All users
// are renamed at once, so that one user can take over another user's previous name.
func (o *Organization) RenameUsers(old, next []*directory.User) {
	for _, user := range old {
		tree.Delete(&o.usersByName, user)
	}
	for i, user := range next {
		o.addUser(old[i], user)
	}
}
