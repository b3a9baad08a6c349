package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	defaultDNSTimeout = 5 * time.Second
	maxRecords        = 20  // maximum number of records per response; the rest are ignored
	maxRecordBytes    = 512 // longer records are truncated
)

// DNSConfig configures a Resolver.
type DNSConfig struct {
	// Servers lists the recursive resolvers as host:port. If it is empty, lookups use the system's name servers and
	// return a single Answer.
	Servers []string
	Timeout time.Duration // timeout for one lookup across all servers; default 5s
}

// Resolver looks up TXT records. It is safe for concurrent use. It can query DNS servers at any IP address, because
// only the operator can choose the servers.
type Resolver struct {
	timeout time.Duration
	servers []*net.Resolver
}

// NewResolver returns a Resolver. It returns an error if a server address is not in the form host:port.
func NewResolver(cfg DNSConfig) (*Resolver, error) {
	r := &Resolver{timeout: positiveOrDefault(cfg.Timeout, defaultDNSTimeout)}
	for _, server := range cfg.Servers {
		if host, port, err := net.SplitHostPort(server); err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("DNS server %q must have the form host:port", server)
		}
		if address, err := netip.ParseAddrPort(server); err == nil {
			r.servers = append(r.servers,
				newNameservers(func() []netip.AddrPort { return []netip.AddrPort{address} }).newResolver())
			continue
		}
		r.servers = append(r.servers, &net.Resolver{
			PreferGo: true,
			Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
				return Dial(ctx, ToDNS, network, server)
			},
		})
	}
	if len(r.servers) == 0 {
		r.servers = []*net.Resolver{newNameservers(readSystemServers).newResolver()}
	}
	return r, nil
}

// Answer is one server's response to a TXT query.
type Answer struct {
	Records []string // TXT records, each joined into one string (RFC 7208 §3.3); limited by maxRecords and maxRecordBytes
	Err     error    // set if there was no usable response; safe to show to customers
}

// LookupTXT queries all servers concurrently for the TXT records of an absolute name. The answers are in the same order
// as the servers.
func (r *Resolver) LookupTXT(ctx context.Context, name string) []Answer {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	answers := make([]Answer, len(r.servers))
	var wg sync.WaitGroup
	for i, server := range r.servers {
		wg.Go(func() { answers[i] = queryTXT(ctx, server, name) })
	}
	wg.Wait()
	return answers
}

func queryTXT(ctx context.Context, server *net.Resolver, name string) Answer {
	records, err := server.LookupTXT(ctx, strings.TrimSuffix(name, ".")+".") // the trailing dot bypasses the search list
	if err != nil {
		var dnsErr *net.DNSError
		switch {
		case errors.As(err, &dnsErr) && dnsErr.IsNotFound:
			return Answer{}
		case errors.As(err, &dnsErr) && dnsErr.IsTimeout, errors.Is(err, context.DeadlineExceeded):
			return Answer{Err: &Error{Reason: ErrTimeout, Cause: err}}
		default:
			return Answer{Err: &Error{Reason: ErrUnresolved, Cause: err}}
		}
	}
	records = slices.Clone(records[:min(len(records), maxRecords)])
	for i, record := range records {
		records[i] = record[:min(len(record), maxRecordBytes)]
	}
	return Answer{Records: records}
}
