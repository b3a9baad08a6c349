package state

import (
	"strings"

	"domicile/fsm/directory"
)

// PersonalNameByEmail returns the name of a user with the given case-folded email address (see directory.User.PersonalName). It
// returns "" if no matching user has a name.
func (o *Organization) PersonalNameByEmail(address string) string {
	for user := range o.UsersByEmail(address) {
		if name := user.PersonalName(); name != "" {
			return name
		}
	}
	return ""
}

// UserByActor returns the user identified by an actor string, such as one from an invitation or the audit log. It
// returns false if the actor is not a user (for example, the operator or an API key), or if the user no longer exists.
func (o *Organization) UserByActor(actor string) (*directory.User, bool) {
	id, isUser := strings.CutPrefix(actor, directory.ActorUserPrefix)
	if !isUser {
		return nil, false
	}
	return o.User(directory.ResourceID(id))
}

// TeamName returns the display name of a team, or "" if the team does not exist.
func (o *Organization) TeamName(id directory.TeamID) string {
	if team, ok := o.StoredTeam(id); ok {
		return team.Name
	}
	if group, ok := o.GroupByAutoTeamID(id); ok {
		return group.DisplayName
	}
	return ""
}
