package provider

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"domicile/internal/seal"
)

const assertionType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer" // RFC 7523 §2.2

// ExchangeRequest holds the parameters of an authorization code exchange at the token endpoint (OpenID Connect Core §3.1.3).
type ExchangeRequest struct {
	Code        string
	Verifier    string // PKCE code verifier
	RedirectURI string
	ClientID    string
	Secret      seal.Secret // empty if Assertion is used instead
	Basic       bool        // use client_secret_basic instead of client_secret_post
	Assertion   string
}

// Tokens holds the tokens from a token response.
type Tokens struct {
	ID      string // empty if the response had no ID token
	Access  string
	Refresh seal.Secret // zero if the response had none
	// RefreshLifetime is how long the refresh token lasts. It is 0 if the response names no limit.
	RefreshLifetime time.Duration
}

// ExchangeCode exchanges an authorization code for tokens. It does not retry. Any error is an *Error.
func (c *Client) ExchangeCode(ctx context.Context, meta *Metadata, e *ExchangeRequest) (Tokens, error) {
	form := url.Values{
		"grant_type": {"authorization_code"}, "code": {e.Code}, "redirect_uri": {e.RedirectURI}, "code_verifier": {e.Verifier},
	}
	if !e.Basic {
		form.Set("client_id", e.ClientID)
	}
	switch {
	case e.Assertion != "":
		form.Set("client_assertion_type", assertionType)
		form.Set("client_assertion", e.Assertion)
	case !e.Basic && e.Secret.Reveal() != "":
		form.Set("client_secret", e.Secret.Reveal())
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, meta.TokenEndpoint, strings.NewReader(form.Encode()))
	if err != nil {
		return Tokens{}, &Error{Kind: InvalidResponse, Cause: err}
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if e.Basic {
		req.SetBasicAuth(url.QueryEscape(e.ClientID), url.QueryEscape(e.Secret.Reveal())) // RFC 6749 §2.3.1
	}
	resp, err := c.fetch.send(req, endpointToken, maxTokenResponse)
	if err != nil {
		return Tokens{}, err
	}
	c.Provider(meta.Issuer).updateSkew(resp, c.now())
	return parseTokenResponse(resp)
}

// parseTokenResponse parses a token response, regardless of its content type. It accepts form encoding as well as JSON,
// because some identity providers predate the standard.
func parseTokenResponse(resp *response) (Tokens, error) {
	member, ok := parseResponseFields(resp.body)
	if code := member("error"); resp.status/100 != 2 || code != "" {
		failure := resp.toError(resp.errorKind(Rejected), nil)
		failure.Code, failure.Description = code, member("error_description")
		return Tokens{}, failure
	}
	tokens := Tokens{ID: member("id_token"), Access: member("access_token"), Refresh: seal.NewSecret(member("refresh_token"))}
	if !ok {
		return Tokens{}, resp.toError(InvalidResponse, errors.New("response contains no tokens"))
	}
	if !tokens.Refresh.IsZero() {
		tokens.RefreshLifetime = parseRefreshLifetime(resp.body)
	}
	return tokens, nil
}

// parseRefreshLifetime accepts a number of seconds, also in a string. It returns 0 for anything else.
func parseRefreshLifetime(body []byte) time.Duration {
	var response struct {
		Seconds json.Number `json:"refresh_token_expires_in"`
	}
	_ = json.Unmarshal(body, &response) // The field stays empty.
	seconds, err := strconv.ParseUint(string(response.Seconds), 10, 32)
	if err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// parseResponseFields parses the body as a JSON object, or as a form that contains a token. It returns a function that
// looks up string fields by name, and reports whether parsing succeeded. Fields of other types are ignored. This
// includes expires_in, which is not needed and which some identity providers encode incorrectly.
func parseResponseFields(body []byte) (lookup func(name string) string, ok bool) {
	var members map[string]json.RawMessage
	if json.Unmarshal(body, &members) == nil && members != nil {
		return func(name string) string {
			var text string
			_ = json.Unmarshal(members[name], &text)
			return text
		}, true
	}
	form, err := url.ParseQuery(strings.TrimSpace(string(body)))
	if err != nil {
		form = nil
	}
	return form.Get, form.Has("id_token") || form.Has("access_token")
}
