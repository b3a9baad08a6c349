package admin_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"domicile/admin"
	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// describedCluster is a cluster whose nodes respond to Describe with fixed pages. A node without a page is down.
type describedCluster struct {
	*admintest.FakeCluster
	pages map[string][]byte
}

func (c describedCluster) Describe(_ context.Context, m directory.Member, from int) ([]byte, error) {
	if page, ok := c.pages[m.Node]; ok && from == admin.DiagnosticsPage {
		return page, nil
	}
	return nil, errors.New("no response")
}

func TestDiagnostics_comparesTokensAndNamesSilentNodes(t *testing.T) {
	page := func(token byte) []byte {
		data, err := json.Marshal(admin.Description{Diagnostics: new(api.NodeDiagnostics), OperatorTokenHash: [32]byte{token}})
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	deps := apitest.NewDeps(t, apitest.New(t))
	deps.Operator = describedCluster{
		admintest.NewFakeCluster("self", "same", "different", "none", "garbled", "down"),
		map[string][]byte{
			"self": page(1), "same": page(1), "different": page(2), "none": page(0),
			"garbled": []byte(`{"diagnostics":{"level":"x"}}`),
		},
	}
	service, err := admin.New(deps)
	if err != nil {
		t.Fatal(err)
	}
	got := apitest.Run(t, service, api.Do.GetDiagnostics, apitest.AsOperator())
	var tokens []string
	for _, node := range got.Nodes {
		tokens = append(tokens, node.Node+":"+node.OperatorToken)
	}
	if want := []string{"self:same", "same:same", "different:different", "none:none"}; !slices.Equal(tokens, want) {
		t.Errorf("got the tokens %v, want %v", tokens, want)
	}
	if want := []string{"garbled", "down"}; !slices.Equal(got.Silent, want) {
		t.Errorf("got the silent nodes %v, want %v", got.Silent, want)
	}
}
