package node

import (
	"os"
	"runtime"
	"runtime/debug"
	"sync"
)

// servingGCPercent is the node's GOGC value. The heap consists of many long-lived records and requests allocate little, so the
// garbage collector can run at half its default frequency.
const servingGCPercent = 200

// baseStartupMemory is how many bytes a node without a snapshot may use before its first garbage collection.
const baseStartupMemory = 128 << 20

// configuredMemoryLimit returns the value of GOMEMLIMIT.
var configuredMemoryLimit = sync.OnceValue(func() int64 { return debug.SetMemoryLimit(-1) })

// delayFirstGC turns off garbage collection until the node uses about as much memory as it will when it serves requests, so
// that no collection slows down the loading of the snapshot. It does nothing if GOGC is set in the environment.
//
// The limit is needed because a starting node also reads its log, and may compact or re-encrypt it. That creates garbage of
// several times the log's size. The first collection, which the limit triggers, restores the normal settings.
func delayFirstGC(snapshotBytes int64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	configured := configuredMemoryLimit()
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(min(configured, baseStartupMemory+snapshotBytes*5/2))
	runtime.AddCleanup(new(*byte), func(limit int64) {
		debug.SetGCPercent(servingGCPercent)
		debug.SetMemoryLimit(limit)
	}, configured)
}
