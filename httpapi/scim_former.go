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

// legacySCIMPaths serves identity providers at the base path of the service that they had before an import: it leads their requests to the usual
// routes. Such a path is no route itself, so it takes the place of none.
type legacySCIMPaths struct {
	next   http.Handler
	engine *scim.Engine
}

const (
	standardSCIMPrefix = scimRoot + "v2/"
	idLength           = 36 // of an organization's id
)

func (f legacySCIMPaths) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Nearly every request of an identity provider is let through here without a look-up.
	authorization, path := r.Header.Get("Authorization"), r.URL.Path
	isStandard := len(path) > len(standardSCIMPrefix)+idLength && strings.HasPrefix(path, standardSCIMPrefix) && path[len(standardSCIMPrefix)+idLength] == '/'
	if authorization != "" && (!isStandard || !strings.HasPrefix(authorization, "Bearer dom_")) {
		if to, ok := f.standardPath(r, authorization); ok {
			r.URL.Path, r.URL.RawPath = to, ""
		}
	}
	f.next.ServeHTTP(w, r)
}

// standardPath returns where a request belongs that asks for a SCIM endpoint below another base.
func (f legacySCIMPaths) standardPath(r *http.Request, authorization string) (string, bool) {
	path := cleanSlashes(r.URL.Path)
	if strings.HasPrefix(path, apps.PathVerify+"/") { // The rest is the path of a proxy's request, and 200 would let that request in.
		return "", false
	}
	segments := strings.Split(path, "/")
	var unauthorizedPath string
	for i := max(1, len(segments)-2); i < len(segments); i++ { // the endpoint, and maybe an id behind it
		if !slices.ContainsFunc(scimEndpoints, func(endpoint string) bool { return strings.EqualFold(endpoint, segments[i]) }) {
			continue
		}
		base, rest := cmp.Or(strings.Join(segments[:i], "/"), "/"), "/"+strings.Join(segments[i:], "/")
		if directory.ValidateSCIMPath(base) != nil {
			continue
		}
		if org, ok := f.engine.OrganizationAt(r.Context(), base, authorization); ok {
			return standardSCIMPrefix + string(org) + rest, true
		}
		if org, ok := strings.CutPrefix(base, standardSCIMPrefix); ok && !strings.Contains(org, "/") {
			return "", false // the routes take it as it is
		}
		unauthorizedPath = standardSCIMPrefix + "-" + rest
	}
	// A token that is not accepted gets SCIM's 401, or its 503. To a provider 404 would mean that the user is gone.
	return unauthorizedPath, unauthorizedPath != ""
}

var scimEndpoints = []string{
	"Users", "Groups", "Bulk", "Me", ".search", "ServiceProviderConfig", "ServiceProviderConfigs", "ResourceTypes", "Schemas",
}
