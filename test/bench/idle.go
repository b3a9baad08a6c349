package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"
)

// idleRow is the row of what three nodes cost while nobody asks anything of them, beside three members of etcd.
const idleRow = "idle"

const (
	idleSettleTime = 10 * time.Second // until what the filling of the region left is written
	idleTime       = 30 * time.Second
)

// idleGoal is how often a region may cost what etcd costs.
var idleGoal = goal{max: 2}

// measureIdle adds up the CPU time of all clusters over the same time, in which nothing else runs.
func measureIdle(ctx context.Context, w io.Writer, all products, dir string, skipBaselines bool) error {
	etcdCPU := noCPU
	if !skipBaselines {
		ports, err := freePorts(6)
		if err != nil {
			return err
		}
		e, err := startEtcd(ctx, filepath.Join(dir, idleRow), ports)
		if e != nil {
			defer e.stop()
		}
		if err != nil {
			return err
		}
		etcdCPU = cpuTimer(e.pids)
	}
	time.Sleep(idleSettleTime)
	began, etcdStart, starts := time.Now(), etcdCPU(), make([]time.Duration, len(all))
	for i, p := range all {
		starts[i] = cpuTimer(p.pids)()
	}
	time.Sleep(idleTime)
	etcdUsage := perMinute(etcdCPU()-etcdStart, time.Since(began))
	for i, p := range all {
		usage := perMinute(cpuTimer(p.pids)()-starts[i], time.Since(began))
		p.recordCost(idleRow, usage)
		fmt.Fprintf(w, "%s%s: three nodes take %.1f CPU seconds a minute", p.label, idleRow, usage)
		if etcdUsage > 0 {
			fmt.Fprintf(w, ", three members of etcd %.1f; ratio %.2f, wanted %s", etcdUsage, usage/etcdUsage, idleGoal.evaluate(usage/etcdUsage))
		}
		fmt.Fprintln(w)
	}
	return nil
}

func perMinute(spent, interval time.Duration) float64 { return spent.Seconds() / interval.Minutes() }
