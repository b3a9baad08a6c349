package google

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"syscall"
	"testing"
	"time"

	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

// The goals for a run without changes, with 10,000 users in 500 groups.
const (
	benchGroups = 500
	maxRequests = 700
	maxWrites   = 1
)

// BenchmarkGoogle measures runs without changes, and the first run that precedes them. Each user is in three groups.
func BenchmarkGoogle(b *testing.B) {
	for _, users := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("users=", users), func(b *testing.B) {
			g := newLargeWorkspace(b, users)
			planHeap := measurePeakHeap(func() { g.Sync() })
			start := cpuTime(b)
			wantCreated(b, g.Approve(), users)
			first := cpuTime(b) - start
			runHeap := measurePeakHeap(func() { g.Sync() })
			requests, writes := g.Customer.CountRequests(), g.LedgerSeq()
			start = cpuTime(b)
			for b.Loop() {
				if sync := g.Sync(); sync.Failure != "none" || len(sync.Applied) > 0 {
					b.Fatalf("the run was not one without changes: %+v", sync)
				}
			}
			b.ReportMetric((cpuTime(b)-start).Seconds()/float64(b.N), "cpu-s/op")
			requests, writes = g.Customer.CountRequests()-requests, g.LedgerSeq()-writes
			b.ReportMetric(float64(requests)/float64(b.N), "requests/op")
			b.ReportMetric(float64(writes)/float64(b.N), "writes/op")
			b.ReportMetric(first.Seconds(), "first-run-cpu-s")
			b.ReportMetric(planHeap/float64(users), "plan-B/user")
			b.ReportMetric(runHeap/float64(users), "run-B/user")
			if users == 10_000 && requests > maxRequests*b.N || int(writes) > maxWrites*b.N {
				b.Errorf("%d runs made %d requests and %d writes", b.N, requests, writes)
			}
		})
	}
}

// newLargeWorkspace returns a connected organization that has selected all groups, and has not run yet.
func newLargeWorkspace(b *testing.B, users int) *regiontest.GoogleEnv {
	g := regiontest.NewGoogleEnv(b)
	members := make([][]string, benchGroups)
	for i := range users {
		user := googletest.User{
			ID: fmt.Sprintf("1%020d", i), Email: address(fmt.Sprint("given.family", i)), GivenName: "Given", FamilyName: fmt.Sprint("Family", i),
		}
		g.Customer.PutUsers(user)
		for _, offset := range []int{0, 101, 303} {
			group := (i + offset) % benchGroups
			members[group] = append(members[group], user.ID)
		}
	}
	var ids []string
	for i := range members {
		name := fmt.Sprint("group", i)
		ids = append(ids, fmt.Sprintf("0%014d", i))
		g.Customer.PutGroup(googletest.Group{ID: ids[i], Name: name, Email: address(name), Members: members[i]})
	}
	g.Connect()
	g.Select(false, ids...)
	return g
}

func wantCreated(b *testing.B, sync api.GoogleSync, users int) {
	want := []api.GoogleChange{{Kind: "create_user", Count: users}, {Kind: "create_group", Count: benchGroups}, {Kind: "add_member", Count: 3 * users}}
	if fmt.Sprint(sync.Applied) != fmt.Sprint(want) {
		b.Fatalf("the first run made %v, want %v", sync.Applied, want)
	}
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// measurePeakHeap returns by how many bytes the live heap grows at most during run. Only a collection can tell, so they are frequent.
func measurePeakHeap(run func()) float64 {
	defer debug.SetGCPercent(debug.SetGCPercent(3))
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	readLive := func() uint64 {
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	runtime.GC()
	runtime.GC() // Pools are empty only after the second.
	before := readLive()
	done, result := make(chan struct{}), make(chan uint64)
	go func() {
		for peak := before; ; peak = max(peak, readLive()) {
			select {
			case <-done:
				result <- peak
				return
			case <-time.After(time.Millisecond):
			}
		}
	}()
	run()
	close(done)
	return float64(<-result - before)
}
