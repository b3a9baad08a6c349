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
	maxRecords        = 20  // per answer; further ones are ignored
	maxRecordBytes    = 512 // bytes of one
)

// DNSConfig lists the resolvers.
type DNSConfig struct {
	Servers []string      // host:port of recursive resolvers, each of which is asked; none = the system's, as one
	Timeout time.Duration // of a query to all of them; 0 = 5 s
}

// Resolver reads TXT records. Safe for concurrent use. The servers are the operator's choice, not a tenant's: they may be at
// any address.
type Resolver struct {
	timeout time.Duration
	servers []*net.Resolver
}

// NewResolver returns a resolver. A server that is not host:port is an error.
func NewResolver(cfg DNSConfig) (*Resolver, error) {
	r := &Resolver{timeout: positiveOrDefault(cfg.Timeout, defaultDNSTimeout)}
	for _, server := range cfg.Servers {
		if host, port, err := net.SplitHostPort(server); err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("DNS server %q must be host:port", server)
		}
		if address, err := netip.ParseAddrPort(server); err == nil {
			r.servers = append(r.servers, newNameservers(func() []netip.AddrPort { return []netip.AddrPort{address} }).resolver())
			continue
		}
		r.servers = append(r.servers, &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return Dial(ctx, ToDNS, network, server)
		}})
	}
	if len(r.servers) == 0 {
		r.servers = []*net.Resolver{newNameservers(systemServers).resolver()}
	}
	return r, nil
}

// Answer is what one server said about a name.
type Answer struct {
	Records []string // each one's strings joined (RFC 7208 §3.3), bounded in number and length; none: the server knows of none
	Err     error    // the server gave no usable answer; the text is safe to show to tenants
}

// LookupTXT asks every server for the TXT records of an absolute name, all at once. The answers are in the order of the servers.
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
	records, err := server.LookupTXT(ctx, strings.TrimSuffix(name, ".")+".") // absolute: no search list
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
