package guarantees

import (
	"net/http"
	"time"
)

var (
	roles     = []string{"member", "administrator", "owner", "owner", "billing"}
	teamNames = []string{"Support", "Payments", "Sales"}
)

func (t *turn) pickUser() object { return t.pickResource("user", isNot("source", "root")) }

func (t *turn) pickUnmanagedUser() object {
	return t.pickResource("user", isNot("source", "root"), isNot("source", "scim"))
}

func (t *turn) pickManualTeam() object { return t.pickResource("team", has("source", "hand")) }

// pickFromList returns a random element of a list that is not part of an observation.
func (t *turn) pickFromList(path, field string) object {
	return pick(t, t.send(t.region, operator, http.MethodGet, path, nil).json().objects(field)...)
}

// actAsUser makes a signed-in user the actor, and reports whether such a user was found.
func (t *turn) actAsUser() bool {
	return t.as(t.signedInActor(pick(t, "member", "administrator", "owner"))).actor != nil
}

// peopleSteps change users, their teams and roles, and their sessions.
var peopleSteps = []stepKind{
	{7, func(t *turn) {
		email := t.pickPerson().email()
		invitation := object{"email": email, "role": pick(t, roles...), "confirm": t.chance(30), "expires_at": t.randomExpiry()}
		if invited := t.withChosen(email).do(do.InviteUser.Spec, invitation); invited.ok() && t.chance(30) {
			t.advance(time.Minute) // An invitation can be sent once a minute.
			t.subturn().do(do.SendInvitation.Spec, object{}, invited.json().id())
		}
	}},
	{3, func(t *turn) {
		user := t.pickUnmanagedUser()
		email := pick(t, t.personOf(user).otherEmail(), t.pickPerson().email())
		t.withChosen(email).do(do.UpdateUser.Spec, object{"email": email}, user.id())
	}},
	{1, func(t *turn) {
		user := t.pickUnmanagedUser()
		t.do(do.UpdateUser.Spec, object{"display_name": "Renamed " + t.personOf(user).marker()}, user.id())
	}},
	{2, func(t *turn) {
		user := t.pickUser()
		t.withChosen(user.id()).do(do.UpdateUser.Spec, object{"active": !user.is("active")}, user.id())
	}},
	{4, func(t *turn) {
		t.doWithQuery(do.DeleteUser.Spec, pick(t, "", "", "?erase=true"), nil, t.pickUnmanagedUser().id())
	}},
	{4, func(t *turn) {
		id := t.pickResource("deleted user").id()
		t.withChosen(id).do(do.RestoreUser.Spec, nil, id)
	}},
	{5, func(t *turn) { t.do(do.EraseUser.Spec, nil, t.pickResource("deleted user").id()) }},
	{3, func(t *turn) {
		id := t.pickUser().id()
		if t.do(do.ConvertUsers.Spec, object{"ids": []string{id}, "to": pick(t, "scim", "invited")}).ok() {
			t.converted[id] = true
		}
	}},
	{1, func(t *turn) {
		user := t.pickUser()
		t.do(do.PutReferenceIds.Spec, object{
			"users": []object{{"id": user.id(), "reference_id": t.personOf(user).referenceID()}},
		})
	}},
	{5, func(t *turn) {
		t.do(do.GiveRole.Spec, object{"expires_at": t.randomExpiry()}, t.pickUser().id(), pick(t, roles...))
	}},
	{3, func(t *turn) {
		user := t.pickUser()
		t.do(do.TakeRole.Spec, nil, user.id(), pick(t, append(user.strs("roles"), user.str("role"))...))
	}},
	{2, func(t *turn) { t.do(do.CreateTeam.Spec, object{"name": pick(t, teamNames...)}) }},
	{1, func(t *turn) {
		t.do(do.UpdateTeam.Spec, object{"name": pick(t, teamNames...)}, t.pickManualTeam().id())
	}},
	{1, func(t *turn) { t.do(do.DeleteTeam.Spec, nil, t.pickManualTeam().id()) }},
	{4, func(t *turn) {
		team, user := t.pickResource("team").id(), t.pickUser().id()
		t.do(do.PutTeamMember.Spec, object{"role": pick(t, "member", "administrator"), "expires_at": t.randomExpiry()},
			team, user)
		if t.chance(30) {
			t.subturn().do(do.RemoveTeamMember.Spec, nil, team, user)
		}
	}},
	{3, func(t *turn) {
		loss := t.pickFromList(operationPath(do.ListLosses.Spec, t.id), "losses").id()
		if t.do(do.RestoreLoss.Spec, object{}, loss).ok() && t.chance(50) {
			t.do(do.EndLossRestoration.Spec, nil, loss)
		}
	}},
	{2, func(t *turn) {
		link := t.pickResource("link")
		if t.chance(50) {
			t.do(do.DeleteLink.Spec, nil, link.str("user"), link.id())
		} else {
			t.do(do.DeleteLinks.Spec, nil, link.str("user"))
		}
	}},
	{1, func(t *turn) {
		t.do(do.EndSession.Spec, nil, t.pickResource("session").id())
		t.do(do.EndUserSessions.Spec, nil, t.pickUser().id())
		t.do(do.EndAllSessions.Spec, nil)
	}},
	{1, func(t *turn) {
		if t.actAsUser() {
			t.do(do.PutOwnPhone.Spec, object{"number": "+15550100199"})
			t.do(do.DeleteOwnPhone.Spec, nil)
			t.do(do.EndOtherSessions.Spec, nil)
			own := t.send(t.region, t.actor, http.MethodGet, do.ListOwnSessions.Path, nil).json().objects("sessions")
			t.do(do.EndOwnSession.Spec, nil, pick(t, own...).id())
		}
	}},
}
