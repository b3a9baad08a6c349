package egress

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	nextServerDelay     = time.Second // until the next name server is asked too
	attemptsPerServer   = 2           // in which each of them is asked: a packet may be lost
	unresponsivePenalty = time.Minute // for how long a silent server is asked last
	resolvConf          = "/etc/resolv.conf"
)

// nameservers are interchangeable recursive name servers. The Go resolver waits five seconds for each before it asks the next, which is
// longer than a connection may take. Here the next one is asked after a second, while the earlier ones may still answer.
type nameservers struct {
	list  func() []netip.AddrPort // in order of preference; none: the Go resolver's choice
	delay time.Duration           // until the next one is asked too

	mu           sync.Mutex
	unresponsive map[netip.AddrPort]time.Time // since when; guarded by mu
}

func newNameservers(list func() []netip.AddrPort) *nameservers {
	return &nameservers{list: list, delay: nextServerDelay, unresponsive: make(map[netip.AddrPort]time.Time)}
}

// SystemResolver asks the name servers of the system. A process that makes it its net.DefaultResolver reaches its peers, identity
// providers and mail servers while the first name server is silent.
func SystemResolver() *net.Resolver {
	resolver := newNameservers(systemServers).resolver()
	resolver.PreferGo = false // use the system's own resolver where it requires that
	return resolver
}

// resolver returns a resolver that asks them. All else is Go's own: /etc/hosts, search lists, truncated answers.
func (n *nameservers) resolver() *net.Resolver { return &net.Resolver{PreferGo: true, Dial: n.dial} }

// dial makes the connection for one question of the Go resolver, which names the server that it would ask.
func (n *nameservers) dial(ctx context.Context, network, address string) (net.Conn, error) {
	servers := n.orderedServers()
	if len(servers) == 0 {
		return Dial(ctx, ToDNS, network, address)
	}
	if !strings.HasPrefix(network, "udp") { // an answer was too long for a packet
		return Dial(ctx, ToDNS, network, servers[0].String())
	}
	socket, err := net.ListenUDP("udp", nil)
	if err != nil {
		return nil, err
	}
	return &queryConn{UDPConn: socket, servers: servers, delay: n.delay, recordResult: n.recordResult}, nil
}

// orderedServers returns the servers to ask; those that failed recently come last.
func (n *nameservers) orderedServers() []netip.AddrPort {
	n.mu.Lock()
	defer n.mu.Unlock()
	servers := slices.Clone(n.list())
	penalty := func(server netip.AddrPort) int {
		if since, known := n.unresponsive[server]; known && time.Since(since) < unresponsivePenalty {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(servers, func(a, b netip.AddrPort) int { return penalty(a) - penalty(b) })
	return servers
}

// recordResult records which server answered, and which earlier ones failed.
func (n *nameservers) recordResult(responder netip.AddrPort, unresponsive []netip.AddrPort) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.unresponsive, responder)
	for _, server := range unresponsive {
		n.unresponsive[server] = time.Now()
	}
	if len(n.unresponsive) > 100 { // the system's name servers may keep changing
		clear(n.unresponsive)
	}
}

// queryConn is the socket of one question to several servers; the first answer counts.
type queryConn struct {
	*net.UDPConn
	servers      []netip.AddrPort
	delay        time.Duration
	recordResult func(responder netip.AddrPort, silent []netip.AddrPort)

	message []byte
	failed  int // answers that were none
	timers  []*time.Timer
}

// Write queries the first server, and then the others while there is no answer.
func (q *queryConn) Write(message []byte) (int, error) {
	message = bytes.Clone(message)
	q.message = message
	for i := 1; i < attemptsPerServer*len(q.servers); i++ {
		server := q.servers[i%len(q.servers)]
		q.timers = append(q.timers, time.AfterFunc(time.Duration(i)*q.delay, func() { _, _ = q.send(message, server) }))
	}
	n, err := q.send(message, q.servers[0])
	if err != nil && len(q.timers) > 0 {
		return len(message), nil // this server is unreachable; the next may not be
	}
	return n, err
}

func (q *queryConn) send(message []byte, server netip.AddrPort) (int, error) {
	DefaultCounter.count(ToDNS, server.String(), server.String())
	return q.WriteToUDPAddrPort(message, server)
}

// Read returns the first answer. A server's failure is returned only if all others fail too. The resolver validates the rest.
func (q *queryConn) Read(buf []byte) (int, error) {
	for {
		n, from, err := q.ReadFromUDPAddrPort(buf)
		if err != nil {
			return n, err
		}
		i := slices.IndexFunc(q.servers, func(server netip.AddrPort) bool { return normalizeAddr(server) == normalizeAddr(from) })
		if i < 0 || n < headerSize || !bytes.HasPrefix(q.message, buf[:2]) {
			continue
		}
		if code := buf[3] & 0x0f; code == rcodeServerFailure || code == rcodeRefused {
			if q.failed++; q.failed < len(q.servers) {
				_, _ = q.send(q.message, q.servers[q.failed])
				continue
			}
			return n, nil
		}
		q.recordResult(q.servers[i], q.servers[:i])
		return n, nil
	}
}

// Of a DNS message (RFC 1035 §4.1.1).
const (
	headerSize         = 12
	rcodeServerFailure = 2
	rcodeRefused       = 5
)

// normalizeAddr normalizes an address for comparison: mapped ones become IPv4, and a zone has two spellings.
func normalizeAddr(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}

// Close ends the question.
func (q *queryConn) Close() error {
	for _, timer := range q.timers {
		timer.Stop()
	}
	return q.UDPConn.Close()
}

// systemServers reads the name servers of the system, as the Go resolver does. They may change while a node runs.
func systemServers() []netip.AddrPort {
	text, err := os.ReadFile(resolvConf)
	if err != nil {
		return nil
	}
	return parseServers(string(text))
}

const maxServers = 3 // that the Go resolver looks at

func parseServers(conf string) []netip.AddrPort {
	var servers []netip.AddrPort
	for line := range strings.Lines(conf) {
		fields := strings.Fields(line)
		if len(fields) < 2 || fields[0] != "nameserver" || len(servers) == maxServers {
			continue
		}
		if address, err := netip.ParseAddr(fields[1]); err == nil {
			servers = append(servers, netip.AddrPortFrom(address.Unmap(), 53))
		}
	}
	return servers
}
