package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// newCPUTimer returns a function that reads the total CPU time used by the given processes. It reads their CPU clocks, because
// the times in /proc are rounded to 10 ms.
func newCPUTimer(pids func() []int) func() time.Duration {
	return func() time.Duration {
		var total time.Duration
		for _, pid := range pids() {
			var used unix.Timespec
			// This is the clock that clock_getcpuclockid(3) returns on Linux. A pid of 0 would select this process.
			if pid != 0 && unix.ClockGettime(int32(^pid<<3|2), &used) == nil {
				total += time.Duration(used.Nano())
			}
		}
		return total
	}
}

// finishedChildrenCPUTime returns the CPU time of all child processes that have ended.
func finishedChildrenCPUTime() time.Duration {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_CHILDREN, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// residentBytes returns the resident set size of a process.
func residentBytes(pid int) int64 {
	return readProcBytes(fmt.Sprintf("/proc/%d/status", pid), "VmRSS:")
}

// peakResidentBytes returns the largest resident set size that a process has had.
func peakResidentBytes(pid int) int64 {
	return readProcBytes(fmt.Sprintf("/proc/%d/status", pid), "VmHWM:")
}

// readProcBytes returns a size from a file in /proc that has lines such as "MemTotal: 100 kB", or 0 if the size is unknown.
func readProcBytes(file, label string) int64 {
	raw, _ := os.ReadFile(file)
	_, rest, _ := strings.Cut(string(raw), label)
	var kib int64
	_, _ = fmt.Sscan(rest, &kib)
	return kib << 10
}
