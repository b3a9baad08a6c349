package stall

import (
	"context"
	"net"
	"sync/atomic"
	"time"
)

const (
	// drainTime is how long the accept queue, the socket buffers and a proxy's queue may take to empty after a stall.
	drainTime = time.Second
	// maxBackoff is the longest time for which TCP waits before it sends unacknowledged data again.
	maxBackoff = 2 * time.Minute
)

type connection struct {
	monitor *Monitor
	heardAt atomic.Int64 // the runningTime of the last request, or of the accept
}

type connectionKey struct{}

// ConnContext is for the field of that name in an http.Server.
func (m *Monitor) ConnContext(ctx context.Context, _ net.Conn) context.Context {
	c := &connection{monitor: m}
	now, _ := m.observe()
	c.heardAt.Store(int64(now))
	return context.WithValue(ctx, connectionKey{}, c)
}

// Arrival says when a request reached this node. The zero value is a request that never waited.
type Arrival struct {
	monitor     *Monitor
	at, heardAt runningTime
}

// Arrive notes the arrival of the request that ctx belongs to. A connection is multiplexed if its client can send a request before
// it has the previous response. The result is zero unless ctx descends from ConnContext.
func Arrive(ctx context.Context, isMultiplexed bool) Arrival {
	c, ok := ctx.Value(connectionKey{}).(*connection)
	if !ok {
		return Arrival{}
	}
	now, _ := c.monitor.observe()
	arrival := Arrival{monitor: c.monitor, at: now, heardAt: runningTime(c.heardAt.Load())}
	if !isMultiplexed {
		c.heardAt.Store(int64(now))
	}
	return arrival
}

// Wait describes the earliest stall through which a request may have waited.
type Wait struct {
	Since      Position      // what this node had applied when the stall began
	RetryAfter time.Duration // the time after which no new request is suspected of the same
}

// Waited reports whether the request may have waited through a stall, before its arrival or since. Nothing says when a request was
// sent. But once the queues have drained, it can be old only on a connection that has been silent since: a frozen machine
// acknowledges nothing, so the sender's TCP backs off for up to as long as the stall lasted.
func (a Arrival) Waited() (Wait, bool) {
	if a.monitor == nil {
		return Wait{}, false
	}
	now, stalls := a.monitor.observe()
	for _, s := range stalls {
		drained := s.at + drainTime
		if end := drained + min(s.length, maxBackoff); a.heardAt <= drained && a.at <= end {
			return Wait{Since: s.before, RetryAfter: max(end-now, 0)}, true
		}
	}
	return Wait{}, false
}
