package guarantees

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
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
		if path += "/" + sc.scimIDOf(id); id == "" {
			return
		}
	}
	if sc.now.sync != nil && sc.randomBool(85) { // Google sends no requests. Its changes arrive with the next run.
		sc.next = action{}
		pick(sc, sc.syncWithGoogle, sc.syncWithFault)()
		return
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
	if resource == "Users" && body != nil {
		sc.next.ifFailed = &failure{user: id, names: strings.Split(strings.ReplaceAll(mustEncodeJSON(body), padding, ""), `"`)}
	}
	actual := sc.withActor(idp).sendAndCheck("SCIM "+method+" "+resource, method+" "+path, body, func() response {
		return sc.send(sc.region, idp, method, sc.scimPath(path), body)
	})
	if predicted.isSuccess() && predicted.decodeJSON().getInt("status") != actual.status {
		sc.fail(previews, "the dry run predicted a different status", "%s", predicted.body)
	}
}

// scimIDOf returns the ID by which SCIM knows a user or a group.
func (o *organization) scimIDOf(id string) string {
	if user := o.now.findUser(id); user["deleted"] != nil && len(o.now.filterResources("user", fieldIs("scim_id", id))) > 0 {
		return "former-" + id // The record's next holder has the ID.
	}
	return cmp.Or(o.now.findUser(id).getString("scim_id"), id)
}

func (sc *stepContext) pickProvisionedUser() object {
	return sc.pickResource("user", fieldIs("source", "scim"))
}

func (sc *stepContext) changeGroupMembers() {
	user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...)
	members := []object{{"value": sc.scimIDOf(user.id()), "display": user.getString("display_name")}}
	sc.callSCIM(http.MethodPatch, "Groups", sc.pickResource("group").id(), newPatch(object{
		"op": pick(sc, "add", "add", "remove"), "path": "members", "value": members,
	}))
}

func (sc *stepContext) passDays(days int) {
	sc.next.global = true
	sc.withActor(operator).sendAndCheck("time", fmt.Sprint(days, " days pass"), nil, func() response {
		sc.checkNoSilentGap(func() {
			sc.advanceClock(time.Duration(days) * 24 * time.Hour)
			sc.removeExpiredRecords()
		})
		return response{status: http.StatusOK}
	})
}

var groupNames = []string{"Engineering", "Sales", "Support"}

// providerSteps lists the steps that simulate the identity provider, sign-ins, event consumers and the passage of time.
var providerSteps = []stepKind{
	{7, func(sc *stepContext) { sc.provision(sc.pickPerson()) }},
	{4, func(sc *stepContext) { sc.updateUser(sc.pickProvisionedUser()) }},
	{5, func(sc *stepContext) {
		user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...)
		sc.next.removed = user.id()
		other := replaceOp("title", "title."+sc.personOf(user).marker.String()+"left")
		if sc.now.sync == nil && sc.randomBool(30) { // The Google sync accepts no requests from others.
			sc.next.hasInvalidChange, other["path"] = true, "title["
		}
		sc.callSCIM(http.MethodPatch, "Users", user.id(), newPatch(replaceOp("active", false), other))
	}},
	{2, func(sc *stepContext) {
		id := sc.pickResource("user", fieldIs("active", false)).id()
		sc.withExplicitChoices(id).callSCIM(http.MethodPatch, "Users", id, newPatch(replaceOp("active", true)))
	}},
	{1, func(sc *stepContext) { // The request fails, and the sync log keeps its body.
		user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...)
		sc.callSCIM(http.MethodPatch, "Users", user.id(), newPatch(replaceOp("active", "maybe "+sc.personOf(user).marker.String())))
	}},
	{5, func(sc *stepContext) { sc.deprovision(sc.pickProvisionedUser()) }},
	{2, func(sc *stepContext) {
		sc.callSCIM(http.MethodPost, "Groups", "", newGroup(pick(sc, groupNames...), []object{}))
	}},
	{4, (*stepContext).changeGroupMembers},
	{1, func(sc *stepContext) { sc.callSCIM(http.MethodDelete, "Groups", sc.pickResource("group").id(), nil) }},
	{5, func(sc *stepContext) {
		if id := sc.signIn(sc.pickPerson()); id != "" {
			sc.checkWithheldAttributes(sc.organization, "an application", sc.fetchClaims(sc.browsers[id]))
		}
	}},
	{2, func(sc *stepContext) { sc.passDays(pick(sc, 2, 2, 31)) }},
	{5, func(sc *stepContext) { sc.compareMirrors() }},
	{2, (*stepContext).deliverWebhooks},
}
