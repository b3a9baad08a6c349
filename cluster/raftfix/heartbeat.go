package raftfix

import "github.com/hashicorp/raft"

// SetHeartbeatHandler implements raft.Transport. It ignores Raft's handler and installs handleHeartbeat instead (raft
// issues 695, 742 and 717).
//
// Raft's handler runs on the connection's goroutine, and changes the term and role while the main loop is using them. A
// deposed leader can then store a command under its successor's term, which makes the logs diverge permanently. The
// handler can also overwrite a newer term with an older one.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {
	t.Network.SetHeartbeatHandler(t.handleHeartbeat)
}

// handleHeartbeat responds to a heartbeat, but leaves all state changes to Raft's main loop.
//
// The main loop blocks on disk writes, and a leader must not lose its lease just because its followers have slow disks.
// Heartbeats for the current term are therefore acknowledged immediately. The main loop receives a copy later, as if
// the network had delayed it.
func (t *Transport) handleHeartbeat(rpc raft.RPC) {
	args, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || args.Term != t.currentTerm() || t.raft.Load().State() == raft.Shutdown {
		t.deliver(rpc)
		return
	}
	select {
	case t.requests <- raft.RPC{Command: args, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // The main loop is busy and a request is already queued. Another heartbeat will follow soon.
	}
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: args.Term, Success: true}, nil)
}
