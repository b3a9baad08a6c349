package guarantees

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"domicile/oidc/oidctest"
)

// A waitingRequest is a connection request that has been saved, but not activated.
type waitingRequest struct {
	id, connection string
	change         object
	chosen         []string // what the request changes on purpose
	approved       bool
	// These fields say what has happened to the connection since the request was saved.
	replaced, disabled, matchedAnew bool
}

func (r *waitingRequest) noteChange(old, connection object) {
	if old.id() == r.connection {
		r.replaced = r.replaced || incarnationOf(old) != incarnationOf(connection)
		r.disabled = r.disabled || old.getBool("enabled") && !connection.getBool("enabled")
		r.matchedAnew = r.matchedAnew || idAttributeOf(old) != idAttributeOf(connection)
	}
}

// saveRequest saves a request to change a connection, and returns nil if that fails. A connection can have only one request
// in progress, so saveRequest first finishes the earlier one.
func (sc *stepContext) saveRequest(connection, change object, chosen ...string) *waitingRequest {
	if connection == nil {
		return nil
	}
	if i := slices.IndexFunc(sc.waiting, func(r *waitingRequest) bool { return r.connection == connection.id() }); i >= 0 {
		sc.activateRequest(sc.waiting[i])
		if incarnationOf(sc.now.findResource("connection", connection.id())) != incarnationOf(connection) {
			return nil
		}
	}
	body := object{"connection": connection.id()}
	maps.Copy(body, change)
	created := sc.newSubstep().runOperation(do.CreateConnectionRequest.Spec, body)
	if !created.isSuccess() {
		return nil
	}
	request := &waitingRequest{id: created.decodeJSON().id(), connection: connection.id(), change: change, chosen: chosen}
	sc.waiting = append(sc.waiting, request)
	return request
}

func (sc *stepContext) approveRequest(request *waitingRequest) {
	review := sc.newSubstep().withActor(operator)
	submitted := review.runOperation(do.SubmitConnectionRequest.Spec, object{}, request.id).decodeJSON()
	request.approved = review.runOperation(do.ApproveConnectionRequest.Spec, object{"version": submitted["version"]},
		submitted.id()).isSuccess()
}

// requestedFields lists the fields of a connection that an activation must keep, unless the request sets them.
var requestedFields = []string{"domains", "just_in_time", "max_age", "prompt", "groups"}

// activateRequest activates a request, or deletes it if that fails. It reports whether the request was activated.
func (sc *stepContext) activateRequest(request *waitingRequest) bool {
	if request == nil {
		return false
	}
	if !request.approved {
		sc.approveRequest(request)
	}
	chosen, old := request.chosen, sc.now.findResource("connection", request.connection)
	if !request.disabled {
		chosen = append(chosen, request.connection)
	}
	sc.waiting = slices.DeleteFunc(sc.waiting, func(r *waitingRequest) bool { return r == request })
	review := sc.newSubstep().withActor(operator)
	activated := review.withExplicitChoices(chosen...).runOperation(do.ActivateConnectionRequest.Spec, object{}, request.id)
	if !activated.isSuccess() {
		if request.replaced {
			sc.succeeded["rejection of an outdated request"]++
		} else if request.approved && old.getBool("enabled") && !request.matchedAnew && request.change["domains"] == nil {
			sc.fail(availability, "a request for an unchanged provider cannot be activated", "%s", activated.body)
		}
		review.runOperation(do.DeleteConnectionRequest.Spec, nil, request.id)
		return false
	}
	if request.replaced {
		sc.fail(retiredProviders, "a request was activated after its connection was replaced", "%s", mustEncodeJSON(request.change))
	}
	connection := sc.now.findResource("connection", request.connection)
	for _, field := range requestedFields {
		if request.change[field] == nil && mustEncodeJSON(old[field]) != mustEncodeJSON(connection[field]) {
			sc.fail(revocations, "an activation changed "+field+", which the request did not set", "%v", connection[field])
		}
	}
	if secret := request.change.getString("client_secret"); secret != "" {
		sc.setClientSecret(connection.getString("client_id"), secret)
		sc.recordNewSecret(connection.id(), secret)
	}
	return true
}

// requestAndActivate changes a connection through a request, and reports whether that succeeded.
func (sc *stepContext) requestAndActivate(connection, change object, chosen ...string) bool {
	return sc.activateRequest(sc.saveRequest(connection, change, chosen...))
}

