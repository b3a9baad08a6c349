package httpapi_test

import (
	"net/http"
	"path"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
	"domicile/test/product/regiontest"
)

// A reverse proxy appends the original request path to the forward-auth path. The combined path must not be routed to
// SCIM, or a SCIM token would pass the forward-auth check.
func TestLegacySCIMPaths_ignoreForwardAuthRequests(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	id := directory.OrganizationID(path.Base(env.CreateOrganization("acme")))
	token := strings.Repeat("a", 40)
	env.Ledger.MustApply(id, &command.CreateToken{
		Tokens: []command.NewToken{{ID: "token", Hash: seal.HashToken(token), Name: "Entra"}},
	})
	env.Ledger.MustApply(id, &command.PutSCIMPath{Path: apps.PathVerify + "/scim"})
	got := env.Do(regiontest.AdminRequest{Method: "GET", Path: apps.PathVerify + "/scim/Users", Token: "Bearer " + token})
	if got.Status != http.StatusUnauthorized || got.Header.Get(apps.HeaderStart) == "" {
		t.Errorf("status %d: %s", got.Status, got.Body)
	}
}
