package raftfix

import (
	"io"

	"github.com/hashicorp/raft"
)

// handleSnapshot acknowledges a snapshot without installing it if this node has already applied later entries (raft issues 721
// and 248).
//
// A leader that misses responses underestimates its follower, and sends a snapshot. raft would install it and take the
// follower's state back in time. The acknowledgement is true, because the node holds every entry that the snapshot covers.
func (t *Transport) handleSnapshot(rpc raft.RPC) {
	args := rpc.Command.(*raft.InstallSnapshotRequest)
	// A heartbeat shows whether raft accepts the sender as its leader, and that the main loop has finished all earlier requests.
	heartbeat, ok := t.call(&raft.AppendEntriesRequest{RPCHeader: args.RPCHeader, Term: args.Term}).Response.(*raft.AppendEntriesResponse)
	if r := t.raft.Load(); !ok || !heartbeat.Success || r == nil || r.AppliedIndex() <= args.LastLogIndex {
		t.deliver(rpc)
		return
	}
	go func() {
		_, err := io.Copy(io.Discard, rpc.Reader) // The connection carries further requests after the snapshot.
		rpc.Respond(&raft.InstallSnapshotResponse{Term: args.Term, Success: err == nil}, err)
	}()
}
