package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// helloResponse is the response to callHello. It identifies a node and describes what the node knows about the cluster.
type helloResponse struct {
	self      peer.Address
	members   int    // number of servers in the Raft configuration; 0 for a node without data
	expect    int    // the node's Config.BootstrapExpect
	founders  string // addresses of the nodes that may bootstrap the cluster, according to this node's configuration
	leader    peer.Address
	addresses []string // known addresses of other nodes
}

// A helloRequest says who sends callHello.
type helloRequest uint64

const (
	helloFromStranger helloRequest = 1
	helloFromMember   helloRequest = 2
)

func (s *peerSession) handleHello(_ context.Context, r *wire.Reader, w *wire.Writer) error {
	m := s.node.members
	request, hello := helloRequest(r.Uint()), m.newHelloResponse()
	if hello.members == 0 {
		if request == helloFromMember {
			m.calls.record(s.peer.From)
		}
		// Returning an error stops every node from bootstrapping the cluster.
		if err := m.checkMayFound(); err != nil {
			return err
		}
	}
	w.Text(string(hello.self.ServerAddress()))
	w.Uint(uint64(hello.members))
	w.Uint(uint64(hello.expect))
	w.Text(hello.founders)
	w.Text(string(hello.leader.ServerAddress()))
	wire.TextList(wire.ForWriter(w), &hello.addresses)
	return nil
}

func (m *membership) newHelloResponse() helloResponse {
	return helloResponse{
		self:      m.self,
		members:   len(m.servers()),
		expect:    m.config.BootstrapExpect,
		founders:  strings.Join(m.bootstrapAddresses(), ","),
		leader:    m.leadership.current.Load().address,
		addresses: m.link.KnownAddresses(),
	}
}

func decodeHelloResponse(r *wire.Reader) (helloResponse, error) {
	hello := helloResponse{
		self:     peer.ParseAddress(raft.ServerAddress(r.Text())),
		members:  int(r.Uint()),
		expect:   int(r.Uint()),
		founders: r.Text(),
		leader:   peer.ParseAddress(raft.ServerAddress(r.Text())),
	}
	wire.TextList(wire.ForReader(r), &hello.addresses)
	return hello, r.Finish()
}

// broadcastHello sends callHello to the given addresses concurrently, and returns the other nodes' responses, keyed by
// address. If a node's BootstrapCheck failed, the second result is that node's error.
func (m *membership) broadcastHello(
	ctx context.Context, hosts []string,
) (responses map[string]helloResponse, objection, callErr error) {
	hosts = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(hosts))), func(host string) bool { return host == m.self.Host })
	request := helloFromStranger
	if !m.joining.Load() {
		request = helloFromMember
	}
	hellos, errs := make([]helloResponse, len(hosts)), make([]error, len(hosts))
	var calls sync.WaitGroup
	for i, host := range hosts {
		calls.Go(func() { hellos[i], errs[i] = m.sendHello(ctx, host, request) })
	}
	calls.Wait()
	responses = make(map[string]helloResponse)
	for i, host := range hosts {
		if rejection, ok := errors.AsType[*directory.Error](errs[i]); ok && rejection.Kind == objectionKind {
			objection = errors.New(rejection.Detail)
			continue
		}
		callErr = errors.Join(callErr, errs[i])
		if errs[i] == nil && hellos[i].self.ID != m.self.ID {
			responses[host] = hellos[i]
		}
	}
	return responses, objection, callErr
}

// sendHello sends callHello to a host. It records the address of the responding node and the peer addresses in the
// response.
func (m *membership) sendHello(ctx context.Context, host string, request helloRequest) (helloResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var w wire.Writer
	w.Uint(uint64(request))
	body, err := m.callers.Call(ctx, peer.Address{Host: host}, nil, callHello, w.Bytes())
	if err != nil {
		return helloResponse{}, fmt.Errorf("seed %s: %w", host, err)
	}
	r, err := decodeResponse(body)
	if err != nil {
		return helloResponse{}, fmt.Errorf("seed %s: %w", host, err)
	}
	hello, err := decodeHelloResponse(r)
	if err != nil {
		return helloResponse{}, fmt.Errorf("seed %s: %w", host, err)
	}
	m.link.RecordAddress(hello.self)
	for _, address := range hello.addresses {
		m.link.RecordAddressIfUnknown(peer.ParseAddress(raft.ServerAddress(address)))
	}
	return hello, nil
}
