package recovery

import (
	"fmt"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// restorePeople restores manually deleted people, while the ledger still keeps them, and the data of invited people.
func (p *planner) restorePeople() {
	ended, recalled := p.endedByProvider(), p.restoredAfterProvider()
	for old := range p.then.AllUsers() {
		if deleted, ok := p.now.DeletedUser(old.ID); ok && !deleted.Expired(p.now.region.At()) {
			p.restoreDeleted(deleted, ended, recalled[old.ID])
		}
		if current, ok := p.now.User(old.ID); ok && old.Active && !current.Active {
			p.take(userStep(changes, current, replace(current, current, true)).onlyIfChosen("this user was deactivated"))
		}
		if current, ok := p.now.User(old.ID); ok && current.Source == directory.SourceInvited {
			p.restoreInvited(old, current)
		}
	}
}

// restoreDeleted decides by the record of the deletion. The backup does not know who managed the user in the end.
func (p *planner) restoreDeleted(deleted *directory.DeletedUser, ended map[string]bool, recalled bool) {
	user := deleted.User
	s := userStep(returns, user, &command.RestoreUser{ID: user.ID})
	switch {
	case user.Source == directory.SourceSCIM || directory.ByProvider(deleted.Actor):
		s = s.onlyIfChosen("the identity provider deleted this user")
	case deleted.Actor == "" || recalled:
		s = s.onlyIfChosen("the identity provider may have deleted this user")
	case slices.ContainsFunc(addressesOf(user), func(address string) bool { return ended[address] }):
		s = s.onlyIfChosen("the identity provider deactivated or deleted a user with this address")
	case slices.ContainsFunc(addressesOf(user), p.erasedSinceBackup): // Nothing tells any more who deleted that user.
		s = s.onlyIfChosen("a user with this address was erased")
	}
	p.take(s)
}

func (p *planner) restoreInvited(old, current *directory.User) {
	const moved = "this user has another address now"
	switch {
	case old.UserNameKey != current.UserNameKey:
		move := &command.MoveUser{ID: old.ID, ExpectVersion: current.Version, UserFields: command.FieldsOf(old).WithActive(current.Active)}
		p.take(userStep(changes, old, move).onlyIfChosen(moved))
	case old.Source != directory.SourceInvited: // The identity provider may have changed the data before the user was converted.
	case !slices.Equal(old.Emails, current.Emails):
		p.take(userStep(changes, old, replace(current, old, current.Active)).onlyIfChosen(moved))
	case directory.WithActive(old.Attributes.Text(), current.Active) != current.Attributes.Text():
		p.take(userStep(changes, old, replace(current, old, current.Active)))
	}
}

// removePeople takes back what was done manually since the backup: activations, restores and invitations.
func (p *planner) removePeople() {
	activated := p.activatedManually()
	for user := range p.now.AllUsers() {
		old, deleted := p.userInBackup(user.ID)
		if old != nil && !old.Active && user.Active && (activated[user.ID] || user.Source != directory.SourceSCIM) {
			p.take(userStep(changes, user, replace(user, user, false)))
		}
		current, ok := p.now.User(user.ID)
		if !ok || old != nil && !deleted || current.Source == directory.SourceRoot {
			continue
		}
		if deleted && current.Source == directory.SourceInvited { // A later restore of the user must find the data that was deleted.
			p.restoreInvited(old, current)
			if current, ok = p.now.User(user.ID); !ok {
				continue
			}
		}
		s := userStep(goes, current, &command.DeleteUser{ID: current.ID, ExpectVersion: current.Version, KeepInvitations: p.atTenthLevel()})
		if !deleted && current.Source != directory.SourceInvited { // An identity provider cannot restore a deleted user.
			s = s.onlyIfChosen("this user came from the identity provider")
		}
		p.take(s)
	}
}

// userInBackup finds a user in the backup, also among the deleted ones. It returns nil if there is none.
func (p *planner) userInBackup(id directory.ResourceID) (user *directory.User, deleted bool) {
	if user, ok := p.then.User(id); ok {
		return user, false
	}
	if record, ok := p.then.DeletedUser(id); ok {
		return record.User, true
	}
	return nil, false
}

func addressesOf(user *directory.User) []string {
	return append([]string{user.UserNameKey}, user.Emails...)
}

// userStep shows the user's access before and after. Attributes are never shown, because the organization may withhold them.
func userStep(change string, user *directory.User, payload command.Payload) step {
	s := newStep(change, user.ID, user.UserName, payload)
	s.widens = gains(user.ID)
	_, replaces := payload.(*command.ReplaceUser)
	return s.showing(func(at side) []value {
		access := accessOf(at, user.ID)
		var roles, teams []string
		for _, role := range access.Roles {
			roles = append(roles, string(role))
		}
		for _, team := range access.Teams {
			teams = append(teams, fmt.Sprintf("%s (%s)", team.Name, team.Role))
		}
		values := []value{shown("role", string(access.Role)), shown("roles", roles...), shown("teams", teams...)}
		if replaces {
			values = append(values, hidden("attributes", directory.WithActive(orZero(at.User(user.ID)).Attributes.Text(), true)))
		}
		return values
	})
}

func accessOf(at side, id directory.ResourceID) directory.Access {
	user, ok := at.User(id)
	if !ok {
		return directory.Access{}
	}
	return at.Access(user, at.region.At())
}

// gains returns a function that reports whether a user has a role or a team after a step, and not before.
func gains(id directory.ResourceID) func(before, after side) bool {
	return func(before, after side) bool {
		had, has := accessOf(before, id), accessOf(after, id)
		newRole := func(role directory.RoleID) bool { return !slices.Contains(had.Roles, role) }
		newTeam := func(team directory.TeamAccess) bool {
			return !slices.ContainsFunc(had.Teams, func(t directory.TeamAccess) bool { return t.ID == team.ID && t.Role.Rank() >= team.Role.Rank() })
		}
		return has.Role.Rank() > had.Role.Rank() || slices.ContainsFunc(has.Roles, newRole) || slices.ContainsFunc(has.Teams, newTeam)
	}
}

// replace gives the current user the data of another version of it, and a state.
func replace(current, data *directory.User, active bool) command.Payload {
	return &command.ReplaceUser{ID: current.ID, ExpectVersion: current.Version, UserFields: command.FieldsOf(data).WithActive(active)}
}
