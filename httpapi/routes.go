package httpapi

import (
	"net/http"
	"slices"
	"time"

	"domicile/admin"
	"domicile/httpapi/limit"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc/local"
	"domicile/scim"
)

// route is an entry in the routing table.
type route struct {
	method  string
	path    string
	class   *routeClass
	handler handler
	doc     *openapi.Route // OpenAPI description; nil for routes outside /api/v1
}

// routeClass holds the settings that a group of routes shares.
type routeClass struct {
	name     string        // metric label
	protocol *protocol     // format of error responses
	maxBody  int64         // maximum size of the request body, in bytes
	timeout  time.Duration // timeout for the whole request; 0 means no timeout
}

// Route classes. Their timeouts are longer than the 5 seconds that a write waits for a leader.
var (
	classSCIM = &routeClass{name: "scim", protocol: protocolSCIM, maxBody: 1 << 20, timeout: 20 * time.Second}
	// A SCIM read waits only for the leader's confirmation, which has its own timeout, so this class avoids the cost of
	// a timer.
	classSCIMRead = &routeClass{name: "scim", protocol: protocolSCIM, maxBody: 1 << 20}
	classAdmin    = &routeClass{name: "admin", protocol: protocolProblem, maxBody: 64 << 10, timeout: 20 * time.Second}
	// classAdminLarge is for requests that contain thousands of IDs or a whole document.
	classAdminLarge = &routeClass{name: "admin", protocol: protocolProblem, maxBody: 1 << 20, timeout: 20 * time.Second}
	classBackup     = &routeClass{name: "backup", protocol: protocolProblem, maxBody: 0}
	classArchive    = &routeClass{name: "backup", protocol: protocolProblem, maxBody: 1 << 20}
	classEvents     = &routeClass{name: "events", protocol: protocolProblem, maxBody: 0}
	classAPI        = &routeClass{name: "api", protocol: protocolProblem, maxBody: 64 << 10, timeout: 10 * time.Second}
	classSignIn     = &routeClass{name: "signin", protocol: protocolPage, maxBody: 64 << 10, timeout: 30 * time.Second}
	// A console form may contain all group mappings of an organization.
	classConsole = &routeClass{name: "console", protocol: protocolPage, maxBody: 1 << 20, timeout: 30 * time.Second}
	// no timeout, because a download may be slow
	classCSV    = &routeClass{name: "console", protocol: protocolPage, maxBody: 0}
	classStatic = &routeClass{name: "static", protocol: protocolPage, maxBody: 0, timeout: 10 * time.Second}
	// for requests that match no route; the protocol depends on the path
	classUnmatched = &routeClass{name: "stranger", maxBody: 0, timeout: 10 * time.Second}
)

// routes returns the complete routing table.
func (a *server) routes() []route {
	return slices.Concat(a.scimRoutes(), a.signInRoutes(), a.logoutRoutes(), a.localRoutes(), a.accountRoutes(),
		a.phoneRoutes(), a.consoleRoutes(), a.oauthRoutes(), a.appRoutes(), a.apiRoutes())
}

