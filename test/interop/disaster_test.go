package interop

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/internal/pause"
	"domicile/test/region"
	"domicile/test/wait"
)

var trials = flag.Int("trials", len(disasters), "how often TestRestore_losesOnlySecondsAfterAllDisksAreLost destroys its region")

// A write that was acknowledged this long before the loss of all disks must be restored.
const (
	maxLoss             = 10 * time.Second
	maxDeactivationLoss = 2 * time.Second
)

// A disaster describes the last seconds of a region. Its durations count back from the moment at which all nodes are killed.
type disaster struct {
	name string
	// Each deactivation ships the log at once, so the regular shipping shows only after the deactivations have ended.
	lastDeactivation time.Duration
	leaderChange     time.Duration
	changeLeader     func(context.Context, *region.Region) error
}

var disasters = []disaster{
	{name: "deactivations until the end"},
	{name: "no recent deactivation", lastDeactivation: maxLoss + time.Second},
	{name: "a transfer and a last deactivation", lastDeactivation: maxDeactivationLoss, leaderChange: 3 * time.Second, changeLeader: transferLeader},
	{name: "the leader crashes first", leaderChange: 4 * time.Second, changeLeader: killLeader},
	{name: "a transfer at the end", lastDeactivation: maxDeactivationLoss, leaderChange: 500 * time.Millisecond, changeLeader: transferLeader},
}

func transferLeader(ctx context.Context, r *region.Region) error {
	return r.CallAdmin(ctx, r.Nodes[0], http.MethodPost, strings.TrimPrefix(api.Do.TransferLeader.Spec.Path, api.Base), nil, nil)
}

func killLeader(ctx context.Context, r *region.Region) error {
	leader, err := r.AwaitLeader(ctx)
	if err != nil {
		return err
	}
	return leader.Kill()
}

