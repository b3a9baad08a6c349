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
	nextServer    = time.Second // until the next name server is asked too
	rounds        = 2           // in which each of them is asked: a packet may be lost
	silenceMemory = time.Minute // for how long a silent server is asked last
	resolvConf    = "/etc/resolv.conf"
)

// nameservers are interchangeable recursive name servers. The Go resolver waits five seconds for each before it asks the next, which is
// longer than a connection may take. Here the next one is asked after a second, while the earlier ones may still answer.
type nameservers struct {
	list  func() []netip.AddrPort // in order of preference; none: the Go resolver's choice
	after time.Duration           // until the next one is asked too

	mu     sync.Mutex
	silent map[netip.AddrPort]time.Time // since when; guarded by mu
}

func newNameservers(list func() []netip.AddrPort) *nameservers {
	return &nameservers{list: list, after: nextServer, silent: make(map[netip.AddrPort]time.Time)}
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
	servers := n.order()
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
	return &question{UDPConn: socket, servers: servers, after: n.after, note: n.note}, nil
}

// order returns the servers to ask; those that failed recently come last.
func (n *nameservers) order() []netip.AddrPort {
	n.mu.Lock()
	defer n.mu.Unlock()
	servers := slices.Clone(n.list())
	late := func(server netip.AddrPort) int {
		if since, known := n.silent[server]; known && time.Since(since) < silenceMemory {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(servers, func(a, b netip.AddrPort) int { return late(a) - late(b) })
	return servers
}

// note records which server answered, and which earlier ones failed.
func (n *nameservers) note(answered netip.AddrPort, silent []netip.AddrPort) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.silent, answered)
	for _, server := range silent {
		n.silent[server] = time.Now()
	}
	if len(n.silent) > 100 { // the system's name servers may keep changing
		clear(n.silent)
	}
}

// question is the socket of one question to several servers; the first answer counts.
type question struct {
	*net.UDPConn
	servers []netip.AddrPort
	after   time.Duration
	note    func(answered netip.AddrPort, silent []netip.AddrPort)

	message []byte
	failed  int // answers that were none
	later   []*time.Timer
}

// Write queries the first server, and then the others while there is no answer.
func (q *question) Write(message []byte) (int, error) {
	message = bytes.Clone(message)
	q.message = message
	for i := 1; i < rounds*len(q.servers); i++ {
		server := q.servers[i%len(q.servers)]
		q.later = append(q.later, time.AfterFunc(time.Duration(i)*q.after, func() { _, _ = q.ask(message, server) }))
	}
	n, err := q.ask(message, q.servers[0])
	if err != nil && len(q.later) > 0 {
		return len(message), nil // this server is unreachable; the next may not be
	}
	return n, err
}

func (q *question) ask(message []byte, server netip.AddrPort) (int, error) {
	Called.count(ToDNS, server.String(), server.String())
	return q.WriteToUDPAddrPort(message, server)
}

// Read returns the first answer. A server's failure is returned only if all others fail too. The resolver validates the rest.
func (q *question) Read(answer []byte) (int, error) {
	for {
		n, from, err := q.ReadFromUDPAddrPort(answer)
		if err != nil {
			return n, err
		}
		i := slices.IndexFunc(q.servers, func(asked netip.AddrPort) bool { return plain(asked) == plain(from) })
		if i < 0 || n < headerSize || !bytes.HasPrefix(q.message, answer[:2]) {
			continue
		}
		if code := answer[3] & 0x0f; code == serverFailure || code == refused {
			if q.failed++; q.failed < len(q.servers) {
				_, _ = q.ask(q.message, q.servers[q.failed])
				continue
			}
			return n, nil
		}
		q.note(q.servers[i], q.servers[:i])
		return n, nil
	}
}

// Of a DNS message (RFC 1035 §4.1.1).
const (
	headerSize    = 12
	serverFailure = 2
	refused       = 5
)

// plain normalizes an address for comparison: mapped ones become IPv4, and a zone has two spellings.
func plain(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}

// Close ends the question.
func (q *question) Close() error {
	for _, timer := range q.later {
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
