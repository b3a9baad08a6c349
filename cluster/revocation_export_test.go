package cluster

import (
	"io"
	"time"

	"domicile/cluster/agreement"
	"domicile/cluster/peer"
)

// ConfirmationAgeDuringReadIndex serves a read index request from a node that was cut off. It returns the confirmation
// age that a revocation would see just after the seq was read. The result is valid only if ok is true.
func (n *Node) ConfirmationAgeDuringReadIndex() (age time.Duration, ok bool) {
	from := n.self // Only a member gets a read index.
	term, _ := n.leadership.establishedTerm()
	leader := &Node{leadership: n.leadership, members: n.members}
	leader.confirmed.invalidate(term, from.ID)
	leader.reads = &readConfirmer{
		raft: n.raft, fsm: n.fsm, leadership: n.leadership, ledgerTime: n.LedgerTime,
		onRead: func() {}, hasPending: func() bool { return false },
		checkpoint: func() agreement.Checkpoint {
			age = leader.confirmed.age(term, from.ID)
			return n.checkpoint()
		},
	}
	session := &peerSession{node: leader, peer: peer.Conn{From: from}, outbox: peer.NewOutbox()}
	session.outbox.Close(io.EOF) // Discard the response.
	ok = session.handleNonblockingCall(peer.Frame{Kind: callIndex})
	return age, ok
}
