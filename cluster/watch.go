package cluster

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/wire"
	"domicile/internal/pause"
)

// The crash watch replaces a killed leader within milliseconds instead of after an election timeout. Every follower keeps
// a connection to the leader open on which nothing is sent. The kernel of a killed process resets it; when a redial is
// then refused, and another voter finds the same, the follower sends itself TimeoutNow, which makes it stand for election
// at once. Whether it is elected is still for raft's vote rules to decide, so this can cost an election, never safety. A
// power loss, a partition or a pause resets nothing: there the timers rule.

const (
	// watchGoodbye is what a leader that leaves in order writes before it closes.
	watchGoodbye = 'b'

	takeoverInterval      = 25 * time.Millisecond // between two tries
	takeoverAttempts      = 20
	takeoverYieldAttempts = 4                      // tries that are left to a voter with a better claim
	probeTimeout          = 150 * time.Millisecond // longest wait for another voter's word
)

type crashWatch struct {
	raft       *raft.Raft
	transport  raft.Transport
	link       *peer.Link
	callers    *peer.Client
	leadership *leadership
	self       peer.Address
	logger     *slog.Logger
	metrics    *metrics

	mu       sync.Mutex
	watchers map[peer.Conn]struct{} // of this node; guarded by mu
}

// electionStagger is between the nodes that begin at the same time: a split vote costs an election timeout.
const electionStagger = 50 * time.Millisecond

// startFirstElection asks for votes soon after the start, unless there is a leader: when every node was down there is none, and raft would first wait for its
// heartbeat. Nodes that have a leader refuse (raft asks before it counts, by pre-vote). raft looks at its timer when that is made shorter, by
// whatever it is.
func (w *crashWatch) startFirstElection(ctx context.Context) {
	rank := time.Duration(0)
	for _, server := range w.raft.GetConfiguration().Configuration().Servers {
		if server.ID < w.self.ID {
			rank++
		}
	}
	if pause.For(ctx, rank*electionStagger) != nil || w.leadership.current.Load().isKnown() {
		return
	}
	config := w.raft.ReloadableConfig()
	config.HeartbeatTimeout--
	if err := w.raft.ReloadConfig(config); err != nil {
		w.logger.Warn("ask for votes", "error", err)
	}
}

// serveWatcher is the watched side: it keeps the connection until the other end lets go.
func (w *crashWatch) serveWatcher(from peer.Conn) {
	w.mu.Lock()
	w.watchers[from] = struct{}{}
	w.mu.Unlock()
	_, _ = io.Copy(io.Discard, from)
	w.mu.Lock()
	delete(w.watchers, from)
	w.mu.Unlock()
}

// sendGoodbye tells the watchers that this node leaves in order.
func (w *crashWatch) sendGoodbye() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for conn := range w.watchers {
		_ = conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		_, _ = conn.Write([]byte{watchGoodbye})
	}
}

// run watches the leader, until ctx ends.
func (w *crashWatch) run(ctx context.Context) {
	for ctx.Err() == nil {
		leader := w.leadership.current.Load()
		if !leader.isKnown() || leader.self {
			select {
			case <-leader.changed:
			case <-ctx.Done():
			}
			continue
		}
		if w.waitForCrash(ctx, leader) {
			w.takeOver(ctx, leader)
		}
		// Whatever it was, do not redial in a tight loop while raft still names this leader.
		select {
		case <-leader.changed:
		case <-ctx.Done():
		case <-time.After(maxRetryDelay):
		}
	}
}

// waitForCrash watches one leader. It returns true when the leader's process is gone, false when watching it has ended for any
// other reason.
func (w *crashWatch) waitForCrash(ctx context.Context, leader *leader) bool {
	conn, err := w.link.Dial(ctx, peer.ProtocolWatch, leader.address)
	if err != nil {
		// It may have crashed before it could be watched.
		return isConnRefused(err) && w.leadership.current.Load() == leader
	}
	defer func() { _ = conn.NetConn().Close() }()
	ended := make(chan error, 1)
	go func() {
		var goodbye [1]byte
		_, err := io.ReadFull(conn, goodbye[:])
		ended <- err
	}()
	select {
	case <-leader.changed:
		return false
	case <-ctx.Done():
		return false
	case err := <-ended:
		return err != nil && w.leadership.current.Load() == leader && w.isProcessDown(ctx, leader.address)
	}
}

// isProcessDown reports whether an address refuses connections: the machine is up, but the process is not.
func (w *crashWatch) isProcessDown(ctx context.Context, to peer.Address) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for {
		conn, err := w.link.Dial(ctx, peer.ProtocolWatch, to)
		if err == nil {
			_ = conn.NetConn().Close()
			return false
		}
		// A dying process may lose its listener last: until then the kernel takes a connection and resets it.
		if isConnRefused(err) || pause.For(ctx, time.Millisecond) != nil {
			return isConnRefused(err)
		}
	}
}

