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
)

// A reverse proxy appends the original request path to the forward-auth path. The combined path must not be routed to
// SCIM, or a SCIM token would pass the forward-auth check.
func TestLegacySCIMPaths_ignoreForwardAuthRequests(t *testing.T) {
	env := newAdminEnv(t)
	id := directory.OrganizationID(path.Base(env.createOrganization("acme")))
	token := strings.Repeat("a", 40)
	env.ledger.MustApply(id, &command.CreateToken{
		Tokens: []command.NewToken{{ID: "token", Hash: seal.HashToken(token), Name: "Entra"}},
	})
	env.ledger.MustApply(id, &command.PutSCIMPath{Path: apps.PathVerify + "/scim"})
	got := env.do(adminRequest{method: "GET", path: apps.PathVerify + "/scim/Users", token: "Bearer " + token})
	if got.status != http.StatusUnauthorized || got.header.Get(apps.HeaderStart) == "" {
		t.Errorf("status %d: %s", got.status, got.body)
	}
}
