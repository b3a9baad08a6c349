package guarantees

import (
	"net/http"
	"slices"
	"strings"
)

// hasRole reports whether a user is active and has one of the roles. The empty ID stands for the operator, who has them all.
func (o *observation) hasRole(id string, roles ...string) bool {
	user := o.findResource("user", id)
	return id == "" || user.getBool("active") && slices.Contains(roles, user.getString("role"))
}

// actsAsOwner reports whether a user is an active owner whom no restore without a copy keeps out.
func (t *transition) actsAsOwner(id string) bool {
	isKeptOut := t.isLocked && id != "" && t.after.findResource("user", id)["source"] != "root"
	return t.after.hasRole(id, "owner") && !isKeptOut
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
	if t.actor.key != "" {
		t.fail(leavers, "an API key has adopted a key", "%s", t.actor.name)
	}
	if secret := t.response.decodeJSON().getString("key"); secret != "" {
		if t.isAccepted(&c.actor) {
			t.fail(revocations, "an adopted key still has its old secret", "%s", c.name)
		}
		c.token = secret
	}
	c.user, c.mayConsent, c.isAdopted = t.actor.user, t.actor.mayConsent, true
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
	mayRevoke := t.action.operation == do.RevokeOrganizationKey.Spec.ID || t.action.operation == do.RecoverOrganization.Spec.ID
	for id, sender := range t.senders { // The invitation of a deleted user returns with that user, so it counts too.
		if mayRevoke && t.before.findResource("key", sender.key) != nil && t.after.findResource("key", sender.key) == nil {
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
			t.after.hasRole(sender.user, role) && !t.after.organizationRecord().getBool("suspended")
		if want := !canSend && (role == "owner" || role == "administrator"); want != hasStoppedInvitation(user) {
			t.fail(leavers, "an invitation does not follow its sender's access", "%s from %s", mustEncodeJSON(user), sender.name)
		}
	}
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
