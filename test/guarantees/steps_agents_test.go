package guarantees

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	testregion "domicile/test/region"
)

// These operations open an agent grant.
const (
	agentConsent   = "consent to an agent"
	agentAssertion = "identity assertion"
)

// agentSteps lists the steps that connect, use and revoke agents.
var agentSteps = []stepKind{
	{6, func(sc *stepContext) {
		token := sc.connectAgent(sc.pickPerson())
		if token == nil {
			return
		}
		sc.presentAsOtherClient(token)
		sc.presentWithoutKey(token)
		switch sc.rng.IntN(6) {
		case 0:
			sc.revokeOwnAgent(token.user, sc.pickResource("agent"))
		case 1:
			sc.newSubstep().endAgents()
		case 2, 3:
			sc.signOut(sc.browsers[token.user])
		}
		if used := token.refresh; sc.refreshToken(token) && len(sc.accessTokens)%4 == 0 && token.client != keyedClient {
			sc.reuseRefreshToken(token, used)
		}
	}},
	{4, func(sc *stepContext) { sc.assertIdentity(sc.pickPerson()) }},
	{2, (*stepContext).endAgents},
}

// registerAgentApplication allows the same client IDs in each region.
func (w *world) registerAgentApplication(r *region) {
	r.agentApplication = w.runAsOperator(r, do.CreateApplication.Spec, object{
		"name": "Assistants", "public": true, "redirect_uris": []string{w.receiver.URL + "/callback"}, "agent_grants": true,
		"identity_assertions": true, "client_documents": []string{testregion.DocumentOrigin + "/*"}, "keep_grants_on_reuse": true,
	}).decodeJSON().id()
	w.runAsOperator(r, do.UpdateAPI.Spec, object{"applications": []string{r.application, r.agentApplication}}, r.api.id())
}

func (r *region) agentClients() []string {
	return []string{r.agentApplication, testregion.DocumentOrigin + "/one.json", keyedClient}
}

// connectAgent lets a person sign in and consent. It returns the agent's token, or nil.
func (sc *stepContext) connectAgent(p *person) *accessToken {
	attempt := sc.signInWithBrowser(oidctest.NewBrowser(sc.world), p, nil)
	user, client := attempt.user, pick(sc, sc.region.agentClients()...)
	if user == "" {
		return nil
	}
	var tokens object
	scope := sc.agentScope()
	sc.next.agentConnection = attempt.sent.connection
	sc.sendAndCheck(agentConsent, "connect an agent for "+user, nil, func() response {
		if tokens = sc.fetchClientTokens(sc.browsers[user], client, scope, apiIdentifier); tokens == nil {
			return response{status: http.StatusForbidden}
		}
		return response{status: http.StatusOK}
	})
	if tokens == nil {
		isSuspended := sc.now.organizationRecord().getBool("suspended") // Its owners can sign in, but not to applications.
		if !isSuspended && !slices.Contains(sc.now.forbiddenApplications(), sc.region.agentApplication) {
			sc.fail(availability, "a signed-in user cannot connect an agent", "%s", user)
		}
		return nil
	}
	sc.checkAgentScope(scope, tokens)
	token := sc.trackAccessToken(tokens, "agent", "sid")
	if token.user != user || token.client != client || sc.now.findResource("agent", token.id)["user"] != user {
		sc.fail(rightPerson, "an agent is not listed for the user and client that connected it", "%s, %s", token.user, token.client)
	}
	return token
}

// agentScope returns the scope that the next agent requests. Some request none, and rely on the API's default.
func (sc *stepContext) agentScope() string { return []string{"write", ""}[len(sc.accessTokens)%2] }

func (sc *stepContext) checkAgentScope(requested string, tokens object) {
	if got := tokens.getString("scope"); got != cmp.Or(requested, "read") {
		sc.fail(isolation, "an agent has other scopes than the requested or the default ones", "%q for %q", got, requested)
	}
}

// reuseRefreshToken presents a refresh token that is too old for a retry. The agent must outlive that, which checkAgents checks.
func (sc *stepContext) reuseRefreshToken(token *accessToken, used string) {
	form := url.Values{"grant_type": {"refresh_token"}, "client_id": {token.client}, "refresh_token": {used}}
	newest := sc.accessTokens[len(sc.accessTokens)-1]
	for range 16 { // A chain remembers no more uses, so the clock need not move.
		rotation := url.Values{"grant_type": {"refresh_token"}, "client_id": {token.client}, "refresh_token": {newest.refresh}}
		newest.refresh = sc.requireSuccess(sc.postAsClient(token.region, apps.PathToken, rotation)).decodeJSON().getString("refresh_token")
	}
	reused := sc.withActor(&actor{name: "agent"}).sendAndCheck("refresh", "reuse a refresh token of "+token.user, nil,
		func() response { return sc.postAsClient(token.region, apps.PathToken, form) })
	if reused.isSuccess() {
		sc.fail(revocations, "an outdated refresh token works", "%s", token.user)
	}
}

