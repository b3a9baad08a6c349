package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/internal/seal"
)

// An operator founds a region explicitly by telling one node to become its only voter. The other nodes then join as
// any empty node does. So the founding is a single write, and an interruption cannot leave two configurations.

// FoundingStatus is what a node reports to a Founder.
type FoundingStatus struct {
	ID      string   // the node's server ID, which changes when the node loses its data
	Members []string // server IDs in the node's Raft configuration; empty if the node has no data
	Voter   bool
	// Founded identifies the founding that the node's data comes from, and survives restores. It is 0 for a few seconds
	// after a node has started or joined, and for regions that were founded before v0.19.
	Founded   directory.Time
	NotReady  string // why the node is not ready; empty if it is ready
	Objection string // why this node without data forbids a founding; empty if it allows one
}

func foundingStatusFields(f wire.Fields, s *FoundingStatus) {
	wire.Text(f, &s.ID)
	wire.TextList(f, &s.Members)
	f.Bool(&s.Voter)
	wire.Int(f, &s.Founded)
	wire.Text(f, &s.NotReady)
	wire.Text(f, &s.Objection)
}

// A Founder calls the peer ports of a region's nodes from a machine that is not a node.
type Founder struct {
	link    *peer.Link
	callers *peer.Client
}

// NewFounder returns a Founder that authenticates with a certificate of the region's CA. The caller must close it.
func NewFounder(credentials *seal.PeerCredentials) *Founder {
	link := peer.NewLink(peer.Config{
		Self:        peer.Address{ID: peer.NewServerID(credentials.Identity().Node, seal.NewID())},
		Credentials: credentials, Dial: dialPeer, Resolve: net.DefaultResolver.LookupHost, Logger: slog.New(slog.DiscardHandler),
	})
	return &Founder{link, peer.NewClient(link)}
}

// Close closes the Founder's connections.
func (f *Founder) Close() {
	f.link.Fence()
	f.callers.Wait()
}

// Inspect returns the status of the node at host:port. It fails if the node there has another name.
func (f *Founder) Inspect(ctx context.Context, name, host string) (FoundingStatus, error) {
	r, err := f.call(ctx, peer.Address{Host: host}, callFoundingStatus)
	if err != nil {
		return FoundingStatus{}, err
	}
	status := *wire.Read(r, foundingStatusFields)
	if err := r.Err(); err != nil { // Later releases may send more fields.
		return FoundingStatus{}, err
	}
	if found := peer.NodeName(raft.ServerID(status.ID)); found != name {
		return FoundingStatus{}, fmt.Errorf("the node at %s is %s, not %s", host, found, name)
	}
	return status, nil
}

// Found makes the node with the given server ID the only voter of a new region. The node refuses if it has data or an
// objection, so a repeated call never founds a second region.
func (f *Founder) Found(ctx context.Context, id, host string) error {
	_, err := f.call(ctx, peer.Address{ID: raft.ServerID(id), Host: host}, callFound)
	return err
}

func (f *Founder) call(ctx context.Context, to peer.Address, kind peer.Kind) (*wire.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, configChangeTimeout)
	defer cancel()
	body, err := f.callers.Call(ctx, to, nil, kind)
	if err != nil {
		return nil, errors.Join(err, f.link.CertificateError(time.Second))
	}
	return decodeResponse(body)
}

func (s *peerSession) handleFoundingStatus(_ context.Context, _ *wire.Reader, w *wire.Writer) error {
	n := s.node
	status := FoundingStatus{ID: string(n.self.ID), Founded: n.fsm.View().BootstrappedAt()}
	for _, server := range n.members.servers() {
		status.Members = append(status.Members, string(server.ID))
		status.Voter = status.Voter || server.ID == n.self.ID && server.Suffrage == raft.Voter
	}
	if err := n.CheckReady(); err != nil {
		status.NotReady = err.Error()
	}
	if err := n.members.checkMayFound(); err != nil && len(status.Members) == 0 {
		status.Objection = err.Error()
		if objection, ok := errors.AsType[*directory.Error](err); ok {
			status.Objection = objection.Detail
		}
	}
	foundingStatusFields(wire.ForWriter(w), &status)
	return nil
}

func (s *peerSession) handleFound(ctx context.Context, _ *wire.Reader, _ *wire.Writer) error {
	m := s.node.members
	if err := m.checkMayFound(); err != nil {
		return err
	}
	founder := raft.Server{Suffrage: raft.Voter, ID: m.self.ID, Address: m.self.ServerAddress()}
	if err := await(ctx, m.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{founder}})); err != nil {
		return fmt.Errorf("cannot found the region: %w", err)
	}
	m.logger.Info("founded the region on an operator's request")
	return nil
}

// checkMayFound returns an error if this node knows that the region may already exist.
func (m *membership) checkMayFound() error {
	switch err := m.checkNoMemberCalls(); {
	case errors.Is(err, errListening):
		return err
	case err != nil:
		return newUnavailableError(nil, "%s", err) // This kind also stops a restore.
	}
	return m.config.BootstrapCheck.helloResponseError()
}
