package node

import (
	"context"
	"math"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/internal/api"
	"domicile/internal/pause"
)

// runtimeShare is the part of the memory limit that the Go runtime may use. The rest is for the binary and the mapped log.
const runtimeShare = 0.9

func newMemoryGauges() []prometheus.Collector {
	gauge := func(name, help string, read func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, read)
	}
	return []prometheus.Collector{
		gauge("domicile_memory_limit_bytes",
			"Memory available to this process (the lower of the cgroup limit and the machine's total memory), or 0 if unknown.",
			func() float64 { return memoryLimit(os.ReadFile) }),
		gauge("domicile_memory_budget_bytes",
			"Memory against which live data is judged (the lower of the memory limit and the Go runtime's limit), or 0 if unknown.",
			func() float64 { return float64(memoryBudget()) }),
		gauge("domicile_memory_live_bytes", "Size of the heap that the last garbage collection found in use.",
			func() float64 { return float64(liveMemory()) }),
	}
}

// followMemoryLimit tells the Go runtime the memory limit, and each later change until ctx is done. It does nothing if GOMEMLIMIT is
// set in the environment.
func followMemoryLimit(ctx context.Context) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	told := 0.0
	tell := func() {
		if limit := memoryLimit(os.ReadFile); limit > 0 && limit != told {
			told = limit
			debug.SetMemoryLimit(int64(limit * runtimeShare))
		}
	}
	tell()
	go func() {
		for pause.For(ctx, 10*time.Second) == nil {
			tell()
		}
	}()
}

func liveMemory() int64 { return readRuntimeMetric("/gc/heap/live:bytes") }

// memoryBudget returns the lower of the memory limit and the Go runtime's limit, or 0 if there is neither.
func memoryBudget() int64 {
	budget := readRuntimeMetric("/gc/gomemlimit:bytes")
	if limit := memoryLimit(os.ReadFile); limit > 0 && limit < float64(budget) {
		return int64(limit)
	}
	if budget == math.MaxInt64 {
		return 0
	}
	return budget
}

// isMemoryFull judges by live data, because the runtime lets garbage fill the whole budget.
func isMemoryFull() bool {
	budget := memoryBudget()
	return budget > 0 && liveMemory() >= budget/100*api.MemoryFullPercent
}

// memoryLimit returns the memory available to this process in bytes, or 0 if unknown. The result is the machine's total
// memory or the lowest cgroup limit, whichever is smaller. The limits of parent cgroups count too.
func memoryLimit(read func(string) ([]byte, error)) float64 {
	limit := math.Inf(1)
	if text, err := read("/proc/meminfo"); err == nil {
		if fields := strings.Fields(string(text)); len(fields) > 1 && fields[0] == "MemTotal:" {
			if kib, err := strconv.ParseFloat(fields[1], 64); err == nil {
				limit = kib * 1024
			}
		}
	}
	groups, _ := read("/proc/self/cgroup")
	root, group, file := findMemoryCgroup(string(groups))
	for ; ; group = path.Dir(group) {
		text, err := read(path.Join(root, group, file))
		// Without a limit, the file contains "max" in v2, and a number close to the largest int64 in v1.
		if groupLimit, parseErr := strconv.ParseFloat(strings.TrimSpace(string(text)), 64); err == nil && parseErr == nil {
			limit = min(limit, groupLimit)
		}
		if group == "/" {
			break
		}
	}
	if limit > math.MaxInt64/2 {
		return 0
	}
	return limit
}

// findMemoryCgroup reads the contents of /proc/self/cgroup. On a machine with both versions, v1 wins if it has the memory controller.
func findMemoryCgroup(groups string) (root, group, limitFile string) {
	group = "/"
	for line := range strings.Lines(groups) {
		switch fields := strings.SplitN(strings.TrimSpace(line), ":", 3); {
		case len(fields) < 3:
		case slices.Contains(strings.Split(fields[1], ","), "memory"):
			return "/sys/fs/cgroup/memory", path.Join("/", fields[2]), "memory.limit_in_bytes"
		case fields[0] == "0":
			group = path.Join("/", fields[2])
		}
	}
	return "/sys/fs/cgroup", group, "memory.max"
}
