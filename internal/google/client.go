package google

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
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

// backOff holds the pauses between attempts. Together they outlast a quota's minute.
var backOff = []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second, 16 * time.Second, 40 * time.Second}

// quickBackOff replaces backOff for a caller who waits. An attempt that took longer than slowAttempt is then the last.
var quickBackOff = []time.Duration{200 * time.Millisecond, 600 * time.Millisecond}

const slowAttempt = 5 * time.Second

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
	// IsQuick limits a request to a few attempts within about a second, for a caller who waits.
	IsQuick bool

	// isDown is set while the last request has used up its attempts. Further requests then get one each, so that an outage does
	// not take a minute for every group.
	isDown atomic.Bool

	mu            sync.Mutex
	token         string        // guarded by mu
	administrator Administrator // guarded by mu
}

// Administrator is the account that has consented.
type Administrator struct {
	ID    string `json:"sub"`
	Email string `json:"email"`
}

// Administrator returns the account that Google has named with the access token. Its fields are empty if Google has not said. The
// result is false until Google has issued a token.
func (c *Client) Administrator() (Administrator, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.administrator, c.token != ""
}

// parseAdministrator does not verify the signature, because the ID token came straight from Google.
func parseAdministrator(idToken string) (a Administrator) {
	if parts := strings.Split(idToken, "."); len(parts) == 3 {
		if claims, err := base64.RawURLEncoding.DecodeString(parts[1]); err == nil && json.Unmarshal(claims, &a) == nil {
			return a
		}
	}
	return Administrator{}
}

// get decodes the response to a request below DirectoryPath.
func (c *Client) get(ctx context.Context, path string, query url.Values, out any) error {
	pauses := backOff
	if c.IsQuick {
		pauses = quickBackOff
	}
	for attempt := 0; ; attempt++ {
		start := time.Now()
		err := c.getOnce(ctx, path, query, out)
		if !errors.Is(err, ErrUnavailable) {
			c.isDown.Store(false)
			return err
		}
		isLast := attempt == len(pauses) || (c.IsQuick && time.Since(start) > slowAttempt)
		if c.Pause == nil || c.isDown.Load() || isLast {
			c.isDown.Store(true)
			return err
		}
		if pauseErr := c.Pause(ctx, seal.Jitter(pauses[attempt])); pauseErr != nil {
			return errors.Join(err, pauseErr)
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
		case status != http.StatusOK:
			return newDirectoryError(status, body)
		case json.Unmarshal(body, out) != nil:
			return unexpectedBody("the response is not the expected JSON")
		default:
			return nil
		}
	}
}

func unexpectedBody(problem string) error {
	return fmt.Errorf("%w: %s", &Error{Kind: ErrUnavailable, Status: http.StatusOK}, problem)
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
		return 0, nil, fmt.Errorf("%w: %w", &Error{Kind: ErrUnavailable, Reason: ReasonNoResponse}, err)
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
	failure := &Error{Kind: ErrDenied, Reason: ReasonNoConsent}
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
			IDToken     string `json:"id_token"`
		}
		_ = json.Unmarshal(body, &response) // Other bodies leave both fields empty.
		if status == http.StatusOK && response.AccessToken != "" {
			c.token, c.administrator = response.AccessToken, parseAdministrator(response.IDToken)
			return c.token, nil
		}
		if failure = newTokenError(status, body); CauseOf(status, failure.Reason) != CauseWrongClient {
			break // The next secret's rejection would hide this error.
		}
	}
	return "", failure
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
