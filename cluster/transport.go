package cluster

import (
	"io"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/raftfix"
)

// transportTimeout limits every request of raft except a snapshot.
const transportTimeout = 10 * time.Second

// transport carries raft's requests. It adds this package's optimizations to the workarounds of raftfix.
type transport struct {
	*raftfix.Transport
	hush     *hush
	starts   *headStarts
	contacts contacts
	node     *Node
	pace     time.Duration // between a follower's last answer and the next heartbeat
}

func newTransport(n *Node) *transport {
	var network raftfix.Network = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:          n.link.Streams(),
		MaxPool:         raftfix.MaxPool,
		MaxRPCsInFlight: 1, // no pipeline: it can deadlock (raft issues 611, 612)
		Timeout:         transportTimeout,
		Logger:          hclogger(n.logger),
	})
	if n.intercept != nil {
		network = n.intercept(network)
	}
	fixed := raftfix.NewTransport(network, n.storage.Logs, func() {
		n.fail(ExitStalled, "the log contradicts the snapshot that was installed; the next start repairs it")
	})
	hush := newHush(n.stopped)
	return &transport{
		Transport: fixed,
		hush:      hush,
		node:      n,
		pace:      min(n.config.Timing.Heartbeat/4, maxAge/2),
		starts:    newHeadStarts(fixed.AppendEntries, hush.answered),
	}
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if isHeartbeat(args) { // raft sends up to ten in each timeout, and they are most of what an idle region costs
		time.Sleep(time.Until(t.contacts.last(id).Add(t.pace)))
	}
	if err := t.node.withholdEntries(id, to, args); err != nil {
		return err
	}
	raftfix.BoundCommit(args)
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

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(
	id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	if err := t.node.withhold(0); err != nil {
		return err
	}
	return t.Transport.InstallSnapshot(id, to, args, resp, data)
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
