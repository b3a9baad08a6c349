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

// findActorName returns "" if the actor's name is unknown, or if the caller may not list actors of its kind. A team's administrator
// receives a user's access too, in the response to adding a member.
func findActorName(view *state.View, o *state.Organization, caller api.Caller, actor string) string {
	ifAllowed := func(list api.Spec, name string) string {
		if !list.Allows(caller) {
			return ""
		}
		return name
	}
	if actor == directory.GoogleActor {
		return "Google Workspace"
	}
	_, id, _ := strings.Cut(actor, ":")
	if user := o.UserIncludingDeleted(directory.ResourceID(id)); user != nil {
		return ifAllowed(api.Do.ListUsers.Spec, cmp.Or(user.DisplayName, user.UserName))
	}
	if token, ok := o.Token(directory.TokenID(id)); ok {
		return ifAllowed(api.Do.ListScimTokens.Spec, token.Name)
	}
	if client, ok := o.SCIMClient(directory.SCIMClientID(id)); ok {
		return ifAllowed(api.Do.ListScimClients.Spec, client.Name)
	}
	if former, ok := o.RetiredCredentialByID(id); ok {
		return ifAllowed(api.Do.ListScimTokens.Spec, former.Name)
	}
	if connection, ok := o.Connection(directory.ConnectionID(id)); ok {
		return ifAllowed(api.Do.ListConnections.Spec, cmp.Or(connection.Name, connection.Issuer))
	}
	if key, ok := view.Key(o.Record().ID, directory.KeyID(id)); ok {
		return ifAllowed(api.Do.ListOrganizationKeys.Spec, key.Name)
	}
	if key, ok := view.Key("", directory.KeyID(id)); ok && len(caller.Organizations) == 0 {
		return ifAllowed(api.Do.ListKeys.Spec, key.Name)
	}
	return ""
}
