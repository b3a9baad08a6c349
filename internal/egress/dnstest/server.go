package dnstest

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// Mode determines how a server responds to queries.
type Mode int

// Values of Mode.
const (
	Normal   Mode = iota
	Failing       // responds with SERVFAIL
	Refusing      // responds with REFUSED
	Silent        // never responds
	Garbled       // responds with an invalid DNS message
)

// Server is a DNS server for TXT, A and AAAA records.
type Server struct {
	Address string // host:port, the same for UDP and TCP

	stream  net.Listener
	packets net.PacketConn
	wg      sync.WaitGroup

	mu sync.Mutex
	// records holds the TXT records by name, without the trailing dot. Each record is a list of strings. Guarded by mu.
	records map[string][][]string
	hosts   map[string]*hostRecords // keyed by name, without the trailing dot; guarded by mu
	mode    Mode                    // guarded by mu
	queries map[string]int          // number of queries by network; guarded by mu
}

// hostRecords holds the IP addresses to return for successive lookups of one name.
type hostRecords struct {
	answers [][]netip.Addr
	queries map[dnsmessage.Type]int // number of queries by type, A or AAAA
}

// nextAddresses returns the addresses of the given type for the next lookup.
func (h *hostRecords) nextAddresses(kind dnsmessage.Type) []netip.Addr {
	turn := min(h.queries[kind], len(h.answers)-1)
	h.queries[kind]++
	return slices.DeleteFunc(slices.Clone(h.answers[turn]), func(a netip.Addr) bool {
		return a.Is4() != (kind == dnsmessage.TypeA)
	})
}

// TB is the subset of testing.TB that New uses.
type TB interface {
	Helper()
	Cleanup(func())
	Fatal(args ...any)
}

// New starts a server with no records. The server is closed when the test ends.
func New(t TB) *Server {
	t.Helper()
	for range 20 { // retry until a port is free for both UDP and TCP
		s, err := Listen("127.0.0.1:0")
		if err == nil {
			t.Cleanup(s.Close)
			return s
		}
	}
	t.Fatal("no port is available for both UDP and TCP")
	return nil
}

// Listen starts a server on the given host:port address. The server initially has no records.
func Listen(address string) (*Server, error) {
	stream, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	packets, err := net.ListenPacket("udp", stream.Addr().String())
	if err != nil {
		_ = stream.Close()
		return nil, err
	}
	s := &Server{
		Address: stream.Addr().String(), stream: stream, packets: packets,
		records: make(map[string][][]string), hosts: make(map[string]*hostRecords), queries: make(map[string]int),
	}
	s.wg.Go(func() { s.serveUDP(packets) })
	s.wg.Go(func() { s.serveTCP(stream) })
	return s, nil
}

// Close stops the server and waits for its goroutines to exit.
func (s *Server) Close() {
	_, _ = s.packets.Close(), s.stream.Close()
	s.wg.Wait()
}

// Resolver returns a resolver that queries only this server.
func (s *Server) Resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, s.Address)
	}}
}

// SetTXT replaces the TXT records of a name, splitting each record into strings of at most 255 bytes. If no records are
// given, it removes the existing ones.
func (s *Server) SetTXT(name string, records ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.records, name)
	for _, record := range records {
		var texts []string
		for len(record) > 255 {
			texts, record = append(texts, record[:255]), record[255:]
		}
		s.records[name] = append(s.records[name], append(texts, record))
	}
}

// SetTXTStrings sets a single TXT record that consists of the given strings.
func (s *Server) SetTXTStrings(name string, texts ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records[name] = [][]string{texts}
}

// SetAddresses sets the IP addresses to return for a name, one list per lookup. A lookup consists of one A query and
// one AAAA query. The last list is reused for all later lookups.
func (s *Server) SetAddresses(name string, answers ...[]netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hosts[name] = &hostRecords{answers, make(map[dnsmessage.Type]int)}
}

// SetMode sets how the server responds to subsequent queries.
func (s *Server) SetMode(mode Mode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mode = mode
}

// QueryCount returns the number of queries received over a network, which is "udp" or "tcp".
func (s *Server) QueryCount(network string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.queries[network]
}

