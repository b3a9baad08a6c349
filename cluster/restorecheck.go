package cluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
	"domicile/internal/pause"
	"domicile/internal/seal"
)

// checkNoSplitBrainRisk returns an error if restoring the region on this node could create two separate clusters.
func (c Config) checkNoSplitBrainRisk(ctx context.Context) error {
	if c.Advertise == "" {
		return errors.New("an advertise address is required")
	}
	if len(c.Seeds) > 0 && !slices.Contains(c.Seeds, c.Advertise) {
		return fmt.Errorf("%s is not in the seed list, so the other nodes might bootstrap a separate, empty cluster. Run the restore on a seed node, or add this node to every node's seed list", c.Advertise)
	}
	return c.checkRegionIsDown(ctx)
}

// checkRegionIsDown returns an error if a seed has the region's data, or if a member calls this node's address.
func (c Config) checkRegionIsDown(ctx context.Context) error {
	listener, err := c.Bind(ctx, c.Listen)
	if err != nil {
		return fmt.Errorf("cannot listen for peer connections (is the node still running?): %w", err)
	}
	self := peer.Address{ID: peer.NewServerID(c.Credentials.Identity().Node, seal.NewID()), Host: c.Advertise}
	var calls memberCalls
	link := peer.NewLink(peer.Config{
		Self: self, Credentials: c.Credentials, Listener: listener, Dial: c.Dial, Resolve: c.Resolve, Logger: c.Logger,
		OnReject: func() {}, OnMisdirected: calls.record,
	})
	m := &membership{config: c, self: self, link: link, callers: peer.NewClient(link)}
	defer m.callers.Wait()
	defer link.Wait()
	defer link.Fence()
	link.Serve(func(from peer.Conn) {
		f, err := peer.ReadFrame(bufio.NewReader(from))
		if err == nil && f.Kind == callHello && helloRequest(wire.NewReader(string(f.Body)).Uint()) == helloFromMember {
			calls.record(from.From)
		}
	}, func(peer.Conn) {})
	if err := m.checkSeedsHaveNoData(ctx); err != nil {
		return err
	}
	if err := pause.For(ctx, c.Timing.Listen); err != nil {
		return err
	}
	if hosts := calls.hosts(); len(hosts) > 0 {
		return fmt.Errorf("the node at %s is still running with this region's data, and is calling this node. To restore, first stop that node and empty its data directory. Otherwise, start this node, and it joins the existing cluster", hosts[0])
	}
	return nil
}

// checkSeedsHaveNoData returns an error if any seed still holds the region's data, or is running but cannot be asked.
// Unreachable seeds are assumed to be lost.
func (m *membership) checkSeedsHaveNoData(ctx context.Context) error {
	for _, seed := range m.config.Seeds {
		if seed == m.self.Host {
			continue
		}
		hello, err := m.sendHello(ctx, seed, helloFromStranger)
		if err == nil && hello.members > 0 {
			return fmt.Errorf("%s at %s is still running with this region's data. To restore, first stop that node and empty its data directory. Otherwise, join the existing cluster", peer.NodeName(hello.self.ID), seed)
		}
		if e, ok := errors.AsType[*directory.Error](err); ok && e.Kind == directory.KindUnavailable {
			// The seed's ledger records this node as removed, or members are calling the seed.
			return fmt.Errorf("the region is still running. To restore, first stop all nodes that have its data. The seed %s reports: %s", seed, e.Detail)
		}
		if rejection := m.link.CertificateError(callTimeout); rejection != nil {
			return fmt.Errorf("the seed %s is still running and may hold this region's data. To restore, first stop that node. The seed could not be checked: %w", seed, rejection)
		}
	}
	return ctx.Err()
}
