package fsm

import (
	"fmt"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// keepDeleted keeps a user that was just deleted, with the groups that it was in, for as long as the organization's policy
// says.
func keepDeleted(tx *applying, o *state.Organization, user *directory.User, groups []directory.Number) {
	deleted := &directory.DeletedUser{
		Organization: tx.organizationID, User: user, Groups: groups, Seq: tx.seq,
		Deleted: tx.now, Expires: tx.now + directory.DeletedLife, Actor: tx.actor,
	}
	if o.Record().DeletePolicy == directory.PolicyDeactivate {
		deleted.Expires = 0
	}
	tx.state.PutDeleted(o, deleted)
}

func restoreUser(tx *applying, o *state.Organization, p *command.RestoreUser) (command.Result, *directory.Error) {
	deleted, ok := o.DeletedUser(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no deleted user %q", p.ID)
	}
	if holder, taken := o.UserByName(deleted.User.UserNameKey); taken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "userName",
			"somebody else has the user name %q by now (%s): rename them first", deleted.User.UserName, holder.ID)
	}
	if refusal := tx.reserveRootAddress(o, nil, deleted.User); refusal != nil {
		return command.Result{}, refusal
	}
	user := *deleted.User
	user.Modified, user.Version = tx.now, tx.seq
	state.DeletedUsers.Delete(o, deleted)
	o.PutUser(nil, &user)
	for _, number := range deleted.Groups {
		if group, ok := o.GroupByNumber(number); ok {
			o.AddMember(number, user.Number, tx.since())
			touchGroup(tx, o, group)
		}
	}
	tx.state.EndOverrides(o, user.Number)
	tx.subject = userSubject(&user, user.Attributes.Text())
	tx.tell("user.restored", string(p.ID), "", between(tx, nil, &user, userValues)...)
	return tx.changed(user.Created), nil
}

func eraseUser(tx *applying, o *state.Organization, p *command.EraseUser) (command.Result, *directory.Error) {
	deleted, ok := o.DeletedUser(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no deleted user %q", p.ID)
	}
	tx.state.EraseDeleted(o, deleted)
	tx.subject = userSubject(deleted.User, "")
	tx.tell("user.erased", string(p.ID), "")
	return tx.changed(deleted.User.Created), nil
}

func convertUsers(tx *applying, o *state.Organization, p *command.ConvertUsers) (command.Result, *directory.Error) {
	if refusal := convertible(o, p.IDs, p.To); refusal != nil {
		return command.Result{}, refusal
	}
	converted := tx.convert(o, p.IDs, p.To)
	tx.subject = subject{resource: "User"}
	if len(p.IDs) == 1 {
		user, _ := o.User(p.IDs[0])
		tx.subject = userSubject(user, "")
	}
	if converted == 0 {
		return command.Result{}, nil
	}
	tx.tell("users.converted", "", strconv.Itoa(converted))
	return tx.changed(tx.now), nil
}

// convertible refuses people who are not there, or are the root user, and sources that nobody is given to.
func convertible(o *state.Organization, ids []directory.ResourceID, to directory.Source) *directory.Error {
	if len(ids) > directory.MaxConvert {
		return directory.Errorf(directory.KindTooLarge, "ids", "at most %d users at a time", directory.MaxConvert)
	}
	if to != directory.SourceSCIM && to != directory.SourceInvited {
		return directory.Errorf(directory.KindInvalid, "to", "users cannot be converted to source %d", to)
	}
	for _, id := range ids {
		user, ok := o.User(id)
		if !ok {
			return directory.Errorf(directory.KindInvalid, "ids", "there is no user %q in this organization", id)
		}
		if user.Source == directory.SourceRoot {
			return directory.Errorf(directory.KindInvalid, "ids", "user %q is the root user, which cannot be converted", id)
		}
	}
	return nil
}

// convert gives people another source, and counts those who had another one. What groups give them is handed over, or back.
func (tx *applying) convert(o *state.Organization, ids []directory.ResourceID, to directory.Source) int {
	converted := 0
	for _, id := range ids {
		user, _ := o.User(id)
		if user.Source == to {
			continue
		}
		next := *user
		next.Source, next.Modified, next.Version = to, tx.now, tx.seq
		if tx.state.Level() >= command.FourthLevel && user.Source == directory.SourceSCIM {
			tx.handOver(o, user)
			o.EndRestoredFrom(0, user.Number) // they are among what was handed over
		}
		if to == directory.SourceSCIM {
			tx.dropUnverifiedLinks(o, user)
			next.EmailUnverified = false
		}
		o.PutUser(user, &next)
		if next.Source == directory.SourceSCIM {
			tx.handBack(o, &next)
		}
		tx.state.DropInvitation(o, user.ID)
		endWaiting(o, user.ID)
		tx.forgetName(o, user)
		touchGroupsOf(tx, o, user.Number) // SCIM shows only members of its own
		converted++
	}
	return converted
}

func renameUsers(tx *applying, o *state.Organization, _ *command.RenameUsers) (command.Result, *directory.Error) {
	renames, collisions := o.RenamePlan()
	if len(collisions) > 0 {
		return command.Result{}, collide(collisions)
	}
	tx.subject = subject{resource: "User"}
	if len(renames) == 0 {
		return command.Result{}, nil
	}
	old, next := make([]*directory.User, len(renames)), make([]*directory.User, len(renames))
	for i, rename := range renames {
		old[i], next[i] = rename.User, renamed(tx, rename)
	}
	o.RenameUsers(old, next)
	for _, user := range old {
		tx.forgetName(o, user)
	}
	tx.tell("users.renamed", "", strconv.Itoa(len(next)))
	return tx.changed(tx.now), nil
}

func renamed(tx *applying, rename directory.Rename) *directory.User {
	user := *rename.User
	user.UserName, user.UserNameKey = rename.To, rename.To
	document, _ := directory.ReplaceUserName(user.Attributes.Text(), user.UserName)
	user.Keep(document)
	user.Modified, user.Version = tx.now, tx.seq
	return &user
}

// collide refuses a renaming; it names some of the collisions.
func collide(collisions []directory.RenameCollision) *directory.Error {
	const shown = 5
	var list []string
	for _, c := range collisions[:min(len(collisions), shown)] {
		list = append(list, fmt.Sprintf("%s (user %s, held by user %s)", c.Address, c.User.ID, c.With.ID))
	}
	text := strings.Join(list, ", ")
	if more := len(collisions) - len(list); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return directory.Errorf(directory.KindConflict, "userName", "%d names collide: %s", len(collisions), text)
}
