package peer

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// addressBook remembers where the other nodes are, so that they are found when their addresses have changed and while their names
// cannot be looked up.
type addressBook struct {
	resolve func(ctx context.Context, host string) ([]string, error)

	mu        sync.Mutex
	addresses map[string]Address   // by node name: what the node called its own address when it was last met; guarded by mu
	hosts     map[string]*dnsEntry // by host name; guarded by mu
}

// dnsEntry is what the name servers said of a host name.
type dnsEntry struct {
	ips  []string      // the newest answer, what led to a node last in front
	err  error         // why the newest question has no answer
	done chan struct{} // closed when the question under way is over; nil: none is
}

// lookupTimeout bounds a look-up. It is longer than any dial, because the system's resolver asks the second name server only
// after five seconds: the next dial finds the answer.
const lookupTimeout = 30 * time.Second

func newAddressBook(resolve func(context.Context, string) ([]string, error)) *addressBook {
	return &addressBook{resolve: resolve, addresses: map[string]Address{}, hosts: map[string]*dnsEntry{}}
}

// set notes where a node says that it is.
func (b *addressBook) set(node Address) {
	if node.ID == "" || node.Host == "" {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.addresses[NodeName(node.ID)] = node
}

// setIfUnknown notes where a node is that was never met.
func (b *addressBook) setIfUnknown(node Address) {
	b.mu.Lock()
	_, ok := b.addresses[NodeName(node.ID)]
	b.mu.Unlock()
	if !ok {
		b.set(node)
	}
}

// list returns all places, as id@host:port.
func (b *addressBook) list() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	addresses := make([]string, 0, len(b.addresses))
	for _, address := range b.addresses {
		addresses = append(addresses, address.String())
	}
	return addresses
}

// lastAddress returns the host:port at which a server was last met, or "".
func (b *addressBook) lastAddress(id raft.ServerID) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if address := b.addresses[NodeName(id)]; address.ID == id {
		return address.Host
	}
	return ""
}

// endpoint is an IP address and port to try, and the host name that led to it; or why that led nowhere.
type endpoint struct {
	host, address string
	err           error
}

// endpoints sends where a node may be, the likeliest first: what is known at once, then what the name servers say. The channel is
// closed when there is nothing more to come.
func (b *addressBook) endpoints(ctx context.Context, to Address) <-chan endpoint {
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

// startLookup returns what is known of a host name, and begins to ask the name servers again. All who need the answer share it.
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

// recordRemoteIP notes the IP address from which a node called, for as long as the name servers say nothing of its name.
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

// recordSuccess notes that an address of a host name led to a node.
func (b *addressBook) recordSuccess(at endpoint) {
	ip, _, err := net.SplitHostPort(at.address)
	b.mu.Lock()
	defer b.mu.Unlock()
	if n := b.hosts[at.host]; n != nil && err == nil {
		others := slices.DeleteFunc(slices.Clone(n.ips), func(known string) bool { return known == ip })
		n.ips = append([]string{ip}, others...)
	}
}