// isConnRefused reports whether nothing listens there, which is more than silence.
func isConnRefused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

// takeOver starts an election if another voter agrees that the leader is gone, and repeats this until there is a leader. A split
// vote would cost a whole election timeout, because a candidate cannot be made to retry sooner. So only the voter with the best
// claim becomes a candidate; if it has not for several rounds, the others follow one at a time.
func (w *crashWatch) takeOver(ctx context.Context, lost *leader) {
	term := w.raft.CurrentTerm()
	for attempt := range takeoverAttempts {
		poll := w.pollVoters(ctx, lost)
		if !poll.confirmed {
			return
		}
		if attempt == 0 {
			w.logger.Warn("the leader's process is gone", "leader", peer.NodeName(lost.address.ID), "voters_ahead", poll.ahead)
		}
		current := w.leadership.current.Load()
		if current.isKnown() && current.address != lost.address || w.raft.State() == raft.Leader {
			return
		}
		switch seen := w.raft.CurrentTerm(); {
		case seen > term:
			term = seen // somebody else is trying
		case poll.ahead == 0, attempt >= takeoverYieldAttempts+poll.rank:
			w.campaign()
			term++ // by this node's own candidacy
		}
		if pause.For(ctx, takeoverInterval) != nil {
			return
		}
	}
}

// campaign makes raft's main loop start an election, as the leader would to hand over.
func (w *crashWatch) campaign() {
	w.metrics.crashTakeovers.Inc()
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax,
		ID:              []byte(w.self.ID),
		Addr:            []byte(w.self.Server()),
	}}
	if err := w.transport.TimeoutNow(w.self.ID, w.self.Server(), request, new(raft.TimeoutNowResponse)); err != nil {
		w.logger.Warn("stand for election", "error", err)
	}
}

// crashPoll is what consulting the other voters gave.
type crashPoll struct {
	confirmed bool // another voter finds the leader gone; alone, this node might be the one that is cut off
	ahead     int  // voters with a better claim
	rank      int  // voters with a smaller id
}

// pollVoters asks the other voters. A node without a vote does not ask.
func (w *crashWatch) pollVoters(ctx context.Context, lost *leader) crashPoll {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var voters []peer.Address
	for _, server := range w.raft.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter && server.ID != lost.address.ID {
			voters = append(voters, peer.ParseAddress(server.Address))
		}
	}
	own := slices.IndexFunc(voters, func(voter peer.Address) bool { return voter.ID == w.self.ID })
	if own < 0 {
		return crashPoll{}
	}
	others := slices.Delete(voters, own, own+1)
	var req wire.Writer
	req.Text(string(lost.address.Server()))
	reports := make(chan voterReport, len(others))
	for _, voter := range others {
		go func() { reports <- w.fetchReport(ctx, lost, voter, req.Bytes()) }()
	}
	mine := voterReport{last: w.lastIndex(ctx), id: w.self.ID}
	var poll crashPoll
	for range others {
		theirs := <-reports
		poll.confirmed = poll.confirmed || theirs.leaderDown
		if theirs.isBetterThan(mine) {
			poll.ahead++
		}
		if theirs.id < mine.id {
			poll.rank++
		}
	}
	return poll
}

// lastIndex returns the newest entry of this node's log, once raft's main loop has stored what it is at: the lost leader's last
// entries may just be arriving, and claims must not change while they are compared.
func (w *crashWatch) lastIndex(ctx context.Context) uint64 {
	_ = await(ctx, pingRaft(w.raft))
	return w.raft.LastIndex()
}

// voterReport is what a voter answers to callLost.
type voterReport struct {
	id         raft.ServerID
	leaderDown bool   // it finds the leader gone
	last       uint64 // newest entry in its log; 0 when it did not answer
}

func (c voterReport) isBetterThan(other voterReport) bool {
	return c.last > other.last || c.last == other.last && c.id < other.id
}

func (w *crashWatch) fetchReport(ctx context.Context, lost *leader, voter peer.Address, req []byte) voterReport {
	body, err := w.callers.Call(ctx, voter, lost.changed, callLost, req)
	if err != nil {
		return voterReport{id: voter.ID}
	}
	resp, err := decodeResponse(body)
	if err != nil {
		return voterReport{id: voter.ID}
	}
	return voterReport{id: voter.ID, leaderDown: resp.Bool(), last: resp.Uint()}
}
