package httpapi_test

import (
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/oidc/oidctest"
)

// forgedHeaderSets lists sets of headers that forge a request's host or client IP address. Both evil.example and
// 198.51.100.66 are reserved for documentation.
var forgedHeaderSets = map[string]map[string]string{
	"Host":             {"Host": "evil.example"},
	"Host with a port": {"Host": "evil.example:443"},
	"X-Forwarded-Host": {
		"X-Forwarded-Host": "evil.example", "X-Forwarded-Proto": "http", "X-Forwarded-Port": "8443",
		"X-Forwarded-Prefix": "/evil.example",
	},
	"Forwarded": {"Forwarded": "for=198.51.100.66;host=evil.example;proto=http"},
	"X-Forwarded-For": {
		"X-Forwarded-For": "198.51.100.66", "X-Real-Ip": "198.51.100.66", "True-Client-Ip": "198.51.100.66",
		"Cf-Connecting-Ip": "198.51.100.66",
	},
	"other names": {
		"X-Host": "evil.example", "X-Original-Host": "evil.example", "X-Original-Url": "//evil.example/",
		"X-Rewrite-Url": "//evil.example/",
	},
	"everything at once": {
		"Host": "evil.example", "X-Forwarded-Host": "evil.example", "Forwarded": "for=198.51.100.66;host=evil.example",
		"X-Forwarded-For": "198.51.100.66",
	},
}

// sendWithForgedHeaders sends a request with the browser's cookies and the given headers. It bypasses the browser, which
// would select cookies based on the forged Host header.
func (e *testEnv) sendWithForgedHeaders(
	b *oidctest.Browser, method, target string, form url.Values, headers map[string]string,
) reply {
	e.t.Helper()
	request := e.newRequest(method, target, form.Encode())
	if method == http.MethodPost {
		request.Header.Set("Content-Type", formType)
		request.Header.Set("Sec-Fetch-Site", "same-origin")
	}
	for _, cookie := range e.cookiesMatching(b, "") {
		request.AddCookie(cookie)
	}
	for name, value := range headers {
		if name == "Host" {
			request.Host = value
			continue
		}
		request.Header.Set(name, value)
	}
	transport := http.Transport{TLSClientConfig: e.clientTLSConfig(), DisableKeepAlives: true}
	resp := e.roundTrip(transport.RoundTrip, request)
	b.SetCookies(e.serverURL(), (&http.Response{Header: resp.header}).Cookies())
	return resp
}

// checkNoForgedHost checks that the forged host name appears nowhere in the response.
func (e *testEnv) checkNoForgedHost(a reply, what string) {
	e.t.Helper()
	for name, values := range a.header {
		if strings.Contains(strings.Join(values, " "), "evil.example") {
			e.t.Errorf("%s: %s: %s", what, name, values)
		}
	}
	if strings.Contains(a.body, "evil.example") {
		e.t.Errorf("%s:\n%s", what, a.body)
	}
}

// A client must not be able to change generated URLs or spoof its IP address by sending headers. URLs are built from
// the configuration. The client's IP address comes from the network connection or, behind a trusted proxy, from the
// last entry in the forwarding header.
func TestAttack49_forgedHeadersAreIgnored(t *testing.T) {
	for setup, proxies := range map[string][]netip.Prefix{
		"directly":               nil,
		"behind a trusted proxy": {netip.MustParsePrefix("127.0.0.0/8")},
	} {
		env := newAppEnv(t, false)
		env.parts.TrustedProxies = proxies
		env.replaceNodes(1)
		for name, headers := range forgedHeaderSets {
			t.Run(setup+"/"+name, func(t *testing.T) {
				env.testEnv.t = t
				clientIP := "127.0.0.1"
				if proxies != nil { // the proxy appends the client's IP address to X-Forwarded-For
					proxied := map[string]string{}
					for header, value := range headers {
						proxied[header] = value
					}
					clientIP = "203.0.113.7"
					proxied["X-Forwarded-For"] = strings.TrimPrefix(headers["X-Forwarded-For"]+", "+clientIP, ", ")
					headers = proxied
				}
				env.checkFlowWithForgedHeaders(headers, clientIP)
			})
		}
	}
}

