package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"time"

	"domicile/oidc/oidctest"
	"domicile/test/region"
)

// claims holds the user claims that are present in every release since applications were introduced. Newer claims are
// ignored.
type claims struct {
	Role  string      `json:"organization_role"`
	Teams []teamClaim `json:"teams"`
}

type teamClaim struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// catchUpTimeout is how long a node may take to apply a write that another node acknowledged.
const catchUpTimeout = 30 * time.Second

// checkAllClaims checks the claims of every signed-in user on every ready node. It requests the claims twice: once as a
// reverse proxy, and once as an application.
func (f *signInFixture) checkAllClaims(ctx context.Context) error {
	for _, node := range f.region.Nodes {
		if node.PID() == 0 || !node.IsReady(ctx) {
			continue
		}
		for _, u := range f.users {
			var err error
			for deadline := time.Now().Add(catchUpTimeout); ; time.Sleep(20 * time.Millisecond) {
				if err = f.checkClaims(ctx, node, u); err == nil || time.Now().After(deadline) || ctx.Err() != nil {
					break
				}
			}
			if err != nil {
				return fmt.Errorf("node %s, user %s: %w", node.Name, u.email, err)
			}
		}
	}
	return nil
}

func (f *signInFixture) checkClaims(ctx context.Context, node *region.Node, u *testUser) error {
	want := f.expectedClaims(u)
	ids := make([]string, len(want.Teams))
	for i := range want.Teams {
		ids[i] = want.Teams[i].ID
	}
	resp, err := f.getWithSession(ctx, node, u, "/auth/verify")
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the proxy got status %d", resp.StatusCode)
	}
	if role, teams := resp.Header.Get("X-Auth-Organization-Role"), resp.Header.Get("X-Auth-Teams"); role != want.Role ||
		teams != strings.Join(ids, ",") {
		return fmt.Errorf("the proxy got role %q and teams %q, want %q and %q", role, teams, want.Role, strings.Join(ids, ","))
	}
	f.verified++
	got, err := f.fetchIDTokenClaims(ctx, node, u)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(got, want) {
		return fmt.Errorf("the application got claims %v, want %v", got, want)
	}
	f.verified++
	return nil
}

// getWithSession sends a GET request to a node with the user's session cookie. Like a load balancer, it sets the Host
// header to the host of the sign-in page.
func (f *signInFixture) getWithSession(
	ctx context.Context, node *region.Node, u *testUser, path string,
) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, node.URL+path, nil)
	if err != nil {
		return nil, err
	}
	request.Host = strings.TrimSuffix(strings.TrimPrefix(f.login, "http://"), "/login")
	request.AddCookie(u.session)
	resp, err := f.region.Client.Do(request)
	if err != nil {
		return nil, err
	}
	return resp, resp.Body.Close()
}

// fetchIDTokenClaims signs the user in to the application and returns the claims of the ID token.
func (f *signInFixture) fetchIDTokenClaims(ctx context.Context, node *region.Node, u *testUser) (claims, error) {
	query := url.Values{
		"response_type": {"code"}, "client_id": {f.application.ID}, "redirect_uri": {callbackURL}, "scope": {"openid"},
		"state": {"s"}, "nonce": {"n"},
		// This is the example challenge from RFC 7636, appendix B.
		"code_challenge": {"E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"}, "code_challenge_method": {"S256"},
	}
	resp, err := f.getWithSession(ctx, node, u, "/oidc/authorize?"+query.Encode())
	if err != nil {
		return claims{}, err
	}
	redirectURL, err := url.Parse(resp.Header.Get("Location"))
	if err != nil || redirectURL.Query().Get("code") == "" {
		return claims{}, fmt.Errorf("the application received no authorization code: status %d, location %s",
			resp.StatusCode, resp.Header.Get("Location"))
	}
	status, body, err := sendBrowserRequest(ctx, oidctest.NewBrowser(nil), http.MethodPost, node.URL+"/oidc/token", "",
		url.Values{
			"grant_type": {"authorization_code"}, "code": {redirectURL.Query().Get("code")}, "redirect_uri": {callbackURL},
			"code_verifier": {"dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"}, "client_id": {f.application.ID},
			"client_secret": {f.application.Secret},
		}.Encode())
	if err != nil || status != http.StatusOK {
		return claims{}, errors.Join(err, fmt.Errorf("the application received no token: status %d: %s", status, body))
	}
	var tokens struct {
		ID string `json:"id_token"`
	}
	if err := json.Unmarshal([]byte(body), &tokens); err != nil {
		return claims{}, err
	}
	parts := strings.Split(tokens.ID, ".")
	if len(parts) != 3 {
		return claims{}, fmt.Errorf("no ID token in %s", body)
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		return claims{}, err
	}
	var c claims
	return c, json.Unmarshal(payload, &c)
}

// sendBrowserRequest sends a request with the browser's cookies and does not follow redirects. If form is not empty, it is
// sent as a URL-encoded body.
func sendBrowserRequest(
	ctx context.Context, browser *oidctest.Browser, method, address, origin, form string,
) (int, string, error) {
	request, err := http.NewRequestWithContext(ctx, method, address, strings.NewReader(form))
	if err != nil {
		return 0, "", err
	}
	if form != "" {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if origin != "" {
		request.Header.Set("Origin", origin)
	}
	resp, err := browser.Do(request)
	if err != nil {
		return 0, "", err
	}
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body), err
}
