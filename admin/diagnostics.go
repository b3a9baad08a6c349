package admin

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"domicile/admin/connection"
	"domicile/cluster/backup"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// DiagnosticsPage is the page of Operator.Describe that holds a node's Description. The lower pages belong to the
// residency report.
const DiagnosticsPage = 1 << 30

// Description is what a node tells the node that collects the diagnostics.
type Description struct {
	Diagnostics *api.NodeDiagnostics `json:"diagnostics"`
	// OperatorTokenHash is zero if the node accepts no token. It stays among the nodes, because a short token could be
	// guessed from it.
	OperatorTokenHash [32]byte `json:"operator_token_hash"`
}

// diagnosticsTimeout is long enough for a node to report that its backup location or mail server does not respond.
const diagnosticsTimeout = backup.QuickTimeout + 2*time.Second

// getDiagnostics collects the diagnostics of all nodes. It works even if there is no leader.
func (s *Service) getDiagnostics(ctx context.Context, _ api.Call, _ api.None) (api.Diagnostics, error) {
	out := api.Diagnostics{Region: s.deps.Identity.Region, Cluster: s.deps.Identity.Cluster, Nodes: []api.NodeDiagnostics{}}
	if view, err := s.deps.Viewer.View(ctx, state.Local()); err == nil {
		out.Founded = view.BootstrappedAt().UTCOrNil()
		out.SecretKeys = slices.Compact(view.SecretKeyIDs())
		out.LegacyKeys = connection.CountLegacyKeys(view.AllConnections())
	}
	members := s.deps.Operator.FetchMemberStatus(ctx)
	ctx, cancel := context.WithTimeout(ctx, diagnosticsTimeout)
	defer cancel()
	descriptions := make([]Description, len(members))
	var ownToken [32]byte
	var calls sync.WaitGroup
	for i, member := range members {
		calls.Go(func() {
			var d Description
			if data, err := s.deps.Operator.Describe(ctx, member, DiagnosticsPage); err == nil && json.Unmarshal(data, &d) == nil {
				descriptions[i] = d
			}
			if member.Self {
				ownToken = d.OperatorTokenHash
			}
		})
	}
	calls.Wait()
	for i, d := range descriptions {
		if d.Diagnostics == nil {
			out.Silent = append(out.Silent, members[i].Node)
			continue
		}
		d.Diagnostics.Node, d.Diagnostics.OperatorToken = members[i].Node, compareOperatorTokens(d.OperatorTokenHash, ownToken)
		out.Nodes = append(out.Nodes, *d.Diagnostics)
	}
	out.At = s.deps.Now().UTC()
	return out, nil
}

func compareOperatorTokens(hash, own [32]byte) string {
	switch hash {
	case [32]byte{}:
		return api.OperatorTokenNone
	case own:
		return api.OperatorTokenSame
	}
	return api.OperatorTokenDifferent
}