// pickConnection returns a random connection. It prefers the one through which the current person signs in.
func (sc *stepContext) pickConnection() object {
	if own := sc.now.connectionsFor(sc.pickPerson().mailbox.domain); len(own) > 0 && sc.randomBool(80) {
		return own[0]
	}
	return pick(sc, sc.now.resources["connection"]...)
}

// leaveRequestWaiting saves a request, and leaves its activation to a later step. Sometimes the connection changes at once.
func (sc *stepContext) leaveRequestWaiting() {
	connection := sc.pickConnection()
	sc.unique++
	change := pick(sc, object{"name": fmt.Sprint("Provider ", sc.unique)}, object{"just_in_time": true}, object{"max_age": 7200})
	var chosen []string
	switch roll := sc.rng.IntN(100); {
	case roll < 15:
		change, chosen = sc.pickProvider(false), providerChoices(connection)
	case roll < 50 && usesSAML(connection):
		change = object{"saml": object{"attributes": object{"name": pick(sc, "cn", "fullName")}}}
	case roll < 50:
		change = object{"client_secret": fmt.Sprint("secret-", sc.unique)}
	}
	request := sc.saveRequest(connection, change, chosen...)
	if request == nil {
		return
	}
	if sc.randomBool(70) {
		sc.approveRequest(request)
	}
	if sc.randomBool(40) {
		pick(sc,
			func() { sc.setProvider(connection, sc.pickProvider(false)) },
			func() { sc.runOperation(do.DeleteConnection.Spec, nil, connection.id()) },
			func() { sc.runOperation(do.DisableConnection.Spec, nil, connection.id()) },
		)()
	}
}

// providerChoices returns the choices of a caller who selects a new provider for a connection.
func providerChoices(connection object) []string { return []string{connection.id() + ":provider"} }

// pickProvider returns the settings for a new client at an OpenID provider, or for a SAML provider.
func (sc *stepContext) pickProvider(useSAML bool) object {
	if useSAML {
		return object{"protocol": "saml", "saml": sc.pickSAMLProvider()}
	}
	body := sc.newConnectionBody("", false)
	delete(body, "domains")
	delete(body, "just_in_time")
	return body
}

// replaceProvider gives a connection another provider, protocol or client, with or without a request.
func (sc *stepContext) replaceProvider(connection object) {
	change := sc.pickProvider(sc.mayUseSAML(connection) && sc.randomBool(45))
	if sc.randomBool(40) {
		sc.requestAndActivate(connection, change, providerChoices(connection)...)
	} else {
		sc.setProvider(connection, change)
	}
	if current := sc.now.findResource("connection", connection.id()); usesSAML(current) != usesSAML(connection) {
		sc.succeeded[map[bool]string{true: "switch to SAML", false: "switch to OpenID Connect"}[usesSAML(current)]]++
	}
}

// setProvider gives a connection another provider or client without a request.
func (sc *stepContext) setProvider(connection, provider object) {
	for _, field := range []string{"domains", "just_in_time", "enabled"} {
		provider[field] = connection[field]
	}
	s := sc.newSubstep().withActor(operator).withExplicitChoices(providerChoices(connection)...)
	if s.runOperation(do.ReplaceConnection.Spec, provider, connection.id()).isSuccess() && provider["saml"] == nil {
		sc.recordNewSecret(connection.id(), provider.getString("client_secret"))
	}
}

// replaceConnection deletes a connection and creates another one for its domains, in either order.
func (sc *stepContext) replaceConnection() {
	old := sc.pickConnection()
	body := sc.pickProvider(sc.mayUseSAML(old) && sc.randomBool(25))
	body["just_in_time"] = sc.randomBool(70)
	addsFirst := sc.randomBool(25)
	if addsFirst {
		sc.createConnection(body) // Without domains, it serves those that no other connection lists.
	}
	sc.newSubstep().withActor(operator).runOperation(do.DeleteConnection.Spec, nil, old.id())
	if !addsFirst && sc.randomBool(75) {
		body["domains"] = []string{sc.unusedDomain()}
		sc.createConnection(body)
	}
	sc.maybeSignIn(sc.pickPerson())
}

