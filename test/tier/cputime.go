package tier

import (
	"syscall"
	"testing"
	"time"
)

// CPUTime returns the CPU time that the process has used. Unlike elapsed time, it does not depend on the machine's load.
func CPUTime(t testing.TB) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
