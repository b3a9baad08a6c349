package e2e

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/test/region"
	"domicile/test/wait"
)

// shiftAllClocks returns once every node has seen the others' new clocks.
func shiftAllClocks(t *testing.T, r *region.Region, ahead time.Duration) {
	t.Helper()
	for _, node := range r.Nodes {
		mustSucceed(t, node.ShiftClock(ahead))
	}
	wait.Until(t, "the nodes agree on the time", func() bool {
		var report api.Diagnostics
		if r.CallAdmin(t.Context(), r.Nodes[0], http.MethodGet, "/diagnostics", nil, &report) != nil {
			return false
		}
		agreeing := 0
		for _, node := range report.Nodes {
			if time.Duration(node.ClockError*int64(time.Millisecond)).Abs() < cluster.ClockTolerance {
				agreeing++
			}
		}
		return agreeing == len(r.Nodes)
	})
	mustSucceed(t, r.AwaitReady(t.Context()))
}

func TestTimeRepair_letsUsersSignInAgain(t *testing.T) {
	t.Parallel()
	shiftable, err := region.BuildWithClockShift(t.Context(), t.TempDir())
	mustSucceed(t, err)
	r := startRegion(t, func(o *region.Options) { o.Binary = shiftable })
	ada := newIdPUser("ada", "Ada Byron")
	f := newFixture(t, r, ada)
	id := f.provisionUser(t, r.Nodes[0], ada)
	deleted := f.provisionUser(t, r.Nodes[0], newIdPUser("bob", "Bob Lee"))
	users := "/organizations/" + f.org.ID + "/deleted-users"
	mustSucceed(t, f.org.SCIMClient(r.Nodes[0]).Do(t.Context(), http.MethodDelete, "/Users/"+deleted, nil, nil))

	assertSignInsWork := func() {
		t.Helper()
		for _, node := range r.Nodes {
			if _, resp := f.signIn(t, r.Nodes[0], node, ada); resp.StatusCode != http.StatusOK {
				t.Errorf("the sign-in at %s ended with status %d", node.Name, resp.StatusCode)
			}
			mustSucceed(t, runCLI(t, r, node, "console"))
		}
		awaitDigest(t, r)
	}
	for _, ahead := range []time.Duration{20 * time.Minute, 400 * 24 * time.Hour} {
		wait.Until(t, "the node has compared the clocks, and finds nothing to repair", func() bool {
			err := runCLI(t, r, r.Nodes[0], "time", "repair")
			if err == nil {
				t.Fatal("a correct time was repaired")
			}
			return strings.Contains(err.Error(), "is not ahead")
		})
		shiftAllClocks(t, r, ahead)
		f.setUserActive(t, r.Nodes[0], id, false)
		f.setUserActive(t, r.Nodes[0], id, true)
		shiftAllClocks(t, r, 0)
		if _, resp := f.signIn(t, r.Nodes[0], r.Nodes[0], ada); resp.StatusCode == http.StatusOK {
			t.Fatalf("a sign-in works although the region is %s ahead", ahead)
		}
		if err := runCLI(t, r, r.Nodes[0], "doctor"); err == nil || !strings.Contains(err.Error(), "domicile time repair") {
			t.Errorf("doctor ended with %v", err)
		}
		followers, err := r.FindFollowers(t.Context())
		mustSucceed(t, err)
		mustSucceed(t, runCLI(t, r, followers[0], "time", "repair"))
		assertSignInsWork()
	}
	var list any
	mustSucceed(t, r.CallAdmin(t.Context(), r.Nodes[0], http.MethodGet, users, nil, &list))
	if !strings.Contains(fmt.Sprint(list), deleted) {
		t.Errorf("the jump erased the deleted user: %v", list)
	}

	mustSucceed(t, r.Stop())
	mustSucceed(t, r.StartNodes(t.Context(), r.Nodes...))
	mustSucceed(t, r.AwaitReady(t.Context()))
	assertSignInsWork()
}

func TestTimeJump_keepsBackupsForADay(t *testing.T) {
	t.Parallel()
	shiftable, err := region.BuildWithClockShift(t.Context(), t.TempDir())
	mustSucceed(t, err)
	dir := t.TempDir()
	r := startRegion(t, func(o *region.Options) {
		o.Binary, o.Size, o.Configure = shiftable, 1, func(_ int, c *config.Config) { c.Backup.To = dir }
	})
	backups := func() []string {
		found, err := filepath.Glob(filepath.Join(dir, "us-*.backup"))
		mustSucceed(t, err)
		return found
	}
	restartAhead := func(ahead time.Duration) { // A new leader runs the backup job at once.
		mustSucceed(t, r.Stop())
		mustSucceed(t, r.Nodes[0].ShiftClock(ahead))
		mustSucceed(t, r.StartNodes(t.Context(), r.Nodes...))
	}
	wait.Until(t, "there is a backup", func() bool { return len(backups()) == 1 })
	first := backups()[0]

	const jump = 400 * 24 * time.Hour
	for i, ahead := range []time.Duration{jump, jump + 12*time.Hour} {
		restartAhead(ahead)
		wait.Until(t, "there is one more backup, and none was deleted", func() bool { return len(backups()) == i+2 })
	}
	wait.Until(t, "doctor reports the jump", func() bool {
		err := runCLI(t, r, r.Nodes[0], "doctor")
		return err != nil && strings.Contains(err.Error(), "jumped by more than a week")
	})
	restartAhead(jump + 25*time.Hour)
	wait.Until(t, "the expired backup is deleted", func() bool { return !slices.Contains(backups(), first) })
}
