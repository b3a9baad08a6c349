package attacks_test

import (
	"crypto/tls"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/internal/egress"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// idpCall describes one of the requests that a node sends to the identity provider during a sign-in.
type idpCall struct {
	name   string
	path   string
	field  string // discovery document field that holds the URL; empty for the discovery request itself
	reason oidc.Reason
}

// idpCalls lists the requests in the order in which they are sent.
var idpCalls = []idpCall{
	{"discovery", "/.well-known/openid-configuration", "", oidc.ReasonProviderDown},
	{"token", "/token", "token_endpoint", oidc.ReasonProviderDown},
	{"keys", "/keys", "jwks_uri", oidc.ReasonProviderDown},
	{"userinfo", "/userinfo", "userinfo_endpoint", oidc.ReasonUserinfo},
}

// wantSignInFailure runs a sign-in and checks that it fails for the given reason and creates no session. The page must
// show a generic message and none of the given secrets.
func (m *maliciousIdP) wantSignInFailure(want oidc.Reason, secrets ...string) {
	m.Env.T.Helper()
	b := m.NewBrowser()
	page := m.runSignIn(b)
	message := "sign-in refused"
	if !strings.Contains(m.Logs.String(), `"msg":"sign-in refused"`) {
		message = "failed to start sign-in"
	}
	reason := m.Logs.LastEntry(message)["reason"]
	if want == oidc.ReasonProviderDown && reason == string(oidc.ReasonProviderUnreadable) {
		want = oidc.ReasonProviderUnreadable // an unreadable response is accepted in place of ReasonProviderDown
	}
	if reason != string(want) {
		m.Env.T.Errorf("%s: %v, want %s", message, reason, want)
	}
	status := http.StatusServiceUnavailable
	wantText := "We could not reach your organization’s identity provider."
	if want != oidc.ReasonProviderDown {
		status = http.StatusForbidden
		wantText = "We could not verify your identity provider’s response"
	}
	if page.Status != status || !strings.Contains(page.Body, wantText) {
		m.Env.T.Errorf("%d\n%s", page.Status, page.Body)
	}
	// The reference is random, so it can contain the digits of a port by chance.
	body := regexp.MustCompile(`<code>[0-9A-F]{8}</code>`).ReplaceAllString(page.Body, "")
	for _, secret := range secrets {
		if strings.Contains(body, secret) {
			m.Env.T.Errorf("the page reveals %s:\n%s", secret, page.Body)
		}
	}
	if status, _ := m.FetchSession(b); status != http.StatusUnauthorized {
		m.Env.T.Errorf("the session endpoint returned %d, want 401", status)
	}
}

// wantSignInSuccess resets the identity provider and checks that a sign-in succeeds. This proves that earlier failures
// were caused by the attack, not by the test setup.
func (m *maliciousIdP) wantSignInSuccess() {
	m.Env.T.Helper()
	m.resetBehavior()
	m.withLock(func() { m.omitProfile = true })
	if page := m.runSignIn(m.NewBrowser()); page.Status != http.StatusSeeOther {
		m.Env.T.Fatalf("sign-in without an attack: %d %v\n%s", page.Status, m.Logs.LastEntry("sign-in refused"), page.Body)
	}
}

// forEachProviderCall runs test as a subtest for each request in idpCalls. It checks that a normal sign-in succeeds before
// and after the subtests.
func (m *maliciousIdP) forEachProviderCall(t *testing.T, test func(t *testing.T, c idpCall)) {
	m.wantSignInSuccess()
	for _, c := range idpCalls {
		t.Run(c.name, func(t *testing.T) {
			m.Env.T = t
			test(t, c)
		})
	}
	m.Env.T = t
	m.wantSignInSuccess()
}

// resetForNextSignIn resets the identity provider, the node and the logs, so that the next sign-in sends every request in
// idpCalls.
func (m *maliciousIdP) resetForNextSignIn() {
	m.resetBehavior()
	m.Logs.Reset()
	m.withLock(func() { m.omitProfile = true })
	o, _ := m.Ledger.FSM.View().Organization(m.ID)
	for _, link := range slices.Collect(o.Links()) { // userinfo is not fetched for a user who is already linked
		m.Propose(&command.DeleteLink{Connection: link.Connection, Issuer: link.Issuer, Subject: link.Subject})
	}
}

// The attacker uses DNS rebinding to point the host name of a working identity provider at an internal IP address. This
// happens either before the sign-in or after one of the identity provider's responses. The node must resolve and check
// the name again for every network connection.
func TestAttack40_blocksDNSRebindingDuringSignIn(t *testing.T) {
	m := newMaliciousIdP(t)
	m.forEachProviderCall(t, func(t *testing.T, c idpCall) {
		for _, internalIP := range []string{
			"0.0.0.0", "::", "::ffff:0.0.0.0", "64:ff9b::7f00:1", "169.254.169.254", "10.0.0.1", "fd00:ec2::254", "fe80::1",
		} {
			m.resetForNextSignIn()
			before, rebound := c.previousPath(), int32(0)
			rebind := func() {
				m.DNS.SetAddresses(maliciousIdPHost, mustParseAddrs(internalIP))
				rebound = m.conns.Load()
			}
			if before == "" {
				rebind()
			} else {
				m.withLock(func() { m.after[before] = rebind })
			}
			m.wantSignInFailure(c.reason, internalIP, m.port)
			if n := m.conns.Load() - rebound; n != 0 {
				t.Errorf("%s: %d connections reached the internal network", internalIP, n)
			}
		}
	})
}

// previousPath returns the path of the request that precedes c, or "" if c is the first.
func (c idpCall) previousPath() string {
	path := ""
	for _, other := range idpCalls {
		if other.name == c.name {
			break
		}
		path = other.path
	}
	return path
}

// If a valid issuer's discovery document lists an endpoint on an internal host, the node must not connect to that host.
// Each endpoint is tested.
func TestAttack38_blocksInternalURLsInDiscoveryDocument(t *testing.T) {
	m, trap := newMaliciousIdP(t), newTrapListener(t)
	m.DNS.SetAddresses("metadata.acme.example", mustParseAddrs("0.0.0.0"))
	m.forEachProviderCall(t, func(t *testing.T, c idpCall) {
		for _, internalHost := range trap.internalHosts() {
			m.resetForNextSignIn()
			m.withLock(func() {
				if c.field == "" {
					m.document["issuer"] = "https://" + internalHost
					return
				}
				m.document[c.field] = "https://" + internalHost + c.path
			})
			m.wantSignInFailure(c.reason, internalHost, trap.port)
		}
		trap.checkNoConnections(t)
	})
}

// If a valid issuer's endpoint redirects to an internal host, the node must not follow the redirect. Each endpoint is
// tested.
func TestAttack39_blocksRedirectToInternalHost(t *testing.T) {
	m, trap := newMaliciousIdP(t), newTrapListener(t)
	m.DNS.SetAddresses("metadata.acme.example", mustParseAddrs("0.0.0.0"))
	m.forEachProviderCall(t, func(t *testing.T, c idpCall) {
		want := c.reason
		if c.name == "token" {
			want = oidc.ReasonExchange // the endpoint did respond, so the identity provider is not considered down
		}
		for _, internalHost := range trap.internalHosts() {
			for _, target := range []string{"https://" + internalHost + "/latest/meta-data/", "//" + internalHost + c.path} {
				m.resetForNextSignIn()
				m.withLock(func() { m.redirects[c.path] = target })
				m.wantSignInFailure(want, internalHost, trap.port)
			}
		}
		trap.checkNoConnections(t)
	})
}

// If an owner registers a valid issuer whose discovery URL redirects to an internal host, the node must not follow the
// redirect.
func TestAttack39_blocksRedirectDuringRegistration(t *testing.T) {
	m, trap := newMaliciousIdP(t), newTrapListener(t)
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	setEgress(env, egress.Config{AllowLoopback: true, RootCAs: m.Roots, Resolver: m.DNS.Resolver()})
	for _, internalHost := range trap.internalHosts() {
		m.withLock(func() {
			m.redirects["/.well-known/openid-configuration"] = "https://" + internalHost + "/latest/meta-data/"
		})
		for _, a := range buildIssuerRequests(f, m.issuer) {
			if detail := env.WantProblem(a, http.StatusBadRequest, "issuer")["detail"]; detail != discoveryErrorPrefix+
				"unexpected status 307" {
				t.Errorf("%s: %q", internalHost, detail)
			}
		}
	}
	trap.checkNoConnections(t)
	m.resetBehavior()
	env.MustDo(http.StatusCreated, buildIssuerRequests(f, m.issuer)[0])
}

// newInvalidCertificates returns certificates that must fail verification. Each map key is the subdomain of acme.example
// that presents the certificate.
func (m *maliciousIdP) newInvalidCertificates(t *testing.T) map[string]tls.Certificate {
	untrustedCA, now := newTestCA(t), time.Now()
	return map[string]tls.Certificate{
		"expired":     m.ca.issueCertificate(t, "expired.acme.example", now.Add(-time.Hour)),
		"future":      m.ca.issueCertificate(t, "future.acme.example", now.Add(time.Hour)),
		"other":       m.ca.issueCertificate(t, "idp.evil.example", now),
		"parent":      m.ca.issueCertificate(t, "acme.example", now),
		"outsider":    untrustedCA.issueCertificate(t, "outsider.acme.example", now),
		"self-signed": {Certificate: [][]byte{untrustedCA.certificate.Raw}, PrivateKey: untrustedCA.key},
	}
}

// If an identity provider's endpoint presents an invalid certificate, the node must not send the request, which could
// leak a code or the client secret. Each endpoint is tested.
func TestAttack58_rejectsInvalidTLSCertificates(t *testing.T) {
	m := newMaliciousIdP(t)
	certs := m.newInvalidCertificates(t)
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	setEgress(env, egress.Config{AllowLoopback: true, RootCAs: m.Roots, Resolver: m.DNS.Resolver()})
	for name, certificate := range certs {
		host := name + ".acme.example"
		m.withLock(func() { m.certs[host] = certificate })
		m.DNS.SetAddresses(host, mustParseAddrs("127.0.0.1"))
		for _, a := range buildIssuerRequests(f, "https://"+host+":"+m.port) {
			if detail := env.WantProblem(a, http.StatusBadRequest, "issuer")["detail"]; detail != discoveryErrorPrefix+
				"certificate is not trusted" {
				t.Errorf("%s: %q", name, detail)
			}
		}
	}
	m.forEachProviderCall(t, func(t *testing.T, c idpCall) {
		for name, certificate := range certs {
			m.resetForNextSignIn()
			host := name + ".acme.example"
			if c.field == "" {
				m.withLock(func() { m.certs[maliciousIdPHost] = certificate })
				m.wantSignInFailure(c.reason, host)
				m.withLock(func() { m.certs[maliciousIdPHost] = m.validCert })
				continue
			}
			m.withLock(func() { m.document[c.field] = "https://" + host + ":" + m.port + c.path })
			m.wantSignInFailure(c.reason, host)
		}
	})
	m.withLock(func() {
		for host, n := range m.requestCounts {
			if host != maliciousIdPHost {
				t.Errorf("%s got %d requests", host, n)
			}
		}
	})
}
