package move

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// listManualTasks returns the tasks that must be done manually when an organization moves between clusters. Both the source
// and the destination can compute the list. The wording of the descriptions must not change, because clients have no
// other way to tell the tasks apart.
func listManualTasks(view *state.View, o *state.Organization, from, to *directory.Region) (all []api.MoveTask) {
	add := func(needed bool, assignee, description, value string) {
		if needed {
			all = append(all, api.MoveTask{Assignee: assignee, Description: description, Value: value})
		}
	}
	id, purpose := o.Record().ID, movePurpose(from, to)
	crossRegion, usesSCIM := purpose == state.ForAnotherRegion, o.Record().SCIM == directory.SCIMActive
	// If the organization has already arrived, any tokens and API keys that it has were created after the move.
	arrived := view.LatestMove(id).State == directory.MoveArrived
	for c := range o.Connections() {
		changes := from.RedirectURI(c) != to.RedirectURI(c)
		isForwarded, hasOwnEntityID := c.Legacy.URL() != "", c.IsSAML() && c.Legacy.EntityID == ""
		add(changes && isForwarded, "operator", "Let the forwarder at this legacy URL reach the new cluster.", c.Legacy.URL())
		add(crossRegion && c.Legacy.HasKey(), "operator",
			"Retire the legacy key of this connection, because it cannot leave the region.", string(c.ID))
		add(changes && !isForwarded && !c.IsSAML(), "owner",
			"Add this redirect URI at the identity provider. Without it, nobody can sign in.", to.RedirectURI(c))
		add(changes && !isForwarded && c.IsSAML(), "owner",
			"Add this ACS URL at the identity provider. Without it, nobody can sign in.", to.RedirectURI(c))
		add(changes && hasOwnEntityID, "owner",
			"Add this entity ID at the identity provider, or switch to it at the time of the move. Without it, nobody can sign in.",
			to.SAMLEntityID(c.ID))
		add(changes && hasOwnEntityID, "owner",
			"Check that the identity provider sends the same user IDs to this entity ID. A user whose ID changes cannot sign in.",
			to.SAMLEntityID(c.ID))
	}
	hasProductLogin := view.Settings().HasProductLogin()
	add(hasProductLogin && !arrived, "operator",
		"Set product_login_url in the new cluster, and let the product vouch there.",
		view.Settings().ProductLoginURL)
	for i := range all {
		all[i].BeforeMove = true
	}
	add(from.URL == to.URL, "operator", "Route this address to the new cluster.", to.SCIMBase(id))
	add(true, "operator", "Let applications sign people in at the new cluster, and read its events.", to.Issuer())
	add(hasProductLogin && arrived, "operator",
		"Let the product vouch for the invited users in this cluster. They cannot use codes or passkeys here.", view.Settings().ProductLoginURL)
	for application := range view.Applications() {
		add(slices.Contains(application.Organizations, string(id)) && !arrived, "operator",
			"Allow the organization to use this application in the new cluster.", application.Name)
	}
	_, readsGoogle := o.GoogleSync()
	add(usesSCIM && !readsGoogle && from.URL != to.URL, "owner", "Enter the new SCIM address at the identity provider.", to.SCIMBase(id))
	add(crossRegion && arrived, "owner",
		"Replace SCIM tokens, OAuth clients and API keys from before the move. They no longer work.", "")
	for token := range o.TokensOf(directory.TokenBearer, "") {
		add(crossRegion && !arrived, "owner", "Create this SCIM token again, and enter it at the identity provider.",
			token.Name)
	}
	for client := range o.SCIMClients() {
		add(crossRegion && !arrived, "owner", "Create this OAuth client again, and enter it at the identity provider.",
			client.Name)
	}
	listedAPIs := make(map[string]bool)
	for client := range o.MachineClients() {
		add(!listedAPIs[client.API], "operator", "Register this API in the new cluster, with its scopes for machine clients.",
			client.API)
		listedAPIs[client.API] = true
		add(crossRegion && !arrived, "owner", "Create this machine client again.", client.Name)
	}
	for c := range o.Connections() {
		add(from.URL != to.URL && !c.IsSAML(), "owner", "If the identity provider has a logout URI, replace it.",
			to.BackchannelLogoutURI(c.ID))
		add(c.AuthMethod == directory.AuthPrivateKey, "owner",
			"Give the identity provider the key or certificate of the new cluster.", to.ClientKeysURI())
	}
	for key := range view.KeysOf(id) {
		add(crossRegion && !arrived && key.Kind == directory.KeyAPI, "owner", "Create this API key again.", key.Name)
	}
	for webhook := range view.WebhooksOf(id) {
		add(crossRegion, "owner", "Restart this webhook if its receiver may get data from the new region.",
			cmp.Or(webhook.Name, webhook.URL))
	}
	add(state.Invitations.Count(o) > 0, "owner", "Send open invitations again.", "")
	add(len(o.Record().ForbiddenApplications) > 0, "owner",
		"Review the applications for agents. Because you had forbidden some, the move forbids all that the new cluster has.", "")
	add(purpose != state.ForSameHost && o.CredentialsCount() > 0, "people", "Set up passkeys and recovery codes again.", "")
	add(true, "people", "Sign in again.", to.LoginURL)
	add(o.AgentGrantCount() > 0, "people", "Connect agents again.", "")
	return all
}
