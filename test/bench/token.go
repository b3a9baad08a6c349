package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	tokenSessions = 500
	apiIdentifier = "https://api.bench.example"
	appCallback   = "http://127.0.0.1/callback" // never contacted
	// Requests appear to come from one server behind a proxy, because the nodes never limit loopback addresses.
	forwardedFor = "203.0.113.7"
	// minRequestsPerWrite fails a round in which requests cause writes. Sessions record their use about once a minute.
	minRequestsPerWrite = 20
)

// tokenRows lists the benchmarks of the token and introspection endpoints.
var tokenRows = []struct {
	name       string
	introspect bool
	resource   string // empty for an opaque access token
}{
	{"introspect JWT", true, apiIdentifier},
	{"introspect opaque", true, ""},
	{"refresh", false, ""},
	{"refresh for an API", false, apiIdentifier},
}

// oauthClient holds the credentials of an application or API.
type oauthClient struct {
	ID     string `json:"id"`
	Secret string `json:"client_secret"`
}

// form returns a request body with the client's credentials and the given name-value pairs.
func (c oauthClient) form(pairs ...string) string {
	form := url.Values{"client_id": {c.ID}, "client_secret": {c.Secret}}
	for pair := range slices.Chunk(pairs, 2) {
		form.Set(pair[0], pair[1])
	}
	return form.Encode()
}

// tokenBench holds an application, an API, and the refresh tokens of signed-in users.
type tokenBench struct {
	*signInBench
	application, api oauthClient
	refreshTokens    []string
	jwts             []string // access tokens for the API, one for each refresh token
}

// newTokenCases returns a case for each of the tokenRows.
func (p *benchmarkTarget) newTokenCases(ctx context.Context) (cases []benchCase) {
	setUp := sync.OnceValues(func() (*tokenBench, error) { return newTokenBench(ctx, p) })
	for _, row := range tokenRows {
		cases = append(cases, benchCase{row.name, p, func(clients int, d time.Duration) sample {
			b, err := setUp()
			if err != nil {
				return sample{err: err}
			}
			return b.measure(ctx, row.introspect, row.resource, clients, d)
		}})
	}
	return cases
}

func newTokenBench(ctx context.Context, p *benchmarkTarget) (b *tokenBench, err error) {
	b = new(tokenBench)
	if err := p.AwaitSigningKeys(ctx); err != nil {
		return nil, err
	}
	if b.signInBench, err = newSignInBench(ctx, p); err != nil {
		return nil, err
	}
	if err := p.CallAdmin(ctx, p.Nodes[0], http.MethodPost, "/applications", map[string]any{
		"name": "Bench", "redirect_uris": []string{appCallback}, "refresh_tokens": true, "pkce_optional": true,
		"bind_apis": false, // so that one refresh token gives both JWTs and opaque tokens that the API accepts
	}, &b.application); err != nil {
		return nil, err
	}
	if err := p.CallAdmin(ctx, p.Nodes[0], http.MethodPost, "/apis", map[string]any{
		"name": "Bench", "identifier": apiIdentifier, "scopes": []string{"read"}, "applications": []string{b.application.ID},
		"token_lifetime": 3600,
	}, &b.api); err != nil {
		return nil, err
	}
	// Use new users, because other benchmarks deactivate the existing ones. Each is in one team.
	ids := make([]string, tokenSessions)
	document := func(n int) []byte { return userDocument(fmt.Sprint("t", n)) }
	if err := p.bulkCreateUsers(&conn{address: p.nodeAddress(0)}, ids, document); err != nil {
		return nil, err
	}
	if _, err := p.createGroup(p.nodeAddress(0), "signed in", ids); err != nil {
		return nil, err
	}
	for n := range tokenSessions {
		token, err := b.obtainRefreshToken(ctx, n)
		if err != nil {
			return nil, fmt.Errorf("sign in to the application: %w", err)
		}
		jwt, err := b.fetchToken("access_token", b.refreshForm(token, apiIdentifier))
		if err != nil {
			return nil, err
		}
		b.refreshTokens, b.jwts = append(b.refreshTokens, token), append(b.jwts, jwt)
	}
	return b, nil
}

