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

// Route classes. Their timeouts exceed 5 seconds, which is how long a write waits for a leader.
var (
	classSCIM = &routeClass{name: "scim", protocol: protocolSCIM, maxBody: 1 << 20, timeout: 20 * time.Second}
	// This class has no timeout, which saves the cost of a timer. A SCIM read waits only for the leader's confirmation,
	// and that wait has its own timeout.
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
func (ser *server) routes() []route {
	return slices.Concat(ser.scimRoutes(), ser.signInRoutes(), ser.logoutRoutes(), ser.localRoutes(), ser.accountRoutes(),
		ser.phoneRoutes(), ser.consoleRoutes(), ser.oauthRoutes(), ser.appRoutes(), ser.apiRoutes())
}

// scimRoutes returns the SCIM endpoints (RFC 7644 §3.2).
func (ser *server) scimRoutes() []route {
	s := &scimAPI{server: ser, engine: ser.SCIM, large: make(largeBodySemaphore, maxLargeRequests)}
	users, groups := scim.Users, scim.Groups
	s.canonical = []route{
		{http.MethodGet, pathSCIM, classSCIMRead, s.withoutBody(s.listAll), nil},
		{http.MethodPost, pathSCIM + "/.search", classSCIM, s.searchAll(), nil},
		{http.MethodPost, pathSCIM + "/Bulk", classSCIM, s.bulk(), nil},

		{http.MethodGet, pathSCIM + "/Users", classSCIMRead, s.list(users), nil},
		{http.MethodPost, pathSCIM + "/Users", classSCIM, s.create(users), nil},
		{http.MethodPost, pathSCIM + "/Users/.search", classSCIM, s.search(users), nil},
		{http.MethodGet, pathSCIM + "/Users/:id", classSCIMRead, s.get(users), nil},
		{http.MethodPut, pathSCIM + "/Users/:id", classSCIM, s.replace(users), nil},
		{http.MethodPatch, pathSCIM + "/Users/:id", classSCIM, s.patch(users), nil},
		{http.MethodDelete, pathSCIM + "/Users/:id", classSCIM, s.delete(users), nil},

		{http.MethodGet, pathSCIM + "/Groups", classSCIMRead, s.list(groups), nil},
		{http.MethodPost, pathSCIM + "/Groups", classSCIMGroups, s.create(groups), nil},
		{http.MethodPost, pathSCIM + "/Groups/.search", classSCIM, s.search(groups), nil},
		{http.MethodGet, pathSCIM + "/Groups/:id", classSCIMRead, s.get(groups), nil},
		{http.MethodPut, pathSCIM + "/Groups/:id", classSCIMGroups, s.replace(groups), nil},
		{http.MethodPatch, pathSCIM + "/Groups/:id", classSCIMGroups, s.patch(groups), nil},
		{http.MethodDelete, pathSCIM + "/Groups/:id", classSCIM, s.delete(groups), nil},

		{http.MethodGet, pathSCIM + "/Me", classSCIM, s.withoutBody(s.me), nil},
		{http.MethodPost, pathSCIM + "/Me", classSCIM, s.withoutBody(s.me), nil},
		{http.MethodPut, pathSCIM + "/Me", classSCIM, s.withoutBody(s.me), nil},
		{http.MethodPatch, pathSCIM + "/Me", classSCIM, s.withoutBody(s.me), nil},
		{http.MethodDelete, pathSCIM + "/Me", classSCIM, s.withoutBody(s.me), nil},

		{http.MethodGet, pathSCIM + "/ServiceProviderConfig", classSCIM, s.discoveryHandler(s.config), nil},
		// the SCIM 1.1 name
		{http.MethodGet, pathSCIM + "/ServiceProviderConfigs", classSCIM, s.discoveryHandler(s.config), nil},
		{http.MethodGet, pathSCIM + "/ResourceTypes", classSCIM, s.discoveryHandler(s.resourceTypes), nil},
		{http.MethodGet, pathSCIM + "/ResourceTypes/:id", classSCIM, s.discoveryHandler(s.resourceType), nil},
		{http.MethodGet, pathSCIM + "/Schemas", classSCIM, s.discoveryHandler(s.schemas), nil},
		{http.MethodGet, pathSCIM + "/Schemas/:id", classSCIM, s.discoveryHandler(s.schema), nil},
	}
	// Catch-all routes handle unknown endpoints and endpoints that are spelled in a different letter case. They also
	// handle OPTIONS, although no endpoint supports it. Otherwise the router would respond itself, and its Allow header
	// would list the methods of the catch-all routes instead of those of the real endpoint.
	all := s.canonical
	for _, method := range []string{
		http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions,
	} {
		all = append(all,
			route{method, pathSCIM + "/:endpoint", classSCIMGroups, s.routeIgnoringCase, nil},
			route{method, pathSCIM + "/:endpoint/:id", classSCIMGroups, s.routeIgnoringCase, nil})
	}
	return all
}

// signInRoutes returns the routes for browsers: sign-in, the user's own sessions, links and static assets.
func (ser *server) signInRoutes() []route {
	start := func(next handler) handler { return ser.withThrottle(limit.Start, ser.unlessMoved(next)) }
	begin := func(next handler) handler { return start(ser.requireLoginHost(next)) }
	throttle := func(next handler) handler { return ser.withThrottle(limit.Code, next) }
	finish := ser.withThrottle(limit.Callback, ser.finishSignIn)
	return []route{
		{http.MethodGet, "/", classSignIn, ser.getHome, nil},
		{http.MethodGet, pathLogin, classSignIn, begin(ser.login), nil},
		{http.MethodPost, pathLogin, classSignIn, start(ser.initiateSignIn), nil},
		{http.MethodGet, pathStart, classSignIn, ser.redirectToParent, nil},
		{http.MethodPost, pathStart, classSignIn, start(ser.startSignIn), nil},
		{http.MethodGet, pathLogin + "/:slug", classSignIn, begin(ser.loginOrganization), nil},
		{http.MethodGet, pathInitiate + ":connection", classSignIn, begin(ser.initiateSignIn), nil},
		{http.MethodPost, pathInitiate + ":connection", classSignIn, start(ser.initiateSignIn), nil},
		{http.MethodGet, pathBack + ":id", classSignIn, ser.followReturnURL, nil},
		{http.MethodGet, pathCallback, classSignIn, finish, nil},
		{http.MethodPost, pathCallback, classSignIn, finish, nil},
		{http.MethodGet, pathCallback + "/:connection", classSignIn, finish, nil},
		{http.MethodPost, pathCallback + "/:connection", classSignIn, finish, nil},
		{http.MethodGet, "/.well-known/client-keys.json", classSignIn, ser.getClientKeys, nil},
		{http.MethodGet, "/.well-known/client-certificate.pem", classSignIn, ser.getClientCertificate, nil},
		selfServiceRoute(api.Do.GetSession.Spec, ser.getSession),
		selfServiceRoute(api.Do.ListOwnSessions.Spec, ser.listOwnSessions),
		selfServiceRoute(api.Do.EndOtherSessions.Spec, ser.endOtherSessions),
		selfServiceRoute(api.Do.EndOwnSession.Spec, ser.endOwnSession),
		{http.MethodGet, admin.EnterPath + ":secret", classSignIn, throttle(ser.getLink), nil},
		{http.MethodPost, admin.EnterPath + ":secret", classSignIn, throttle(ser.postLink), nil},
		{http.MethodGet, ui.StaticRoot + ":file", classStatic, ser.getAsset, nil},
		{http.MethodGet, ui.BrandsRoot + ":organization/:file", classStatic, ser.getBrandAsset, nil},
	}
}

// localRoutes returns the routes for users who sign in without an identity provider.
func (ser *server) localRoutes() []route {
	if ser.Local == nil {
		return nil
	}
	throttle := func(next handler) handler { return ser.withThrottle(limit.Code, next) }
	setup := local.EnrollmentPath + ":token"
	undo := local.UndoAddressPath + ":token"
	routes := []route{
		{http.MethodPost, invitedSignIn.path + "/mail", classSignIn, throttle(ser.unlessMoved(ser.signInWithEmail)), nil},
		{http.MethodPost, breakGlassSignIn.path + "/recovery", classSignIn, throttle(ser.signInWithRecoveryCode), nil},

		{http.MethodGet, setup, classSignIn, throttle(ser.getEnrollmentPage), nil},
		{http.MethodPost, setup + "/passkey", classSignIn, throttle(ser.enrollPasskey), nil},
		{http.MethodPost, setup + "/codes", classSignIn, throttle(ser.enrollRecoveryCodes), nil},
		{http.MethodPost, setup + "/mail", classSignIn, throttle(ser.enrollWithEmailCode), nil},

		{http.MethodGet, pathKeys, classSignIn, ser.getPasskeysPage, nil},
		{http.MethodPost, pathKeys + "/passkey", classSignIn, ser.credentialFormHandler(ser.addPasskey), nil},
		{http.MethodPost, pathKeys + "/remove", classSignIn, ser.credentialFormHandler(ser.removePasskey), nil},
		{http.MethodPost, pathKeys + "/codes", classSignIn, ser.credentialFormHandler(ser.renewRecoveryCodes), nil},
		{http.MethodPost, pathKeys + "/address", classSignIn, throttle(ser.credentialFormHandler(ser.requestEmailChange)), nil},
		{http.MethodGet, pathAddress, classSignIn, ser.getEmailChangeForm, nil},
		{http.MethodPost, pathAddress, classSignIn, throttle(ser.credentialFormHandler(ser.confirmEmailChange)), nil},
		{http.MethodGet, undo, classSignIn, throttle(ser.confirmUndoEmailChange), nil},
		{http.MethodPost, undo, classSignIn, throttle(ser.undoEmailChange), nil},
	}
	for _, p := range []*localSignInPage{invitedSignIn, breakGlassSignIn} {
		routes = append(routes,
			route{
				http.MethodGet, p.path, classSignIn,
				ser.withThrottle(limit.Start, ser.unlessMoved(ser.requireLoginHost(ser.localSignInHandler(p)))), nil,
			},
			route{http.MethodPost, p.path + "/passkey", classSignIn, throttle(ser.signInWithPasskey(p)), nil},
			route{http.MethodGet, p.codePath(), classSignIn, ser.codePageHandler(p), nil},
			route{http.MethodPost, p.codePath(), classSignIn, throttle(ser.signInWithCode(p)), nil})
	}
	for _, formPath := range []string{
		invitedSignIn.path + "/mail", invitedSignIn.path + "/passkey",
		breakGlassSignIn.path + "/recovery", breakGlassSignIn.path + "/passkey",
		setup + "/passkey", setup + "/codes", setup + "/mail", pathKeys + "/passkey", pathKeys + "/remove",
		pathKeys + "/codes", pathKeys + "/address",
	} {
		routes = append(routes, route{http.MethodGet, formPath, classSignIn, ser.redirectToParent, nil})
	}
	return routes
}
