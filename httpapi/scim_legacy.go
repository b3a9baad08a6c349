package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/scim"
)

// legacySCIMPathRewriter is a handler that rewrites legacy SCIM paths to standard paths. This lets an identity provider
// keep using the same base path after an organization is imported from another service. Legacy paths are not registered
// as routes, so they cannot override a real route.
type legacySCIMPathRewriter struct {
	next   http.Handler
	engine *scim.Engine
}

const (
	standardSCIMPrefix = scimRoot + "v2/"
	idLength           = 36 // length of an organization ID
)

func (s legacySCIMPathRewriter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Fast path: almost all SCIM requests use a standard path and a token that we issued, so they need no lookup.
	authorization, path := r.Header.Get("Authorization"), r.URL.Path
	isStandard := len(path) > len(standardSCIMPrefix)+idLength && strings.HasPrefix(path, standardSCIMPrefix) &&
		path[len(standardSCIMPrefix)+idLength] == '/'
	if authorization != "" && (!isStandard || !strings.HasPrefix(authorization, "Bearer dom_")) {
		if to, ok := s.toStandardPath(r, authorization); ok {
			r.URL.Path, r.URL.RawPath = to, ""
		}
	}
	s.next.ServeHTTP(w, r)
}

// toStandardPath converts a legacy SCIM request path to the standard path. It returns false if the request should not be
// rewritten.
func (s legacySCIMPathRewriter) toStandardPath(r *http.Request, authorization string) (string, bool) {
	path := removeExtraSlashes(r.URL.Path)
	if strings.HasPrefix(path, apps.PathVerify+"/") {
		// This is a forward-auth request with the original path appended. If the SCIM handler responded with 200, the
		// proxy would wrongly allow the original request.
		return "", false
	}
	segments := strings.Split(path, "/")
	var unauthorizedPath string
	for i := max(1, len(segments)-2); i < len(segments); i++ { // the path ends with the endpoint and an optional ID
		if !slices.ContainsFunc(scimEndpoints, func(endpoint string) bool { return strings.EqualFold(endpoint, segments[i]) }) {
			continue
		}
		base := cmp.Or(strings.Join(segments[:i], "/"), "/")
		rest := "/" + strings.Join(segments[i:], "/")
		if directory.ValidateSCIMPath(base) != nil {
			continue
		}
		if org, ok := s.engine.FindOrganizationByLegacyPath(r.Context(), base, authorization); ok {
			return standardSCIMPrefix + string(org) + rest, true
		}
		if org, ok := strings.CutPrefix(base, standardSCIMPrefix); ok && !strings.Contains(org, "/") {
			return "", false // already a standard path
		}
		unauthorizedPath = standardSCIMPrefix + "-" + rest
	}
	// Even if the token was rejected, route the request to the SCIM handler, which responds with 401 or 503. A 404
	// would make the identity provider think that the user was deleted.
	return unauthorizedPath, unauthorizedPath != ""
}

var scimEndpoints = []string{
	"Users", "Groups", "Bulk", "Me", ".search", "ServiceProviderConfig", "ServiceProviderConfigs", "ResourceTypes", "Schemas",
}