func (b *tokenBench) obtainRefreshToken(ctx context.Context, n int) (string, error) {
	br, err := b.newBrowser(n)
	if err != nil {
		return "", err
	}
	if _, err := br.signIn(ctx, fmt.Sprintf("t%d@bench.example", n)); err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, b.Nodes[0].URL+"/oidc/authorize?"+url.Values{
		"response_type": {"code"}, "client_id": {b.application.ID}, "redirect_uri": {appCallback},
		"scope": {"openid profile email read"},
	}.Encode(), nil)
	if err != nil {
		return "", err
	}
	resp, err := br.send(request)
	if err != nil {
		return "", err
	}
	location, err := resp.Location()
	if err != nil {
		return "", err
	}
	return b.fetchToken("refresh_token", b.application.form(
		"grant_type", "authorization_code", "code", location.Query().Get("code"), "redirect_uri", appCallback))
}

func (b *tokenBench) refreshForm(token, resource string) string {
	return b.application.form("grant_type", "refresh_token", "refresh_token", token, "resource", resource)
}

// fetchToken sends a token request and returns one field of the response.
func (b *tokenBench) fetchToken(field, form string) (string, error) {
	resp, err := b.Client.Post(b.Nodes[0].URL+"/oidc/token", "application/x-www-form-urlencoded", strings.NewReader(form))
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var fields map[string]any
	err = json.NewDecoder(resp.Body).Decode(&fields)
	if token, ok := fields[field].(string); ok || err != nil {
		return token, err
	}
	return "", fmt.Errorf("token request: status %d: %v", resp.StatusCode, fields)
}

// measure runs clients that each cycle through the tokens of all sessions. Like real clients, they reuse each JWT, so a node
// verifies its signature only in the first round.
func (b *tokenBench) measure(ctx context.Context, introspect bool, resource string, count int, d time.Duration) sample {
	path, want := "/oidc/token", `{"access_token"`
	if introspect {
		path, want = "/oidc/introspect", `{"active":true`
	}
	forms := make([]string, len(b.refreshTokens))
	for i, token := range b.refreshTokens {
		switch forms[i] = b.refreshForm(token, resource); {
		case introspect && resource != "":
			forms[i] = b.api.form("token", b.jwts[i])
		case introspect: // Opaque tokens expire after two minutes, so get new ones.
			access, err := b.fetchToken("access_token", forms[i])
			if err != nil {
				return sample{err: err}
			}
			forms[i] = b.api.form("token", access)
		}
	}
	clients := make([]client, count)
	for i := range clients {
		c, n := &conn{address: b.nodeAddress(i)}, i*7919
		clients[i] = func() error {
			n++
			status, body, err := c.postForm(path, forms[n%len(forms)])
			if err == nil && !bytes.HasPrefix(body, []byte(want)) {
				err = statusError(path, status, body)
			}
			return err
		}
	}
	before, beforeErr := b.Nodes[0].FetchStatus(ctx)
	result := runClients(clients, d, newCPUTimer(b.pids))
	after, afterErr := b.Nodes[0].FetchStatus(ctx)
	result.err = errors.Join(result.err, beforeErr, afterErr)
	if writes := int(after.Seq - before.Seq); result.err == nil && writes*minRequestsPerWrite > result.count {
		result.err = fmt.Errorf("%d requests caused %d writes", result.count, writes)
	}
	return result
}

func (c *conn) postForm(path, form string) (status int, body []byte, err error) {
	return c.do(fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: %s\r\nX-Forwarded-For: %s\r\n"+
		"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n%s",
		path, c.address, forwardedFor, len(form), form))
}
