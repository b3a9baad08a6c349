package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"
)

// idle is the row of what three nodes cost while nobody asks anything of them, beside three members of etcd.
const idle = "idle"

const (
	idleRest = 10 * time.Second // until what the filling of the region left is written
	idleTime = 30 * time.Second
)

// idleBound is how often a region may cost what etcd costs.
var idleBound = bound{most: 2}

// measureIdle adds up the CPU time of all clusters over the same time, in which nothing else runs.
func measureIdle(ctx context.Context, w io.Writer, all products, dir string, onlyOurs bool) error {
	theirs := noCPU
	if !onlyOurs {
		ports, err := freePorts(6)
		if err != nil {
			return err
		}
		e, err := startEtcd(ctx, filepath.Join(dir, idle), ports)
		if e != nil {
			defer e.stop()
		}
		if err != nil {
			return err
		}
		theirs = cpuOf(e.pids)
	}
	time.Sleep(idleRest)
	began, theirStart, starts := time.Now(), theirs(), make([]time.Duration, len(all))
	for i, p := range all {
		starts[i] = cpuOf(p.pids)()
	}
	time.Sleep(idleTime)
	b := perMinute(theirs()-theirStart, time.Since(began))
	for i, p := range all {
		a := perMinute(cpuOf(p.pids)()-starts[i], time.Since(began))
		p.note(idle, a)
		fmt.Fprintf(w, "%s%s: three nodes take %.1f CPU seconds a minute", p.label, idle, a)
		if b > 0 {
			fmt.Fprintf(w, ", three members of etcd %.1f; ratio %.2f, wanted %s", b, a/b, idleBound.verdict(a/b))
		}
		fmt.Fprintln(w)
	}
	return nil
}

func perMinute(spent, during time.Duration) float64 { return spent.Seconds() / during.Minutes() }
