package fakeclock

import (
	"runtime"
	"sync"
	"testing"
	"time"
)

// With synctest.Test in place of Test, the race detector usually crashes here.
func TestFakeClock_firesTimersFromManyGoroutinesAtOnce(t *testing.T) {
	Test(t, func(t *testing.T) {
		start := time.Now()
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				for range 200_000 {
					if fired := <-time.After(0); !fired.Equal(start) {
						t.Errorf("a timer fired at %s, want %s", fired, start)
						return
					}
				}
			})
		}
		wg.Wait()
	})
}

func TestProcessorLimit_endsWithItsLastHolder(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(3))
	var limit processorLimit
	limit.hold()
	limit.hold()
	limit.release()
	if got := runtime.GOMAXPROCS(0); got != 1 {
		t.Errorf("GOMAXPROCS with one holder left = %d, want 1", got)
	}
	limit.release()
	if got := runtime.GOMAXPROCS(0); got != 3 {
		t.Errorf("GOMAXPROCS without holders = %d, want 3", got)
	}
}
