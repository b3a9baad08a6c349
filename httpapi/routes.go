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
	name     string         // metric label
	protocol *errorProtocol // format of error responses
	maxBody  int64          // maximum size of the request body, in bytes
	timeout  time.Duration  // timeout for the whole request; 0 means no timeout
}

// Route classes. Their timeouts are longer than 5 seconds, because a write may wait that long for a leader.
var (
	classSCIM = &routeClass{name: "scim", protocol: protocolSCIM, maxBody: 1 << 20, timeout: 20 * time.Second}
	// SCIM reads have no request timeout, which avoids the cost of a timer. A read blocks only while it waits for the
	// leader to confirm the view, and that wait has its own timeout.
	classSCIMRead = &routeClass{name: "scim", protocol: protocolSCIM, maxBody: 1 << 20}
	classAdmin    = &routeClass{name: "admin", protocol: protocolProblem, maxBody: 64 << 10, timeout: 20 * time.Second}
	// classAdminLarge is for requests that contain thousands of IDs or a whole document.
	classAdminLarge = &routeClass{name: "admin", protocol: protocolProblem, maxBody: 1 << 20, timeout: 20 * time.Second}
	// classMappings fits the most group mappings that an organization can have, with the names that responses add to them.
	classMappings = &routeClass{name: "admin", protocol: protocolProblem, maxBody: 8 << 20, timeout: 20 * time.Second}
	// These two classes are for the operations that are marked as slow.
	classAdminSlow      = &routeClass{name: "admin", protocol: protocolProblem, maxBody: 64 << 10, timeout: api.SlowTimeout}
	classAdminSlowLarge = &routeClass{name: "admin", protocol: protocolProblem, maxBody: 1 << 20, timeout: api.SlowTimeout}

	classBackup  = &routeClass{name: "backup", protocol: protocolProblem, maxBody: 0}
	classArchive = &routeClass{name: "backup", protocol: protocolProblem, maxBody: 1 << 20}
	classEvents  = &routeClass{name: "events", protocol: protocolProblem, maxBody: 0}
	classAPI     = &routeClass{name: "api", protocol: protocolProblem, maxBody: 64 << 10, timeout: 10 * time.Second}
	classSignIn  = &routeClass{name: "signin", protocol: protocolPage, maxBody: 64 << 10, timeout: 30 * time.Second}
	classConsole = &routeClass{name: "console", protocol: protocolPage, maxBody: 0, timeout: 30 * time.Second}
	// The body limit is large because a console form may contain all of an organization's group mappings. The handler shortens the
	// timeout to that of classConsole, unless the form's operation is slow.
	classConsoleForm = &routeClass{name: "console", protocol: protocolPage, maxBody: 1 << 20, timeout: api.SlowTimeout}
	// no timeout, because a download may be slow
	classCSV    = &routeClass{name: "console", protocol: protocolPage, maxBody: 0}
	classStatic = &routeClass{name: "static", protocol: protocolPage, maxBody: 0, timeout: 10 * time.Second}
	classGuides = &routeClass{name: "static", protocol: protocolPage, maxBody: 0, timeout: 10 * time.Second}
	// for requests that match no route; the protocol depends on the path
	classUnmatched = &routeClass{name: "stranger", maxBody: 0, timeout: 10 * time.Second}
)

// routes returns the complete routing table.
func (srv *server) routes() []route {
	return slices.Concat(srv.scimRoutes(), srv.signInRoutes(), srv.samlRoutes(), srv.logoutRoutes(), srv.localSignInRoutes(),
		srv.accountRoutes(), srv.phoneRoutes(), srv.consoleRoutes(), srv.oauthRoutes(), srv.appRoutes(), srv.apiRoutes(), srv.guideRoutes())
}