// Each trial continues with the region that the previous one has restored, so the bucket holds ever more histories.
func TestRestore_losesOnlySecondsAfterAllDisksAreLost(t *testing.T) {
	b, err := startBucket(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.stop()
	d := &disasterTest{t: t}
	began := time.Now()
	d.region = region.New(t, region.Options{Binary: os.Getenv("DOMICILE_BINARY"), Configure: b.applyBackupConfig})
	d.organization, err = d.region.NewOrganization(t.Context(), d.region.Nodes[0], "acme", "")
	d.check(err)
	for trial := range *trials {
		d.awaitBackupAfter(began)
		kind := disasters[trial%len(disasters)]
		d.trial = fmt.Sprintf("trial %d, %s", trial+1, kind.name)
		earlier := len(d.writes)
		killed := d.destroyUnderLoad(kind)
		d.checkEnoughLoad(d.writes[earlier:], killed)
		began = time.Now()
		d.restore(d.region.Nodes[trial%len(d.region.Nodes)])
		d.checkLoss(killed)
		d.check(d.region.EndQuietMode(t.Context()))
	}
}

// An acknowledgedWrite is the creation or the deactivation of a user.
type acknowledgedWrite struct {
	user           string
	isDeactivation bool
	at             time.Time
}

func (w acknowledgedWrite) maxLoss() time.Duration {
	if w.isDeactivation {
		return maxDeactivationLoss
	}
	return maxLoss
}

type disasterTest struct {
	t            *testing.T
	trial        string
	region       *region.Region
	organization region.Organization

	mu     sync.Mutex
	writes []acknowledgedWrite // those of this trial, and those that earlier trials have restored
}

func (d *disasterTest) check(errs ...error) {
	d.t.Helper()
	if err := errors.Join(errs...); err != nil {
		d.t.Fatalf("%s: %v", d.trial, err)
	}
}

func (d *disasterTest) awaitBackupAfter(since time.Time) {
	d.t.Helper()
	wait.Until(d.t, "the region has taken its first backup", func() bool {
		var last api.LastBackup
		err := d.region.CallAdmin(d.t.Context(), d.region.Nodes[0], http.MethodGet, "/backup/last", nil, &last)
		return err == nil && last.At != nil && last.At.After(since)
	})
}

// destroyUnderLoad writes through every node until it kills them all, and returns the time of the kill.
func (d *disasterTest) destroyUnderLoad(kind disaster) time.Time {
	// The random part moves the kill across the interval at which the log is shipped.
	end := time.Now().Add(maxLoss + 3*time.Second + rand.N(5*time.Second))
	ctx, stop := context.WithCancel(d.t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for _, node := range d.region.Nodes {
		clients.Go(func() { d.provision(ctx, d.organization.SCIMClient(node), end.Add(-kind.lastDeactivation)) })
	}
	if kind.changeLeader != nil {
		time.Sleep(time.Until(end.Add(-kind.leaderChange)))
		d.check(kind.changeLeader(ctx, d.region))
	}
	time.Sleep(time.Until(end))
	killed := time.Now()
	d.check(d.region.Destroy())
	return killed
}

// provision creates up to 40 users a second, and deactivates every tenth until the given time. A request that fails
// may or may not have been applied, so it is not recorded.
func (d *disasterTest) provision(ctx context.Context, scim region.API, lastDeactivation time.Time) {
	record := func(user string, isDeactivation bool) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.writes = append(d.writes, acknowledgedWrite{user, isDeactivation, time.Now()})
	}
	for n := 0; pause.For(ctx, 25*time.Millisecond) == nil; n++ {
		user, err := scim.CreateUser(ctx, fmt.Sprintf("%x@acme.example", rand.Uint64()))
		if err != nil {
			continue
		}
		record(user, false)
		if n%10 == 0 && time.Now().Before(lastDeactivation) && scim.DeactivateUser(ctx, user) == nil {
			record(user, true)
		}
	}
}

// checkEnoughLoad fails a trial that would pass even if all of its creates, or all of its deactivations, were lost.
func (d *disasterTest) checkEnoughLoad(writes []acknowledgedWrite, killed time.Time) {
	protected := make(map[bool]int)
	for _, w := range writes {
		if killed.Sub(w.at) > w.maxLoss() {
			protected[w.isDeactivation]++
		}
	}
	if protected[false] == 0 || protected[true] == 0 {
		d.t.Errorf("%s: only %d creates and %d deactivations are old enough to be checked", d.trial, protected[false], protected[true])
	}
}

func (d *disasterTest) restore(node *region.Node) {
	ctx := d.t.Context()
	out, err := exec.CommandContext(ctx, d.region.Binary, "restore", "--config", node.ConfigFile(), "--from", "latest").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "last change") {
		d.t.Fatalf("%s: the restore failed, or does not say which time it reached: %v\n%s", d.trial, err, out)
	}
	d.check(d.region.StartNodes(ctx, d.region.Nodes...))
	d.check(d.region.AwaitVoters(ctx))
}

// checkLoss compares the restored region with the acknowledged writes, and forgets those that were lost.
func (d *disasterTest) checkLoss(killed time.Time) {
	users, err := d.organization.SCIMClient(d.region.Nodes[0]).ListUsers(d.t.Context())
	d.check(err)
	var restored []acknowledgedWrite
	var oldest, oldestDeactivation time.Duration // the ages of lost writes at the time of the kill
	for _, w := range d.writes {
		if isActive, exists := users[w.user]; exists && !(w.isDeactivation && isActive) {
			restored = append(restored, w)
			continue
		}
		if oldest = max(oldest, killed.Sub(w.at)); w.isDeactivation {
			oldestDeactivation = max(oldestDeactivation, killed.Sub(w.at))
		}
	}
	report := d.t.Logf
	if oldest > maxLoss || oldestDeactivation > maxDeactivationLoss {
		report = d.t.Errorf
	}
	report("%s: %d writes restored, %d lost; lost %.2f s of writes (limit %s) and %.2f s of deactivations (limit %s)", d.trial,
		len(restored), len(d.writes)-len(restored), oldest.Seconds(), maxLoss, oldestDeactivation.Seconds(), maxDeactivationLoss)
	d.writes = restored
}
