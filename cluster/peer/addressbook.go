package peer

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// addressBook caches the network addresses of other nodes, so that a node can still be reached after it moves or during
// a DNS outage.
type addressBook struct {
	resolve func(ctx context.Context, host string) ([]string, error)

	mu        sync.Mutex
	addresses map[string]Address   // the address that each node last announced, by node name; guarded by mu
	hosts     map[string]*dnsEntry // by host name; guarded by mu
}

// dnsEntry caches the DNS results for one host name.
type dnsEntry struct {
	ips  []string      // latest result; the IP address that last worked comes first
	err  error         // error of the latest lookup
	done chan struct{} // closed when the running lookup finishes; nil if none is running
}

// lookupTimeout limits a DNS lookup. It is longer than the dial timeout, because the system resolver waits five seconds
// before it tries the second name server. A result that arrives after a dial has timed out is used by the next dial.
const lookupTimeout = 30 * time.Second

func newAddressBook(resolve func(context.Context, string) ([]string, error)) *addressBook {
	return &addressBook{resolve: resolve, addresses: map[string]Address{}, hosts: map[string]*dnsEntry{}}
}

// set records the address that a node announced for itself.
func (b *addressBook) set(node Address) {
	if node.ID == "" || node.Host == "" {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.addresses[NodeName(node.ID)] = node
}

// setIfUnknown records a node's address unless the book already has one for that node.
func (b *addressBook) setIfUnknown(node Address) {
	b.mu.Lock()
	_, ok := b.addresses[NodeName(node.ID)]
	b.mu.Unlock()
	if !ok {
		b.set(node)
	}
}

// list returns all known addresses in the form id@host:port.
func (b *addressBook) list() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	addresses := make([]string, 0, len(b.addresses))
	for _, address := range b.addresses {
		addresses = append(addresses, address.String())
	}
	return addresses
}

// lastAddress returns the last known host:port of a server, or "" if there is none.
func (b *addressBook) lastAddress(id raft.ServerID) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if address := b.addresses[NodeName(id)]; address.ID == id {
		return address.Host
	}
	return ""
}

// endpoint is an IP address and port to dial, and the host name that was resolved to obtain them. If the lookup failed,
// only err is set.
type endpoint struct {
	host, address string
	err           error
}

// resolveEndpoints returns a channel that yields a node's possible endpoints, most likely first. Cached endpoints are sent
// immediately, followed by the results of new DNS lookups. The channel is closed after the last endpoint.
func (b *addressBook) resolveEndpoints(ctx context.Context, to Address) <-chan endpoint {
	candidates := []string{to.Host}
	if last := b.lastAddress(to.ID); last != "" && last != to.Host {
		candidates = []string{last, to.Host}
	}
	found := make(chan endpoint)
	send := func(e endpoint) {
		select {
		case found <- e:
		case <-ctx.Done():
		}
	}
	go func() {
		defer close(found)
		var lookups sync.WaitGroup
		for _, hostPort := range candidates {
			host, port, err := net.SplitHostPort(hostPort)
			if err != nil || host == "" || net.ParseIP(host) != nil {
				send(endpoint{address: hostPort})
				continue
			}
			known, wait := b.startLookup(host)
			for _, ip := range known {
				send(endpoint{host: host, address: net.JoinHostPort(ip, port)})
			}
			lookups.Go(func() {
				ips, err := wait(ctx)
				for _, ip := range ips {
					send(endpoint{host: host, address: net.JoinHostPort(ip, port)})
				}
				if err != nil {
					send(endpoint{err: err})
				}
			})
		}
		lookups.Wait()
	}()
	return found
}

// startLookup returns the cached IP addresses of host and starts a DNS lookup, unless one is already running. The
// returned function waits for the result, which concurrent callers share.
func (b *addressBook) startLookup(host string) (known []string, wait func(context.Context) ([]string, error)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := b.hosts[host]
	if n == nil {
		n = new(dnsEntry)
		b.hosts[host] = n
	}
	if n.done == nil {
		n.done = make(chan struct{})
		go b.runLookup(host, n)
	}
	done := n.done
	return n.ips, func(ctx context.Context) ([]string, error) {
		select {
		case <-done:
			b.mu.Lock()
			defer b.mu.Unlock()
			return n.ips, n.err
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (b *addressBook) runLookup(host string, n *dnsEntry) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	ips, err := b.resolve(ctx, host)
	b.mu.Lock()
	defer b.mu.Unlock()
	if n.err = err; err == nil {
		n.ips = ips
	}
	close(n.done)
	n.done = nil
}

// recordRemoteIP records the source IP address of an incoming connection as a fallback for the node's host name. The
// fallback is used until DNS returns a result for that name.
func (b *addressBook) recordRemoteIP(node Address, from net.Addr) {
	host, _, err := net.SplitHostPort(node.Host)
	ip, _, remoteErr := net.SplitHostPort(from.String())
	if err != nil || remoteErr != nil || net.ParseIP(host) != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.hosts[host] == nil {
		b.hosts[host] = new(dnsEntry)
	}
	if n := b.hosts[host]; len(n.ips) == 0 {
		n.ips = []string{ip}
	}
}

// recordSuccess moves an IP address that was dialed successfully to the front of the list for its host name.
func (b *addressBook) recordSuccess(at endpoint) {
	ip, _, err := net.SplitHostPort(at.address)
	b.mu.Lock()
	defer b.mu.Unlock()
	if n := b.hosts[at.host]; n != nil && err == nil {
		others := slices.DeleteFunc(slices.Clone(n.ips), func(known string) bool { return known == ip })
		n.ips = append([]string{ip}, others...)
	}
}
