package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
)

// These rows compare an agent grant with the session of a public application.
const (
	agentRefreshRow = "agent: refresh"
	agentHeapRow    = "agent: heap"
)

var (
	agentRowNames    = []string{agentRefreshRow, agentHeapRow}
	agentRefreshGoal = goal{max: 1.1}
	agentHeapGoal    = goal{max: 1.3}
)

const (
	agentUsers   = 2_000
	agentClients = 16
	// These are the example PKCE values of RFC 7636.
	pkceVerifier, pkceChallenge = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

// A publicClient is an agent or a public application, with the newest refresh token of each user.
type publicClient struct {
	*benchmarkTarget
	name, id string
	isAgent  bool
	tokens   []string
	samples  []sample
}

// measureAgents compares the agent of the first binary with the public application of each binary.
func measureAgents(ctx context.Context, w io.Writer, s settings, dir string) error {
	releases, err := findReleases(ctx, s, dir)
	if err != nil {
		return err
	}
	documents := httptest.NewServer(region.NewDocumentHandler(appCallback))
	defer documents.Close()
	var all []*publicClient
	for i, r := range releases {
		p, err := startBenchmarkTarget(ctx, region.Options{
			Binary: r.binary, Dir: filepath.Join(dir, fmt.Sprint("agents-", i)), Configure: func(_ int, c *config.Config) {
				c.Applications.DocumentsURL = documents.URL
			},
		}, agentUsers)
		if p != nil {
			defer p.Close()
		}
		if err != nil {
			return err
		}
		var clients []*publicClient
		if i == 0 {
			id := region.DocumentOrigin + "/oauth/mcp-client-metadata.json"
			clients = append(clients, &publicClient{benchmarkTarget: p, name: "agent", id: id, isAgent: true})
		}
		clients = append(clients, &publicClient{benchmarkTarget: p, name: r.label + "public application"})
		if err := p.connectClients(ctx, clients); err != nil {
			return fmt.Errorf("%sconnect the clients: %w", r.label, err)
		}
		all = append(all, clients...)
	}
	if s.isSelected(agentHeapRow) {
		err = all[0].compareSessionHeaps(ctx, w)
	}
	if err == nil && s.isSelected(agentRefreshRow) {
		err = compareRefreshes(ctx, w, s, all)
	}
	return err
}

// connectClients registers the clients and their API, and signs every user in to each client.
func (p *benchmarkTarget) connectClients(ctx context.Context, clients []*publicClient) error {
	if err := p.AwaitSigningKeys(ctx); err != nil {
		return err
	}
	var applications []string
	for _, c := range clients {
		fields := map[string]any{"name": c.name, "public": true, "refresh_tokens": true, "redirect_uris": []string{appCallback}}
		if c.isAgent {
			fields["agent_grants"], fields["client_documents"] = true, []string{c.id}
		}
		var created oauthClient
		if err := p.CallAdmin(ctx, p.Nodes[0], http.MethodPost, "/applications", fields, &created); err != nil {
			return err
		}
		c.id, applications = cmp.Or(c.id, created.ID), append(applications, created.ID)
	}
	if err := p.CallAdmin(ctx, p.Nodes[0], http.MethodPost, "/apis", map[string]any{
		"name": "Bench", "identifier": apiIdentifier, "scopes": []string{"read"}, "applications": applications,
	}, nil); err != nil {
		return err
	}
	b, err := newSignInBench(ctx, p)
	if err != nil {
		return err
	}
	tokenEndpoint := &conn{address: p.nodeAddress(0)}
	for n := range agentUsers {
		br, err := b.newBrowser(n)
		if err != nil {
			return err
		}
		if _, err := br.signIn(ctx, userEmail(n)); err != nil {
			return err
		}
		for _, c := range clients {
			code, err := c.authorize(br)
			if err != nil {
				return err
			}
			token, err := c.requestRefreshToken(tokenEndpoint, url.Values{
				"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {appCallback}, "code_verifier": {pkceVerifier},
			})
			if err != nil {
				return err
			}
			c.tokens = append(c.tokens, token)
		}
	}
	return nil
}

var consentForm = regexp.MustCompile(`<form method="post" action="(/oidc/[^"]+)">\s*<input type="hidden" name="(\w+)" value="([^"]+)"`)

// authorize returns a code for the browser's user, who consents if asked.
func (c *publicClient) authorize(br *browser) (string, error) {
	resp, err := br.client.Get(c.Nodes[0].URL + "/oidc/authorize?" + url.Values{
		"response_type": {"code"}, "client_id": {c.id}, "redirect_uri": {appCallback}, "scope": {"openid read"},
		"resource": {apiIdentifier}, "code_challenge": {pkceChallenge}, "code_challenge_method": {"S256"},
	}.Encode())
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	if err != nil {
		return "", err
	}
	if form := consentForm.FindStringSubmatch(html.UnescapeString(string(page))); form != nil {
		body := url.Values{form[2]: {form[3]}}.Encode()
		request, err := http.NewRequest(http.MethodPost, c.Nodes[0].URL+form[1], strings.NewReader(body))
		if err != nil {
			return "", err
		}
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("Sec-Fetch-Site", "same-origin")
		if resp, err = br.send(request); err != nil {
			return "", err
		}
	}
	location, err := resp.Location()
	if err != nil {
		return "", statusError("authorize", resp.StatusCode, page)
	}
	return location.Query().Get("code"), nil
}

// requestRefreshToken sends a token request, and returns the refresh token of the response.
func (c *publicClient) requestRefreshToken(to *conn, form url.Values) (string, error) {
	form.Set("client_id", c.id)
	form.Set("resource", apiIdentifier)
	status, body, err := to.postForm("/oidc/token", form.Encode())
	if err != nil {
		return "", err
	}
	var response struct {
		Token string `json:"refresh_token"`
	}
	if json.Unmarshal(body, &response) != nil || response.Token == "" {
		return "", statusError("token request", status, body)
	}
	return response.Token, nil
}

// newRefreshClients gives each client its own users, because a refresh replaces the token.
func (c *publicClient) newRefreshClients() (clients []client) {
	for tokens := range slices.Chunk(c.tokens, agentUsers/agentClients) {
		to, n := &conn{address: c.nodeAddress(len(clients))}, 0
		clients = append(clients, func() (err error) {
			n = (n + 1) % len(tokens)
			tokens[n], err = c.requestRefreshToken(to, url.Values{"grant_type": {"refresh_token"}, "refresh_token": {tokens[n]}})
			return err
		})
	}
	return clients
}

// compareRefreshes prints the CPU time of each client's refresh, and the first client's relative to the others'.
func compareRefreshes(ctx context.Context, w io.Writer, s settings, all []*publicClient) error {
	for round := range s.rounds {
		for i := range all {
			c := all[(i+round)%len(all)]
			if err := awaitSnapshots(ctx, c.Region, 0); err != nil {
				return err
			}
			got := runClients(c.newRefreshClients(), s.cell, newCPUTimer(c.pids))
			if got.err != nil {
				return fmt.Errorf("%s: %w", c.name, got.err)
			}
			c.samples = append(c.samples, got)
		}
	}
	fmt.Fprintf(w, "\nRefreshes for an API, with %d clients; CPU time of all nodes, medians over the rounds\n", agentClients)
	for _, c := range all {
		fmt.Fprintf(w, "%s: %.0f µs, %.0f/s", c.name, medianOfSamples(c.samples, sampleCPU)/1e3, medianOfSamples(c.samples, sampleRate))
		if !c.isAgent {
			ratio := medianRatio(all[0].samples, c.samples, sampleCPU)
			fmt.Fprintf(w, "; the agent needs %.2f times as much, wanted %s", ratio, agentRefreshGoal.evaluate(ratio))
		}
		fmt.Fprintln(w)
	}
	return nil
}