// scimRoutes returns the SCIM endpoints (RFC 7644 §3.2).
func (a *server) scimRoutes() []route {
	d := &scimAPI{server: a, engine: a.SCIM, large: make(largeBodySemaphore, maxLargeRequests)}
	users, groups := scim.Users, scim.Groups
	d.canonical = []route{
		{http.MethodGet, pathSCIM, classSCIMRead, d.withoutBody(d.listAll), nil},
		{http.MethodPost, pathSCIM + "/.search", classSCIM, d.searchAll(), nil},
		{http.MethodPost, pathSCIM + "/Bulk", classSCIM, d.bulk(), nil},

		{http.MethodGet, pathSCIM + "/Users", classSCIMRead, d.list(users), nil},
		{http.MethodPost, pathSCIM + "/Users", classSCIM, d.create(users), nil},
		{http.MethodPost, pathSCIM + "/Users/.search", classSCIM, d.search(users), nil},
		{http.MethodGet, pathSCIM + "/Users/:id", classSCIMRead, d.get(users), nil},
		{http.MethodPut, pathSCIM + "/Users/:id", classSCIM, d.replace(users), nil},
		{http.MethodPatch, pathSCIM + "/Users/:id", classSCIM, d.patch(users), nil},
		{http.MethodDelete, pathSCIM + "/Users/:id", classSCIM, d.delete(users), nil},

		{http.MethodGet, pathSCIM + "/Groups", classSCIMRead, d.list(groups), nil},
		{http.MethodPost, pathSCIM + "/Groups", classSCIMGroups, d.create(groups), nil},
		{http.MethodPost, pathSCIM + "/Groups/.search", classSCIM, d.search(groups), nil},
		{http.MethodGet, pathSCIM + "/Groups/:id", classSCIMRead, d.get(groups), nil},
		{http.MethodPut, pathSCIM + "/Groups/:id", classSCIMGroups, d.replace(groups), nil},
		{http.MethodPatch, pathSCIM + "/Groups/:id", classSCIMGroups, d.patch(groups), nil},
		{http.MethodDelete, pathSCIM + "/Groups/:id", classSCIM, d.delete(groups), nil},

		{http.MethodGet, pathSCIM + "/Me", classSCIM, d.withoutBody(d.me), nil},
		{http.MethodPost, pathSCIM + "/Me", classSCIM, d.withoutBody(d.me), nil},
		{http.MethodPut, pathSCIM + "/Me", classSCIM, d.withoutBody(d.me), nil},
		{http.MethodPatch, pathSCIM + "/Me", classSCIM, d.withoutBody(d.me), nil},
		{http.MethodDelete, pathSCIM + "/Me", classSCIM, d.withoutBody(d.me), nil},

		{http.MethodGet, pathSCIM + "/ServiceProviderConfig", classSCIM, d.discoveryHandler(d.config), nil},
		// the SCIM 1.1 name
		{http.MethodGet, pathSCIM + "/ServiceProviderConfigs", classSCIM, d.discoveryHandler(d.config), nil},
		{http.MethodGet, pathSCIM + "/ResourceTypes", classSCIM, d.discoveryHandler(d.resourceTypes), nil},
		{http.MethodGet, pathSCIM + "/ResourceTypes/:id", classSCIM, d.discoveryHandler(d.resourceType), nil},
		{http.MethodGet, pathSCIM + "/Schemas", classSCIM, d.discoveryHandler(d.schemas), nil},
		{http.MethodGet, pathSCIM + "/Schemas/:id", classSCIM, d.discoveryHandler(d.schema), nil},
	}
	// Catch-all routes handle endpoints in a different letter case, and unknown endpoints. They include OPTIONS,
	// although no endpoint supports it, so that the Allow header lists the methods of the real endpoint. The router
	// would list those of the catch-all patterns.
	all := d.canonical
	for _, method := range []string{
		http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions,
	} {
		all = append(all,
			route{method, pathSCIM + "/:endpoint", classSCIMGroups, d.routeIgnoringCase, nil},
			route{method, pathSCIM + "/:endpoint/:id", classSCIMGroups, d.routeIgnoringCase, nil})
	}
	return all
}

// signInRoutes returns the routes for browsers: sign-in, the user's own sessions, links and static assets.
func (a *server) signInRoutes() []route {
	start := func(next handler) handler { return a.withThrottle(limit.Start, a.unlessMoved(next)) }
	begin := func(next handler) handler { return start(a.requireLoginHost(next)) }
	throttle := func(next handler) handler { return a.withThrottle(limit.Code, next) }
	finish := a.withThrottle(limit.Callback, a.finishSignIn)
	return []route{
		{http.MethodGet, "/", classSignIn, a.getHome, nil},
		{http.MethodGet, pathLogin, classSignIn, begin(a.login), nil},
		{http.MethodPost, pathLogin, classSignIn, start(a.initiateSignIn), nil},
		{http.MethodGet, pathStart, classSignIn, a.redirectToParent, nil},
		{http.MethodPost, pathStart, classSignIn, start(a.startSignIn), nil},
		{http.MethodGet, pathLogin + "/:slug", classSignIn, begin(a.loginOrganization), nil},
		{http.MethodGet, pathInitiate + ":connection", classSignIn, begin(a.initiateSignIn), nil},
		{http.MethodPost, pathInitiate + ":connection", classSignIn, start(a.initiateSignIn), nil},
		{http.MethodGet, pathBack + ":id", classSignIn, a.followReturnURL, nil},
		{http.MethodGet, pathCallback, classSignIn, finish, nil},
		{http.MethodPost, pathCallback, classSignIn, finish, nil},
		{http.MethodGet, pathCallback + "/:connection", classSignIn, finish, nil},
		{http.MethodPost, pathCallback + "/:connection", classSignIn, finish, nil},
		{http.MethodGet, "/.well-known/client-keys.json", classSignIn, a.getClientKeys, nil},
		{http.MethodGet, "/.well-known/client-certificate.pem", classSignIn, a.getClientCertificate, nil},
		selfServiceRoute(api.Do.GetSession.Spec, a.getSession),
		selfServiceRoute(api.Do.ListOwnSessions.Spec, a.listOwnSessions),
		selfServiceRoute(api.Do.EndOtherSessions.Spec, a.endOtherSessions),
		selfServiceRoute(api.Do.EndOwnSession.Spec, a.endOwnSession),
		{http.MethodGet, admin.EnterPath + ":secret", classSignIn, throttle(a.getLink), nil},
		{http.MethodPost, admin.EnterPath + ":secret", classSignIn, throttle(a.postLink), nil},
		{http.MethodGet, ui.StaticRoot + ":file", classStatic, a.getAsset, nil},
		{http.MethodGet, ui.BrandsRoot + ":organization/:file", classStatic, a.getBrandAsset, nil},
	}
}

