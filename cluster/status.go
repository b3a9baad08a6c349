package cluster

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// maxReadyAge is how old the newest confirmation of a ready node may be.
const maxReadyAge = 2 * time.Second

// maxLoopStall is for how long raft's main loop of a live node may not answer.
const maxLoopStall = 30 * time.Second

// Status is what an operator wants to know of a node at a glance.
type Status struct {
	Node        string               `json:"node"`
	ID          string               `json:"id"`
	Region      string               `json:"region"`
	Cluster     string               `json:"cluster"`
	Address     string               `json:"address"`
	Role        string               `json:"role"`   // leader, follower, candidate or shutdown
	Leader      string               `json:"leader"` // the leader's node name, "" when none is known
	Term        uint64               `json:"term"`
	Last        uint64               `json:"last"`    // newest entry in the log
	Commit      uint64               `json:"commit"`  // newest entry known to be committed
	Applied     uint64               `json:"applied"` // newest command entry in the state
	Seq         uint64               `json:"seq"`     // newest command in the state
	At          time.Time            `json:"at"`      // newest stamp in the state
	Level       uint64               `json:"level"`
	ClockOffset time.Duration        `json:"clock_offset"` // that the ledger's time is ahead of this node's clock, nanoseconds
	LastContact time.Duration        `json:"last_contact"` // since this node was last confirmed, nanoseconds; -1 for never
	Draining    bool                 `json:"draining"`
	Removed     bool                 `json:"removed"` // this node is no longer a member
	Quiet       bool                 `json:"quiet"`   // the region was restored, and sends nothing yet
	Ready       string               `json:"ready"`   // "" when ready, or why not
	Certificate time.Time            `json:"certificate_expires"`
	Divergence  directory.Divergence `json:"divergence,omitempty"`
	Compared    time.Time            `json:"compared,omitzero"` // when all members in service last had the same full state
	Members     []directory.Member   `json:"members"`
}

// Status describes the node as it is now. It never waits.
func (n *Node) Status() Status {
	view := n.fsm.View()
	s := Status{
		Node:        n.identity.Node,
		ID:          string(n.self.ID),
		Region:      n.identity.Region,
		Cluster:     n.identity.Cluster,
		Address:     n.self.Host,
		Role:        roleNames[n.raft.State()],
		Leader:      peer.NodeName(n.leadership.current.Load().address.ID),
		Term:        n.raft.CurrentTerm(),
		Last:        n.raft.LastIndex(),
		Commit:      n.raft.CommitIndex(),
		Applied:     n.fsm.Index(),
		Seq:         view.Seq(),
		At:          time.UnixMicro(int64(view.At())).UTC(),
		Level:       view.Level(),
		ClockOffset: n.ledgerClockOffset(),
		LastContact: n.reads.age(),
		Draining:    n.draining.Load(),
		Certificate: n.config.Credentials.NotAfter(),
		Members:     n.Members(),
		Divergence:  n.divergence.state(),
		Compared:    n.comparisons.status().lastMatch.UTC(),
	}
	if s.LastContact > neverConfirmed {
		s.LastContact = -1
	}
	if err := n.Ready(); err != nil {
		s.Ready = err.Error()
	}
	s.Removed, s.Quiet = n.members.isRemoved(), n.Quiet()
	return s
}

// Quiet reports whether this region was restored from a backup and no operator has confirmed yet that it is the real one. Until
// then it sends nothing to other systems.
func (n *Node) Quiet() bool { return n.fsm.View().QuietSince() != 0 }

// ledgerClockOffset is how far the ledger's time is ahead of this node's clock, as of the newest word of the leader.
func (n *Node) ledgerClockOffset() time.Duration {
	return time.Duration(n.clockOffset.Load()) * time.Microsecond
}

var roleNames = map[raft.RaftState]string{
	raft.Follower: "follower", raft.Candidate: "candidate", raft.Leader: "leader", raft.Shutdown: "shutdown",
}

// Members lists the cluster as this node knows it; empty until the node has become a member.
func (n *Node) Members() []directory.Member {
	leader := n.leadership.current.Load().address.ID
	members := []directory.Member{}
	for _, server := range n.members.activeServers() {
		members = append(members, directory.Member{
			ID:      string(server.ID),
			Node:    peer.NodeName(server.ID),
			Address: peer.ParseAddress(server.Address).Host,
			Voter:   server.Suffrage == raft.Voter,
			Leader:  server.ID == leader,
			Self:    server.ID == n.self.ID,
		})
	}
	return members
}

// surveyTimeout is how long a member has for answering a survey.
const surveyTimeout = 500 * time.Millisecond