func (s *Server) serveUDP(conn net.PacketConn) {
	packet := make([]byte, 4096)
	for {
		n, from, err := conn.ReadFrom(packet)
		if err != nil {
			return
		}
		if reply := s.handleQuery(packet[:n], "udp"); reply != nil {
			_, _ = conn.WriteTo(reply, from)
		}
	}
}

func (s *Server) serveTCP(listener net.Listener) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		wg.Go(func() {
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
			_ = s.serveTCPConn(conn)
		})
	}
}

func (s *Server) serveTCPConn(conn net.Conn) error {
	for {
		var length [2]byte
		if _, err := io.ReadFull(conn, length[:]); err != nil {
			return err
		}
		question := make([]byte, binary.BigEndian.Uint16(length[:]))
		if _, err := io.ReadFull(conn, question); err != nil {
			return err
		}
		reply := s.handleQuery(question, "tcp")
		if reply == nil {
			return errors.New("no response to send")
		}
		framed := binary.BigEndian.AppendUint16(nil, uint16(len(reply))) // a DNS message is at most 65,535 bytes long
		if _, err := conn.Write(append(framed, reply...)); err != nil {
			return err
		}
	}
}

// maxPacket is the maximum size of a UDP response. Longer responses are truncated, so that the client retries over TCP.
const maxPacket = 512

// handleQuery returns the response to a query, or nil if no response should be sent.
func (s *Server) handleQuery(message []byte, network string) []byte {
	var parser dnsmessage.Parser
	header, err := parser.Start(message)
	if err != nil {
		return nil
	}
	question, err := parser.Question()
	if err != nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queries[network]++
	switch s.mode {
	case Silent:
		return nil
	case Garbled:
		return []byte{0xff}
	}
	reply := s.buildResponse(header, question, false)
	if network == "udp" && len(reply) > maxPacket {
		return s.buildResponse(header, question, true)
	}
	return reply
}

func (s *Server) buildResponse(header dnsmessage.Header, question dnsmessage.Question, truncated bool) []byte {
	name := strings.ToLower(strings.TrimSuffix(question.Name.String(), "."))
	records, hasTXT := s.records[name]
	host, hasAddresses := s.hosts[name]
	respHeader := dnsmessage.Header{
		ID:                 header.ID,
		Response:           true,
		RecursionDesired:   header.RecursionDesired,
		RecursionAvailable: true,
		Truncated:          truncated,
	}
	switch {
	case s.mode == Failing:
		respHeader.RCode = dnsmessage.RCodeServerFailure
	case s.mode == Refusing:
		respHeader.RCode = dnsmessage.RCodeRefused
	case !hasTXT && !hasAddresses:
		respHeader.RCode = dnsmessage.RCodeNameError
	}
	message := dnsmessage.Message{Header: respHeader, Questions: []dnsmessage.Question{question}}
	if respHeader.RCode == dnsmessage.RCodeSuccess && question.Type == dnsmessage.TypeTXT && !truncated {
		for _, texts := range records {
			message.Answers = append(message.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{
					Name: question.Name, Type: dnsmessage.TypeTXT, Class: dnsmessage.ClassINET, TTL: 60,
				},
				Body: &dnsmessage.TXTResource{TXT: texts},
			})
		}
	}
	if respHeader.RCode == dnsmessage.RCodeSuccess && hasAddresses &&
		(question.Type == dnsmessage.TypeA || question.Type == dnsmessage.TypeAAAA) {
		for _, address := range host.nextAddresses(question.Type) {
			message.Answers = append(message.Answers, newAddressRecord(question.Name, address))
		}
	}
	packed, err := message.Pack()
	if err != nil {
		panic(err) // the records that the test configured do not fit in a message
	}
	return packed
}

func newAddressRecord(name dnsmessage.Name, address netip.Addr) dnsmessage.Resource {
	header := dnsmessage.ResourceHeader{Name: name, Class: dnsmessage.ClassINET, TTL: 0}
	if address.Is4() {
		header.Type = dnsmessage.TypeA
		return dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: address.As4()}}
	}
	header.Type = dnsmessage.TypeAAAA
	return dnsmessage.Resource{Header: header, Body: &dnsmessage.AAAAResource{AAAA: address.As16()}}
}