// localRoutes returns the routes for users who sign in without an identity provider.
func (a *server) localRoutes() []route {
	if a.Local == nil {
		return nil
	}
	throttle := func(next handler) handler { return a.withThrottle(limit.Code, next) }
	setup := local.EnrollmentPath + ":token"
	undo := local.UndoAddressPath + ":token"
	routes := []route{
		{http.MethodPost, invitedSignIn.path + "/mail", classSignIn, throttle(a.unlessMoved(a.signInWithEmail)), nil},
		{http.MethodPost, breakGlassSignIn.path + "/recovery", classSignIn, throttle(a.signInWithRecoveryCode), nil},

		{http.MethodGet, setup, classSignIn, throttle(a.getEnrollmentPage), nil},
		{http.MethodPost, setup + "/passkey", classSignIn, throttle(a.enrollPasskey), nil},
		{http.MethodPost, setup + "/codes", classSignIn, throttle(a.enrollRecoveryCodes), nil},
		{http.MethodPost, setup + "/mail", classSignIn, throttle(a.enrollWithEmailCode), nil},

		{http.MethodGet, pathKeys, classSignIn, a.getPasskeysPage, nil},
		{http.MethodPost, pathKeys + "/passkey", classSignIn, a.credentialFormHandler(a.addPasskey), nil},
		{http.MethodPost, pathKeys + "/remove", classSignIn, a.credentialFormHandler(a.removePasskey), nil},
		{http.MethodPost, pathKeys + "/codes", classSignIn, a.credentialFormHandler(a.renewRecoveryCodes), nil},
		{http.MethodPost, pathKeys + "/address", classSignIn, throttle(a.credentialFormHandler(a.requestEmailChange)), nil},
		{http.MethodGet, pathAddress, classSignIn, a.getEmailChangeForm, nil},
		{http.MethodPost, pathAddress, classSignIn, throttle(a.credentialFormHandler(a.confirmEmailChange)), nil},
		{http.MethodGet, undo, classSignIn, throttle(a.confirmUndoEmailChange), nil},
		{http.MethodPost, undo, classSignIn, throttle(a.undoEmailChange), nil},
	}
	for _, e := range []*localSignInPage{invitedSignIn, breakGlassSignIn} {
		routes = append(routes,
			route{
				http.MethodGet, e.path, classSignIn,
				a.withThrottle(limit.Start, a.unlessMoved(a.requireLoginHost(a.localSignInHandler(e)))), nil,
			},
			route{http.MethodPost, e.path + "/passkey", classSignIn, throttle(a.signInWithPasskey(e)), nil},
			route{http.MethodGet, e.codePath(), classSignIn, a.codePageHandler(e), nil},
			route{http.MethodPost, e.codePath(), classSignIn, throttle(a.signInWithCode(e)), nil})
	}
	for _, formPath := range []string{
		invitedSignIn.path + "/mail", invitedSignIn.path + "/passkey",
		breakGlassSignIn.path + "/recovery", breakGlassSignIn.path + "/passkey",
		setup + "/passkey", setup + "/codes", setup + "/mail", pathKeys + "/passkey", pathKeys + "/remove",
		pathKeys + "/codes", pathKeys + "/address",
	} {
		routes = append(routes, route{http.MethodGet, formPath, classSignIn, a.redirectToParent, nil})
	}
	return routes
}
