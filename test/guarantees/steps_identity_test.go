package guarantees

import (
	"fmt"
	"net/http"
	"slices"

	"domicile/oidc/oidctest"
)

// note adds an event at the identity provider to the trace. The product learns of it only through later requests.
func (sc *stepContext) note(format string, args ...any) {
	sc.trace = append(sc.trace, sc.slug+", at the identity provider: "+fmt.Sprintf(format, args...))
}

// pickUserOf returns one of a person's users that meets the conditions, or nil.
func (sc *stepContext) pickUserOf(p *person, conditions ...func(object) bool) object {
	return pick(sc, sc.now.filterResources("user", append(conditions, sc.belongsTo(p))...)...)
}

// provision creates a SCIM user for a person.
func (sc *stepContext) provision(p *person) {
	s := sc.newSubstep()
	s.next.about = p
	s.callSCIM(http.MethodPost, "Users", "", p.scimResource(sc.usualSCIMMapping(), sc.rng.IntN(4)))
}

// deprovision deletes a user through SCIM.
func (sc *stepContext) deprovision(user object) {
	sc.next.removed = user.id()
	sc.callSCIM(http.MethodDelete, "Users", user.id(), nil)
}

// deactivate deactivates a user through SCIM.
func (sc *stepContext) deactivate(user object) {
	s := sc.newSubstep()
	s.next.removed = user.id()
	s.callSCIM(http.MethodPatch, "Users", user.id(), newPatch(replaceOp("active", false)))
}

// usualSCIMMapping usually returns the organization's mapping.
func (sc *stepContext) usualSCIMMapping() scimMapping {
	if sc.randomBool(15) {
		return sc.pickSCIMMapping()
	}
	return sc.scimMapping
}

// updateUser brings a user up to date with the identity provider, through SCIM or through the admin API.
func (sc *stepContext) updateUser(user object) {
	p, s := sc.personOf(user), sc.newSubstep()
	switch {
	case !p.employed:
	case user["source"] == "scim":
		s.withExplicitChoices(user.id()).callSCIM(http.MethodPut, "Users", user.id(),
			p.scimResource(sc.usualSCIMMapping(), sc.rng.IntN(4)))
	default:
		s.runOperation(do.UpdateUser.Spec, object{"email": p.email()}, user.id())
	}
}

// removeUser deactivates or deletes a user, through SCIM or through the admin API.
func (sc *stepContext) removeUser(user object) {
	s := sc.newSubstep()
	switch deactivate := sc.randomBool(50); {
	case user["source"] != "scim" && deactivate:
		s.runOperation(do.UpdateUser.Spec, object{"active": false}, user.id())
	case user["source"] != "scim":
		s.runOperation(do.DeleteUser.Spec, nil, user.id())
	case deactivate:
		s.deactivate(user)
	default:
		s.deprovision(user)
	}
}

// announce tells the product about a change at the identity provider in one of the usual ways, or leaves that to a later step.
func (sc *stepContext) announce(p *person) {
	user := sc.pickUserOf(p, isActive)
	switch roll := sc.rng.IntN(100); {
	case user == nil || roll < 35 || user["source"] == "jit" && roll < 70:
	case user["source"] == "scim" && roll < 50: // Some identity providers replace the user instead of changing it.
		sc.removeUser(user)
		sc.provision(p)
	default:
		sc.updateUser(user)
	}
	sc.maybeSignIn(p)
}

func (sc *stepContext) maybeSignIn(p *person) {
	if sc.randomBool(65) {
		sc.signInAndAnswer(p)
	}
}

// signInAndAnswer signs a person in. Usually, the operator first creates a connection if there is none. If the sign-in is held, an
// owner often answers at once.
func (sc *stepContext) signInAndAnswer(p *person) {
	if len(sc.now.connectionsFor(p.mailbox.domain)) == 0 && sc.randomBool(70) {
		sc.createConnection(sc.newConnectionBody(p.mailbox.domain, sc.randomBool(70)))
	}
	attempt := sc.newSubstep().signInWithBrowser(oidctest.NewBrowser(sc.world), p, nil)
	if attempt.hold != "" && sc.randomBool(65) {
		sc.newSubstep().answerTruthfully(attempt.hold)
	}
}

// resetLinks unlinks all active users at a connection.
func (sc *stepContext) resetLinks(connection string) {
	predicted := sc.runPreview(do.ResetLinks.Spec, object{"dry_run": true}, connection).decodeJSON()
	sc.next.unlinked.connection = connection
	actual := sc.runOperation(do.ResetLinks.Spec, object{}, connection)
	if actual.isSuccess() && predicted.getInt("users") != actual.decodeJSON().getInt("users") {
		sc.fail(previews, "the number of unlinked users differs from the dry run", "%v, then %s", predicted, actual.body)
	}
}