// testAndSwitch lets an owner test a switch of protocol in the console. If the test passes, the request is activated, and the
// owner must keep their user. So must a colleague, unless the page names them.
func (sc *stepContext) testAndSwitch() {
	p, colleague := sc.pickPerson(), pick(sc, sc.employees()...)
	colleagueID := sc.newSubstep().signIn(colleague)
	tester := sc.newSubstep().signIn(p)
	connection := pick(sc, sc.now.connectionsFor(p.mailbox.domain)...)
	if tester == "" || len(sc.now.connectionsFor(p.mailbox.domain)) > 1 || !sc.mayUseSAML(connection) ||
		!sc.newSubstep().withActor(operator).runOperation(do.GiveRole.Spec, object{}, tester, "owner").isSuccess() {
		return
	}
	request := sc.saveRequest(connection, sc.pickProvider(!usesSAML(connection)), providerChoices(connection)...)
	if request == nil {
		return
	}
	path := operationPath(do.GetConnectionRequest.Spec, sc.id, request.id)
	var page response
	before, browser := sc.now, sc.browsers[tester]
	sc.withActor(&actor{name: "browser", browser: browser}).sendAndCheck("test sign-in", fmt.Sprint(p, " tests the switch"), nil,
		func() response {
			page = sc.testRequest(browser, sc.slug, sc.send(sc.region, operator, http.MethodGet, path, nil).decodeJSON(), p)
			return response{status: page.status}
		})
	if changed := diffFacts(before.facts, sc.now.facts); len(changed) > 0 {
		sc.fail(previews, "a test sign-in changed something", "%v", changed)
	}
	if sc.send(sc.region, operator, http.MethodGet, path, nil).decodeJSON()["tested_at"] == nil || !sc.activateRequest(request) {
		return
	}
	sc.succeeded["tested switch"]++
	if sc.newSubstep().signIn(p) != tester {
		sc.fail(noLockOut, "the tester of a switch has lost their user", "the page announced a new user: %t",
			bytes.Contains(page.body, []byte("A new user")))
	}
	if colleague.mailbox.domain == p.mailbox.domain && colleagueID != tester && !bytes.Contains(page.body, []byte(colleagueID)) {
		sc.checkUnnamedColleague(colleague, sc.now.findResource("user", colleagueID))
	}
}

// checkUnnamedColleague checks that a person whom the test before a switch did not name keeps their user. The test can foresee
// only what follows from the user's own address, so the person's account must have no other news.
func (sc *stepContext) checkUnnamedColleague(p *person, user object) {
	if !isActive(user) || primaryEmail(user) != p.email() || p.account != 0 || len(sc.holders[user.id()]) > 1 ||
		slices.ContainsFunc(sc.now.allUsers(), func(other object) bool { return other.id() != user.id() && sc.belongsTo(p)(other) }) {
		return
	}
	attempt := sc.newSubstep().signInWithBrowser(oidctest.NewBrowser(sc.world), p, nil)
	isForeseeable := attempt.sent != nil && (attempt.sent.address != "" || user["source"] != "scim") &&
		!slices.ContainsFunc(sc.now.allUsers(), func(other object) bool {
			return other.id() != user.id() && namesOf(other).has(attempt.sent.userName)
		})
	// The test assumes that a provider to which the organization returns still sends the IDs that it sent before.
	hasNewID := attempt.isHeld() && slices.ContainsFunc(sc.accounts[user.id()], func(a *knownAccount) bool {
		return a.issuer == attempt.sent.issuer && a.subject() != attempt.sent.subject()
	})
	if isForeseeable && !hasNewID && attempt.user != user.id() && !sc.now.organizationRecord().getBool("suspended") {
		sc.fail(noLockOut, "the test before a switch did not name a user who is lost", "%s", user.id())
	}
}

// requestSteps lists the steps that replace providers and connections, and those in which requests wait.
var requestSteps = []stepKind{
	{4, (*stepContext).leaveRequestWaiting},
	{3, func(sc *stepContext) { sc.activateRequest(pick(sc, sc.waiting...)) }},
	{4, func(sc *stepContext) {
		connection, p := sc.pickConnection(), sc.pickPerson()
		if connection == nil {
			return
		}
		if sc.randomBool(20) && len(sc.waiting) == 0 && connection.getBool("enabled") {
			sc.newSubstep().signInWithBrowser(oidctest.NewBrowser(sc.world), p, func() { sc.replaceProvider(connection) })
		} else {
			sc.replaceProvider(connection)
		}
		sc.maybeSignIn(p)
	}},
	{2, (*stepContext).replaceConnection},
	{2, (*stepContext).testAndSwitch},
}
