package cli

import (
	"math"
	"runtime/debug"
	"testing"
)

// The chart's restore job has a node's memory limit, and no GOMEMLIMIT.
func TestRestore_givesTheRuntimeAMemoryLimit(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	newShell(t).runRaw("", "restore", "--config", writeFile(t, "domicile.yaml", ""), "--from", "latest")
	if debug.SetMemoryLimit(-1) == math.MaxInt64 {
		t.Error("the runtime has no limit")
	}
}
