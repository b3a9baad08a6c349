package raftfix

import "github.com/hashicorp/raft"

// SetHeartbeatHandler implements raft.Transport. It discards raft's handler (raft issues 695, 742 and 717).
//
// That handler runs on the goroutine of a connection, where it changes the term and the role while the main loop relies on
// them. A replaced leader can then store a command under its successor's term, which makes the logs differ for good. It can
// also write an older term over a newer one.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {
	t.Network.SetHeartbeatHandler(t.handleHeartbeat)
}

// handleHeartbeat leaves every change of state to the main loop.
//
// The main loop waits for the disk, and a leader must not lose its lease because its followers have slow disks. So a
// heartbeat of the current term gets its response here, and raft sees a copy later, as if the network had delayed it.
func (t *Transport) handleHeartbeat(rpc raft.RPC) {
	args, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || args.Term != t.currentTerm() || t.raft.Load().State() == raft.Shutdown {
		t.deliver(rpc)
		return
	}
	select {
	case t.requests <- raft.RPC{Command: args, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // The main loop is busy and has a request waiting. The next heartbeat follows soon.
	}
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: args.Term, Success: true}, nil)
}
