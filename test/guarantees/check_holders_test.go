package guarantees

import (
	"maps"
	"net/http"
	"slices"
	"strings"
)

// hasRole reports whether a user is active and has one of the roles. The empty ID stands for the operator, who has them all.
func (o *observation) hasRole(id string, roles ...string) bool {
	user := o.findResource("user", id)
	return id == "" || user.getBool("active") && slices.Contains(roles, user.getString("role"))
}

// recordReturns notes whom the identity provider alone has brought back.
func (t *transition) recordReturns() {
	if t.deletedWithoutCopy {
		clear(t.returned)
		maps.Copy(t.returned, t.backup.returned)
	}
	for _, user := range t.after.resources["user"] {
		old := t.before.findResource("user", user.id())
		isBack := !old.getBool("active") && user.getBool("active") || !isActiveAtSource(old) && isActiveAtSource(user) || old == nil
		if isBack && t.before.findUser(user.id()) != nil && (t.actor.name == "IdP" || t.actor == googleActor) {
			t.returned[user.id()] = true
		}
	}
	for _, session := range t.after.resources["session"] {
		if t.before.findResource("session", session.id()) == nil && !t.wasDeleted {
			delete(t.returned, session.getString("user"))
		}
	}
}

// checkSetupLinkTokens checks that a setup link serves one setup or one rotation.
func (t *transition) checkSetupLinkTokens() {
	creations := []string{do.CreateScimToken.Spec.ID, do.CreateScimClient.Spec.ID, do.RotateScimClientSecret.Spec.ID}
	if !slices.Contains(creations, t.action.operation) || !t.response.isSuccess() {
		return
	}
	for _, c := range t.credentials {
		if t.actor == &c.actor && c.isSpent && len(t.before.filterResources("user", fieldIs("source", "scim"))) > 0 {
			t.fail(leavers, "a setup link has created a second SCIM credential", "%s", t.response.body)
		}
		c.isSpent = c.kind == "setup link"
	}
}

// actsAsOwner reports whether a user is an active owner whom no restore without a copy keeps out, and not only by the word of SCIM.
func (t *transition) actsAsOwner(id string) bool {
	isKeptOut := t.isLocked && id != "" && t.after.findResource("user", id)["source"] != "root"
	return t.after.hasRole(id, "owner") && !isKeptOut && !t.returned[id]
}

// checkKeysAndLinks uses every API key and setup link, which must work exactly while its holder is an active owner.
func (t *transition) checkKeysAndLinks() {
	for _, c := range t.credentials {
		listed := t.after.findResource(c.kind, c.id)
		if listed == nil || c.kind == "token" || t.organization != t.target {
			continue
		}
		switch {
		case t.action.operation == do.AdoptOrganizationKey.Spec.ID && t.response.isSuccess() && t.response.decodeJSON().id() == c.id:
			t.recordAdoption(c)
		case c.isAdopted && t.warnsOfFormerHolder(c.id):
			c.id = "" // The audit log has a gap, so the key may be back with its holder and secret from before the adoption.
			continue
		}
		// A link's cookie lasts only hours, so the link itself is opened too.
		works := t.isAccepted(&c.actor) || c.path != "" && t.send(t.region, new(actor), http.MethodGet, c.path, nil).status < 400
		switch want := t.actsAsOwner(c.user); {
		case works && !want:
			t.fail(leavers, "a "+c.kind+" works although its holder is not an active owner", "%s of %s", c.name, t.names[c.user])
		case !want:
			t.succeeded[c.kind+" of a leaver"]++
		case !works:
			t.fail(availability, "a "+c.kind+" is refused although its holder has access", "%s of %s", c.name, t.names[c.user])
		}
	}
}

// warnsOfFormerHolder reports whether a restore has brought a key back with a warning that it cannot rule out an adoption.
func (t *transition) warnsOfFormerHolder(key string) bool {
	return t.action.operation == do.RecoverOrganization.Spec.ID && slices.ContainsFunc(t.response.decodeJSON().getObjects("steps"), func(step object) bool {
		return step.id() == key && step["outcome"] == "done" && strings.Contains(step.getString("why"), "former holder")
	})
}

