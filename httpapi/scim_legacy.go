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

// legacySCIMPaths lets identity providers keep using the SCIM base path of the service that their organization was
// imported from. It rewrites such requests to the standard routes. Legacy paths are not registered as routes, so they
// cannot replace one.
type legacySCIMPaths struct {
	next   http.Handler
	engine *scim.Engine
}

const (
	standardSCIMPrefix = scimRoot + "v2/"
	idLength           = 36 // length of an organization ID
)

func (s legacySCIMPaths) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Almost all SCIM requests have a standard path and one of our tokens, and need no lookup.
	authorization, path := r.Header.Get("Authorization"), r.URL.Path
	isStandard := len(path) > len(standardSCIMPrefix)+idLength && strings.HasPrefix(path, standardSCIMPrefix) &&
		path[len(standardSCIMPrefix)+idLength] == '/'
	if authorization != "" && (!isStandard || !strings.HasPrefix(authorization, "Bearer dom_")) {
		if to, ok := s.standardPath(r, authorization); ok {
			r.URL.Path, r.URL.RawPath = to, ""
		}
	}
	s.next.ServeHTTP(w, r)
}

// standardPath returns the standard path for a request to a SCIM endpoint under a legacy base path. It returns false if
// the request should not be rewritten.
func (s legacySCIMPaths) standardPath(r *http.Request, authorization string) (string, bool) {
	path := cleanSlashes(r.URL.Path)
	if strings.HasPrefix(path, apps.PathVerify+"/") {
		// The rest is the path of a proxied request, which a 200 response would authorize.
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
		if org, ok := s.engine.OrganizationAt(r.Context(), base, authorization); ok {
			return standardSCIMPrefix + string(org) + rest, true
		}
		if org, ok := strings.CutPrefix(base, standardSCIMPrefix); ok && !strings.Contains(org, "/") {
			return "", false // already a standard path
		}
		unauthorizedPath = standardSCIMPrefix + "-" + rest
	}
	// Route a rejected token to the SCIM handler, which responds with 401 or 503. An identity provider would take a 404
	// to mean that the user was deleted.
	return unauthorizedPath, unauthorizedPath != ""
}

var scimEndpoints = []string{
	"Users", "Groups", "Bulk", "Me", ".search", "ServiceProviderConfig", "ServiceProviderConfigs", "ResourceTypes", "Schemas",
}
