package fakeclock

import (
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

// Test calls synctest.Test. Under the race detector, the process uses one processor until the test ends.
//
// Go 1.26 gives all timers of a fake clock one context in the race detector. If two of them fire on different processors
// at once, they corrupt that context, and the process crashes. See https://go.dev/issue/78156.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if hasRaceDetector() {
		oneProcessor.hold()
		defer oneProcessor.release()
	}
	synctest.Test(t, test)
}

var hasRaceDetector = sync.OnceValue(func() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
})

var oneProcessor processorLimit

// processorLimit keeps GOMAXPROCS at 1 while it has holders. It counts them, because parallel tests end in any order.
type processorLimit struct {
	mu       sync.Mutex
	holders  int // guarded by mu
	previous int // GOMAXPROCS before the first holder; guarded by mu
}

func (l *processorLimit) hold() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.holders++; l.holders == 1 {
		l.previous = runtime.GOMAXPROCS(1)
	}
}

func (l *processorLimit) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.holders--; l.holders == 0 {
		runtime.GOMAXPROCS(l.previous)
	}
}