func (t *transition) isAccepted(by *actor) bool {
	return t.send(t.region, by, http.MethodGet, operationPath(do.GetOrganization.Spec, t.id), nil).status != http.StatusUnauthorized
}

func (t *transition) recordAdoption(c *credential) {
	if len(t.actor.keys) > 0 {
		t.fail(leavers, "an API key has adopted a key", "%s", t.actor.name)
	}
	if secret := t.response.decodeJSON().getString("key"); secret != "" {
		if t.isAccepted(&c.actor) {
			t.fail(revocations, "an adopted key still has its old secret", "%s", c.name)
		}
		c.token = secret
	}
	c.user, c.keys, c.mayConsent, c.isAdopted = t.actor.user, []string{c.id}, t.actor.mayConsent, true
}

func hasStoppedInvitation(user object) bool { return user.getBool("invitation_stopped") }

// checkInvitations checks that an invitation as owner or administrator can be accepted exactly while its sender could send it.
func (t *transition) checkInvitations() {
	if t.signIn != nil && hasStoppedInvitation(t.before.findResource("user", t.signIn.user)) {
		t.fail(leavers, "a stopped invitation was accepted", "%s", t.names[t.signIn.user])
	} else if t.signIn != nil && t.signIn.reason() == "inactive" &&
		len(t.before.filterResources("user", hasStoppedInvitation, t.belongsTo(t.signIn.person))) > 0 {
		t.succeeded[holdings["pending invitations"]]++
	}
	if t.deletedWithoutCopy {
		clear(t.senders) // The backup may be older than a resending.
	}
	mayRevoke := t.action.operation == do.RevokeOrganizationKey.Spec.ID && !strings.Contains(t.request, "cascade=false") ||
		t.action.operation == do.RecoverOrganization.Spec.ID
	for id, sender := range t.senders { // The invitation of a deleted user returns with that user, so it counts too.
		if mayRevoke && t.hasRevoked(sender.keys) {
			sender.user = "a revoked key"
			t.senders[id] = sender
		}
	}
	for _, user := range t.after.resources["user"] {
		if user["invitation"] == nil {
			delete(t.senders, user.id())
			continue
		}
		if t.hasVouchedFor(user) {
			t.senders[user.id()] = *t.actor
		}
		sender, isKnown := t.senders[user.id()]
		role := user.getString("role")
		if !isKnown {
			continue
		}
		canSend := t.actsAsOwner(sender.user) ||
			t.after.hasRole(sender.user, role) && !t.returned[sender.user] && !t.after.organizationRecord().getBool("suspended")
		if want := !canSend && (role == "owner" || role == "administrator"); want != hasStoppedInvitation(user) {
			t.fail(leavers, "an invitation does not follow its sender's access", "%s from %s", mustEncodeJSON(user), sender.name)
		}
	}
}

// hasRevoked reports whether the action has revoked one of a line of keys, each of which created the next, and no descendant in that line still works.
func (t *transition) hasRevoked(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool {
		isLiveDescendant := func(c *credential) bool {
			return slices.Contains(keys, c.id) && slices.Contains(c.keys, key) && t.after.findResource("key", c.id) != nil
		}
		return t.before.findResource("key", key) != nil && t.after.findResource("key", key) == nil && !slices.ContainsFunc(t.credentials, isLiveDescendant)
	})
}

// hasVouchedFor reports whether the action has sent a user's invitation, changed its address or given the user a leading role.
func (t *transition) hasVouchedFor(user object) bool {
	old, isNamed := t.before.findResource("user", user.id()), t.response.isSuccess() && strings.Contains(t.request, user.id())
	switch t.action.operation {
	case do.InviteUser.Spec.ID:
		return old == nil
	case do.SendInvitation.Spec.ID:
		return isNamed
	case do.MoveUsersToDomain.Spec.ID:
		return false
	case do.ImportPart.Spec.ID:
		return old != nil && old["role"] != user["role"]
	case do.GiveRole.Spec.ID:
		return isNamed && (strings.Contains(t.request, "/roles/owner") || strings.Contains(t.request, "/roles/administrator"))
	}
	return old != nil && t.action.operation != do.RecoverOrganization.Spec.ID && primaryEmail(old) != primaryEmail(user)
}
