package limit

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Limiter bounds how many requests this node lets in. SCIM requests of one organization have a rate, and bursts of up to
// burstTime times that rate after a pause: organizations do not share anything, so that one that asks without end slows only
// itself. What unknown people may do at the sign-in pages is bounded by throttles.
//
// A refusal is not answered at once but after a second. A polite client loses nothing, since it would have waited as long; a
// client that repeats what was refused without waiting would otherwise keep the processors busy with refusals, and slow its
// neighbours more than without a limit (make bench, "neighbour").
type Limiter struct {
	*buckets
	pause     time.Duration // before a refusal is answered
	delayed   atomic.Int64  // refusals that wait for it
	limited   prometheus.Counter
	throttled *prometheus.CounterVec
}

const (
	burstTime  = 2 * time.Second
	pauseTime  = time.Second
	maxDelayed = 10_000 // refusals; further ones are answered at once
)

// New makes a limiter and registers its metrics.
func New(now func() time.Time, reg prometheus.Registerer) *Limiter {
	l := &Limiter{
		buckets: newBuckets(now), pause: pauseTime,
		limited: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_scim_limited_total",
			Help: "SCIM requests answered with 429 because their organization asked too often.",
		}),
		throttled: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_signin_limited_total",
			Help: "Requests answered with 429 because too many came from one address, or made by one organization, by what they wanted.",
		}, []string{"what"}),
	}
	reg.MustRegister(l.limited, l.throttled)
	return l
}

// Admit lets one request of an organization in, or says after a pause how long it has to wait. rate is in requests per second; 0 is
// unlimited. A nil limiter lets everybody in.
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

// delayRejection waits before a refusal, for as long as the client does.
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