// checkFlowWithForgedHeaders signs in, fetches several pages and documents, and signs out. Every request includes the
// given headers. The IP address recorded for the session must be clientIP.
func (env *appEnv) checkFlowWithForgedHeaders(headers map[string]string, clientIP string) {
	e := env.testEnv
	e.t.Helper()
	b := e.newBrowser()
	started := e.sendWithForgedHeaders(b, http.MethodPost, "/login/start", url.Values{"email": {appUserEmail}}, headers)
	e.checkNoForgedHost(started, "start")
	idpURL := started.header.Get("Location")
	if want := e.server.URL + "/signin-oidc/" + string(env.connection); mustParseURL(e.t,
		idpURL).Query().Get("redirect_uri") != want {
		e.t.Fatalf("the sign-in redirected to %q: %d", idpURL, started.status)
	}
	callback := e.authenticateAtIdP(b, idpURL, appUserEmail)
	done := e.sendWithForgedHeaders(b, http.MethodGet, callback, nil, headers)
	e.checkNoForgedHost(done, "callback")
	if done.status != http.StatusSeeOther || done.header.Get("Location") != "/" {
		e.t.Fatalf("callback: %d to %q\n%s", done.status, done.header.Get("Location"), done.body)
	}
	for _, header := range done.header.Values("Set-Cookie") {
		if c, err := http.ParseSetCookie(header); err != nil || c.Domain != "" || !c.Secure ||
			!strings.HasPrefix(c.Name, "__Host-") {
			e.t.Errorf("cookie %s: %v", header, err)
		}
	}
	session, _ := e.ledger.FSM.View().Session(tokenHash(e.cookiesMatching(b, "domicile_session")[0].Value))
	if session == nil || session.Address != clientIP {
		e.t.Errorf("the session was opened from %+v, want %s", session, clientIP)
	}
	anonymous := e.newBrowser()
	for _, path := range []string{
		"/", "/login", "/login/acme", "/logout", "/nowhere", "/login?return_to=https://evil.example",
		"/oidc/authorize?client_id=x",
	} {
		e.checkNoForgedHost(e.sendWithForgedHeaders(anonymous, http.MethodGet, path, nil, headers), path)
	}
	for _, path := range []string{
		"/", "/oidc/.well-known/openid-configuration", "/.well-known/oauth-authorization-server", "/api/v1/openapi.json",
	} {
		plain := e.get(b, path)
		forged := e.sendWithForgedHeaders(b, http.MethodGet, path, nil, headers)
		e.checkNoForgedHost(forged, path)
		if forged.status != plain.status || forged.body != plain.body {
			e.t.Errorf("%s differs: %d and %d\n%s", path, plain.status, forged.status, forged.body)
		}
	}
	logoutResp := e.sendWithForgedHeaders(b, http.MethodPost, "/logout", nil, headers)
	e.checkNoForgedHost(logoutResp, "sign-out")
	if to := mustParseURL(e.t,
		logoutResp.header.Get("Location")); !strings.HasPrefix(to.Query().Get("post_logout_redirect_uri"), e.server.URL+"/") {
		e.t.Errorf("the sign-out returned %d to %s", logoutResp.status, to)
	}
}

// No email contains a host name or IP address that the client supplied in a header.
func TestAttack49_emailsIgnoreForgedHeaders(t *testing.T) {
	env := newLocalEnv(t)
	for name, headers := range forgedHeaderSets {
		form := url.Values{"email": {invitedEmail}, "organization": {"acme"}}
		sent := env.sendWithForgedHeaders(env.newBrowser(), http.MethodPost, env.server.URL+"/login/local/mail", form, headers)
		env.checkNoForgedHost(sent, name)
		emails := env.takeEmails()
		if len(emails) != 1 {
			t.Fatalf("%s: status %d, emails %v", name, sent.status, emails)
		}
		if text := emails[0].Subject + emails[0].String(); emails[0].To != invitedEmail ||
			strings.Contains(text, "evil.example") || strings.Contains(text, "198.51.100.66") {
			t.Errorf("%s: unexpected email to %s\n%s", name, emails[0].To, text)
		}
		env.ledger.Advance(16 * time.Minute) // stay within the rate limit for emails
	}
}
