package httpapi_test

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
)

// The client's IP address is read only from the configured header, in any of the formats that proxies use. Throttling
// one client does not affect others, and a client cannot evade the limit by sending its own header.
func TestClientIP_comesOnlyFromConfiguredHeader(t *testing.T) {
	env := newRateLimitedEnv(t)
	newSender := func(header string) func(headers ...string) int {
		env.Parts.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		env.Parts.ClientHeader = header
		env.ReplaceNodes(1)
		return func(headers ...string) int {
			r := httptest.NewRequest(http.MethodGet, "/auth/start?rd=/", http.NoBody)
			r.RemoteAddr = "127.0.0.1:9"
			for i := 0; i < len(headers); i += 2 {
				r.Header.Add(headers[i], headers[i+1])
			}
			w := httptest.NewRecorder()
			env.Nodes[0].ServeHTTP(w, r)
			return w.Code
		}
	}
	const forwarded = "X-Forwarded-For"
	for name, c := range map[string]struct {
		header      string
		same, other []string // request headers for the throttled client (same) and for a second client (other)
	}{
		"v4 with a port": {"", []string{forwarded, "203.0.113.7:51234"}, []string{forwarded, "203.0.113.8:51234"}},
		"v6 with a port": {"", []string{forwarded, "[2001:db8::1]:443"}, []string{forwarded, "[2001:db8:77::1]:443"}},
		"bare v6":        {"", []string{forwarded, "2001:db8::1"}, []string{forwarded, "2001:db8:77::1"}},
		"forged X-Real-IP": {
			"", []string{forwarded, "203.0.113.7", "X-Real-IP", "198.51.100.1"}, []string{forwarded, "203.0.113.8"},
		},
		"multiple header lines": {
			"", []string{forwarded, "198.51.100.1", forwarded, "203.0.113.7"},
			[]string{forwarded, "198.51.100.1", forwarded, "203.0.113.8"},
		},
		"cloud provider header": {
			"x-azure-clientip", []string{"X-Azure-ClientIP", "203.0.113.7", forwarded, "198.51.100.1"},
			[]string{"X-Azure-ClientIP", "203.0.113.8"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			send := newSender(c.header)
			tries := 1
			for ; send(c.same...) != http.StatusTooManyRequests && tries < 5000; tries++ {
			}
			if tries == 5000 {
				t.Fatal("the client was never rate limited")
			}
			if status := send(c.other...); status == http.StatusTooManyRequests {
				t.Errorf("another client got status %d", status)
			}
			forged := append([]string{"X-Real-IP", "198.51.100.99"}, c.same...)
			if status := send(forged...); status != http.StatusTooManyRequests {
				t.Errorf("with a forged header: status %d, want 429", status)
			}
		})
	}
}
