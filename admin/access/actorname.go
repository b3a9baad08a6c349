package access

import (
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
	for i := range access.Dormant {
		reason := &access.Dormant[i].Reason
		reason.ActorName = findActorName(view, o, caller, reason.Actor)
	}
}

// actorLists has the operation that lists each kind of actor.
var actorLists = map[string]api.Spec{
	directory.ActorUser: api.Do.ListUsers.Spec, directory.ActorKey: api.Do.ListOrganizationKeys.Spec,
	directory.ActorToken: api.Do.ListScimTokens.Spec, directory.ActorClient: api.Do.ListScimClients.Spec,
	directory.ActorConnection: api.Do.ListConnections.Spec,
}

// findActorName returns "" if the actor's name is unknown, or if the caller may not list actors of its kind. A team's administrator
// receives a user's access too, in the response to adding a member.
func findActorName(view *state.View, o *state.Organization, caller api.Caller, actor string) string {
	a := view.NameActor(o, actor)
	if a.RegionKey != nil && len(caller.Organizations) == 0 && api.Do.ListKeys.Allows(caller) {
		return a.RegionKey.Name
	}
	if list, ok := actorLists[a.Kind]; actor == directory.GoogleActor || ok && list.Allows(caller) {
		return a.Name
	}
	return ""
}
