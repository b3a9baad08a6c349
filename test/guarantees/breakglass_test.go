package guarantees

import (
	"net/http"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// breakGlassSteps lists the steps in which a user holds a break-glass account.
var breakGlassSteps = []stepKind{{3, (*stepContext).leaveWithBreakGlassAccount}}

// leaveWithBreakGlassAccount gives a user a break-glass account, and lets them leave. The account must work exactly while its users have
// access, or once an owner has kept it. Every organization of the test has a root user, so no mark may be ignored.
func (sc *stepContext) leaveWithBreakGlassAccount() {
	user := pick(sc, sc.now.filterResources("user", fieldIs("active", true), fieldIsNot("source", "root"))...)
	address := pick(sc, append(sc.now.ownAddressesOf(user), strings.ToLower(primaryEmail(user)))...)
	if sc.now.sync != nil || address == "" || !sc.setBreakGlass(address) {
		return
	}
	if len(sc.now.filterResources("user", fieldIs("source", "root"))) == 0 {
		sc.openLocalSession(sc.rootEmail(), "") // The first sign-in creates the record that break-glass sessions belong to.
	}
	sc.leaveAndReturn(user, address)
	sc.removeBreakGlassAccounts()
}

func (sc *stepContext) leaveAndReturn(user object, address string) {
	_, cookie := sc.openLocalSession(address, "")
	if !sc.canReadConnections(cookie) {
		sc.fail(availability, "a new break-glass account cannot sign in", "%s", address)
	}
	holders := sc.now.filterResources("user", fieldIs("active", true), func(u object) bool {
		return strings.EqualFold(primaryEmail(u), address) || slices.Contains(sc.now.ownAddressesOf(u), address)
	})
	if s := sc.newSubstep(); sc.randomBool(30) {
		s.next.blocks = user.id()
		s.runOperation(do.BlockUser.Spec, nil, user.id())
	} else {
		s.removeUser(user)
	}
	lacksAccess := func(u object) bool { return !sc.now.findResource("user", u.id()).getBool("active") }
	if !lacksAccess(user) {
		return
	}
	// The departure withdraws a pending invitation for the same address. That is no second leaver.
	holders = slices.DeleteFunc(holders, func(u object) bool {
		return u.id() != user.id() && u["invitation"] != nil && sc.now.findResource("user", u.id()) == nil
	})
	sc.succeeded["departure with a break-glass account"]++
	if sc.canReadConnections(cookie) {
		sc.fail(leavers, "a leaver's break-glass session is still open", "%s", address)
	}
	sc.checkBreakGlassAccount(address, false)
	isKept := false
	s := sc.newSubstep()
	pick(sc,
		func() { isKept = s.runOperation(do.ClearBreakGlassMark.Spec, object{"email": address}).isSuccess() },
		func() { s.bringBack(user.id()) },
		s.moveOrganization, s.deleteAndRestore,
	)()
	if !sc.deleted && slices.Contains(sc.now.organizationRecord().getStrings("break_glass"), address) {
		// A leaver's twin loses access too, and keeps the account stopped until an owner answers for them.
		sc.checkBreakGlassAccount(address, isKept || !slices.ContainsFunc(holders, lacksAccess))
	}
}

// bringBack undoes a block, a deletion or a deactivation.
func (sc *stepContext) bringBack(id string) {
	switch user := sc.now.findResource("user", id); {
	case user == nil:
		sc.withExplicitChoices(id).runOperation(do.RestoreUser.Spec, nil, id)
	case user.getBool("blocked"):
		sc.next.unblocks = id
		sc.runOperation(do.UnblockUser.Spec, nil, id)
	case user["source"] == "scim":
		sc.withExplicitChoices(id).callSCIM(http.MethodPatch, "Users", id, newPatch(replaceOp("active", true)))
	default:
		sc.withExplicitChoices(id).runOperation(do.UpdateUser.Spec, object{"active": true}, id)
	}
}

func (sc *stepContext) checkBreakGlassAccount(address string, mustWork bool) {
	switch _, cookie := sc.openLocalSession(address, ""); {
	case mustWork && !sc.canReadConnections(cookie):
		sc.fail(availability, "a break-glass account does not work again", "%s", address)
	case !mustWork && cookie != "":
		sc.fail(leavers, "a leaver signs in with a break-glass account", "%s", address)
	}
}

// canReadConnections reports whether a cookie gives the access of a break-glass session.
func (sc *stepContext) canReadConnections(cookie string) bool {
	request := must(http.NewRequestWithContext(sc.t.Context(), http.MethodGet, sc.region.URL+operationPath(do.ListConnections.Spec, sc.id), nil))
	request.AddCookie(&http.Cookie{Name: "domicile_session", Value: cookie})
	return readResponse(oidctest.NewBrowser(sc.world).Do(request)).isSuccess()
}

func (sc *stepContext) setBreakGlass(addresses ...string) bool {
	return sc.newSubstep().withActor(operator).runOperation(do.UpdateOrganization.Spec,
		object{"break_glass": append([]string{}, addresses...)}).isSuccess()
}

func (sc *stepContext) removeBreakGlassAccounts() {
	if sc.deleted {
		return
	}
	sc.setBreakGlass()
	sc.acknowledgeMessages(directory.MessageBreakGlass, directory.MessageBreakGlassList)
}
