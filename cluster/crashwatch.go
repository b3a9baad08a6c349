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

// The crash watch replaces a killed leader within milliseconds, without waiting for an election timeout. Every follower
// keeps an idle connection to the leader. When the leader's process is killed, the kernel resets that connection, and
// the follower redials. If the new connection is refused and another voter confirms the crash, the follower sends
// TimeoutNow to itself, which starts an election immediately.
//
// Raft's voting rules still decide the outcome, so a false alarm causes an extra election but never affects safety.
// Power losses, partitions and pauses do not reset connections, so Raft's normal timeouts apply in those cases.

const (
	// watchGoodbye is the byte that a node writes to its watchers when it shuts down gracefully.
	watchGoodbye = 'b'

	takeoverInterval      = 25 * time.Millisecond // time between attempts
	takeoverAttempts      = 20
	takeoverYieldAttempts = 4                      // number of attempts to skip in favor of a better candidate
	probeTimeout          = 150 * time.Millisecond // timeout for probing the leader or another voter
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
	watchers map[peer.Conn]struct{} // connections of the nodes that watch this one; guarded by mu
}

// electionStagger spaces out the first elections of nodes that start at the same time. This avoids a split vote, which
// would cost an election timeout.
const electionStagger = 50 * time.Millisecond

// startFirstElection starts an election shortly after startup, unless a leader is known. This avoids waiting for a
// heartbeat timeout after all nodes have restarted. An existing leader is not disrupted, because the other nodes reject
// the pre-vote.
//
// To trigger the election, the method shortens the heartbeat timeout by 1 ns. Raft checks its timer whenever that
// timeout is reduced.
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
		w.logger.Warn("failed to start the first election", "error", err)
	}
}

// serveWatcher keeps a watcher's connection open until the watcher closes it.
func (w *crashWatch) serveWatcher(from peer.Conn) {
	w.mu.Lock()
	w.watchers[from] = struct{}{}
	w.mu.Unlock()
	_, _ = io.Copy(io.Discard, from)
	w.mu.Lock()
	delete(w.watchers, from)
	w.mu.Unlock()
}

// announceShutdown notifies the watchers that this node is shutting down gracefully.
func (w *crashWatch) announceShutdown() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for conn := range w.watchers {
		_ = conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		_, _ = conn.Write([]byte{watchGoodbye})
	}
}

// run watches the current leader until ctx is done.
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
			w.electNewLeader(ctx, leader)
		}
		// Do not redial in a tight loop while Raft still reports the same leader.
		select {
		case <-leader.changed:
		case <-ctx.Done():
		case <-time.After(maxRetryDelay):
		}
	}
}

// waitForCrash watches one leader. It returns true if the leader's process has exited, and false if the watch ended for
// any other reason.
func (w *crashWatch) waitForCrash(ctx context.Context, leader *leader) bool {
	conn, err := w.link.Dial(ctx, peer.ProtocolWatch, leader.address)
	if err != nil {
		// The leader may have crashed before the watch started.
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

// isProcessDown reports whether connections to a peer are refused, which means that its machine is up but its process
// is not.
func (w *crashWatch) isProcessDown(ctx context.Context, to peer.Address) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for {
		conn, err := w.link.Dial(ctx, peer.ProtocolWatch, to)
		if err == nil {
			_ = conn.NetConn().Close()
			return false
		}
		// An exiting process may close its listener last. Until then, the kernel accepts connections and resets them.
		if isConnRefused(err) || pause.For(ctx, time.Millisecond) != nil {
			return isConnRefused(err)
		}
	}
}

// isConnRefused reports whether err shows that no process is listening. A timeout would not prove that.
func isConnRefused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

// electNewLeader starts an election if another voter confirms that the leader has crashed, and retries until there is a
// new leader. At first, only the best candidate starts an election, because a split vote would cost a full election
// timeout. If that candidate does not win within a few attempts, the other voters try one at a time.
func (w *crashWatch) electNewLeader(ctx context.Context, lost *leader) {
	term := w.raft.CurrentTerm()
	for attempt := range takeoverAttempts {
		poll := w.pollVoters(ctx, lost)
		if !poll.confirmed {
			return
		}
		if attempt == 0 {
			w.logger.Warn("the leader's process has exited", "leader", peer.NodeName(lost.address.ID), "voters_ahead",
				poll.ahead)
		}
		current := w.leadership.current.Load()
		if current.isKnown() && current.address != lost.address || w.raft.State() == raft.Leader {
			return
		}
		switch seen := w.raft.CurrentTerm(); {
		case seen > term:
			term = seen // Another node has started an election.
		case poll.ahead == 0, attempt >= takeoverYieldAttempts+poll.rank:
			w.startElection()
			term++ // This node's own election increments the term.
		}
		if pause.For(ctx, takeoverInterval) != nil {
			return
		}
	}
}

// startElection starts an election. The node sends itself a TimeoutNow request, as a leader would during a leadership
// transfer.
func (w *crashWatch) startElection() {
	w.metrics.crashTakeovers.Inc()
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax,
		ID:              []byte(w.self.ID),
		Addr:            []byte(w.self.ServerAddress()),
	}}
	if err := w.transport.TimeoutNow(w.self.ID, w.self.ServerAddress(), request, new(raft.TimeoutNowResponse)); err != nil {
		w.logger.Warn("failed to start an election", "error", err)
	}
}

// crashPollResult is the result of polling the other voters about a crashed leader.
type crashPollResult struct {
	confirmed bool // another voter confirms the crash, so this node is not merely cut off
	ahead     int  // number of voters that are better candidates
	rank      int  // number of voters with a smaller ID
}

// pollVoters polls the other voters about the lost leader. On a non-voter, it returns the zero value.
func (w *crashWatch) pollVoters(ctx context.Context, lost *leader) crashPollResult {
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
		return crashPollResult{}
	}
	others := slices.Delete(voters, own, own+1)
	var req wire.Writer
	req.Text(string(lost.address.ServerAddress()))
	reports := make(chan voterReport, len(others))
	for _, voter := range others {
		go func() { reports <- w.fetchReport(ctx, lost, voter, req.Bytes()) }()
	}
	mine := voterReport{last: w.lastIndex(ctx), id: w.self.ID}
	var poll crashPollResult
	for range others {
		theirs := <-reports
		poll.confirmed = poll.confirmed || theirs.leaderDown
		if theirs.isBetterCandidateThan(mine) {
			poll.ahead++
		}
		if theirs.id < mine.id {
			poll.rank++
		}
	}
	return poll
}

// lastIndex waits for Raft's main loop to store any pending entries, and then returns the index of this node's last log
// entry. Entries from the crashed leader may still be arriving, and the index must not change while the voters compare
// their logs.
func (w *crashWatch) lastIndex(ctx context.Context) uint64 {
	_ = await(ctx, pingRaft(w.raft))
	return w.raft.LastIndex()
}

// voterReport is a voter's response to callLost.
type voterReport struct {
	id         raft.ServerID
	leaderDown bool   // the voter confirms that the leader's process is down
	last       uint64 // index of the voter's last log entry; 0 if it did not respond
}

func (r voterReport) isBetterCandidateThan(other voterReport) bool {
	return r.last > other.last || r.last == other.last && r.id < other.id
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
