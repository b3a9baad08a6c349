package peer

import (
	"maps"
	"sync"
	"time"
)

const (
	throttleInterval = time.Minute
	maxThrottled     = 256 // maximum number of distinct warnings per interval
)

// logThrottle limits each distinct warning to once a minute. Peers retry several times a second and would otherwise flood
// the log.
type logThrottle struct {
	mu     sync.Mutex
	logged map[string]time.Time // guarded by mu
}

// allow reports whether the warning with this key should be logged now.
func (t *logThrottle) allow(key string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.logged, func(_ string, at time.Time) bool { return time.Since(at) >= throttleInterval })
	if _, recent := t.logged[key]; recent || len(t.logged) >= maxThrottled {
		return false
	}
	if t.logged == nil {
		t.logged = make(map[string]time.Time)
	}
	t.logged[key] = time.Now()
	return true
}
