package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"domicile/internal/api"
)

// longRetryAfter exceeds regionTimeout, so that no test has to wait for that timeout.
const longRetryAfter = "45"

func writeUnavailable(w http.ResponseWriter, retryAfter, detail string) {
	w.Header().Set("Retry-After", retryAfter)
	w.WriteHeader(http.StatusServiceUnavailable)
	fmt.Fprintf(w, `{"status":503,"detail":%q}`, detail)
}

func TestBackupNow_failsSoonIfNodeHasNoRegion(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	for members, want := range map[string]string{`[]`: "has not joined a region", `[{"node":"us-1"}]`: "cannot reach"} {
		node := s.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == api.Do.ListMembers.Spec.Path {
				fmt.Fprintf(w, `{"members":%s}`, members)
			} else {
				writeUnavailable(w, longRetryAfter, "this node cannot reach the rest of its region")
			}
			return true
		})
		ctx, cancel := context.WithCancel(t.Context())
		if err := s.runAndWatch(ctx, node, "waiting:", cancel, "backup", "now"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with the members %s: got %v, want %q", members, err, want)
		}
		cancel()
	}
}

func TestBackupNow_waitsForElectionAndRunningBackup(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var hasLeader, isAsked atomic.Bool
	node := s.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case !hasLeader.Swap(true):
			writeUnavailable(w, "1", "this node cannot reach the rest of its region")
		case r.Method == http.MethodPost:
			isAsked.Store(true)
			writeUnavailable(w, longRetryAfter, "another backup is already in progress on this node")
		default:
			return false
		}
		return true
	})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := s.runAndWatch(ctx, node, "waiting", func() {
		if isAsked.Load() {
			cancel()
		}
	}, "backup", "now")
	if ctx.Err() == nil {
		t.Errorf("the command gave up: %v", err)
	}
}
