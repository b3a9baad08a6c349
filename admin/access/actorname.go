package access

import (
	"cmp"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// nameActors sets the actor's name in each reason of an explanation.
func nameActors(view *state.View, o *state.Organization, caller api.Caller, access *api.UserAccess) {
	name := func(reasons []api.Reason) {
		for i := range reasons {
			reasons[i].ActorName = findActorName(view, o, caller, reasons[i].Actor)
		}
	}
	name(access.Reasons)
	for _, team := range access.Teams {
		name(team.Reasons)
	}
}

// findActorName returns "" if the actor has no name, or no longer exists. Only the operator learns the names of region-wide keys.
func findActorName(view *state.View, o *state.Organization, caller api.Caller, actor string) string {
	if actor == directory.GoogleActor {
		return "Google Workspace"
	}
	_, id, _ := strings.Cut(actor, ":")
	if user := o.UserIncludingDeleted(directory.ResourceID(id)); user != nil {
		return cmp.Or(user.DisplayName, user.UserName)
	}
	if token, ok := o.Token(directory.TokenID(id)); ok {
		return token.Name
	}
	if client, ok := o.SCIMClient(directory.SCIMClientID(id)); ok {
		return client.Name
	}
	if connection, ok := o.Connection(directory.ConnectionID(id)); ok {
		return cmp.Or(connection.Name, connection.Issuer)
	}
	if key, ok := view.Key(o.Record().ID, directory.KeyID(id)); ok {
		return key.Name
	}
	if key, ok := view.Key("", directory.KeyID(id)); ok && caller.Authority == api.Operator && len(caller.Organizations) == 0 {
		return key.Name
	}
	return ""
}
