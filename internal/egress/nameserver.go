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
	nextServerDelay     = time.Second // delay before the next name server is also queried
	attemptsPerServer   = 2           // query each server again in case a packet was lost
	unresponsivePenalty = time.Minute // how long an unresponsive server stays at the end of the list
	resolvConf          = "/etc/resolv.conf"
)

// nameservers is a set of interchangeable recursive name servers. The Go resolver waits five seconds for each server
// before trying the next, which would use up the connect timeout. This type queries the next server after only one
// second, and still accepts responses from the earlier servers.
type nameservers struct {
	list  func() []netip.AddrPort // in order of preference; if empty, the Go resolver chooses
	delay time.Duration           // how long to wait before also querying the next server

	mu           sync.Mutex
	unresponsive map[netip.AddrPort]time.Time // time of each server's last failure; guarded by mu
}

func newNameservers(list func() []netip.AddrPort) *nameservers {
	return &nameservers{list: list, delay: nextServerDelay, unresponsive: make(map[netip.AddrPort]time.Time)}
}

// SystemResolver returns a resolver that uses the system's name servers. Install it as net.DefaultResolver, so that the
// process can still reach its peers, identity providers and mail servers when the first name server does not respond.
func SystemResolver() *net.Resolver {
	resolver := newNameservers(readSystemServers).newResolver()
	resolver.PreferGo = false // use the native resolver on systems that require it
	return resolver
}

// newResolver returns a resolver that queries the name servers. The Go resolver still handles everything else, such as
// /etc/hosts, search lists and truncated responses.
func (n *nameservers) newResolver() *net.Resolver { return &net.Resolver{PreferGo: true, Dial: n.dial} }

// dial returns a connection on which the Go resolver sends one query. The given address, which the Go resolver chose,
// is used only if the list of servers is empty.
func (n *nameservers) dial(ctx context.Context, network, address string) (net.Conn, error) {
	servers := n.orderedServers()
	if len(servers) == 0 {
		return Dial(ctx, ToDNS, network, address)
	}
	if !strings.HasPrefix(network, "udp") { // the Go resolver is retrying over TCP after a truncated response
		return Dial(ctx, ToDNS, network, servers[0].String())
	}
	socket, err := net.ListenUDP("udp", nil)
	if err != nil {
		return nil, err
	}
	return &queryConn{UDPConn: socket, servers: servers, delay: n.delay, recordResult: n.recordResult}, nil
}

// orderedServers returns the servers to query, with those that failed recently at the end.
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

// recordResult records which server responded, and which servers were queried earlier but did not respond.
func (n *nameservers) recordResult(responder netip.AddrPort, unresponsive []netip.AddrPort) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.unresponsive, responder)
	for _, server := range unresponsive {
		n.unresponsive[server] = time.Now()
	}
	if len(n.unresponsive) > 100 { // limit the map's size, because the system's name servers can change
		clear(n.unresponsive)
	}
}

// queryConn is a UDP socket that sends one query to several servers and accepts the first response.
type queryConn struct {
	*net.UDPConn
	servers      []netip.AddrPort
	delay        time.Duration
	recordResult func(responder netip.AddrPort, silent []netip.AddrPort)

	message []byte
	failed  int // number of SERVFAIL and REFUSED responses
	timers  []*time.Timer
}

// Write sends the query to the first server. It also schedules the same query for the other servers, in case the first
// does not respond.
func (q *queryConn) Write(message []byte) (int, error) {
	message = bytes.Clone(message)
	q.message = message
	for i := 1; i < attemptsPerServer*len(q.servers); i++ {
		server := q.servers[i%len(q.servers)]
		q.timers = append(q.timers, time.AfterFunc(time.Duration(i)*q.delay, func() { _, _ = q.send(message, server) }))
	}
	n, err := q.send(message, q.servers[0])
	if err != nil && len(q.timers) > 0 {
		return len(message), nil // this server is unreachable, but the next may respond
	}
	return n, err
}

func (q *queryConn) send(message []byte, server netip.AddrPort) (int, error) {
	DefaultCounter.record(ToDNS, server.String(), server.String())
	return q.WriteToUDPAddrPort(message, server)
}

// Read returns the first response. It returns a SERVFAIL or REFUSED response only if all other servers have also
// failed. The Go resolver validates the rest of the message.
func (q *queryConn) Read(buf []byte) (int, error) {
	for {
		n, from, err := q.ReadFromUDPAddrPort(buf)
		if err != nil {
			return n, err
		}
		i := slices.IndexFunc(q.servers, func(server netip.AddrPort) bool {
			return normalizeAddr(server) == normalizeAddr(from)
		})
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

// Header size and response codes of a DNS message (RFC 1035 §4.1.1).
const (
	headerSize         = 12
	rcodeServerFailure = 2
	rcodeRefused       = 5
)

// normalizeAddr prepares an address for comparison. It converts an IPv4-mapped address to IPv4. It also removes the
// zone, because the same zone can be written as a name or a number.
func normalizeAddr(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}

// Close cancels any scheduled queries and closes the socket.
func (q *queryConn) Close() error {
	for _, timer := range q.timers {
		timer.Stop()
	}
	return q.UDPConn.Close()
}

// readSystemServers reads the system's name servers from resolv.conf, as the Go resolver does. The file can change while
// the node is running.
func readSystemServers() []netip.AddrPort {
	text, err := os.ReadFile(resolvConf)
	if err != nil {
		return nil
	}
	return parseServers(string(text))
}

const maxServers = 3 // same limit as the Go resolver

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
