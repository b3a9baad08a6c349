package node

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"domicile/fsm/state"
	"domicile/internal/pause"
)

// servingGCPercent is the node's GOGC value. The heap consists of many long-lived records and requests allocate little, so the
// garbage collector can run at half its default frequency.
const servingGCPercent = 200

// baseStartupHeap is the heap size at which a node without a snapshot first collects garbage.
const baseStartupHeap = 96 << 20

// minHeapGoal is the runtime's smallest heap goal at GOGC=100. It grows in proportion to GOGC.
const minHeapGoal = 4 << 20

// delayFirstGC postpones garbage collection until the heap is about as large as it will be when the node serves requests, so
// that no collection slows down the loading of the snapshot. It does nothing if GOGC is set in the environment.
//
// Collection cannot simply be turned off, because a starting node also reads its log, and may compact or re-encrypt it. That
// creates garbage of several times the log's size. The memory limit is left alone, because operators monitor it.
func delayFirstGC(snapshotBytes int64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	runtime.GC() // A collection in progress would change the values below. The heap is still small.
	// GOGC is a percentage of the sum of these values.
	base := readRuntimeMetric("/gc/heap/live:bytes") + readRuntimeMetric("/gc/scan/stack:bytes") +
		readRuntimeMetric("/gc/scan/globals:bytes")
	const cycles = "/gc/cycles/total:gc-cycles"
	before := readRuntimeMetric(cycles)
	debug.SetGCPercent(int(100 * (baseStartupHeap + snapshotBytes*5/2) / max(base, minHeapGoal)))
	// Poll, because runtime.AddCleanup waits for the sweep, which is slow while GOGC is high. The runtime forces a collection
	// after two minutes.
	go func() {
		for readRuntimeMetric(cycles) == before {
			time.Sleep(100 * time.Millisecond)
		}
		debug.SetGCPercent(servingGCPercent)
	}()
}

// minGCPercent keeps collections rare on a node whose heap is almost all history.
const minGCPercent = 25

// gcPercentFor returns the GOGC value that gives packed history no headroom. Segments have no pointers and are rarely replaced, so
// they add almost nothing to the cost of a collection.
func gcPercentFor(liveBytes, packedBytes int64) int {
	return int(max(minGCPercent, servingGCPercent-servingGCPercent*packedBytes/max(liveBytes, 1)))
}

// adjustGC keeps GOGC in line with the amount of packed history until ctx is done. It does nothing if GOGC is set in the environment.
func adjustGC(ctx context.Context, viewer state.Viewer) {
	for os.Getenv("GOGC") == "" && pause.For(ctx, time.Minute) == nil {
		if view, err := viewer.View(ctx, state.Local()); err == nil {
			debug.SetGCPercent(gcPercentFor(readRuntimeMetric("/gc/heap/live:bytes"), int64(view.PackedBytes())))
		}
	}
}

func readRuntimeMetric(name string) int64 {
	samples := []metrics.Sample{{Name: name}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64())
}
