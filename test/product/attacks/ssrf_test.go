package attacks_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/test/product/regiontest"
)

// setEgress replaces the node with one that uses cfg for outbound connections. The ledger is kept.
func setEgress(env *regiontest.AdminEnv, cfg egress.Config) {
	env.T.Helper()
	cfg.Resolver = cmp.Or(cfg.Resolver, env.DNS.Resolver())
	cfg.BeforeConnect = egresstest.AllowLoopbackOnly(env.T, unallocatedIP)
	env.Parts.Providers = egress.New(cfg)
	env.ReplaceNodes(1)
}

// buildIssuerRequests returns every kind of request through which an owner or operator can set an issuer URL.
func buildIssuerRequests(f *regiontest.OrgFixture, issuer string) []regiontest.AdminRequest {
	body := fmt.Sprintf(`{"issuer":%q,"client_id":"x","client_secret":"y"}`, issuer)
	return []regiontest.AdminRequest{
		{Method: "POST", Path: f.Path + "/connection-requests", Session: f.Owner, Site: "same-origin", Body: body},
		{
			Method: "PUT", Path: f.Path + "/connection-requests/" + f.Params["request"], Session: f.BreakGlass,
			Site: "same-origin", Body: body,
		},
		{Method: "POST", Path: f.Path + "/connections", Body: body},
		{Method: "PUT", Path: f.Path + "/connections/" + f.Params["connection"], Body: body},
	}
}

const (
	discoveryErrorPrefix   = "cannot read the issuer's discovery document: "
	addressNotAllowedError = discoveryErrorPrefix + "network address is not allowed"
)

// unallocatedIP is a public IP address from a range that has not been allocated.
const unallocatedIP = "3000::1"

// An issuer must be rejected if its host name resolves first to a public IP address and later to an internal one, or to
// both at once. The error must reveal only that the IP address is not allowed.
func TestAttack40_blocksDNSRebindingDuringRegistration(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, trap := env.NewOrgFixture("acme"), newTrapListener(t)
	setEgress(env, egress.Config{AllowPorts: []uint16{trap.portNumber}, AllowHTTP: true})
	const host = "idp.rebind.example"
	issuer := "https://" + host + ":" + trap.port
	register := func(t *testing.T, a regiontest.AdminRequest) string {
		t.Helper()
		env.T = t
		lookups := env.DNS.QueryCount("udp")
		detail := env.WantProblem(a, http.StatusBadRequest, "issuer")["detail"].(string)
		if env.DNS.QueryCount("udp") == lookups {
			t.Error("no DNS lookup was made")
		}
		return detail
	}
	for _, internalIP := range []string{
		"127.0.0.1", "127.8.8.8", "::1", "0.0.0.0", "::", "10.0.0.1", "172.16.0.1", "192.168.0.1", "100.64.0.1",
		"169.254.169.254", "100.100.100.200",
		"fd00:ec2::254", "fc00::1", "fe80::1", "::ffff:127.0.0.1", "64:ff9b::7f00:1", "2002:7f00:1::", "224.0.0.1",
		"255.255.255.255",
	} {
		t.Run(internalIP, func(t *testing.T) {
			env.DNS.SetAddresses(host, mustParseAddrs(internalIP))
			for _, a := range buildIssuerRequests(f, issuer) {
				if detail := register(t, a); detail != addressNotAllowedError {
					t.Errorf("%s: %q", a.Path, detail)
				}
			}
		})
	}
	// errors that are acceptable while the name still resolves to the public IP address
	first := []string{
		addressNotAllowedError, discoveryErrorPrefix + "host cannot be reached", discoveryErrorPrefix + "request timed out",
	}
	for _, internalIP := range []string{"127.0.0.1", "::1", "0.0.0.0", "169.254.169.254"} {
		for name, answers := range map[string][][]netip.Addr{
			"after a public one":         {mustParseAddrs(unallocatedIP), mustParseAddrs(internalIP)},
			"together with a public one": {mustParseAddrs(unallocatedIP, internalIP), mustParseAddrs(internalIP)},
			"before a public one":        {mustParseAddrs(internalIP, unallocatedIP), mustParseAddrs(internalIP)},
		} {
			t.Run(internalIP+" "+name, func(t *testing.T) {
				env.DNS.SetAddresses(host, answers...)
				a := buildIssuerRequests(f, issuer)[0]
				if detail := register(t, a); !slices.Contains(first, detail) {
					t.Errorf("first attempt: %q", detail)
				}
				if detail := register(t, a); detail != addressNotAllowedError {
					t.Errorf("second attempt: %q", detail)
				}
			})
		}
	}
	trap.checkNoConnections(t)
}

// An issuer URL that points to an internal host is rejected, no matter how the host is written.
func TestAttack38_internalIssuersAreRejected(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, trap := env.NewOrgFixture("acme"), newTrapListener(t)
	env.DNS.SetAddresses("localhost", mustParseAddrs("127.0.0.1"))
	env.DNS.SetAddresses("metadata.acme.example", mustParseAddrs("0.0.0.0"))
	for name, cfg := range map[string]egress.Config{
		"production": {}, "with a port": {AllowPorts: []uint16{trap.portNumber}},
		"in development": {AllowPorts: []uint16{trap.portNumber}, AllowLoopback: true, AllowHTTP: true},
	} {
		t.Run(name, func(t *testing.T) {
			env.T = t
			setEgress(env, cfg)
			hosts := trap.internalHosts()
			if !cfg.AllowLoopback {
				for _, loopback := range []string{
					"127.0.0.1", "localhost", "[::1]", "127.1", "2130706433", "0x7f000001", "017700000001",
					"[::ffff:127.0.0.1]", "127.0.0.1.",
				} {
					hosts = append(hosts, loopback+":"+trap.port, loopback)
				}
			}
			for _, host := range hosts {
				for _, scheme := range []string{"https://", "http://", "HTTPS://", "ftp://", "file://", "gopher://"} {
					for _, path := range []string{"", "/latest/meta-data", "/.well-known/openid-configuration"} {
						a := buildIssuerRequests(f, scheme+host+path)[0]
						detail := env.WantProblem(a, http.StatusBadRequest, "issuer")["detail"].(string)
						if strings.Contains(detail, trap.port) || strings.Contains(detail, "169.254") ||
							strings.Contains(detail, "refused") {
							t.Errorf("%s%s%s: %q", scheme, host, path, detail)
						}
					}
				}
			}
			trap.checkNoConnections(t)
		})
	}
}
