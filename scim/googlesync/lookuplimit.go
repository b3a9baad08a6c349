package googlesync

import (
	"maps"
	"sync"
	"time"

	"domicile/fsm/directory"
)

// rate allows a burst of events, and then one in each interval.
type rate struct {
	name     string
	burst    int
	interval time.Duration
}

// The limits on what sign-ins can cause on one node.
var (
	lookupsPerAccount      = rate{"account", 3, time.Minute}
	lookupsPerOrganization = rate{"organization", 20, 6 * time.Second}
	earlyRuns              = rate{"run", 2, 5 * time.Minute}
)

// maxLimitKeys bounds the memory of a limiter to about 2 MB.
const maxLimitKeys = 10_000

// limitKey is what a rate applies to.
type limitKey struct {
	rate
	org     directory.OrganizationID
	account string
}

// limiter enforces rates. The zero value is ready to use.
type limiter struct {
	mu        sync.Mutex
	recovered map[limitKey]time.Time // when each key has its whole burst again; guarded by mu
	swept     time.Time              // guarded by mu
}

// allow counts an event for all keys, or for none. One account's attempts therefore do not use up its colleagues' share.
func (l *limiter) allow(now time.Time, keys ...limitKey) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.recovered == nil {
		l.recovered = make(map[limitKey]time.Time)
	}
	if now.Sub(l.swept) >= time.Minute {
		maps.DeleteFunc(l.recovered, func(_ limitKey, at time.Time) bool { return !at.After(now) })
		l.swept = now
	}
	for _, key := range keys {
		at, isKnown := l.recovered[key]
		if !isKnown && len(l.recovered) >= maxLimitKeys {
			return false
		}
		if at.Sub(now) > time.Duration(key.burst-1)*key.interval {
			return false
		}
	}
	for _, key := range keys {
		from := l.recovered[key]
		if from.Before(now) {
			from = now
		}
		l.recovered[key] = from.Add(key.interval)
	}
	return true
}