// scimRoutes returns the SCIM endpoints (RFC 7644 §3.2).
func (srv *server) scimRoutes() []route {
	s := &scimAPI{server: srv, engine: srv.SCIM, large: newLargeBodySlots()}
	users, groups := scim.Users, scim.Groups
	s.canonical = []route{
		{http.MethodGet, pathSCIM, classSCIMRead, s.handlerWithoutBody(s.listAllResources), nil},
		{http.MethodPost, pathSCIM + "/.search", classSCIM, s.searchAllHandler(), nil},
		{http.MethodPost, pathSCIM + "/Bulk", classSCIM, s.bulkHandler(), nil},

		{http.MethodGet, pathSCIM + "/Users", classSCIMRead, s.listHandler(users), nil},
		{http.MethodPost, pathSCIM + "/Users", classSCIM, s.createHandler(users), nil},
		{http.MethodPost, pathSCIM + "/Users/.search", classSCIM, s.searchHandler(users), nil},
		{http.MethodGet, pathSCIM + "/Users/:id", classSCIMRead, s.getHandler(users), nil},
		{http.MethodPut, pathSCIM + "/Users/:id", classSCIM, s.replaceHandler(users), nil},
		{http.MethodPatch, pathSCIM + "/Users/:id", classSCIM, s.patchHandler(users), nil},
		{http.MethodDelete, pathSCIM + "/Users/:id", classSCIM, s.deleteHandler(users), nil},

		{http.MethodGet, pathSCIM + "/Groups", classSCIMRead, s.listHandler(groups), nil},
		{http.MethodPost, pathSCIM + "/Groups", classSCIMGroups, s.createHandler(groups), nil},
		{http.MethodPost, pathSCIM + "/Groups/.search", classSCIM, s.searchHandler(groups), nil},
		{http.MethodGet, pathSCIM + "/Groups/:id", classSCIMRead, s.getHandler(groups), nil},
		{http.MethodPut, pathSCIM + "/Groups/:id", classSCIMGroups, s.replaceHandler(groups), nil},
		{http.MethodPatch, pathSCIM + "/Groups/:id", classSCIMGroups, s.patchHandler(groups), nil},
		{http.MethodDelete, pathSCIM + "/Groups/:id", classSCIM, s.deleteHandler(groups), nil},

		{http.MethodGet, pathSCIM + "/Me", classSCIM, s.handlerWithoutBody(s.getMe), nil},
		{http.MethodPost, pathSCIM + "/Me", classSCIM, s.handlerWithoutBody(s.getMe), nil},
		{http.MethodPut, pathSCIM + "/Me", classSCIM, s.handlerWithoutBody(s.getMe), nil},
		{http.MethodPatch, pathSCIM + "/Me", classSCIM, s.handlerWithoutBody(s.getMe), nil},
		{http.MethodDelete, pathSCIM + "/Me", classSCIM, s.handlerWithoutBody(s.getMe), nil},

		{http.MethodGet, pathSCIM + "/ServiceProviderConfig", classSCIM, s.discoveryHandler(s.getServiceProviderConfig), nil},
		// SCIM 1.1 name of the endpoint
		{http.MethodGet, pathSCIM + "/ServiceProviderConfigs", classSCIM, s.discoveryHandler(s.getServiceProviderConfig), nil},
		{http.MethodGet, pathSCIM + "/ResourceTypes", classSCIM, s.discoveryHandler(s.listResourceTypes), nil},
		{http.MethodGet, pathSCIM + "/ResourceTypes/:id", classSCIM, s.discoveryHandler(s.getResourceType), nil},
		{http.MethodGet, pathSCIM + "/Schemas", classSCIM, s.discoveryHandler(s.listSchemas), nil},
		{http.MethodGet, pathSCIM + "/Schemas/:id", classSCIM, s.discoveryHandler(s.getSchema), nil},
	}
	// Catch-all routes handle unknown endpoints and paths that differ from an endpoint only in case. They also handle
	// OPTIONS, which no endpoint supports. If OPTIONS were left to the router, the Allow header would list the
	// catch-all route's methods instead of the endpoint's.
	all := s.canonical
	for _, method := range []string{
		http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions,
	} {
		all = append(all,
			route{method, pathSCIM + "/:endpoint", classSCIMGroups, s.serveCaseInsensitiveRoute, nil},
			route{method, pathSCIM + "/:endpoint/:id", classSCIMGroups, s.serveCaseInsensitiveRoute, nil})
	}
	return all
}

// signInRoutes returns the routes for browsers: sign-in, the user's own sessions, links and static assets.
func (srv *server) signInRoutes() []route {
	start := func(next handler) handler { return srv.withThrottle(limit.Start, srv.withMovedOrganizationCheck(next)) }
	begin := func(next handler) handler { return start(srv.requireLoginHost(next)) }
	throttle := func(next handler) handler { return srv.withThrottle(limit.Code, next) }
	finish := srv.withThrottle(limit.Callback, srv.finishSignIn)
	return []route{
		{http.MethodGet, "/", classSignIn, srv.getHome, nil},
		{http.MethodGet, pathLogin, classSignIn, begin(srv.getLoginPage), nil},
		{http.MethodPost, pathLogin, classSignIn, start(srv.startIdPInitiatedSignIn), nil},
		{http.MethodGet, pathStart, classSignIn, srv.redirectToParentPage, nil},
		{http.MethodPost, pathStart, classSignIn, start(srv.startSignIn), nil},
		{http.MethodGet, pathLogin + "/:slug", classSignIn, begin(srv.getOrganizationLoginPage), nil},
		{http.MethodGet, pathInitiate + ":connection", classSignIn, begin(srv.startIdPInitiatedSignIn), nil},
		{http.MethodPost, pathInitiate + ":connection", classSignIn, start(srv.startIdPInitiatedSignIn), nil},
		{http.MethodGet, pathBack + ":id", classSignIn, srv.followReturnURL, nil},
		{http.MethodGet, pathCallback, classSignIn, finish, nil},
		{http.MethodPost, pathCallback, classSignIn, finish, nil},
		{http.MethodGet, pathCallback + "/:connection", classSignIn, finish, nil},
		{http.MethodPost, pathCallback + "/:connection", classSignIn, finish, nil},
		{http.MethodGet, "/.well-known/client-keys.json", classSignIn, srv.getClientKeys, nil},
		{http.MethodGet, "/.well-known/client-certificate.pem", classSignIn, srv.getClientCertificate, nil},
		selfServiceRoute(api.Do.GetSession.Spec, srv.getSession),
		selfServiceRoute(api.Do.ListOwnSessions.Spec, srv.listOwnSessions),
		selfServiceRoute(api.Do.EndOtherSessions.Spec, srv.endOtherSessions),
		selfServiceRoute(api.Do.ListOwnAgents.Spec, srv.listOwnAgents),
		selfServiceRoute(api.Do.RevokeOwnAgent.Spec, srv.revokeOwnAgent),
		selfServiceRoute(api.Do.EndOwnSession.Spec, srv.endOwnSession),
		{http.MethodGet, admin.EnterPath + ":secret", classSignIn, throttle(srv.getLinkPage), nil},
		{http.MethodPost, admin.EnterPath + ":secret", classSignIn, throttle(srv.postLinkPage), nil},
		{http.MethodGet, ui.StaticRoot + ":file", classStatic, srv.getAsset, nil},
		{http.MethodGet, ui.BrandsRoot + ":organization/:file", classStatic, srv.getBrandAsset, nil},
	}
}

