package node

import (
	"bytes"
	"math"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// newMemoryGauge returns a gauge for the memory limit of this process.
func newMemoryGauge() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "domicile_memory_limit_bytes",
		Help: "Memory available to this process (the lower of the cgroup limit and the machine's total memory), or 0 if unknown.",
	}, func() float64 { return memoryLimit(os.ReadFile) })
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
	group := ""
	if text, err := read("/proc/self/cgroup"); err == nil {
		for line := range strings.Lines(string(text)) {
			if path, unified := strings.CutPrefix(strings.TrimSpace(line), "0::"); unified {
				group = strings.TrimSuffix(path, "/")
			}
		}
	}
	for {
		text, err := read("/sys/fs/cgroup" + group + "/memory.max")
		// The file contains "max" instead of a number if there is no limit.
		if groupLimit, parseErr := strconv.ParseFloat(string(bytes.TrimSpace(text)), 64); err == nil && parseErr == nil {
			limit = min(limit, groupLimit)
		}
		if group == "" {
			break
		}
		group = group[:strings.LastIndexByte(group, '/')]
	}
	if math.IsInf(limit, 1) {
		return 0
	}
	return limit
}
