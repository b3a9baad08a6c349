package guarantees

import (
	"net/http"
	"time"
)

var (
	roles     = []string{"member", "administrator", "owner", "owner", "billing"}
	teamNames = []string{"Support", "Payments", "Sales"}
)

func (t *turn) user() object { return t.any("user", isNot("source", "root")) }

func (t *turn) unmanaged() object {
	return t.any("user", isNot("source", "root"), isNot("source", "scim"))
}

func (t *turn) manualTeam() object { return t.any("team", has("source", "hand")) }

// listed returns an element of a list that observations do not have.
func (t *turn) listed(path, member string) object {
	return pick(t, t.send(t.region, operator, http.MethodGet, path, nil).json().objects(member)...)
}

// asPerson makes a signed-in person the actor, and reports whether there is one.
func (t *turn) asPerson() bool {
	return t.as(t.signedIn(pick(t, "member", "administrator", "owner"))).actor != nil
}

// peopleSteps change people, their teams and roles, and their sessions.
var peopleSteps = []stepKind{
	{7, func(t *turn) {
		email := t.person().email()
		invitation := object{"email": email, "role": pick(t, roles...), "confirm": t.chance(30), "expires_at": t.expiry()}
		if invited := t.choosing(email).do(do.InviteUser.Row, invitation); invited.ok() && t.chance(30) {
			t.advance(time.Minute) // An invitation can be sent once a minute.
			t.subturn().do(do.SendInvitation.Row, object{}, invited.json().id())
		}
	}},
	{3, func(t *turn) {
		user := t.unmanaged()
		email := pick(t, t.ownPerson(user).otherEmail(), t.person().email())
		t.choosing(email).do(do.UpdateUser.Row, object{"email": email}, user.id())
	}},
	{1, func(t *turn) {
		user := t.unmanaged()
		t.do(do.UpdateUser.Row, object{"display_name": "Renamed " + t.ownPerson(user).marker()}, user.id())
	}},
	{2, func(t *turn) {
		user := t.user()
		t.choosing(user.id()).do(do.UpdateUser.Row, object{"active": !user.is("active")}, user.id())
	}},
	{4, func(t *turn) {
		t.doWithQuery(do.DeleteUser.Row, pick(t, "", "", "?erase=true"), nil, t.unmanaged().id())
	}},
	{4, func(t *turn) {
		id := t.any("deleted user").id()
		t.choosing(id).do(do.RestoreUser.Row, nil, id)
	}},
	{5, func(t *turn) { t.do(do.EraseUser.Row, nil, t.any("deleted user").id()) }},
	{3, func(t *turn) {
		id := t.user().id()
		if t.do(do.ConvertUsers.Row, object{"ids": []string{id}, "to": pick(t, "scim", "invited")}).ok() {
			t.converted[id] = true
		}
	}},
	{1, func(t *turn) {
		user := t.user()
		t.do(do.PutReferenceIds.Row, object{"users": []object{{"id": user.id(), "reference_id": t.ownPerson(user).referenceID()}}})
	}},
	{5, func(t *turn) {
		t.do(do.GiveRole.Row, object{"expires_at": t.expiry()}, t.user().id(), pick(t, roles...))
	}},
	{3, func(t *turn) {
		user := t.user()
		t.do(do.TakeRole.Row, nil, user.id(), pick(t, append(user.texts("roles"), user.text("role"))...))
	}},
	{2, func(t *turn) { t.do(do.CreateTeam.Row, object{"name": pick(t, teamNames...)}) }},
	{1, func(t *turn) { t.do(do.UpdateTeam.Row, object{"name": pick(t, teamNames...)}, t.manualTeam().id()) }},
	{1, func(t *turn) { t.do(do.DeleteTeam.Row, nil, t.manualTeam().id()) }},
	{4, func(t *turn) {
		team, user := t.any("team").id(), t.user().id()
		t.do(do.PutTeamMember.Row, object{"role": pick(t, "member", "administrator"), "expires_at": t.expiry()}, team, user)
		if t.chance(30) {
			t.subturn().do(do.RemoveTeamMember.Row, nil, team, user)
		}
	}},
	{3, func(t *turn) {
		loss := t.listed(address(do.ListLosses.Row, t.id), "losses").id()
		if t.do(do.RestoreLoss.Row, object{}, loss).ok() && t.chance(50) {
			t.do(do.EndLossRestoration.Row, nil, loss)
		}
	}},
	{2, func(t *turn) {
		link := t.any("link")
		if t.chance(50) {
			t.do(do.DeleteLink.Row, nil, link.text("user"), link.id())
		} else {
			t.do(do.DeleteLinks.Row, nil, link.text("user"))
		}
	}},
	{1, func(t *turn) {
		t.do(do.EndSession.Row, nil, t.any("session").id())
		t.do(do.EndUserSessions.Row, nil, t.user().id())
		t.do(do.EndAllSessions.Row, nil)
	}},
	{1, func(t *turn) {
		if t.asPerson() {
			t.do(do.PutOwnPhone.Row, object{"number": "+15550100199"})
			t.do(do.DeleteOwnPhone.Row, nil)
			t.do(do.EndOtherSessions.Row, nil)
			own := t.send(t.region, t.actor, http.MethodGet, do.ListOwnSessions.Path, nil).json().objects("sessions")
			t.do(do.EndOwnSession.Row, nil, pick(t, own...).id())
		}
	}},
}
