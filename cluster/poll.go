package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/agreement"
	"domicile/cluster/peer"
	"domicile/fsm/wire"
)

// A pollSubject identifies what nodes compare when they check for divergence. Its values are part of the wire protocol.
type pollSubject uint64

const (
	subjectEntries pollSubject = 1 // the running checksum
	subjectState   pollSubject = 2 // the digest of the full state
)

const (
	pollTimeout = 500 * time.Millisecond
	// pollWait is how long a polled node waits for its state to reach the requested index. It is shorter than
	// pollTimeout, to leave time for the response.
	pollWait = pollTimeout - 100*time.Millisecond
)

// latestCheckpoint returns this node's latest checksum of the given kind, along with its log index. It returns the zero
// value if there is none.
func (n *Node) latestCheckpoint(s pollSubject) agreement.Checkpoint {
	if s == subjectEntries {
		return n.checkpoint()
	}
	return n.comparisons.status().result
}

// pollMembers requests each member's checksum at own.Index. It returns when all members have responded or timed out, or
// as soon as the done function returns true.
func (n *Node) pollMembers(
	ctx context.Context, s pollSubject, own agreement.Checkpoint, members []raft.Server, done func(agreement.Poll) bool,
) agreement.Poll {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	poll := agreement.Poll{Own: own.Sum}
	votes := make(chan agreement.Vote, len(members))
	for _, member := range members {
		poll.Votes = append(poll.Votes, agreement.Vote{Voter: string(member.ID)})
		go func() { votes <- n.requestChecksum(ctx, s, own, member) }()
	}
	for range members {
		vote := <-votes
		poll.Votes[slices.IndexFunc(poll.Votes, func(v agreement.Vote) bool { return v.Voter == vote.Voter })] = vote
		if done != nil && done(poll) {
			break
		}
	}
	return poll
}

func hasMajority(p agreement.Poll) bool {
	verdict := p.Verdict()
	return verdict == agreement.Confirmed || verdict == agreement.Outvoted
}

func (n *Node) requestChecksum(
	ctx context.Context, s pollSubject, own agreement.Checkpoint, member raft.Server,
) agreement.Vote {
	vote := agreement.Vote{Voter: string(member.ID)}
	if member.ID == n.self.ID {
		vote.Known, vote.Sum = true, own.Sum
		return vote
	}
	var w wire.Writer
	w.Uint(uint64(s))
	checkpointFields(wire.ForWriter(&w), &own)
	body, err := n.callers.Call(ctx, peer.ParseAddress(member.Address), nil, callChecksum, w.Bytes())
	if err != nil {
		return vote
	}
	r, err := decodeResponse(body)
	if err != nil {
		return vote
	}
	known := r.Bool()
	r.Fixed(vote.Sum[:])
	vote.Known = known && r.Err() == nil // Later releases may send more fields.
	return vote
}

func checkpointFields(f wire.Fields, c *agreement.Checkpoint) {
	wire.Uint(f, &c.Index)
	f.Fixed(c.Sum[:])
}

// handleChecksum serves callChecksum. The request includes the caller's checksum, so that a leader can detect that it
// has diverged.
func (s *peerSession) handleChecksum(ctx context.Context, r *wire.Reader, w *wire.Writer) error {
	requested := pollSubject(r.Uint())
	theirs := wire.Read(r, checkpointFields)
	if err := r.Err(); err != nil {
		return err
	}
	var sum agreement.Sum
	var known bool
	switch d := &s.node.divergence; requested {
	case subjectEntries:
		ctx, cancel := context.WithTimeout(ctx, pollWait)
		defer cancel()
		_ = d.history.Await(ctx, theirs.Index) // After a timeout, the checksum is unknown.
		if sum, known = d.history.At(theirs.Index); known && sum != theirs.Sum {
			d.requestPoll()
		}
	case subjectState:
		own := s.node.latestCheckpoint(subjectState)
		sum, known = own.Sum, own.Index == theirs.Index
	default:
		return fmt.Errorf("comparison type %d is not supported by this release", requested)
	}
	w.Bool(known && !s.node.divergence.isExcluded()) // An excluded node's checksum must not count, so report it as unknown.
	w.Fixed(sum[:])
	return nil
}
