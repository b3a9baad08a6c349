package httpapi

import (
	"net/http/httptest"
	"strings"
	"testing"

	"domicile/console/phone"
	"domicile/oidc/apps"
	"domicile/oidc/local"
	"domicile/scim/oauth"
)

// No base path of an import takes a request from one of the service's own routes, whatever their parameters are.
func TestFormerPaths_shadowNoRoute(t *testing.T) {
	all := &server{Deps: Deps{Phone: new(phone.Service), Apps: new(apps.Service), Local: new(local.Service), OAuth: new(oauth.Service)}}
	for _, r := range all.routes() {
		if r.class.protocol == protocolSCIM {
			continue
		}
		segments := strings.Split(r.path, "/")
		for i, segment := range segments {
			if strings.HasPrefix(segment, ":") {
				segments[i] = "Users"
			}
		}
		// It has no engine: to ask for an organization is a panic.
		if to, ok := (formerPaths{}).usualPath(httptest.NewRequest(r.method, strings.Join(segments, "/"), nil), "Bearer old"); ok {
			t.Errorf("%s leads to %s", r.path, to)
		}
	}
}
