package node

import (
	"runtime"
	"runtime/debug"
	"testing"
	"testing/fstest"

	"domicile/cmd/domicile/node/config"
)

func TestMemoryLimit_isTheLowestOfAll(t *testing.T) {
	const slice, service = "sys/fs/cgroup/system.slice/memory.high", "sys/fs/cgroup/system.slice/domicile.service/memory.high"
	for name, c := range map[string]struct {
		files      map[string]string
		hard, want uint64
	}{
		"the machine":           {map[string]string{service: "8192\n"}, 8192, 4096},
		"memory.max":            {map[string]string{service: "2048\n"}, 1024, 1024},
		"memory.high":           {map[string]string{service: "1024\n"}, 2048, 1024},
		"a parent":              {map[string]string{slice: "1024\n", service: "max\n"}, 0, 1024},
		"a container":           {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.high": "1024\n"}, 0, 1024},
		"not another service's": {map[string]string{"sys/fs/cgroup/system.slice/other.service/memory.high": "1024\n"}, 0, 4096},
		"none":                  {map[string]string{"proc/meminfo": ""}, 0, 0},
	} {
		root := fstest.MapFS{
			"proc/meminfo":     {Data: []byte("MemTotal:       4 kB\nMemFree: 1 kB\n")},
			"proc/self/cgroup": {Data: []byte("1:name=systemd:/\n0::/system.slice/domicile.service\n")},
		}
		for name, text := range c.files {
			root[name] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := lowestLimit(root, c.hard); got != c.want {
			t.Errorf("%s: %d bytes, want %d", name, got, c.want)
		}
	}
}

func TestMemoryLimit_reachesRuntimeUnlessOperatorHasSetOne(t *testing.T) {
	const operators = 1<<30 + 1
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(operators))
	for _, variable := range []string{"1073741825", ""} {
		t.Setenv("GOMEMLIMIT", variable)
		if err := FollowMemoryLimit(t.Context()); err != nil {
			t.Fatal(err)
		}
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
