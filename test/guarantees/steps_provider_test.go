package guarantees

import (
	"fmt"
	"net/http"
	"time"
)

const schemaURN = "urn:example:hr"

// newExtensionSchema returns an extension schema with the given number of attributes.
func newExtensionSchema(size int) object {
	var attributes []object
	for i := range size {
		attributes = append(attributes, object{"name": fmt.Sprint("a", i), "type": "string"})
	}
	return object{"id": schemaURN, "resource": "User", "attributes": attributes}
}

// scimResource returns the given version of the person's SCIM resource. In odd-numbered versions, the user name differs
// from the email address.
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

// callSCIM sends a request as the identity provider. Sometimes it does a dry run first. The dry run must return the same
// status as the real request.
func (sc *stepContext) callSCIM(method, resource, id string, body any) {
	intent, path := sc.next, "/"+resource
	if method != http.MethodPost {
		if path += "/" + id; id == "" {
			return
		}
	}
	idp := sc.findOrCreateCredential("IdP", (*stepContext).createToken)
	if idp == nil {
		return
	}
	var predicted response
	if record := sc.now.organizationRecord(); sc.randomBool(15) && record["scim"] == "active" &&
		!record.getBool("scim_paused") {
		dryRun := object{"method": method, "path": path}
		if body != nil {
			dryRun["body"] = body
		}
		predicted = sc.newSubstep().withActor(operator).runPreview(do.DryRunScim.Spec, dryRun)
	}
	sc.next = intent
	actual := sc.withActor(idp).sendAndCheck("SCIM "+method+" "+resource, method+" "+path, body, func() response {
		return sc.send(sc.region, idp, method, sc.scimPath(path), body)
	})
	if predicted.isSuccess() && predicted.decodeJSON().getInt("status") != actual.status {
		sc.fail(previews, "the dry run predicted a different status", "%s", predicted.body)
	}
}

func (sc *stepContext) pickProvisionedUser() object {
	return sc.pickResource("user", fieldIs("source", "scim"))
}

// personOf returns the person who has the user's email address. If there is none, for example because the user belongs
// to another organization, it returns a random person from this organization.
func (sc *stepContext) personOf(user object) *person {
	for _, p := range sc.people {
		if email := primaryEmail(user); email == p.email() || email == p.otherEmail() {
			return p
		}
	}
	return sc.pickPerson()
}

var groupNames = []string{"Engineering", "Sales", "Support"}

// providerSteps lists the steps that simulate the identity provider, sign-ins, event consumers and the passage of time.
var providerSteps = []stepKind{
	{8, func(sc *stepContext) {
		p := sc.pickPerson()
		sc.withExplicitChoices(p.email()).callSCIM(http.MethodPost, "Users", "", p.scimResource(sc.rng.IntN(4)))
	}},
	{3, func(sc *stepContext) {
		user := sc.pickProvisionedUser()
		p := sc.personOf(user)
		sc.withExplicitChoices(user.id(), p.email()).callSCIM(http.MethodPut, "Users", user.id(),
			p.scimResource(sc.rng.IntN(4)))
	}},
	{5, func(sc *stepContext) {
		user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...)
		sc.next.removed = user.id()
		sc.callSCIM(http.MethodPatch, "Users", user.id(),
			newPatch(replaceOp("active", false), replaceOp("title", "title."+sc.personOf(user).marker()+"left")))
	}},
	{2, func(sc *stepContext) {
		id := sc.pickResource("user", fieldIs("active", false)).id()
		sc.withExplicitChoices(id).callSCIM(http.MethodPatch, "Users", id, newPatch(replaceOp("active", true)))
	}},
	{1, func(sc *stepContext) { // The request fails, and the sync log keeps its body.
		user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...)
		sc.callSCIM(http.MethodPatch, "Users", user.id(), newPatch(replaceOp("active", "maybe "+sc.personOf(user).marker())))
	}},
	{5, func(sc *stepContext) {
		sc.next.removed = sc.pickProvisionedUser().id()
		sc.callSCIM(http.MethodDelete, "Users", sc.next.removed, nil)
	}},
	{2, func(sc *stepContext) {
		sc.callSCIM(http.MethodPost, "Groups", "", newGroup(pick(sc, groupNames...), []object{}))
	}},
	{4, func(sc *stepContext) {
		user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...)
		members := []object{{"value": user.id(), "display": user.getString("display_name")}}
		sc.callSCIM(http.MethodPatch, "Groups", sc.pickResource("group").id(), newPatch(object{
			"op": pick(sc, "add", "add", "remove"), "path": "members", "value": members,
		}))
	}},
	{1, func(sc *stepContext) { sc.callSCIM(http.MethodDelete, "Groups", sc.pickResource("group").id(), nil) }},
	{5, func(sc *stepContext) {
		if id := sc.signIn(sc.pickPerson().email()); id != "" {
			sc.checkWithheldAttributes(sc.organization, "an application", sc.fetchClaims(sc.browsers[id]))
		}
	}},
	{2, func(sc *stepContext) {
		days := pick(sc, 2, 2, 31)
		sc.next.global = true
		sc.withActor(operator).sendAndCheck("time", fmt.Sprint(days, " days pass"), nil, func() response {
			sc.advanceClock(time.Duration(days) * 24 * time.Hour)
			sc.removeExpiredRecords()
			return response{status: http.StatusOK}
		})
	}},
	{5, func(sc *stepContext) { sc.compareMirrors() }},
	{2, (*stepContext).deliverWebhooks},
}