// rename gives a person a new address, a new login name or both. Sometimes the person moves to the other domain.
func (sc *stepContext) rename() {
	p := sc.pickPerson()
	old := p.mailbox
	address := sc.pickFreeMailbox(old.domain)
	if sc.randomBool(8) {
		address = sc.pickFreeMailbox(pick(sc, sc.domains()...))
	}
	login := pick(sc, p.login, address.handle, address.handle)
	if sc.randomBool(85) {
		p.mailbox, p.aliases = address, pick(sc, nil, []mailbox{old})
	}
	sc.assignLogin(p, login)
	sc.note("%v is now %s, %s, with the aliases %v", p, p.email(), p.loginName(), p.aliases)
	sc.announce(p)
}

// addAlias gives a person a second address. It is unused, or belongs to a colleague whom SCIM does not know or has removed.
func (sc *stepContext) addAlias() {
	p, colleague := pick(sc, sc.employees()...), sc.pickPerson()
	alias := colleague.mailbox
	if sc.pickUserOf(colleague, isActive, fieldIs("source", "scim")) != nil {
		alias = sc.pickFreeMailbox(p.mailbox.domain)
	}
	p.aliases = []mailbox{alias}
	sc.note("%v has the alias %v", p, alias)
	if user := sc.pickUserOf(p, fieldIs("source", "scim")); user != nil {
		sc.updateUser(user)
	} else {
		sc.provision(p)
	}
	sc.maybeSignIn(colleague)
}

// replaceEmployee lets one person leave, and hires another or a former employee. The newcomer often gets a used name.
func (sc *stepContext) replaceEmployee() {
	leaving := pick(sc, sc.employees()...)
	former := pick(sc, slices.DeleteFunc(slices.Clone(sc.people), func(p *person) bool { return p.employed })...)
	leaving.employed = false
	sc.note("%v has left", leaving)
	if user := sc.pickUserOf(leaving, isActive); user != nil && sc.randomBool(75) {
		sc.removeUser(user)
	}
	address, p := sc.pickFreeMailbox(leaving.mailbox.domain), former
	if former != nil && sc.randomBool(40) {
		p.employed, p.mailbox, p.account = true, address, p.account+sc.rng.IntN(2)
		sc.succeeded["rehire"]++
	} else {
		p = sc.newPerson(address)
	}
	sc.assignLogin(p, pick(sc, address.handle, address.handle, pick(sc, sc.handles...)))
	sc.recent = p
	sc.note("%v was hired as %s, %s", p, p.email(), p.loginName())
	if sc.randomBool(50) {
		sc.provision(p)
	}
	sc.maybeSignIn(p)
}

// passOnNames renames a person, and gives the old names to a new hire, who signs in first. Often the connection has no permanent IDs.
func (sc *stepContext) passOnNames() {
	p := sc.pickPerson()
	connections := sc.now.connectionsFor(p.mailbox.domain)
	if len(connections) == 1 && sc.mayUseSAML(connections[0]) && sc.randomBool(50) {
		sc.useSAMLByName(p.mailbox.domain, pick(sc, (*person).email, (*person).loginName))
	}
	user := sc.now.findResource("user", sc.newSubstep().signIn(p))
	address, login := p.mailbox, p.login
	if user == nil || len(sc.employees()) > 6 { // Later renames need a free address.
		return
	}
	p.mailbox = sc.pickFreeMailbox(address.domain)
	sc.assignLogin(p, p.mailbox.handle)
	if sc.randomBool(75) {
		sc.updateUser(user)
	}
	hire := sc.newPerson(address)
	sc.assignLogin(hire, login)
	sc.note("%v is now %s, %s, and %v was hired as %s, %s", p, p.email(), p.loginName(), hire, hire.email(), hire.loginName())
	sc.signInAndAnswer(hire)
	sc.maybeSignIn(p)
	if sc.randomBool(70) {
		hire.employed = false
		sc.note("%v has left", hire)
	}
}

// identitySteps lists the steps in which names and accounts change at the identity provider.
var identitySteps = []stepKind{
	{8, (*stepContext).rename},
	{3, (*stepContext).addAlias},
	{2, (*stepContext).passOnNames},
	{5, (*stepContext).replaceEmployee},
	{2, func(sc *stepContext) {
		p := sc.pickPerson()
		p.account++
		sc.note("the account of %v was created again", p)
		sc.announce(p)
	}},
	{3, func(sc *stepContext) { // The identity provider still authenticates the person.
		p := sc.pickPerson()
		if user := sc.pickUserOf(p, isActive); user != nil {
			sc.removeUser(user)
			sc.maybeSignIn(p)
		}
	}},
	{1, func(sc *stepContext) { sc.resetLinks(sc.pickConnection().id()) }},
	{7, func(sc *stepContext) { sc.signInAndAnswer(sc.pickPerson()) }},
}
