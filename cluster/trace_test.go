package cluster_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/internal/telemetry"
)

// A forwarded write produces a single trace, from the node that received it to the leader's log.
func TestTrace_propagatesToLeader(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		dir := t.TempDir()
		tracings := map[int]*telemetry.Tracing{}
		path := func(node int) string { return filepath.Join(dir, fmt.Sprint(node)) }
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(node int, config *cluster.Config) {
			tracing, err := telemetry.NewTracing(context.Background(), telemetry.TraceConfig{Sample: 1, File: path(node)})
			if err != nil {
				t.Fatalf("tracing: %v", err)
			}
			tracings[node] = tracing
			config.Tracer = tracing.Tracer("cluster")
		}})
		c.WaitReady()
		leader, follower := c.WaitForLeader(), c.Followers()[0]
		propose(t, c.Node(follower), clustertest.CreateOrganizationCommand(1))
		for node, tracing := range tracings {
			if err := tracing.Shutdown(context.Background()); err != nil {
				t.Fatalf("flush node %d: %v", node, err)
			}
		}
		received := readTraceIDs(t, path(follower), "cluster.propose")
		if len(received) != 1 {
			t.Fatalf("the receiving node has %d traces", len(received))
		}
		if leaderTraces := readTraceIDs(t, path(leader), "cluster.commit"); !slices.Contains(leaderTraces, received[0]) {
			// The leader also has traces for its own commands, so only one trace has to match.
			t.Errorf("the leader's spans belong to traces %v, want one with trace %s", leaderTraces, received[0])
		}
	})
}

// readTraceIDs returns the trace IDs of all spans with the given name in the file at path.
func readTraceIDs(t *testing.T, path, name string) []string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("read spans: %v", err)
	}
	var found []string
	for line := range bytes.Lines(content) {
		var span struct {
			Name  string `json:"name"`
			Trace string `json:"trace_id"`
		}
		if err := json.Unmarshal(line, &span); err != nil {
			t.Fatalf("span: %v", err)
		}
		if span.Name == name {
			found = append(found, span.Trace)
		}
	}
	return found
}
