package limit

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Limiter limits the rate of requests to this node. Each organization has its own rate limit for SCIM requests, so a
// busy organization slows down only itself. After an idle period, an organization may send a burst of up to rate ×
// burstTime requests. Unauthenticated requests, such as those to the sign-in pages, are limited by a Throttle.
//
// The Limiter waits one second before it rejects a SCIM request. A well-behaved client would have waited that long
// anyway. Without the delay, a client that retries immediately would keep the CPUs busy, which is worse for other
// organizations than having no limit at all (see the "neighbour" benchmark in 'make bench').
type Limiter struct {
	*buckets
	pause     time.Duration // delay before a request is rejected
	delayed   atomic.Int64  // number of requests that are currently waiting to be rejected
	limited   prometheus.Counter
	throttled *prometheus.CounterVec
}

const (
	burstTime  = 2 * time.Second
	pauseTime  = time.Second
	maxDelayed = 10_000 // maximum number of requests waiting to be rejected; any more are rejected immediately
)

// New returns a Limiter and registers its metrics with reg.
func New(now func() time.Time, reg prometheus.Registerer) *Limiter {
	l := &Limiter{
		buckets: newBuckets(now), pause: pauseTime,
		limited: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_scim_limited_total",
			Help: "Number of SCIM requests rejected with status 429 because the organization exceeded its rate limit.",
		}),
		throttled: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_signin_limited_total",
			Help: "Number of requests rejected with status 429 because of a rate limit per network, organization or application, by request type.",
		}, []string{"what"}),
	}
	reg.MustRegister(l.limited, l.throttled)
	return l
}

// Admit counts a request from an organization and returns 0 if the request is allowed. Otherwise it blocks briefly and
// returns how long the client must wait. The rate is in requests per second, and 0 means unlimited. A nil Limiter
// allows all requests.
func (l *Limiter) Admit(ctx context.Context, organization string, rate int) (wait time.Duration) {
	if l == nil || rate <= 0 {
		return 0
	}
	if wait = l.take(organization, time.Second/time.Duration(rate), burstTime); wait <= 0 {
		return 0
	}
	l.limited.Inc()
	l.delayRejection(ctx)
	return wait
}

// delayRejection blocks for l.pause or until ctx is done. It returns immediately if too many rejections are already
// delayed.
func (l *Limiter) delayRejection(ctx context.Context) {
	defer l.delayed.Add(-1)
	if l.delayed.Add(1) > maxDelayed {
		return
	}
	timer := time.NewTimer(l.pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
