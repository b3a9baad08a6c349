package node

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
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
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	metrics.Read(samples)
	var base int64
	for _, sample := range samples {
		base += int64(sample.Value.Uint64())
	}
	debug.SetGCPercent(int(100 * (baseStartupHeap + snapshotBytes*5/2) / max(base, minHeapGoal)))
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, servingGCPercent)
}
