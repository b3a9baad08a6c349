package node

import (
	"runtime"
	"runtime/debug"
	"testing"

	"domicile/test/wait"
)

func TestDelayFirstGC_limitsGarbageAndRestoresSettings(t *testing.T) {
	read := readRuntimeMetric
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(int(read("/gc/gogc:percent")))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(4 << 30))
	delayFirstGC(40 << 20)
	if room := (read("/gc/heap/goal:bytes") - read("/gc/heap/live:bytes")) >> 20; room < 180 || room > 210 {
		t.Errorf("the heap may grow by %d MiB during startup, want about 196", room)
	}
	if limit := read("/gc/gomemlimit:bytes"); limit != 4<<30 {
		t.Errorf("the memory limit changed to %d", limit)
	}
	for range 300 {
		runtime.KeepAlive(make([]byte, 1<<20))
	}
	wait.Until(t, "GOGC has its value for serving", func() bool { return read("/gc/gogc:percent") == servingGCPercent })
}

func TestGCPercent_givesPackedHistoryNoHeadroom(t *testing.T) {
	for packed, want := range map[int64]int{0: 200, 500: 100, 990: minGCPercent, 5000: minGCPercent} {
		if got := gcPercentFor(1000, packed); got != want {
			t.Errorf("with %d of 1,000 bytes packed, GOGC is %d, want %d", packed, got, want)
		}
	}
}
