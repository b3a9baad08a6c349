package google

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"domicile/internal/seal"
)

// Google's hosts.
const (
	SignInHost    = "accounts.google.com"
	TokenHost     = "oauth2.googleapis.com"
	DirectoryHost = "admin.googleapis.com"
)

// StandIns returns the value of egress.Config.StandIns that replaces all of Google's hosts with one origin. It returns nil if the
// origin is empty or invalid.
func StandIns(origin string) map[string]*url.URL {
	u, err := url.Parse(origin)
	if err != nil || u.Host == "" {
		return nil
	}
	return map[string]*url.URL{SignInHost: u, TokenHost: u, DirectoryHost: u}
}

// DirectoryPath is the prefix of all paths of the Directory API.
const DirectoryPath = "/admin/directory/v1/"

// Scopes are the read-only scopes that an administrator consents to. The second also covers members.
var Scopes = []string{
	"https://www.googleapis.com/auth/admin.directory.user.readonly",
	"https://www.googleapis.com/auth/admin.directory.group.readonly",
}

// Kinds of errors. Every error of a Client wraps one of them, or is the error of a context.
var (
	ErrUnavailable = errors.New("the Directory API is unavailable")
	ErrDenied      = errors.New("access to the directory was denied")
	ErrNotFound    = errors.New("the directory has no such resource")
	ErrInvalid     = errors.New("the Directory API rejected the request")
	ErrTooLarge    = errors.New("the directory is too large")
)

// backOff holds the pauses between attempts. Together they outlast a quota's minute.
var backOff = []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second, 16 * time.Second, 40 * time.Second}

// quotaReasons are the reasons of a 403 that is no loss of rights. The domain usageLimits does not show this, because it also
// covers a disabled API.
var quotaReasons = []string{"userRateLimitExceeded", "quotaExceeded", "rateLimitExceeded", "dailyLimitExceeded"}

// Credentials are what a Client exchanges for access tokens.
type Credentials struct {
	ClientID      string
	ClientSecrets []seal.Secret // tried in order, because a rotation may be in progress
	RefreshToken  seal.Secret
}

// A Client makes the requests of one read. It is safe for concurrent use.
type Client struct {
	HTTP *http.Client
	Credentials
	// Pause waits between attempts. If it is nil, no request is repeated.
	Pause func(context.Context, time.Duration) error

	// isDown is set while the last request has used up its attempts. Further requests then get one each, so that an outage does
	// not take a minute for every group.
	isDown atomic.Bool

	mu    sync.Mutex
	token string // guarded by mu
}

// get decodes the response to a request below DirectoryPath.
func (c *Client) get(ctx context.Context, path string, query url.Values, out any) error {
	for attempt := 0; ; attempt++ {
		err := c.getOnce(ctx, path, query, out)
		if !errors.Is(err, ErrUnavailable) {
			c.isDown.Store(false)
			return err
		}
		if c.Pause == nil || c.isDown.Load() || attempt == len(backOff) {
			c.isDown.Store(true)
			return err
		}
		if err := c.Pause(ctx, seal.Jitter(backOff[attempt])); err != nil {
			return err
		}
	}
}

func (c *Client) getOnce(ctx context.Context, path string, query url.Values, out any) error {
	for rejected := ""; ; {
		token, err := c.accessToken(ctx, rejected)
		if err != nil {
			return err
		}
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+DirectoryHost+DirectoryPath+path+"?"+query.Encode(), nil)
		if err != nil {
			return fmt.Errorf("%w: invalid URL", ErrInvalid)
		}
		req.Header.Set("Authorization", "Bearer "+token)
		status, body, err := c.send(req)
		switch {
		case err != nil:
			return err
		case status == http.StatusUnauthorized && rejected == "": // The access token may have expired.
			rejected = token
		default:
			return decodeResponse(status, body, out)
		}
	}
}

// decodeResponse takes only Google's own error as proof that a resource is missing, because a proxy can send a 404 too.
func decodeResponse(status int, body []byte, out any) error {
	if status == http.StatusOK {
		if json.Unmarshal(body, out) != nil {
			return fmt.Errorf("%w: the response is not the expected JSON", ErrUnavailable)
		}
		return nil
	}
	var failure struct {
		Error struct{ Errors []struct{ Reason string } }
	}
	reason := ""
	if json.Unmarshal(body, &failure) == nil && len(failure.Error.Errors) > 0 {
		reason = failure.Error.Errors[0].Reason
	}
	kind := ErrUnavailable
	switch {
	case status == http.StatusNotFound && reason == "notFound":
		kind = ErrNotFound
	case status == http.StatusPreconditionFailed && reason == "conditionNotMet": // A deleted user can still be restored at Google.
		kind = ErrNotFound
	case status == http.StatusBadRequest:
		kind = ErrInvalid
	case status == http.StatusUnauthorized, status == http.StatusForbidden && reason != "" && !slices.Contains(quotaReasons, reason):
		kind = ErrDenied
	}
	return fmt.Errorf("%w: status %d", kind, status)
}

// send omits the URL from its errors, because a path can name a person.
func (c *Client) send(req *http.Request) (status int, body []byte, err error) {
	resp, err := c.HTTP.Do(req)
	if err == nil {
		defer resp.Body.Close()
		status = resp.StatusCode
		body, err = io.ReadAll(resp.Body)
	}
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err
	}
	if err != nil {
		return 0, nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return status, body, nil
}

// accessToken returns the current access token, or a new one if that is the rejected one.
func (c *Client) accessToken(ctx context.Context, rejected string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.token != "" && c.token != rejected {
		return c.token, nil
	}
	for _, secret := range c.ClientSecrets {
		status, body, err := c.post(ctx, "/token", url.Values{
			"grant_type": {"refresh_token"}, "refresh_token": {c.RefreshToken.Reveal()},
			"client_id": {c.ClientID}, "client_secret": {secret.Reveal()},
		})
		if err != nil {
			return "", err
		}
		var response struct {
			AccessToken string `json:"access_token"`
			Error       string
		}
		_ = json.Unmarshal(body, &response) // Other bodies leave both fields empty.
		if status == http.StatusOK && response.AccessToken != "" {
			c.token = response.AccessToken
			return c.token, nil
		}
		if response.Error == "" || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError {
			return "", fmt.Errorf("%w: status %d from the token endpoint", ErrUnavailable, status)
		}
	}
	return "", fmt.Errorf("%w: no access token was issued", ErrDenied)
}

func (c *Client) post(ctx context.Context, path string, form url.Values) (status int, body []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+TokenHost+path, strings.NewReader(form.Encode()))
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return c.send(req)
}

// Revoke ends the consent at Google.
func (c *Client) Revoke(ctx context.Context) error {
	status, _, err := c.post(ctx, "/revoke", url.Values{"token": {c.RefreshToken.Reveal()}})
	if err == nil && status != http.StatusOK && status != http.StatusBadRequest { // 400 means that the token is no longer valid.
		return fmt.Errorf("%w: status %d from the revocation endpoint", ErrUnavailable, status)
	}
	return err
}
