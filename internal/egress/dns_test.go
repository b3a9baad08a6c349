package egress_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/internal/egress"
	"domicile/internal/egress/dnstest"
)

const challengeName = "_domicile-challenge.acme.example"

func newTestResolver(t *testing.T, servers ...*dnstest.Server) *egress.Resolver {
	t.Helper()
	cfg := egress.DNSConfig{Timeout: time.Minute}
	for _, server := range servers {
		cfg.Servers = append(cfg.Servers, server.Address)
	}
	r, err := egress.NewResolver(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestResolver_returnsTXTRecords(t *testing.T) {
	long := strings.Repeat("x", 300)
	for name, test := range map[string]struct {
		set  func(*dnstest.Server)
		want []string
		tcp  bool
	}{
		"no such name": {func(*dnstest.Server) {}, nil, false},
		"another name": {func(s *dnstest.Server) { s.SetTXT("acme.example", "a") }, nil, false},
		"no record": {func(s *dnstest.Server) {
			s.SetTXTStrings("acme.example", "a")
			s.SetTXT(challengeName)
		}, nil, false},
		"one":      {func(s *dnstest.Server) { s.SetTXT(challengeName, "a") }, []string{"a"}, false},
		"several":  {func(s *dnstest.Server) { s.SetTXT(challengeName, "a", "", "b c") }, []string{"a", "", "b c"}, false},
		"split":    {func(s *dnstest.Server) { s.SetTXTStrings(challengeName, "ab", "", "cd") }, []string{"abcd"}, false},
		"long":     {func(s *dnstest.Server) { s.SetTXT(challengeName, long) }, []string{long}, false},
		"over TCP": {func(s *dnstest.Server) { s.SetTXT(challengeName, long, long) }, []string{long, long}, true},
		"too long": {func(s *dnstest.Server) { s.SetTXT(challengeName, long+long) }, []string{(long + long)[:512]}, true},
		"too many": {
			func(s *dnstest.Server) { s.SetTXT(challengeName, slices.Repeat([]string{"a"}, 100)...) },
			slices.Repeat([]string{"a"}, 20), true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			server := dnstest.New(t)
			test.set(server)
			answers := newTestResolver(t, server).LookupTXT(t.Context(), challengeName)
			if len(answers) != 1 || answers[0].Err != nil || !slices.Equal(answers[0].Records, test.want) {
				t.Fatalf("answers %+v", answers)
			}
			if server.QueryCount("udp") == 0 || server.QueryCount("tcp") > 0 != test.tcp {
				t.Fatalf("got %d queries over UDP and %d over TCP", server.QueryCount("udp"), server.QueryCount("tcp"))
			}
		})
	}
}

func TestResolver_queriesEachServer(t *testing.T) {
	good := dnstest.New(t)
	empty := dnstest.New(t)
	failing := dnstest.New(t)
	good.SetTXT(challengeName, "a")
	failing.SetMode(dnstest.Failing)
	answers := newTestResolver(t, good, empty, failing).LookupTXT(t.Context(), challengeName)
	if len(answers) != 3 || !slices.Equal(answers[0].Records, []string{"a"}) || answers[1].Records != nil ||
		answers[1].Err != nil {
		t.Fatalf("answers %+v", answers)
	}
	if !errors.Is(answers[2].Err, egress.ErrUnresolved) {
		t.Fatalf("the failing server: %v", answers[2].Err)
	}
}

// A server failure is reported as an error, not as an absence of records.
func TestResolver_reportsServerFailures(t *testing.T) {
	for name, test := range map[string]struct {
		mode dnstest.Mode
		want error
	}{
		"SERVFAIL": {dnstest.Failing, egress.ErrUnresolved},
		"REFUSED":  {dnstest.Refusing, egress.ErrUnresolved},
		"silence":  {dnstest.Silent, egress.ErrTimeout},
		"garbage":  {dnstest.Garbled, egress.ErrTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			server := dnstest.New(t)
			server.SetTXT(challengeName, "a")
			server.SetMode(test.mode)
			timeout := time.Minute
			if test.want == egress.ErrTimeout {
				timeout = 200 * time.Millisecond
			}
			r, err := egress.NewResolver(egress.DNSConfig{Servers: []string{server.Address}, Timeout: timeout})
			if err != nil {
				t.Fatal(err)
			}
			answers := r.LookupTXT(t.Context(), challengeName)
			if len(answers) != 1 || answers[0].Records != nil || !errors.Is(answers[0].Err, test.want) {
				t.Fatalf("answers %+v", answers)
			}
			if strings.Contains(answers[0].Err.Error(), "127.0.0.1") {
				t.Fatalf("error %q leaks the server address", answers[0].Err)
			}
		})
	}
}

func TestNewResolver_rejectsInvalidAddresses(t *testing.T) {
	for _, server := range []string{"", "192.0.2.1", ":53", "192.0.2.1:", "a:b:c"} {
		if _, err := egress.NewResolver(egress.DNSConfig{Servers: []string{server}}); err == nil {
			t.Errorf("%q was accepted", server)
		}
	}
}