// health is what this node says of itself.
func (n *Node) health() directory.Health {
	h := directory.Health{Version: n.comparisons.release, Seq: n.fsm.View().Seq(), Certificate: n.config.Credentials.NotAfter().UTC()}
	h.DiskFull, h.Divergence = n.storage.IsLowOnSpace(), n.divergence.state()
	var disk syscall.Statfs_t
	if err := syscall.Statfs(n.config.DataDir, &disk); err == nil { // else it is not known
		h.DiskFree, h.DiskSize = disk.Bavail*uint64(disk.Bsize), disk.Blocks*uint64(disk.Bsize)
	}
	return h
}

// Survey is Members with their State, Health and Issuer: each is asked at once, and one that does not answer within half a second is down.
func (n *Node) Survey(ctx context.Context) []directory.Member {
	return n.survey(ctx, n.fetchHealth, func(ctx context.Context, m *directory.Member) {
		m.Issuer, _ = n.link.Issuer(ctx, addressOf(m)) // After an error, it is unknown.
	})
}

// surveyHealth is Survey without the issuers, each of which costs a new connection.
func (n *Node) surveyHealth(ctx context.Context) []directory.Member {
	return n.survey(ctx, n.fetchHealth)
}

// survey runs all questions for all members at once. Each question must set different fields.
func (n *Node) survey(ctx context.Context, queries ...func(context.Context, *directory.Member)) []directory.Member {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	members := n.Members()
	var wg sync.WaitGroup
	for i := range members {
		for _, query := range queries {
			wg.Go(func() { query(ctx, &members[i]) })
		}
	}
	wg.Wait()
	return members
}

func (n *Node) fetchHealth(ctx context.Context, m *directory.Member) {
	if m.Self {
		m.State, m.Health = directory.MemberUp, n.health()
	} else if p, err := n.members.fetchProgress(ctx, addressOf(m)); err == nil {
		m.State, m.Health = directory.MemberUp, p.Health
	} else {
		m.State = directory.MemberDown
	}
}

func addressOf(m *directory.Member) peer.Address {
	return peer.Address{ID: raft.ServerID(m.ID), Host: m.Address}
}

// Digest returns the seq of this node's state and the SHA-256 over all of it, in hex. Nodes that have applied the same log
// have equal digests: compare at equal seq and equal Status.At, because a repeated request moves only the ledger's time. It
// reads the whole ledger.
func (n *Node) Digest() (seq uint64, digest string) {
	view := n.fsm.View()
	sum := view.Digest()
	return view.Seq(), hex.EncodeToString(sum[:])
}

var errNotCaughtUp = errors.New("not caught up with the cluster since start")

// Ready returns nil when this node should get requests, or why not. It never waits.
func (n *Node) Ready() error {
	if n.draining.Load() {
		return errors.New("draining")
	}
	if err := n.exclusionError(); err != nil {
		return err
	}
	if n.divergence.differsFromLeader.Load() {
		return errDiffers
	}
	// If no voter has room, taking all nodes out of the load balancer would only stop the reads too.
	if err := n.storage.Healthy(); err != nil && (!errors.Is(err, storage.ErrLowSpace) || n.readiness.otherVoterHasSpace.Load()) {
		return err
	}
	if n.members.isRemoved() {
		return errors.New("removed from the region; stop it, or " + n.members.rejoinHint())
	}
	if err := n.checkRecentlyConfirmed(); err != nil {
		return err
	}
	if n.members.joining.Load() { // see clearJoining
		return errNotCaughtUp
	}
	if level := n.fsm.View().Level(); level < command.MaxLevel && !n.readiness.levelSettled.Load() {
		return fmt.Errorf("waiting for the level to rise from %d to the highest that all members support", level)
	}
	return nil
}

// checkRecentlyConfirmed returns an error if this node is cut off. It names the cause if that is a certificate.
func (n *Node) checkRecentlyConfirmed() error {
	var err error
	age := n.reads.age()
	switch {
	case age > neverConfirmed:
		err = errNotCaughtUp
	case age > min(maxReadyAge, n.config.Timing.Cutoff):
		err = fmt.Errorf("nothing confirmed by a leader for %s", age.Round(100*time.Millisecond))
	default:
		return nil
	}
	if cause := n.link.CertificateProblem(min(age, time.Minute)); cause != nil {
		return fmt.Errorf("%w: %w", err, cause)
	}
	return err
}

// DiskWarning returns an error while the disk is nearly full, whether or not the node is ready. It never waits.
func (n *Node) DiskWarning() error {
	if err := n.storage.Healthy(); errors.Is(err, storage.ErrLowSpace) {
		return err
	}
	return nil
}

// Live returns nil unless only a restart can help: raft's main loop has not answered for 30 s, or the disk hangs. Having
// no leader, or being slow to restore, is no reason.
func (n *Node) Live() error {
	if elapsed := n.monitor.sinceLastResponse(); elapsed > maxLoopStall && n.installing.count.Load() == 0 {
		return fmt.Errorf("raft has not answered for %s", elapsed.Round(time.Second))
	}
	if err := n.storage.Healthy(); errors.Is(err, storage.ErrStalled) {
		return err
	}
	return nil
}