// localSignInRoutes returns the routes for users who sign in without an identity provider.
func (srv *server) localSignInRoutes() []route {
	if srv.Local == nil {
		return nil
	}
	throttle := func(next handler) handler { return srv.withThrottle(limit.Code, next) }
	setup := local.EnrollmentPath + ":token"
	undo := local.UndoAddressPath + ":token"
	routes := []route{
		{
			http.MethodPost, invitedSignIn.path + "/mail", classSignIn,
			throttle(srv.withMovedOrganizationCheck(srv.startEmailSignIn)), nil,
		},
		{http.MethodPost, breakGlassSignIn.path + "/recovery", classSignIn, throttle(srv.startRecoveryCodeSignIn), nil},
		{http.MethodGet, local.VouchedPath, classSignIn, srv.withThrottle(limit.Callback, srv.finishVouchedSignIn), nil},
		{http.MethodGet, pathChooseOrganization, classSignIn, srv.withThrottle(limit.Start, srv.getOrganizationChooser), nil},
		{http.MethodPost, pathChooseOrganization, classSignIn, throttle(srv.chooseOrganization), nil},

		{http.MethodGet, setup, classSignIn, throttle(srv.getEnrollmentPage), nil},
		{http.MethodPost, setup + "/passkey", classSignIn, throttle(srv.enrollPasskey), nil},
		{http.MethodPost, setup + "/codes", classSignIn, throttle(srv.enrollRecoveryCodes), nil},
		{http.MethodPost, setup + "/mail", classSignIn, throttle(srv.enrollWithEmailCode), nil},

		{http.MethodGet, pathKeys, classSignIn, srv.getPasskeysPage, nil},
		{http.MethodPost, pathKeys + "/passkey", classSignIn, srv.credentialFormHandler(srv.addPasskey), nil},
		{http.MethodPost, pathKeys + "/remove", classSignIn, srv.credentialFormHandler(srv.removePasskey), nil},
		{http.MethodPost, pathKeys + "/codes", classSignIn, srv.credentialFormHandler(srv.regenerateRecoveryCodes), nil},
		{http.MethodPost, pathKeys + "/address", classSignIn, throttle(srv.credentialFormHandler(srv.requestEmailChange)), nil},
		{http.MethodGet, pathAddress, classSignIn, srv.getEmailChangeForm, nil},
		{http.MethodPost, pathAddress, classSignIn, throttle(srv.credentialFormHandler(srv.confirmEmailChange)), nil},
		{http.MethodGet, undo, classSignIn, throttle(srv.getEmailChangeUndoPage), nil},
		{http.MethodPost, undo, classSignIn, throttle(srv.undoEmailChange), nil},
	}
	for _, p := range []*localSignInPage{invitedSignIn, breakGlassSignIn} {
		routes = append(routes,
			route{
				http.MethodGet, p.path, classSignIn,
				srv.withThrottle(limit.Start,
					srv.withMovedOrganizationCheck(srv.requireLoginHost(srv.localSignInHandler(p)))), nil,
			},
			route{http.MethodPost, p.path + "/passkey", classSignIn, throttle(srv.passkeySignInHandler(p)), nil},
			route{http.MethodGet, p.codePath(), classSignIn, srv.codePageHandler(p), nil},
			route{http.MethodPost, p.codePath(), classSignIn, throttle(srv.codeSignInHandler(p)), nil})
	}
	for _, formPath := range []string{
		invitedSignIn.path + "/mail", invitedSignIn.path + "/passkey",
		breakGlassSignIn.path + "/recovery", breakGlassSignIn.path + "/passkey",
		setup + "/passkey", setup + "/codes", setup + "/mail", pathKeys + "/passkey", pathKeys + "/remove",
		pathKeys + "/codes", pathKeys + "/address",
	} {
		routes = append(routes, route{http.MethodGet, formPath, classSignIn, srv.redirectToParentPage, nil})
	}
	return routes
}
