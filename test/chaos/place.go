package main

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"domicile/test/region"
)

// faultKind is what a strike allows the struck node's own clients to meet.
type faultKind int32

const (
	faultNone      faultKind = iota // not struck
	faultPartition                  // may answer 503 at any time, but must answer: it is cut off, not gone
	faultShutdown                   // stops in order: refuses connections; only those who stay with it against /readyz may lose one
	faultCrash                      // is gone or frozen without a word
)

// testNode is a node as its clients see it.
type testNode struct {
	index   int
	node    *region.Node
	address string // of the public listener, host:port

	healthy     atomic.Bool  // what a balancer thinks
	fault       atomic.Int32 // an excuse
	lastFault   atomic.Int32 // the excuse before it became none
	faultEnded  atomic.Int64 // when the last strike ended, Unix nanoseconds
	restartedAt atomic.Int64 // when the process was last known to be another one, Unix nanoseconds
}

func newTestNode(index int, node *region.Node) *testNode {
	tn := &testNode{index: index, node: node, address: strings.TrimPrefix(node.URL, "http://")}
	tn.healthy.Store(true)
	return tn
}

// beginFault begins an excuse; pardon ends it.
func (tn *testNode) beginFault(kind faultKind) { tn.fault.Store(int32(kind)) }

func (tn *testNode) endFault() {
	if previous := tn.fault.Swap(int32(faultNone)); previous != int32(faultNone) {
		tn.lastFault.Store(previous)
		tn.faultEnded.Store(time.Now().UnixNano())
	}
}

// faultSince is what the node's clients were allowed to meet in a request that began then and ends now.
func (tn *testNode) faultSince(began time.Time) faultKind {
	if kind := faultKind(tn.fault.Load()); kind != faultNone {
		return kind
	}
	if began.UnixNano() < tn.faultEnded.Load() {
		return faultKind(tn.lastFault.Load())
	}
	return faultNone
}

// start starts a node that has ended: a new process serves its address.
func (tn *testNode) start() error {
	if err := tn.node.Start(); err != nil {
		return err
	}
	tn.restartedAt.Store(time.Now().UnixNano())
	return nil
}

// restartedSince tells that a connection from then leads to a process that is no more.
func (tn *testNode) restartedSince(t time.Time) bool { return t.UnixNano() < tn.restartedAt.Load() }

// probeInterval is how often a balancer asks; much less than the harness's drain delay.
const probeInterval = 60 * time.Millisecond

// probe follows /readyz until ctx ends.
func (tn *testNode) probe(ctx context.Context) {
	for sleep(ctx, probeInterval) == nil {
		probeCtx, cancel := context.WithTimeout(ctx, 250*time.Millisecond)
		tn.healthy.Store(tn.node.Ready(probeCtx))
		cancel()
	}
}

// sleep waits, or gives ctx's error.
func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
