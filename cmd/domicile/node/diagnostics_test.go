package node

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestMailProbeCache_probesOncePerLifetime(t *testing.T) {
	for problem, lifetime := range map[string]time.Duration{"": mailSuccessLifetime, "535 wrong password": mailFailureLifetime} {
		var cache mailProbeCache
		var probes atomic.Int32
		start := time.Now()
		for _, step := range []struct {
			after time.Duration
			want  int32
		}{{0, 1}, {lifetime - time.Millisecond, 1}, {lifetime, 2}} {
			var requests sync.WaitGroup
			for range 10 {
				requests.Go(func() {
					got := cache.get(func() time.Time { return start.Add(step.after) }, func() string { probes.Add(1); return problem })
					if got != problem {
						t.Errorf("got %q, want %q", got, problem)
					}
				})
			}
			requests.Wait()
			if got := probes.Load(); got != step.want {
				t.Errorf("%q after %v: got %d probes, want %d", problem, step.after, got, step.want)
			}
		}
	}
}