func (sc *stepContext) presentAsOtherClient(token *accessToken) {
	for _, other := range append(sc.region.agentClients(), sc.region.application) {
		form := url.Values{"grant_type": {"refresh_token"}, "client_id": {other}, "refresh_token": {token.refresh}}
		if other != token.client && sc.postAsClient(sc.region, apps.PathToken, form).isSuccess() {
			sc.fail(isolation, "a client redeemed another client's refresh token", "%s", other)
		}
	}
}

// assertIdentity lets a person's OpenID provider connect an agent. Only clients with a document can present assertions without a secret.
func (sc *stepContext) assertIdentity(p *person) {
	connection := pick(sc, sc.now.connectionsFor(p.mailbox.domain)...)
	c, client := sc.clients[connection.getString("client_id")], pick(sc, sc.region.agentClients()[1:]...)
	if c == nil || c.isAtGoogle {
		return
	}
	if !connection.getBool("identity_assertions") && !sc.enableAssertions(connection) {
		return
	}
	before := sc.now
	sc.next.about, sc.next.agentConnection = p, connection.id()
	sc.next.ifFailed = &failure{names: []string{p.email(), c.subjectOf(p)}}
	issued := sc.withActor(&actor{name: "agent"}).sendAndCheck(agentAssertion, fmt.Sprint("assert ", p), nil, func() response {
		signed := must(sc.oidcProviders[c.provider].IdentityAssertion(oidctest.Assertion{
			Subject: c.subjectOf(p), Audience: sc.region.URL + "/oidc", ClientID: client, Resource: apiIdentifier, Scope: sc.agentScope(),
			Claims: map[string]any{"email": p.email(), groupClaims[0]: []string{"Asserted"}},
		}))
		return sc.postAsClient(sc.region, apps.PathToken, url.Values{
			"grant_type": {"urn:ietf:params:oauth:grant-type:jwt-bearer"}, "client_id": {client}, "assertion": {signed},
		})
	})
	for _, change := range diffFacts(before.facts, sc.now.facts) {
		if change.kind != "agent" {
			sc.fail(rightPerson, "an identity assertion changed a "+change.kind, "%v", change)
		}
	}
	if !issued.isSuccess() {
		return
	}
	token := sc.trackAccessToken(issued.decodeJSON(), "agent", "sid")
	if !slices.Contains(sc.holders[token.user], p) {
		sc.fail(rightPerson, "an identity assertion ended as another person", "%s", token.user)
	}
	if token.refresh != "" {
		sc.fail(revocations, "an identity assertion gave a refresh token", "%s", token.user)
	}
}

// enableAssertions reports whether the connection now accepts assertions. Only one connection in a region may do so for an issuer.
func (sc *stepContext) enableAssertions(connection object) bool {
	for _, o := range sc.organizations {
		rivals := o.now.filterResources("connection", func(c object) bool { return acceptedIssuerOf(c) == connection["issuer"] })
		if len(rivals) > 0 && o.deleted {
			return false // The step that restores an organization expects no such conflict.
		}
	}
	return sc.runOperation(do.EnableIdentityAssertions.Spec, nil, connection.id()).isSuccess() ||
		sc.withActor(operator).runOperation(do.UpdateConnection.Spec, object{"identity_assertions": true}, connection.id()).isSuccess()
}

// revokeOwnAgent lets a signed-in user revoke an agent, which may be somebody else's.
func (sc *stepContext) revokeOwnAgent(user string, agent object) {
	sc.next.endsAgents = func(a object) bool { return a.id() == agent.id() && a["user"] == user }
	sc.withActor(&actor{name: sc.names[user], browser: sc.browsers[user]}).runOperation(do.RevokeOwnAgent.Spec, nil, agent.id())
}

// endAgents revokes one agent, or all of a user, of an application, or of an identity provider.
func (sc *stepContext) endAgents() {
	agent, application := sc.pickResource("agent"), sc.region.agentApplication
	switch sc.rng.IntN(4) {
	case 0:
		sc.next.endsAgents = fieldIs("id", agent.id())
		sc.runOperation(do.RevokeAgent.Spec, nil, agent.id())
	case 1:
		sc.endUserSessions(agent.getString("user"))
	case 2:
		sc.next.endsAgents = fieldIs("application", application)
		sc.runOperation(do.ForbidAgentApplication.Spec, nil, application)
		if sc.newSubstep().connectAgent(sc.pickPerson()); sc.randomBool(75) {
			sc.withExplicitChoices("forbidden_applications:"+application).runOperation(do.AllowAgentApplication.Spec, nil, application)
		}
	case 3:
		sc.runOperation(do.DisableIdentityAssertions.Spec, nil, sc.pickResource("connection", fieldIs("identity_assertions", true)).id())
	}
}

func (sc *stepContext) endUserSessions(user string) {
	sc.next.endsAgents = fieldIs("user", user)
	sc.runOperation(do.EndUserSessions.Spec, nil, user)
}
