package node

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

func TestDelayFirstGC_limitsGarbageAndRestoresSettings(t *testing.T) {
	read := func() (percent, limit int64) {
		samples := []metrics.Sample{{Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"}}
		metrics.Read(samples)
		return int64(samples[0].Value.Uint64()), int64(samples[1].Value.Uint64())
	}
	t.Setenv("GOGC", "")
	debug.FreeOSMemory() // Garbage from earlier tests would trigger the collection too early.
	percent, _ := read()
	defer debug.SetGCPercent(int(percent))
	delayFirstGC(40 << 20)
	if percent, _ := read(); percent != -1 {
		t.Errorf("GOGC is %d during startup", percent)
	}
	for range 300 {
		runtime.KeepAlive(make([]byte, 1<<20))
	}
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		percent, limit := read()
		if percent == servingGCPercent && limit == configuredMemoryLimit() {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("GOGC is %d, and the memory limit is %d instead of %d", percent, limit, configuredMemoryLimit())
		}
	}
}
