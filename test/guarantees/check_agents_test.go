package guarantees

import (
	"cmp"
	"slices"
	"time"
)

// checkAgents checks that an agent ends when it must, and at no other time. In particular, it outlives a sign-out and a restore.
func (t *transition) checkAgents() {
	for _, agent := range t.after.resources["agent"] {
		if t.before.findResource("agent", agent.id()) == nil {
			t.checkNewAgent(agent)
		}
		t.checkAgentOfWaitingRemoval(agent)
		if guarantee, event := t.findEndOfAgent(agent); event != "" {
			t.fail(guarantee, "an agent outlasts "+event, "%s", mustEncodeJSON(agent))
		}
	}
	for _, agent := range t.before.resources["agent"] {
		switch _, event := t.findEndOfAgent(agent); {
		case t.after.findResource("agent", agent.id()) != nil:
			t.succeeded["agent after "+t.action.operation]++
		case event != "":
			t.succeeded["agent that ends with "+event]++
		case t.isReportedAsLeaving(agent.getString("user")) && t.clock.Now().Sub(timeOf(agent, "created_at")) > time.Hour:
			t.succeeded["agent that ends while its user's removal waits"]++
		case !t.mayEndAgent(agent):
			t.fail(availability, "an agent ended without a reason", "%s", mustEncodeJSON(agent))
		}
	}
	for _, id := range t.before.forbiddenApplications() {
		isChosen := t.wasExplicitlyRequested("forbidden_applications") || t.wasExplicitlyRequested("forbidden_applications:"+id)
		if t.action.operation == "move" {
			id = t.region.agentApplication // Applications have other IDs in the new region, so any ban applies to all of them.
		}
		if !isChosen && !slices.Contains(t.after.forbiddenApplications(), id) {
			t.fail(revocations, "a forbidden application is allowed again", "%s", id)
		}
	}
}

func (o *observation) forbiddenApplications() []string {
	return o.organizationRecord().getStrings("forbidden_applications")
}

func (t *transition) checkNewAgent(agent object) {
	if t.agentConnection == "" || !t.response.isSuccess() {
		t.fail(revocations, "an agent exists that nobody connected", "%s", mustEncodeJSON(agent))
	}
	t.agentConnections[agent.id()] = t.agentConnection
	lifetime := timeOf(agent, "max_expires_at").Sub(t.clock.Now())
	limit := time.Duration(t.after.organizationRecord().getObject("sign_in").getInt("session_lifetime")) * time.Second
	if t.after.findResource("user", agent.getString("user"))["source"] != "scim" && lifetime > cmp.Or(limit, 12*time.Hour) {
		t.fail(leavers, "an agent outlasts sessions although no sync manages its user", "%v", lifetime)
	}
}

func timeOf(resource object, field string) time.Time {
	return must(time.Parse(time.RFC3339, resource.getString(field)))
}

// findEndOfAgent returns the event that must have ended an agent, if any, and the guarantee that requires it.
func (t *transition) findEndOfAgent(agent object) (guarantee, event string) {
	user, id := agent.getString("user"), t.agentConnections[agent.id()]
	connection := t.after.findResource("connection", id)
	switch {
	case t.wasDeleted || agent["application"] != t.region.agentApplication:
		return isolation, "its organization's deletion or move"
	case t.erased[user]:
		return erasure, "its user's erasure"
	case t.leavers[user] != nil || !t.after.findResource("user", user).getBool("active"):
		return leavers, "its user's access"
	case t.endsAgents != nil && t.response.isSuccess() && t.endsAgents(agent):
		return revocations, "its revocation"
	case t.hasReassignedAddress(user):
		return revocations, "a change of its user's address"
	case slices.Contains(t.after.forbiddenApplications(), agent.getString("application")):
		return revocations, "a ban on its application"
	case t.after.organizationRecord().getBool("suspended"):
		return revocations, "a suspension"
	case !connection.getBool("enabled") || providerOf(connection) != providerOf(t.before.findResource("connection", id)):
		return retiredProviders, "its connection"
	case agent["connected_by"] == "identity_provider" && !connection.getBool("identity_assertions"):
		return revocations, "the acceptance of assertions"
	}
	return "", ""
}

// hasReassignedAddress reports whether a caller other than the identity provider has given a user another address. Besides an edit, an
// answer can do that to the holder of an address, and a restore to an invited user.
func (t *transition) hasReassignedAddress(id string) bool {
	before, after := t.before.findResource("user", id), t.after.findResource("user", id)
	if primaryEmail(before) == primaryEmail(after) {
		return false
	}
	switch t.action.operation {
	case do.UpdateUser.Spec.ID, do.MoveUsersToDomain.Spec.ID:
		return true
	case do.ResolveHold.Spec.ID:
		return t.response.decodeJSON()["renamed_user"] == id
	}
	return before["source"] == "invited" && after["source"] == "invited"
}

// mayEndAgent reports whether an agent may have expired, or lost the account through which it was connected.
func (t *transition) mayEndAgent(agent object) bool {
	user := agent.getString("user")
	return !t.clock.Now().Before(timeOf(agent, "idle_until")) ||
		slices.ContainsFunc(diffFacts(t.before.facts, t.after.facts), func(c factChange) bool {
			isOfAccount := c.kind == "link" && t.before.findResource("link", c.id)["user"] == user || c.id == user && c.field == "external_id"
			shortensLifetime := c.id == user && c.field == "source" || c.id == t.id && (c.field == "scim" || c.field == "sign_in")
			mayEndSync := (c.kind == "token" || c.kind == "client") && c.after == "" || t.before.sync != nil && t.after.sync == nil
			return isOfAccount || (shortensLifetime || mayEndSync) && t.clock.Now().Sub(timeOf(agent, "created_at")) > time.Hour
		})
}
