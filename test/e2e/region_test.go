package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/internal/pause"
	"domicile/mail/mailtest"
	"domicile/test/port"
	"domicile/test/region"
	"domicile/test/wait"
)

// A region that is restored from a backup, as in a disaster recovery drill, must not send anything until an operator
// ends quiet mode. The backup in this test contains a pending email.
func TestRestore_startsInQuietMode(t *testing.T) {
	t.Parallel()
	addresses, err := port.FindFreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	r := startRegion(t, func(o *region.Options) {
		o.Size = 1
		o.Configure = func(_ int, c *config.Config) {
			c.Mail = config.Mail{SMTP: addresses[0], TLS: "none", From: "Region <no-reply@region.example>"}
		}
	})
	node := r.Nodes[0]
	organization := map[string]any{"slug": "acme", "name": "Acme", "root": map[string]any{"email": "root@acme.example"}}
	if err := r.CallAdmin(t.Context(), node, http.MethodPost, "/organizations", organization, nil); err != nil {
		t.Fatal(err)
	}
	quiet := func() (status api.Quiet) {
		t.Helper()
		if err := r.CallAdmin(t.Context(), node, http.MethodGet, "/quiet", nil, &status); err != nil {
			t.Fatal(err)
		}
		return status
	}
	if before := quiet(); before.Since != nil || before.Emails != 1 {
		t.Fatalf("the new region is in quiet mode, or has no pending email: %+v", before)
	}
	file := filepath.Join(t.TempDir(), "us.backup")
	if err := runCLI(t, r, node, "backup", "create", "--out", file); err != nil {
		t.Fatal(err)
	}
	if err := node.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(node.DataDir()); err != nil {
		t.Fatal(err)
	}
	var sink mailtest.Sink
	listener, err := net.Listen("tcp", addresses[0])
	if err != nil {
		t.Fatal(err)
	}
	server := sink.Server()
	go func() { _ = server.Serve(listener) }()
	defer server.Close()

	if err := region.RunBinary(t.Context(), binary, "restore", "--config", filepath.Join(node.Dir(), "domicile.yaml"),
		"--backup", file); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second iteration runs after a restart
		if err := r.StartNodes(t.Context(), node); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second) // outside quiet mode, the email would be sent within a second
		if found := quiet(); found.Since == nil || found.Emails != 1 || len(sink.Messages()) != 0 {
			t.Fatalf("the restored region is not in quiet mode: %+v, %d emails sent", found, len(sink.Messages()))
		}
		if !strings.Contains(fetchBody(t.Context(), t, r, node.Ops+"/metrics"), "domicile_cluster_quiet 1") {
			t.Error("the metrics do not report quiet mode")
		}
		if err := node.Stop(); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.StartNodes(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	if err := runCLI(t, r, node, "quiet", "end", "--yes"); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the pending email is sent", func() bool { return len(sink.Messages()) == 1 })
	if after := quiet(); after.Since != nil {
		t.Errorf("the region is still quiet: %+v", after)
	}
}

// Removing a node under load must not cause any request to fail. The test keeps sending requests to the removed node
// for a while, as a load balancer would until its next health check.
func TestNodeRemoval_causesNoErrorsUnderLoad(t *testing.T) {
	r := startRegion(t, nil)
	f := newFixture(t, r)
	leaving := r.Nodes[2]
	stop := make(chan struct{}) // closed to stop sending requests to the leaving node
	drained := make(chan struct{})
	ticks := startClock(t)
	var load sync.WaitGroup
	for i, node := range r.Nodes {
		load.Go(func() {
			if node == leaving {
				defer close(drained)
			}
			for n := range 60 {
				select {
				case <-stop:
					if node == leaving {
						return
					}
				default:
				}
				start := ticks.Load()
				id := f.provisionUser(t, node, newIdPUser(fmt.Sprintf("shrink-%d-%d", i, n), "S"))
				f.setUserActive(t, node, id, false)
				if took := time.Duration(ticks.Load()-start) * tick; took > 4*time.Second {
					t.Errorf("%s took %s", node.Name, took)
				}
			}
		})
	}
	time.Sleep(300 * time.Millisecond)
	if err := runCLI(t, r, r.Nodes[0], "member", "remove", leaving.Name, "--yes"); err != nil {
		t.Error(err)
	}
	wait.Until(t, "the removed node is not ready", func() bool { return !leaving.IsReady(t.Context()) })
	time.Sleep(time.Second) // time for the load balancer's next health check
	close(stop)
	<-drained // The client may be between its two requests.
	if err := leaving.Stop(); err != nil {
		t.Error(err)
	}
	load.Wait()
}

const tick = 100 * time.Millisecond

// startClock returns a counter that advances once per tick. It leaves out the time in which a busy machine holds up the test itself.
func startClock(t *testing.T) *atomic.Int64 {
	var ticks atomic.Int64
	var clock sync.WaitGroup
	clock.Go(func() {
		for pause.For(t.Context(), tick) == nil {
			ticks.Add(1)
		}
	})
	t.Cleanup(clock.Wait)
	return &ticks
}
