package alerts

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/test/region"
)

// pageMinutes is how long an alert about an exit fires after the restart.
const pageMinutes = 15

func hangDisk(t *testing.T) []timeline {
	r := startRegion(t, region.Options{})
	healthy := r.scrapeHealthy()
	node, err := r.AwaitLeader(t.Context())
	check(t, err)
	page := "DomicileDiskStalled " + node.Name
	r.injectIntoSyncs(node, "delay_enter=13s")
	hanging := r.scrapeWhen(isBetween(node, "domicile_storage_oldest_call_seconds", 2.1, 13))
	down, restarted := r.awaitExitAndRestart(node)
	check(t, node.Stop())
	stopped := r.scrapeWhen(sumIs(ready, 2), sumIs(hasLeader, 2))
	check(t, node.Start())
	restartedAgain := r.scrapeHealthy()
	return []timeline{
		// The stall and the restart fall between two scrapes.
		{healthy.lasting(longEnough), restarted.lasting(1, page), restarted.lasting(pageMinutes-3, page), restarted.lasting(3)},
		// One scrape sees the stall, and the node stays down for a while. The restart after that is a clean one.
		{
			healthy.lasting(1), hanging.lasting(1), down.lasting(longEnough, page), restarted.lasting(1, page),
			stopped.lasting(1), restartedAgain.lasting(1),
		},
	}
}

func failDiskWrite(t *testing.T) []timeline {
	r := startRegion(t, region.Options{})
	node, page := r.Nodes[2], "DomicileDiskWriteFailed us-3"
	healthy := r.scrapeHealthy()
	r.injectIntoSyncs(node, "error=EIO")
	_, restarted := r.awaitExitAndRestart(node)
	check(t, errors.Join(node.Kill(), node.Start()))
	return []timeline{
		{healthy.lasting(longEnough), restarted.lasting(1, page), restarted.lasting(pageMinutes)},
		{healthy.lasting(1), restarted.lasting(1, page), r.scrapeHealthy().lasting(1)},
	}
}

// injectIntoSyncs makes strace delay or fail the node's fdatasync calls, and writes to the region until the node exits.
func (r scrapedRegion) injectIntoSyncs(node *region.Node, fault string) {
	r.t.Helper()
	pid := node.PID()
	strace := exec.CommandContext(r.t.Context(), "strace", "-f", "-qq", "-p", strconv.Itoa(pid),
		"-o", filepath.Join(node.Dir(), "strace"), "-e", "trace=fdatasync", "-e", "inject=fdatasync:"+fault)
	strace.Stderr = r.t.Output()
	if err := strace.Start(); err != nil {
		r.t.Fatalf("a disk fault needs strace (run make strace): %v", err)
	}
	done := make(chan struct{})
	r.t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for n := 0; node.PID() == pid && r.t.Context().Err() == nil; n++ {
			// The write may fail, because the faulty node may be the leader.
			slug := fmt.Sprint("org-", n)
			_ = r.CallAdmin(r.t.Context(), node, http.MethodPost, "/organizations", object{"slug": slug, "name": slug}, nil)
			time.Sleep(500 * time.Millisecond)
		}
		_ = strace.Wait() // It ends with the node or with the test.
	}()
}

// awaitExitAndRestart acts as the supervisor of a node that is about to exit because of its disk.
func (r scrapedRegion) awaitExitAndRestart(node *region.Node) (down, restarted scrape) {
	r.t.Helper()
	exit, err := node.Wait(waitTimeout)
	check(r.t, err)
	if failed, ok := errors.AsType[*exec.ExitError](exit); !ok || failed.ExitCode() != cluster.ExitStalled {
		r.t.Fatalf("%s exited with %v, want status %d", node.Name, exit, cluster.ExitStalled)
	}
	down = r.scrapeWhen(sumIs(ready, 2), sumIs(hasLeader, 2))
	check(r.t, node.Start())
	return down, r.scrapeHealthy()
}

// leaveFree resizes a file next to the node's data directory, so that the given percentage of the disk is free. The
// condition is met once the node has measured that.
func (r scrapedRegion) leaveFree(node *region.Node, percent int64) condition {
	r.t.Helper()
	file, err := os.OpenFile(filepath.Join(filepath.Dir(node.DataDir()), "ballast"), os.O_RDWR|os.O_CREATE, 0o600)
	check(r.t, err)
	defer file.Close()
	var disk syscall.Statfs_t
	check(r.t, syscall.Statfs(file.Name(), &disk))
	info, err := file.Stat()
	check(r.t, err)
	free := diskSize * percent / 100
	size := info.Size() + int64(disk.Bavail)*disk.Bsize - free
	check(r.t, errors.Join(syscall.Fallocate(int(file.Fd()), 0, 0, size), file.Truncate(size)))
	const margin = diskSize / 50
	return isBetween(node, "domicile_storage_disk_free_bytes", float64(free-margin), float64(free+margin))
}

func fillDisks(t *testing.T) []timeline {
	r := startRegion(t, region.Options{Relays: true})
	one, two, three := r.Nodes[0], r.Nodes[1], r.Nodes[2]
	const full, low1, low2, low3 = "DomicileDisksFull",
		"DomicileDiskNearlyFull us-1", "DomicileDiskNearlyFull us-2", "DomicileDiskNearlyFull us-3"
	healthy := r.scrapeHealthy(r.leaveFree(one, 25))
	oneLow := r.scrapeHealthy(r.leaveFree(one, 15))
	oneFull := r.scrapeWhen(r.leaveFree(one, 5), isBetween(one, isLeader, 0, 0), hasOneLeader, sumIs(ready, 2))
	r.Isolate(three) // It has space, but cannot take over.
	leaderFull := r.scrapeWhen(r.leaveFree(two, 5), isBetween(three, hasLeader, 0, 0), isBetween(three, ready, 0, 0),
		hasOneLeader, sumIs(ready, 2))
	r.Reconnect(three)
	allFull := r.scrapeHealthy(r.leaveFree(three, 5))
	freed := r.scrapeHealthy(r.leaveFree(one, 50), r.leaveFree(two, 50), r.leaveFree(three, 50))
	return []timeline{
		{
			healthy.lasting(longEnough), oneLow.lasting(longEnough, low1), oneFull.lasting(2, low1),
			leaderFull.lasting(2, low1, full), freed.lasting(1),
		},
		{healthy.lasting(1), allFull.lasting(1, full), allFull.lasting(longEnough, full, low1, low2, low3)},
	}
}
