package httpapi

import (
	"slices"
	"strings"
	"testing"

	"domicile/admin/phone"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/local"
	"domicile/scim/oauth"
)

// A legacy SCIM base path must never cause one of the service's own routes to be treated as a SCIM endpoint.
func TestLegacySCIMPaths_doNotShadowRoutes(t *testing.T) {
	srv := &server{
		Deps: Deps{Phone: new(phone.Service), Apps: new(apps.Service), Local: new(local.Service), OAuth: new(oauth.Service)},
	}
	for _, r := range srv.routes() {
		if r.class.protocol == protocolSCIM {
			continue
		}
		segments := strings.Split(r.path, "/")
		for i := 2; i < len(segments); i++ {
			endpoint := strings.HasPrefix(segments[i], ":") ||
				slices.ContainsFunc(scimEndpoints, func(e string) bool { return strings.EqualFold(e, segments[i]) })
			if base := strings.Join(segments[:i], "/"); endpoint && directory.ValidateSCIMPath(base) == nil {
				t.Errorf("%s may be taken for SCIM below %s: add its first segment to ownRoots in package directory",
					r.path, base)
			}
		}
	}
}
