package main

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"domicile/test/region"
)

// faultKind describes the fault that was injected into a node. It determines which failures the node's clients may see.
type faultKind int32

const (
	faultNone      faultKind = iota // the node is healthy
	faultPartition                  // the node may return 503 at any time, but must respond
	faultShutdown                   // the node may refuse connections; only clients that ignore /readyz may lose requests
	faultCrash                      // the node may exit or freeze without warning
)

// testNode wraps a node with the state that its clients need.
type testNode struct {
	index   int
	node    *region.Node
	address string // host:port of the public listener

	healthy     atomic.Bool  // result of the last readiness probe
	fault       atomic.Int32 // current faultKind
	lastFault   atomic.Int32 // faultKind of the last fault that ended
	faultEnded  atomic.Int64 // when the last fault ended, in Unix nanoseconds
	restartedAt atomic.Int64 // when the node was last restarted, in Unix nanoseconds
	waryUntil   atomic.Int64 // until when the node may refuse writes because it was frozen, in Unix nanoseconds
}

func newTestNode(index int, node *region.Node) *testNode {
	tn := &testNode{index: index, node: node, address: strings.TrimPrefix(node.URL, "http://")}
	tn.healthy.Store(true)
	return tn
}

// beginFault marks the node as faulted until endFault is called.
func (tn *testNode) beginFault(kind faultKind) { tn.fault.Store(int32(kind)) }

func (tn *testNode) endFault() {
	if previous := tn.fault.Swap(int32(faultNone)); previous != int32(faultNone) {
		tn.lastFault.Store(previous)
		tn.faultEnded.Store(time.Now().UnixNano())
	}
}

// whileFrozen stops the node's process for the duration of a function.
func (tn *testNode) whileFrozen(do func() error) error {
	began := time.Now()
	if err := tn.node.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	err := do()
	// The node suspects requests for one second longer than it stood still. The other second allows for slow scheduling.
	tn.waryUntil.Store(time.Now().Add(time.Since(began) + 2*time.Second).UnixNano())
	return errors.Join(err, tn.node.Signal(syscall.SIGCONT))
}

// faultSince returns the fault that has affected the node since the given time, or faultNone if there was none.
func (tn *testNode) faultSince(began time.Time) faultKind {
	if kind := faultKind(tn.fault.Load()); kind != faultNone {
		return kind
	}
	if began.UnixNano() < tn.faultEnded.Load() {
		return faultKind(tn.lastFault.Load())
	}
	return faultNone
}

// start starts a new process for a node that has exited.
func (tn *testNode) start() error {
	if err := tn.node.Start(); err != nil {
		return err
	}
	tn.restartedAt.Store(time.Now().UnixNano())
	return nil
}

// hasRestartedSince reports whether the node has been restarted since the given time. If so, any connection that was open
// at that time is broken.
func (tn *testNode) hasRestartedSince(t time.Time) bool { return t.UnixNano() < tn.restartedAt.Load() }

// probeInterval is how often the simulated load balancer checks readiness. It is much shorter than the drain delay of
// the test nodes.
const probeInterval = 60 * time.Millisecond

// pollReadiness polls /readyz until ctx is done.
func (tn *testNode) pollReadiness(ctx context.Context) {
	for sleep(ctx, probeInterval) == nil {
		probeCtx, cancel := context.WithTimeout(ctx, 250*time.Millisecond)
		tn.healthy.Store(tn.node.IsReady(probeCtx))
		cancel()
	}
}

// sleep waits for the duration d. If ctx is done first, it returns ctx.Err().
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
