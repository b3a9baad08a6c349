package raftfix

import (
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Network is the part of raft.NetworkTransport that Raft uses.
type Network interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
}

// Transport applies the workarounds to the requests that a node sends and receives.
type Transport struct {
	Network
	logs       raft.LogStore
	onStaleLog func()
	check      RequestCheck

	raft      atomic.Pointer[raft.Raft] // nil until Attach is called
	voted     atomic.Pointer[time.Time] // when this node last stored a vote
	requests  chan raft.RPC             // read by Raft's main loop
	closed    chan struct{}
	closeOnce sync.Once
}

// A RequestCheck returns an error for an incoming request that Raft must not see. The currentTerm function returns the
// term of the receiving node.
type RequestCheck func(request any, currentTerm func() uint64) error

// NewTransport returns a Transport that wraps the given network. The caller must call Attach after raft.NewRaft, and
// Close when done. If the log conflicts with an installed snapshot, the Transport calls onStaleLog, which must restart
// the node.
func NewTransport(network Network, logs raft.LogStore, onStaleLog func(), check RequestCheck) *Transport {
	// The channel's buffer holds one heartbeat while the main loop is busy; see handleHeartbeat.
	t := &Transport{
		Network: network, logs: logs, onStaleLog: onStaleLog, check: check,
		requests: make(chan raft.RPC, 1), closed: make(chan struct{}),
	}
	go t.receiveLoop()
	return t
}

// Attach connects the transport to the Raft instance that uses it.
func (t *Transport) Attach(r *raft.Raft) { t.raft.Store(r) }

// currentTerm returns Raft's current term, or 0 if Attach has not been called yet. No request has term 0.
func (t *Transport) currentTerm() uint64 {
	if r := t.raft.Load(); r != nil {
		return r.CurrentTerm()
	}
	return 0
}

// Consumer implements raft.Transport.
func (t *Transport) Consumer() <-chan raft.RPC { return t.requests }

// receiveLoop passes incoming requests to Raft's main loop until the transport is closed.
func (t *Transport) receiveLoop() {
	incoming := t.Network.Consumer()
	for {
		select {
		case rpc := <-incoming:
			if err := t.check(rpc.Command, t.currentTerm); err != nil {
				rpc.Respond(nil, err)
				continue
			}
			t.allowUnknownCandidate(rpc)
			switch args := rpc.Command.(type) {
			case *raft.AppendEntriesRequest:
				t.skipAppliedEntries(args)
				t.deliver(rpc)
			case *raft.RequestPreVoteRequest:
				t.handlePreVote(rpc)
			case *raft.InstallSnapshotRequest:
				t.handleSnapshot(rpc)
			default:
				t.deliver(rpc)
			}
		case <-t.closed:
			return
		}
	}
}

func (t *Transport) deliver(rpc raft.RPC) {
	select {
	case t.requests <- rpc:
	case <-t.closed:
	}
}

// call delivers a request to Raft. It returns the response to the caller instead of sending it to the peer.
func (t *Transport) call(rpc raft.RPC) raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	rpc.RespChan = responses
	t.deliver(rpc)
	select {
	case response := <-responses:
		return response
	case <-t.closed:
		return raft.RPCResponse{Error: raft.ErrTransportShutdown}
	}
}

// AppendEntries implements raft.Transport.
func (t *Transport) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if err := t.checkStillLeaderInTerm(args.Term); err != nil {
		return err
	}
	return t.Network.AppendEntries(id, to, args, resp)
}

// InstallSnapshot implements raft.Transport.
func (t *Transport) InstallSnapshot(
	id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	if err := t.checkStillLeaderInTerm(args.Term); err != nil {
		return err
	}
	return t.Network.InstallSnapshot(id, to, args, resp, data)
}

// Close implements raft.WithClose. It may be called more than once.
func (t *Transport) Close() error {
	t.closeOnce.Do(func() { close(t.closed) })
	return t.Network.Close()
}
