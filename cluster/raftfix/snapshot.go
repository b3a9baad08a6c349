package raftfix

import (
	"io"

	"github.com/hashicorp/raft"
)

// handleSnapshot has raft install a snapshot, unless this node has already applied later entries (raft issues 721 and 248).
//
// A leader that misses responses underestimates its follower, and sends a snapshot. raft would install it and take the
// follower's state back in time. It is acknowledged instead, which is true because the node holds every entry that it covers.
func (t *Transport) handleSnapshot(rpc raft.RPC) {
	args := rpc.Command.(*raft.InstallSnapshotRequest)
	// A heartbeat shows whether raft accepts the sender as its leader, and that the main loop has finished all earlier requests.
	heartbeat := t.call(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: args.RPCHeader, Term: args.Term}})
	result, ok := heartbeat.Response.(*raft.AppendEntriesResponse)
	if r := t.raft.Load(); !ok || !result.Success || r == nil || r.AppliedIndex() <= args.LastLogIndex {
		t.installSnapshot(rpc, args)
		return
	}
	go func() {
		_, err := io.Copy(io.Discard, rpc.Reader) // The connection carries further requests after the snapshot.
		rpc.Respond(&raft.InstallSnapshotResponse{Term: args.Term, Success: err == nil}, err)
	}()
}

// installSnapshot stops the node if its log contradicts the snapshot that raft has installed (raft issue 697).
//
// raft keeps such a log, and then rejects all entries. The next start deletes the log, so nothing may be appended to it until then.
func (t *Transport) installSnapshot(rpc raft.RPC, args *raft.InstallSnapshotRequest) {
	response := t.call(rpc)
	var entry raft.Log
	result, ok := response.Response.(*raft.InstallSnapshotResponse)
	if ok && result.Success && t.logs.GetLog(args.LastLogIndex, &entry) == nil && entry.Term != args.LastLogTerm {
		t.onStaleLog()
		<-t.closed
		return
	}
	rpc.Respond(response.Response, response.Error)
}
