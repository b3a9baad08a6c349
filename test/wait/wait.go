package wait

import (
	"testing"
	"time"
)

// Timeout is how long a test waits for a condition. It is shorter than the minute after which a node repeats its background
// jobs, so a job that should run at once cannot pass with its second run.
const Timeout = 45 * time.Second

// Until polls until a condition holds, and fails the test after Timeout. The pauses grow, because some conditions send requests.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(Timeout)
	for pause := time.Millisecond; !holds(); pause = min(2*pause, 25*time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out after %s waiting until %s", Timeout, what)
		}
		time.Sleep(pause)
	}
}
