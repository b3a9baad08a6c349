package raftfix

import (
	"errors"
	"slices"

	"github.com/hashicorp/raft"
)

// allowUnknownCandidate makes Raft process a vote request even if the candidate is not a voter in this node's configuration
// (possibly raft issue 472).
//
// Raft normally rejects such a request. However, this node may have been down when the candidate was promoted, and only
// a leader can tell it about the promotion. The cluster might then never elect a leader, even though a majority of the
// voters is running. The Raft thesis (section 4.1) says that servers process vote requests without consulting their
// configuration.
//
// The workaround is to replace the ID in the request header with the ID of a known voter. Raft uses the ID only for the
// voter check, and records the vote by server address. Terms and logs are compared as usual.
func (t *Transport) allowUnknownCandidate(rpc raft.RPC) {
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

var errNotVoter = errors.New("this node is not a voter")

// checkSenderIsVoter prevents a non-voter from requesting votes. The sender has to check this, because
// allowUnknownCandidate disables the check on the receiving side. A late TimeoutNow request can turn even a non-voter
// into a candidate (raft issue 727).
func (t *Transport) checkSenderIsVoter(header raft.RPCHeader) error {
	isSelf := func(s raft.Server) bool { return s.Suffrage == raft.Voter && string(s.ID) == string(header.ID) }
	if r := t.raft.Load(); r == nil || !slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, isSelf) {
		return errNotVoter
	}
	return nil
}
