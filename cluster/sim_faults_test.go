package cluster_test

import (
	"errors"
	"io"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/cluster/raftfix"
	"domicile/cluster/storage"
)

// A fault disrupts the network, Raft RPCs or disk writes while it is active.
type fault struct {
	// latency returns an extra delay for data between two addresses.
	latency func(from, to string) time.Duration
	// request intercepts a Raft RPC, and decides whether to send it. It may block.
	request func(m message, send func() error) error
	// write intercepts a disk write, and decides whether to perform it. It may block.
	write func(p *process, op string, write func() error) error
}

// message describes a Raft RPC.
type message struct {
	from, to string // node names
	args     any
}

func (m message) isHeartbeat() bool {
	args, ok := m.args.(*raft.AppendEntriesRequest)
	return ok && args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 && len(args.Entries) == 0
}

// faultSet is the set of active faults.
type faultSet struct {
	mu     sync.Mutex
	active []*fault // copy-on-write; guarded by mu
}

func (fs *faultSet) add(f fault) (remove func()) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.active = append(slices.Clip(fs.active), &f)
	return func() {
		fs.mu.Lock()
		defer fs.mu.Unlock()
		fs.active = slices.DeleteFunc(slices.Clone(fs.active), func(other *fault) bool { return other == &f })
	}
}

func (fs *faultSet) addTemporarily(d time.Duration, f fault) { time.AfterFunc(d, fs.add(f)) }

func (fs *faultSet) list() []*fault {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.active
}

func (fs *faultSet) clear() {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.active = nil
}

func (w *world) latency(from, to string) time.Duration {
	latency := w.durationBetween(100*time.Microsecond, time.Millisecond)
	for _, f := range w.faults.list() {
		if f.latency != nil {
			latency += f.latency(from, to)
		}
	}
	return latency
}

// holdMessages delays matching requests until release is called.
func (w *world) holdMessages(match func(message) bool) (release func()) {
	released := make(chan struct{})
	remove := w.faults.add(fault{request: func(m message, send func() error) error {
		if match(m) {
			<-released
		}
		return send()
	}})
	release = sync.OnceFunc(func() {
		remove()
		close(released)
	})
	w.releases = append(w.releases, release)
	return release
}

// newSlowDiskFault adds the given delay to each disk flush on the given machines. Note that bbolt flushes twice for each write.
func newSlowDiskFault(d time.Duration, machines ...*machine) fault {
	return fault{write: func(p *process, _ string, write func() error) error {
		if slices.Contains(machines, p.machine) {
			time.Sleep(2 * d)
		}
		return write()
	}}
}

var errDropped = errors.New("dropped by the simulation")

// newDropEntriesFault drops the requests that match, except for heartbeats.
func newDropEntriesFault(match func(message) bool) fault {
	return fault{request: func(m message, send func() error) error {
		if match(m) && !m.isHeartbeat() {
			return errDropped
		}
		return send()
	}}
}

// simTransport intercepts Raft RPCs after the raftfix workarounds have been applied, so it sees the requests that a
// node actually sends.
type simTransport struct {
	raftfix.Network
	w *world
	p *process
}

func (t simTransport) send(to raft.ServerID, args any, send func() error) error {
	m := message{from: t.p.machine.name, to: peer.NodeName(to), args: args}
	t.w.checkNode(t.p)
	t.w.checkRequest(m)
	for _, f := range t.w.faults.list() {
		if inner := send; f.request != nil {
			send = func() error { return f.request(m, inner) }
		}
	}
	return send()
}

func (t simTransport) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	return t.send(id, args, func() error { return t.Network.AppendEntries(id, to, args, resp) })
}

func (t simTransport) RequestVote(
	id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	return t.send(id, args, func() error { return t.Network.RequestVote(id, to, args, resp) })
}

func (t simTransport) RequestPreVote(
	id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	return t.send(id, args, func() error { return t.Network.RequestPreVote(id, to, args, resp) })
}

func (t simTransport) TimeoutNow(
	id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	return t.send(id, args, func() error { return t.Network.TimeoutNow(id, to, args, resp) })
}

func (t simTransport) InstallSnapshot(
	id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	return t.send(id, args, func() error { return t.Network.InstallSnapshot(id, to, args, resp, data) })
}

// simDisk implements storage.Faults.
type simDisk struct {
	w *world
	p *process
}

func (d simDisk) Call(op string, call func() error) error {
	isWrite := op == storage.OpStoreLogs || op == storage.OpDeleteRange || op == storage.OpSet
	if !isWrite {
		return call()
	}
	time.Sleep(d.w.durationBetween(500*time.Microsecond, 5*time.Millisecond))
	if d.p.node.Load() == nil { // Faults apply only after the node has started.
		return call()
	}
	write := func() error {
		d.w.checkNode(d.p)
		if d.p.killed.Load() {
			if op == storage.OpSet {
				runtime.Goexit() // Do not return an error, because Raft panics if it cannot store its term.
			}
			return errDropped
		}
		defer d.w.checkDisk(d.p)
		return call()
	}
	for _, f := range d.w.faults.list() {
		if inner := write; f.write != nil {
			write = func() error { return f.write(d.p, op, inner) }
		}
	}
	return write()
}
