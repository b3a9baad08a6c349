package cluster

import (
	"errors"
	"io"
	"maps"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// maxPool is how many idle connections raft keeps to each peer.
	maxPool = 3
	// transportPatience is raft's for the answer to anything but a snapshot.
	transportPatience = 10 * time.Second
	// candidacyPatience is how long the successor of a leader has for beginning its election. raft takes no writes meanwhile.
	candidacyPatience = time.Second
)

// transport is raft's way to the other nodes.
type transport struct {
	*raft.NetworkTransport
	heartbeats gate // those that are being handled
	hush       *hush
	starts     *headStarts
	contacts   contacts
	pace       time.Duration // between a follower's last answer and the next heartbeat
}

func newTransport(n *Node) *transport {
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:          n.link.Streams(),
		MaxPool:         maxPool,
		MaxRPCsInFlight: 1, // no pipeline: it can deadlock (raft issues 611, 612)
		Timeout:         transportPatience,
		Logger:          hclogger(n.logger),
	})
	hush := newHush(n.stopped)
	return &transport{
		NetworkTransport: network,
		hush:             hush,
		pace:             min(n.config.Timing.Heartbeat/4, maxAge/2),
		starts:           newHeadStarts(network.AppendEntries, hush.answered),
	}
}

// boundCommit keeps a follower from applying entries that its leader has never sent it. The library decides which entries to send,
// may then wait for seconds because the follower was gone, and only then reads the commit index; and a follower commits up to
// it whatever its log holds there. One that led before may hold entries there that were never committed. So a request commits
// nothing beyond what it covers, as the Raft paper has it.
func boundCommit(args *raft.AppendEntriesRequest) {
	covered := args.PrevLogEntry
	if n := len(args.Entries); n > 0 {
		covered = args.Entries[n-1].Index
	}
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, covered)
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if isHeartbeat(args) { // raft sends up to ten in each timeout, and they are most of what an idle region costs
		time.Sleep(time.Until(t.contacts.last(id).Add(t.pace)))
	}
	boundCommit(args)
	if t.hush.hold(id, args) {
		*resp = raft.AppendEntriesResponse{RPCHeader: args.RPCHeader, Term: args.Term, LastLog: args.PrevLogEntry, Success: true}
		return nil
	}
	err := t.starts.call(id, to, args, resp)
	t.hush.answered(id, args, err == nil && resp.Success)
	if err == nil {
		t.contacts.note(id)
	}
	return err
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return fresh(func() error { return t.NetworkTransport.RequestVote(id, to, args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return fresh(func() error { return t.NetworkTransport.RequestPreVote(id, to, args, resp) })
}

// TimeoutNow implements raft.Transport, with a shorter timeout: while it waits for a successor that hangs, the leader accepts
// no writes. If the successor starts an election later after all, that costs one election and nothing else.
func (t *transport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	type outcome struct {
		resp raft.TimeoutNowResponse
		err  error
	}
	done := make(chan outcome, 1)
	go func() {
		var got outcome
		got.err = t.NetworkTransport.TimeoutNow(id, to, args, &got.resp)
		done <- got
	}()
	select {
	case got := <-done:
		*resp = got.resp
		return got.err
	case <-time.After(candidacyPatience):
		return errors.New("the successor does not answer")
	}
}

// SetHeartbeatHandler implements raft.Transport. Heartbeats bypass raft's main loop, so raft's shutdown does not wait for
// them, and one that meets a closed disk panics: hence they are counted.
func (t *transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if t.heartbeats.enter() {
			defer t.heartbeats.leave()
			handle(rpc)
		}
	})
}

// fresh repeats a call that met a pooled connection to a process that is no more: raft does not ask for a vote twice, and
// a vote that is not heard costs an election timeout. Each such call takes one dead connection out of the pool.
func fresh(call func() error) error {
	began := time.Now()
	err := call()
	for try := 0; try < maxPool && dead(err) && time.Since(began) < 100*time.Millisecond; try++ {
		err = call()
	}
	return err
}

func dead(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// contacts remembers when each member last answered this node's raft.
type contacts struct {
	mu sync.Mutex
	at map[raft.ServerID]time.Time // guarded by mu
}

func (c *contacts) note(id raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.at == nil {
		c.at = make(map[raft.ServerID]time.Time)
	}
	c.at[id] = time.Now()
}

// last returns when a member last answered, the zero time for never.
func (c *contacts) last(id raft.ServerID) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.at[id]
}

// keep forgets all but these.
func (c *contacts) keep(servers []raft.Server) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.at, func(id raft.ServerID, _ time.Time) bool { return !listed(servers, id) })
}
