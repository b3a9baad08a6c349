package cli

import (
	"net/http"
	"testing"

	"domicile/cmd/domicile/node/services"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

func TestMoveStatus_reportsMoveWithinRegion(t *testing.T) {
	t.Parallel()
	one, _ := newShellWithOrganization(t)
	two := newShell(t, func(p *services.Parts) {
		p.Region.URL = "https://us2.example.com"
		p.Identity.Cluster = "cluster-2"
		p.Ledger = fsmtest.New(t, state.Identity{Region: p.Region.ID, Cluster: p.Identity.Cluster}, levels.Max)
	})
	two.run("role", "create", "--id", "billing", "--name", "Billing")
	move := []string{"org", "move", "acme", "--to-url", two.url, "--to-token-file", two.tokenFile}
	one.assertError(1, "Ask an owner to give consent", move...)
	id := one.consentToMove("us")
	one.run(move...)

	var status api.MoveStatus
	if two.runJSON(&status, "move", "get", "acme"); !status.WithinRegion {
		t.Errorf("the move is %+v", status)
	}
	one.assertResponse(http.StatusMisdirectedRequest, "but on another cluster", http.MethodGet, "/login/acme", "")
	one.assertResponse(http.StatusMisdirectedRequest, "has moved to another cluster in", http.MethodPost,
		"/scim/v2/"+id+"/Users", "")
}
