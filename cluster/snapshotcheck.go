package cluster

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/wire"
)

// A snapshot does not show which entries it covers, so it could silently replace a write that was lost in a rollback.
// Before a node installs one, it asks the voters about the last entry that it knows to be committed.

// entryDigest identifies the content of a committed entry. Its fields are zero if they are unknown.
type entryDigest struct {
	term uint64
	data [sha256.Size]byte
}

func entryDigestFields(f wire.Fields, d *entryDigest) {
	wire.Uint(f, &d.term)
	f.Fixed(d.data[:])
}

// digest returns the digest of a committed entry that this node's log holds.
func (g *commitGuard) digest(index uint64) entryDigest {
	var entry raft.Log
	if index > g.committed.Load().Index {
		return entryDigest{}
	}
	if s := g.snapshot.Load(); index <= s.Index && (g.logs.GetLog(s.Index, &entry) != nil || entry.Term != s.Term) {
		return entryDigest{} // The log does not lead to the snapshot, so the entry may be stale.
	}
	if g.logs.GetLog(index, &entry) != nil {
		return entryDigest{}
	}
	return entryDigest{entry.Term, sha256.Sum256(entry.Data)}
}

// checkRequest returns an error for a Raft request that would replace a committed entry.
func (n *Node) checkRequest(request any, currentTerm func() uint64) error {
	if err := n.commits.check(request, currentTerm); err != nil {
		return err
	}
	snapshot, ok := request.(*raft.InstallSnapshotRequest)
	committed := *n.commits.committed.Load()
	if !ok || committed.Index == 0 || snapshot.Term < currentTerm() {
		return nil
	}
	own := n.commits.digest(committed.Index)
	agrees := func(d entryDigest) bool { return d.term == committed.Term && (own == entryDigest{} || d == own) }
	known := n.fetchEntryDigests(raft.DecodeConfiguration(snapshot.Configuration).Servers, committed.Index, snapshot.LastLogIndex)
	if len(known) > 0 && !slices.ContainsFunc(known, agrees) {
		return n.commits.report(committed.Index)
	}
	return nil
}

// fetchEntryDigests returns the digests of an entry on the other nodes that respond and still have it. Only a
// node that has committed the snapshot's last index counts, because another one may hold the same lost write as this node.
func (n *Node) fetchEntryDigests(servers []raft.Server, index, snapshotIndex uint64) []entryDigest {
	ctx, cancel := context.WithTimeout(context.Background(), pollTimeout)
	defer cancel()
	var request wire.Writer
	request.Uint(index)
	request.Uint(snapshotIndex)
	digests := make([]entryDigest, len(servers))
	var calls sync.WaitGroup
	for i, server := range servers {
		if server.ID == n.self.ID {
			continue
		}
		calls.Go(func() {
			body, err := n.callers.Call(ctx, peer.ParseAddress(server.Address), nil, callEntryDigest, request.Bytes())
			if err != nil {
				return
			}
			if r, err := decodeResponse(body); err == nil {
				if digest := wire.Read(r, entryDigestFields); r.Err() == nil {
					digests[i] = *digest
				}
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(digests, func(d entryDigest) bool { return d == entryDigest{} })
}

func (s *peerSession) handleEntryDigest(_ context.Context, r *wire.Reader, w *wire.Writer) error {
	var digest entryDigest
	index, snapshotIndex := r.Uint(), r.Uint()
	if !s.node.divergence.isExcluded() && s.node.commits.committed.Load().Index >= snapshotIndex {
		digest = s.node.commits.digest(index)
	}
	entryDigestFields(wire.ForWriter(w), &digest)
	return r.Err()
}
