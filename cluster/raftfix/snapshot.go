package raftfix

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// handleSnapshot passes a snapshot to Raft, unless this node has already applied later entries (raft issues 721 and
// 248).
//
// If responses are lost, a leader underestimates its follower's progress and sends a snapshot. Raft would install the
// snapshot and roll back the follower's state. Instead, the snapshot is acknowledged and discarded. This is safe
// because the node already has every entry that the snapshot covers.
func (t *Transport) handleSnapshot(rpc raft.RPC) {
	args := rpc.Command.(*raft.InstallSnapshotRequest)
	// Send Raft a heartbeat first. The response shows whether Raft accepts the sender as the leader. It also proves
	// that the main loop has finished all earlier requests.
	heartbeat := t.call(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: args.RPCHeader, Term: args.Term}})
	result, ok := heartbeat.Response.(*raft.AppendEntriesResponse)
	if r := t.raft.Load(); !ok || !result.Success || r == nil || r.AppliedIndex() <= args.LastLogIndex {
		t.installSnapshot(rpc, args)
		return
	}
	go func() {
		_, err := io.Copy(io.Discard, rpc.Reader) // Drain the snapshot, because the connection is reused for later requests.
		rpc.Respond(&raft.InstallSnapshotResponse{Term: args.Term, Success: err == nil}, err)
	}()
}

// installSnapshot lets Raft install a snapshot, and stops the node if the log conflicts with that snapshot (raft issue
// 697).
//
// Raft would keep the conflicting log and reject all new entries. The log is deleted at the next startup, and nothing
// may be appended to it before then.
func (t *Transport) installSnapshot(rpc raft.RPC, args *raft.InstallSnapshotRequest) {
	response := t.call(rpc)
	if result, ok := response.Response.(*raft.InstallSnapshotResponse); ok && result.Success && !t.dropUnverifiedLog(args) {
		t.onStaleLog()
		<-t.closed
		return
	}
	rpc.Respond(response.Response, response.Error)
}

// dropUnverifiedLog deletes a log that ends before an installed snapshot, and reports whether the remaining log agrees
// with the snapshot. Raft would keep such entries although they may be stale, and send them to others if it later leads.
func (t *Transport) dropUnverifiedLog(snapshot *raft.InstallSnapshotRequest) bool {
	var entry raft.Log
	err := t.logs.GetLog(snapshot.LastLogIndex, &entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		return t.logs.DeleteRange(0, snapshot.LastLogIndex) == nil
	}
	return err != nil || entry.Term == snapshot.LastLogTerm
}
