package raftfix

import (
	"io"

	"github.com/hashicorp/raft"
)

// skipOldSnapshot acknowledges a snapshot without installing it if this node has already applied later entries, and reports
// whether it did (raft issues 721 and 248).
//
// A leader that misses responses underestimates its follower, and sends a snapshot. raft would install it and take the
// follower's state back in time. The acknowledgement is true, because the node holds every entry that the snapshot covers.
func (t *Transport) skipOldSnapshot(rpc raft.RPC) bool {
	args, ok := rpc.Command.(*raft.InstallSnapshotRequest)
	r := t.raft.Load()
	if !ok || r == nil || !t.follows(args) || r.AppliedIndex() <= args.LastLogIndex {
		return false
	}
	go func() {
		_, err := io.Copy(io.Discard, rpc.Reader) // The connection carries further requests after the snapshot.
		rpc.Respond(&raft.InstallSnapshotResponse{Term: args.Term, Success: err == nil}, err)
	}()
	return true
}

// follows gives raft a heartbeat from the sender of a snapshot, and reports whether raft accepts the sender as its leader. When
// it returns, the main loop has also finished all earlier requests.
func (t *Transport) follows(args *raft.InstallSnapshotRequest) bool {
	responses := make(chan raft.RPCResponse, 1)
	t.deliver(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: args.RPCHeader, Term: args.Term}, RespChan: responses})
	select {
	case response := <-responses:
		result, ok := response.Response.(*raft.AppendEntriesResponse)
		return ok && result.Success
	case <-t.closed:
		return false
	}
}
