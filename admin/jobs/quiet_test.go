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
	run := deps.skipIfQuiet(func(context.Context) error { runs++; return nil })
	for range 2 {
		if err := run(t.Context()); err != nil || runs != 0 {
			t.Fatalf("a quiet region ran it %d times: %v", runs, err)
		}
	}
	quiet.Store(false)
	if err := run(t.Context()); err != nil || runs != 1 {
		t.Errorf("a loud region ran it %d times: %v", runs, err)
	}
}
