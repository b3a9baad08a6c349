package raftfix

import (
	"errors"
	"slices"

	"github.com/hashicorp/raft"
)

// admitCandidate lets raft consider a candidate that has no vote in this node's configuration (possibly raft issue 472).
//
// raft rejects such a candidate. But this node may have been down when the candidate got its vote, and it can only learn of
// that from a leader, so a live majority would never elect one. The Raft thesis (section 4.1) has servers process vote
// requests without consulting their configuration. raft uses the header's ID for nothing but that check and records the vote
// by address, so the ID is replaced with that of a known voter. Terms and logs are compared as usual.
func (t *Transport) admitCandidate(rpc raft.RPC) {
	var header *raft.RPCHeader
	switch args := rpc.Command.(type) {
	case *raft.RequestPreVoteRequest:
		header = &args.RPCHeader
	case *raft.RequestVoteRequest:
		header = &args.RPCHeader
	}
	r := t.raft.Load()
	if header == nil || r == nil {
		return
	}
	for _, server := range r.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter {
			header.ID = []byte(server.ID)
			return
		}
	}
}

var errNotVoter = errors.New("this node has no vote")

// checkVoter keeps a node without a vote from asking for votes, which the other nodes no longer check. A late TimeoutNow makes
// even such a node a candidate (raft issue 727).
func (t *Transport) checkVoter(header raft.RPCHeader) error {
	isSelf := func(s raft.Server) bool { return s.Suffrage == raft.Voter && string(s.ID) == string(header.ID) }
	if r := t.raft.Load(); r == nil || !slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, isSelf) {
		return errNotVoter
	}
	return nil
}
