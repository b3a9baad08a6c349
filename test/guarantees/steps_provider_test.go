package guarantees

import (
	"fmt"
	"net/http"
	"time"
)

const schemaURN = "urn:example:hr"

// newSchema returns an extension schema with the given number of attributes.
func newSchema(size int) object {
	var attributes []object
	for i := range size {
		attributes = append(attributes, object{"name": fmt.Sprint("a", i), "type": "string"})
	}
	return object{"id": schemaURN, "resource": "User", "attributes": attributes}
}

// scimResource returns a version of the person's SCIM resource. In odd versions, the user name differs from the email
// address.
func (p *person) scimResource(version int) object {
	name := p.email()
	if version%2 == 1 {
		name = "login." + p.marker()
	}
	return object{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User", schemaURN}, "userName": name,
		"externalId":  "sub." + p.marker(),
		"displayName": "Name " + p.marker(), "emails": []object{{"value": p.email(), "primary": true}}, "active": true,
		"title": fmt.Sprint("title.", p.marker(), version), schemaURN: object{"a0": "a0." + p.marker()},
	}
}

func newGroup(name string, members []object) object {
	return object{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": name, "members": members}
}

func newPatch(operations ...object) object {
	return object{"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"}, "Operations": operations}
}

func replaceOp(path string, value any) object {
	return object{"op": "replace", "path": path, "value": value}
}

// scim sends a request as the identity provider. Sometimes it first does a dry run, which must predict the status.
func (t *turn) scim(method, resource, id string, body any) {
	intent, path := t.next, "/"+resource
	if method != http.MethodPost {
		if path += "/" + id; id == "" {
			return
		}
	}
	idp := t.findOrCreateCredential("IdP", (*turn).createToken)
	if idp == nil {
		return
	}
	var predicted response
	if record := t.now.record(); t.chance(15) && record["scim"] == "active" && !record.is("scim_paused") {
		dryRun := object{"method": method, "path": path}
		if body != nil {
			dryRun["body"] = body
		}
		predicted = t.subturn().as(operator).preview(do.DryRunScim.Spec, dryRun)
	}
	t.next = intent
	actual := t.as(idp).perform("SCIM "+method+" "+resource, method+" "+path, body, func() response {
		return t.send(t.region, idp, method, t.scimPath(path), body)
	})
	if predicted.ok() && predicted.json().number("status") != actual.status {
		t.fail(previews, "the dry run predicted a different status", "%s", predicted.body)
	}
}

func (t *turn) pickProvisionedUser() object { return t.pickResource("user", has("source", "scim")) }

// personOf returns the person who has the user's email address. If there is none, as for a user of another
// organization, it returns a random person of this organization.
func (t *turn) personOf(user object) *person {
	for _, p := range t.people {
		if email := primaryEmail(user); email == p.email() || email == p.otherEmail() {
			return p
		}
	}
	return t.pickPerson()
}

var groupNames = []string{"Engineering", "Sales", "Support"}

// providerSteps simulate the identity provider, sign-ins, event consumers and the passing of time.
var providerSteps = []stepKind{
	{8, func(t *turn) {
		p := t.pickPerson()
		t.withChosen(p.email()).scim(http.MethodPost, "Users", "", p.scimResource(t.rng.IntN(4)))
	}},
	{3, func(t *turn) {
		user := t.pickProvisionedUser()
		p := t.personOf(user)
		t.withChosen(user.id(), p.email()).scim(http.MethodPut, "Users", user.id(), p.scimResource(t.rng.IntN(4)))
	}},
	{5, func(t *turn) {
		user := pick(t, t.now.where("user", has("source", "scim"))...)
		t.next.removed = user.id()
		t.scim(http.MethodPatch, "Users", user.id(),
			newPatch(replaceOp("active", false), replaceOp("title", "title."+t.personOf(user).marker()+"left")))
	}},
	{2, func(t *turn) {
		id := t.pickResource("user", has("active", false)).id()
		t.withChosen(id).scim(http.MethodPatch, "Users", id, newPatch(replaceOp("active", true)))
	}},
	{1, func(t *turn) { // The request fails, and the sync log keeps its body.
		user := pick(t, t.now.where("user", has("source", "scim"))...)
		t.scim(http.MethodPatch, "Users", user.id(), newPatch(replaceOp("active", "maybe "+t.personOf(user).marker())))
	}},
	{5, func(t *turn) {
		t.next.removed = t.pickProvisionedUser().id()
		t.scim(http.MethodDelete, "Users", t.next.removed, nil)
	}},
	{2, func(t *turn) { t.scim(http.MethodPost, "Groups", "", newGroup(pick(t, groupNames...), []object{})) }},
	{4, func(t *turn) {
		user := pick(t, t.now.where("user", has("source", "scim"))...)
		members := []object{{"value": user.id(), "display": user.str("display_name")}}
		t.scim(http.MethodPatch, "Groups", t.pickResource("group").id(), newPatch(object{
			"op": pick(t, "add", "add", "remove"), "path": "members", "value": members,
		}))
	}},
	{1, func(t *turn) { t.scim(http.MethodDelete, "Groups", t.pickResource("group").id(), nil) }},
	{5, func(t *turn) {
		if id := t.signIn(t.pickPerson().email()); id != "" {
			t.checkWithheld(t.organization, "an application", t.fetchClaims(t.browsers[id]))
		}
	}},
	{2, func(t *turn) {
		days := pick(t, 2, 2, 31)
		t.next.global = true
		t.as(operator).perform("time", fmt.Sprint(days, " days pass"), nil, func() response {
			t.advance(time.Duration(days) * 24 * time.Hour)
			t.sweep()
			return response{status: http.StatusOK}
		})
	}},
	{5, func(t *turn) { t.compareMirrors() }},
	{2, (*turn).deliverWebhooks},
}
