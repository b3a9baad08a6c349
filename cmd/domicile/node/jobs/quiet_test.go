package jobs

import (
	"context"
	"sync/atomic"
	"testing"
)

// A job that sends data out of the region is skipped in quiet mode, and runs once quiet mode ends.
func TestSkipIfQuiet(t *testing.T) {
	var quiet atomic.Bool
	quiet.Store(true)
	runs := 0
	deps := Deps{Quiet: quiet.Load}
	run := deps.skipIfQuiet(func(context.Context) error {
		runs++
		return nil
	})
	for range 2 {
		if err := run(t.Context()); err != nil || runs != 0 {
			t.Fatalf("the job ran %d times in quiet mode: %v", runs, err)
		}
	}
	quiet.Store(false)
	if err := run(t.Context()); err != nil || runs != 1 {
		t.Errorf("the job ran %d times after quiet mode ended: %v", runs, err)
	}
}
