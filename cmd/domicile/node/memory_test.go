package node

import (
	"io/fs"
	"runtime"
	"runtime/debug"
	"testing"

	"domicile/cmd/domicile/node/config"
)

func TestMemoryLimit_findsCgroupV1(t *testing.T) {
	const root, unlimited = "/sys/fs/cgroup/memory", "9223372036854771712\n"
	for dir, want := range map[string]float64{"/a/b": 2048, "/a": 2048, "": 2048, "/other": 0} {
		files := map[string]string{
			"/proc/self/cgroup": "5:cpu,cpuacct:/other\n4:memory:/a/b\n0::/\n", root + "/memory.limit_in_bytes": unlimited,
		}
		files[root+dir+"/memory.limit_in_bytes"] = "2048\n"
		got := memoryLimit(func(name string) ([]byte, error) {
			if text, ok := files[name]; ok {
				return []byte(text), nil
			}
			return nil, fs.ErrNotExist
		})
		if got != want {
			t.Errorf("with a limit on %q: %v bytes, want %v", dir, got, want)
		}
	}
}

func TestMemoryLimit_reachesRuntimeUnlessOperatorHasSetOne(t *testing.T) {
	const operators = 1<<30 + 1
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(operators))
	for _, variable := range []string{"1073741825", ""} {
		t.Setenv("GOMEMLIMIT", variable)
		followMemoryLimit(t.Context())
		if limit := debug.SetMemoryLimit(-1); (limit == operators) != (variable != "") {
			t.Errorf("with GOMEMLIMIT=%s, the runtime's limit is %d", variable, limit)
		}
	}
}

func TestMemory_isJudgedByLiveData(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	data := make([]byte, 256<<20) // The heap of other tests is small beside this.
	// The first share is that of the large model in sizing.md.
	for share, want := range map[float64]bool{9.6 / 18.8: false, 0.8: true} {
		runtime.GC()
		debug.SetMemoryLimit(int64(float64(liveMemory()) / share))
		if got := clusterConfig(config.Config{}, keys{}).IsMemoryFull(); got != want {
			t.Errorf("with %.2f of the budget live, the memory is full: %t", share, got)
		}
	}
	runtime.KeepAlive(data)
	if clusterConfig(config.Config{AllowFullMemory: true}, keys{}).IsMemoryFull != nil {
		t.Error("allow_full_memory has no effect")
	}
}
