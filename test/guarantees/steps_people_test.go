package guarantees

import (
	"net/http"
	"time"
)

var (
	roles     = []string{"member", "administrator", "owner", "owner", "billing"}
	teamNames = []string{"Support", "Payments", "Sales"}
)

func (sc *stepContext) pickUser() object {
	return sc.pickResource("user", fieldIsNot("source", "root"))
}

func (sc *stepContext) pickUnmanagedUser() object {
	return sc.pickResource("user", fieldIsNot("source", "root"), fieldIsNot("source", "scim"))
}

func (sc *stepContext) pickManualTeam() object {
	return sc.pickResource("team", fieldIs("source", "hand"))
}

// pickFromList fetches a list from the API and returns a random element. Use it for lists that observations do not
// include.
func (sc *stepContext) pickFromList(path, field string) object {
	return pick(sc, sc.send(sc.region, operator, http.MethodGet, path, nil).decodeJSON().getObjects(field)...)
}

// actAsUser selects a signed-in user as the actor, and reports whether it found such a user.
func (sc *stepContext) actAsUser() bool {
	return sc.withActor(sc.findSignedInActor(pick(sc, "member", "administrator", "owner"))).actor != nil
}

// peopleSteps lists the steps that change users and their teams, roles and sessions.
var peopleSteps = []stepKind{
	{7, func(sc *stepContext) {
		p := sc.pickPerson()
		invitation := sc.withRandomExpiry(object{"email": p.email(), "role": pick(sc, roles...), "confirm": sc.randomBool(30)})
		if sc.randomBool(30) {
			// The URL contains the address's marker, so that the checks notice if it outlives an erasure.
			invitation["return_url"], invitation["no_email"] = sc.receiver.URL+"/welcome/"+p.mailbox.marker().String(), sc.randomBool(50)
			invitation["reference_id"] = pick(sc, "", p.referenceID())
		}
		sc.next.about = p
		removed := sc.now.filterResources("deleted user", fieldIs("reference_id", invitation.getString("reference_id")))
		invited := sc.runOperation(do.InviteUser.Spec, invitation)
		if invited.isSuccess() && len(removed) > 0 && !invitation.getBool("confirm") {
			sc.fail(leavers, "a removed user's reference ID was invited without a confirmation", "%s", sc.describe(removed[0]))
		}
		if invited.isSuccess() && sc.randomBool(30) {
			sc.advanceClock(time.Minute) // An invitation can be sent at most once a minute.
			sc.newSubstep().runOperation(do.SendInvitation.Spec, object{}, invited.decodeJSON().id())
		}
	}},
	{3, func(sc *stepContext) {
		user := sc.pickUnmanagedUser()
		// An owner enters the current address, an address that the identity provider does not use yet, or the wrong one.
		p := sc.personOf(user)
		address := pick(sc, p.mailbox, sc.pickFreeMailbox(p.mailbox.domain), pick(sc, sc.employees()...).mailbox)
		sc.runOperation(do.UpdateUser.Spec, object{"email": address.String()}, user.id())
	}},
	{1, func(sc *stepContext) {
		user := sc.pickUnmanagedUser()
		sc.runOperation(do.UpdateUser.Spec, object{"display_name": "Renamed " + sc.personOf(user).marker.String()}, user.id())
	}},
	{2, func(sc *stepContext) {
		user := sc.pickUser()
		sc.withExplicitChoices(user.id()).runOperation(do.UpdateUser.Spec, object{"active": !user.getBool("active")}, user.id())
	}},
	{4, func(sc *stepContext) {
		sc.runOperationWithQuery(do.DeleteUser.Spec, pick(sc, "", "", "?erase=true"), nil, sc.pickUnmanagedUser().id())
	}},
	{4, func(sc *stepContext) {
		id := sc.pickResource("deleted user").id()
		sc.withExplicitChoices(id).runOperation(do.RestoreUser.Spec, nil, id)
	}},
	{5, func(sc *stepContext) { sc.runOperation(do.EraseUser.Spec, nil, sc.pickResource("deleted user").id()) }},
	{3, func(sc *stepContext) {
		id := sc.pickUser().id()
		if sc.runOperation(do.ConvertUsers.Spec, object{"ids": []string{id}, "to": pick(sc, "scim", "invited")}).isSuccess() {
			sc.converted[id] = true
		}
	}},
	{1, func(sc *stepContext) {
		user := sc.pickUser()
		sc.runOperation(do.PutReferenceIds.Spec, object{
			"users": []object{{"id": user.id(), "reference_id": sc.personOf(user).referenceID()}},
		})
	}},
	{5, func(sc *stepContext) {
		sc.runOperation(do.GiveRole.Spec, sc.withRandomExpiry(object{}), sc.pickUser().id(), pick(sc, roles...))
	}},
	{3, func(sc *stepContext) {
		user := sc.pickUser()
		sc.runOperation(do.TakeRole.Spec, nil, user.id(), pick(sc, append(user.getStrings("roles"), user.getString("role"))...))
	}},
	{2, func(sc *stepContext) { sc.runOperation(do.CreateTeam.Spec, object{"name": pick(sc, teamNames...)}) }},
	{1, func(sc *stepContext) {
		sc.runOperation(do.UpdateTeam.Spec, object{"name": pick(sc, teamNames...)}, sc.pickManualTeam().id())
	}},
	{1, func(sc *stepContext) { sc.runOperation(do.DeleteTeam.Spec, nil, sc.pickManualTeam().id()) }},
	{4, func(sc *stepContext) {
		team, user := sc.pickResource("team").id(), sc.pickUser().id()
		sc.runOperation(do.PutTeamMember.Spec, sc.withRandomExpiry(object{"role": pick(sc, "member", "administrator")}), team, user)
		if sc.randomBool(30) {
			sc.newSubstep().runOperation(do.RemoveTeamMember.Spec, nil, team, user)
		}
	}},
	{3, (*stepContext).restoreLostAccess},
	{2, func(sc *stepContext) {
		link := sc.pickResource("link")
		if sc.randomBool(50) {
			sc.next.unlinked = account{link.getString("connection"), link.getString("user")}
			sc.runOperation(do.DeleteLink.Spec, nil, link.getString("user"), link.id())
		}
		sc.next.unlinked.user = link.getString("user")
		sc.runOperation(do.DeleteLinks.Spec, nil, link.getString("user"))
	}},
	{1, func(sc *stepContext) {
		sc.runOperation(do.EndSession.Spec, nil, sc.pickResource("session").id())
		sc.endUserSessions(sc.pickUser().id())
		sc.next.endsAgents = func(object) bool { return true }
		sc.runOperation(do.EndAllSessions.Spec, nil)
	}},
	{1, func(sc *stepContext) {
		if sc.actAsUser() {
			sc.runOperation(do.PutOwnPhone.Spec, object{"number": "+15550100199"})
			sc.runOperation(do.DeleteOwnPhone.Spec, nil)
			sc.runOperation(do.EndOtherSessions.Spec, nil)
			own := sc.send(sc.region, sc.actor, http.MethodGet, do.ListOwnSessions.Spec.Path,
				nil).decodeJSON().getObjects("sessions")
			sc.runOperation(do.EndOwnSession.Spec, nil, pick(sc, own...).id())
		}
	}},
}
