package state

import (
	"strings"

	"domicile/fsm/directory"
)

// NameByEmail returns the name of the person with a folded address, or "" if no person there has a name.
func (o *Organization) NameByEmail(address string) string {
	for user := range o.UsersByEmail(address) {
		if name := user.PersonalName(); name != "" {
			return name
		}
	}
	return ""
}

// UserByActor returns the person whom invitations and the audit log name as who did something; nobody for the operator, for programs, and for
// somebody who is not there any more.
func (o *Organization) UserByActor(actor string) (*directory.User, bool) {
	id, isUser := strings.CutPrefix(actor, "user:")
	if !isUser {
		return nil, false
	}
	return o.User(directory.ResourceID(id))
}

// TeamName returns what people call a team; empty where there is none.
func (o *Organization) TeamName(id directory.TeamID) string {
	if team, ok := o.StoredTeam(id); ok {
		return team.Name
	}
	if group, ok := o.GroupOfTeam(id); ok {
		return group.DisplayName
	}
	return ""
}
