package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/internal/export"
	"domicile/internal/pause"
	"domicile/internal/seal"
	"domicile/text"
)

// client calls the administration API of one region.
type client struct {
	base          string
	token         seal.Secret
	http          *http.Client
	retryTimeout  time.Duration   // how long to retry while the region is busy; 0 disables retries
	maxRetryAfter time.Duration   // stop retrying if Retry-After is at least this long; 0 means no limit
	progress      *progressWriter // used to explain long waits to the user; may be nil
	beforeChange  func()          // called before each request other than GET; may be nil
}

const (
	clientTimeout   = 30 * time.Second
	maxResponseSize = 64 << 20 // in bytes; a page of users can contain large documents
)

func newClient(base string, token seal.Secret) *client {
	return &client{
		base:  strings.TrimRight(base, "/"),
		token: token,
		http: &http.Client{
			Timeout: clientTimeout,
			// Do not follow redirects, so that the token is never sent to a redirect target.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
}

// apiError is an error response from the API (RFC 9457).
type apiError struct {
	Status    int    `json:"status"`
	Title     string `json:"title"`
	Detail    string `json:"detail"`
	Field     string `json:"field"`
	RequestID string `json:"request_id"`

	Others  []api.Fault        `json:"also"`
	Preview *api.AccessPreview `json:"access_preview"`

	retryAfter time.Duration // from the Retry-After header; 0 if the header is absent
}

// Error describes each problem with the request. For server errors, it includes the request ID, so that the operator
// can find the request in the logs.
func (e *apiError) Error() string {
	msg := e.Detail
	if msg == "" {
		msg = strings.ToLower(e.Title)
	}
	msg = formatFieldError(e.Field, msg)
	for _, problem := range e.Others {
		msg += "; " + formatFieldError(problem.Field, problem.Detail)
	}
	msg = sanitize(msg)
	if e.Status >= http.StatusInternalServerError && e.RequestID != "" {
		msg += " (request " + e.RequestID + ")"
	}
	return msg
}

// errorStatus returns the HTTP status of an API error, or 0 for any other error.
func errorStatus(err error) int {
	if apiErr, ok := errors.AsType[*apiError](err); ok {
		return apiErr.Status
	}
	return 0
}

// formatFieldError prefixes an error message with the field name, unless the message already starts with that name.
func formatFieldError(field, detail string) string {
	if field == "" || strings.HasPrefix(detail, field) {
		return detail
	}
	return field + ": " + detail
}

// enableBulkMode prepares the client for thousands of requests. The client then retries while the region is busy, and
// keeps enough idle connections for concurrent requests.
func (c *client) enableBulkMode() {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = bulkConcurrency
	c.http.Transport, c.retryTimeout = transport, 10*time.Minute
}

// forOperation returns a client whose timeout is long enough for an operation.
func (c *client) forOperation(o api.Spec) *client {
	if !o.Slow {
		return c
	}
	patient := *c
	patient.http = new(*c.http)
	patient.http.Timeout = api.SlowTimeout + clientTimeout
	return &patient
}

// bulkConcurrency is the number of concurrent requests in a bulk job.
const bulkConcurrency = export.Concurrency

// withRetry sends a request and retries it whenever the region responds with Retry-After, up to the client's retry
// limits.
func (c *client) withRetry(ctx context.Context, send func() error) error {
	start := time.Now()
	for deadline := start.Add(c.retryTimeout); ; {
		err := send()
		busy, ok := errors.AsType[*apiError](err)
		if !ok || busy.retryAfter == 0 || time.Now().Add(busy.retryAfter).After(deadline) ||
			c.maxRetryAfter > 0 && busy.retryAfter >= c.maxRetryAfter {
			return err
		}
		if c.progress != nil && time.Since(start)+busy.retryAfter > progressInterval {
			c.progress.printRetryReason(sanitize(busy.Detail))
		}
		if err := pause.For(ctx, busy.retryAfter); err != nil {
			return err
		}
	}
}

// call sends a JSON request and decodes the JSON response. The in and out arguments may be nil. API error responses are
// returned as *apiError.
func (c *client) call(ctx context.Context, method, path string, in, out any) error {
	return c.withRetry(ctx, func() error { return c.callOnce(ctx, method, path, in, out) })
}

func (c *client) newRequest(ctx context.Context, method, path string, in any) (*http.Request, error) {
	if method != http.MethodGet && c.beforeChange != nil {
		c.beforeChange()
	}
	var body io.Reader
	if envelope, ok := in.(*api.Envelope); ok {
		body = bytes.NewReader(envelope.AppendJSON(nil))
	} else if in != nil {
		data, err := json.Marshal(in)
		if err != nil {
			return nil, fmt.Errorf("cannot build the request: %w", err)
		}
		body = bytes.NewReader(data)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, body)
	if err != nil {
		return nil, fmt.Errorf("cannot build the request: %w", err)
	}
	req.Header.Set("Authorization", "Bearer "+c.token.Reveal())
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	return req, nil
}

func (c *client) callOnce(ctx context.Context, method, path string, in, out any) error {
	req, err := c.newRequest(ctx, method, path, in)
	if err != nil {
		return err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseSize))
	if err != nil {
		return unreadResponseError{err}
	}
	if resp.StatusCode >= http.StatusMultipleChoices {
		return parseErrorResponse(resp, body)
	}
	if out == nil || len(body) == 0 {
		return nil
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("cannot read the response from %s: %w", c.base, err)
	}
	return nil
}

// openStream sends a GET request and returns the response body, which may be of any size. The usual timeout applies only
// until the response headers arrive.
func (c *client) openStream(ctx context.Context, path string) (io.ReadCloser, error) {
	return c.openStreamWithRequest(ctx, http.MethodGet, path, nil)
}

// openStreamWithRequest is like openStream, but accepts any HTTP method and a request body.
func (c *client) openStreamWithRequest(ctx context.Context, method, path string, in any) (body io.ReadCloser, err error) {
	err = c.withRetry(ctx, func() error {
		body, err = c.openStreamOnce(ctx, method, path, in)
		return err
	})
	return body, err
}

func (c *client) openStreamOnce(ctx context.Context, method, path string, in any) (io.ReadCloser, error) {
	req, err := c.newRequest(ctx, method, path, in)
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.ResponseHeaderTimeout = clientTimeout
	transport.DisableKeepAlives = true
	streaming := *c.http
	streaming.Timeout, streaming.Transport = 0, transport
	resp, err := streaming.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseSize))
	if err != nil {
		return nil, unreadResponseError{err}
	}
	return nil, parseErrorResponse(resp, body)
}

// forEachPage fetches all pages of a list, using the largest page size that the region allows. It decodes the given
// field of each page into *items and calls visit, stopping early if visit returns false. forEachPage is deliberately
// not generic, so that it is compiled only once.
func (c *client) forEachPage(ctx context.Context, path, field string, query url.Values, items any, visit func() bool) error {
	query = maps.Clone(query)
	if query == nil {
		query = make(url.Values)
	}
	query.Set("page_size", "200")
	for {
		var page map[string]json.RawMessage
		if err := c.call(ctx, http.MethodGet, path+"?"+query.Encode(), nil, &page); err != nil {
			return err
		}
		reflect.ValueOf(items).Elem().SetZero() // Clear the items, or Unmarshal would merge the new page into the previous one.
		if err := json.Unmarshal(page[field], items); err != nil {
			return fmt.Errorf("cannot read the response from %s: %w", c.base, err)
		}
		if !visit() {
			return nil
		}
		var next string
		if token := page["next_page_token"]; token != nil && json.Unmarshal(token, &next) != nil || next == "" {
			return nil
		}
		query.Set("page_token", next)
	}
}

// listAll fetches the items of a list from all of its pages. If limit is positive, it returns at most limit items.
func listAll[T any](ctx context.Context, c *client, path, field string, query url.Values, limit int) ([]T, error) {
	all := []T{}
	var rows []T
	err := c.forEachPage(ctx, path, field, query, &rows, func() bool {
		all = append(all, rows...)
		return limit <= 0 || len(all) < limit
	})
	if err != nil {
		return nil, err
	}
	if limit > 0 {
		all = all[:min(limit, len(all))]
	}
	return all, nil
}

// unreadResponseError means that the connection failed after the response had begun.
type unreadResponseError struct{ cause error }

func (e unreadResponseError) Error() string { return "cannot read the response: " + e.cause.Error() }
func (e unreadResponseError) Unwrap() error { return e.cause }

// unexpectedResponseError is an error response that is not in the API's format.
type unexpectedResponseError struct {
	host, status string
	code         int
}

func (e *unexpectedResponseError) Error() string {
	return fmt.Sprintf("unexpected response from %s (%s); check that the URL points to a Domicile region", e.host, e.status)
}

func parseErrorResponse(resp *http.Response, body []byte) error {
	var e apiError
	if json.Unmarshal(body, &e) != nil || e.Status == 0 {
		return &unexpectedResponseError{resp.Request.URL.Host, resp.Status, resp.StatusCode}
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil {
		e.retryAfter = time.Duration(seconds) * time.Second
	}
	return &e
}

// organizationIDPattern matches the ID of an organization.
var organizationIDPattern = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

var errSlugLookupForbidden = errors.New(
	"this API key lacks the organizations:read permission, which is required to look up an organization by slug")

// organizationNotFoundError is returned for a slug or ID that matches no organization.
type organizationNotFoundError string

// Error implements error.
func (n organizationNotFoundError) Error() string {
	return fmt.Sprintf("organization %q not found", string(n))
}

// resolveOrganization returns the API path of the organization with the given slug or ID.
func (c *client) resolveOrganization(ctx context.Context, name string) (string, error) {
	name, err := text.ParseSlug(name)
	switch {
	case err != nil:
		return "", UsageErrorf("invalid organization slug or ID: %v", err)
	case name == "":
		return "", UsageErrorf("the organization slug or ID must not be empty")
	}
	var found api.Organizations
	err = c.call(ctx, http.MethodGet, api.OrganizationsPath+"?slug="+url.QueryEscape(name), nil, &found)
	if errorStatus(err) == http.StatusForbidden {
		if !organizationIDPattern.MatchString(name) {
			return "", fmt.Errorf("%w; use the organization ID instead of %q", errSlugLookupForbidden, name)
		}
		return api.OrganizationsPath + "/" + url.PathEscape(name), nil
	} else if err != nil {
		return "", err
	}
	if len(found.Organizations) == 1 {
		return api.OrganizationsPath + "/" + found.Organizations[0].ID, nil
	}
	path := api.OrganizationsPath + "/" + url.PathEscape(name)
	err = c.call(ctx, http.MethodGet, path, nil, nil)
	switch errorStatus(err) {
	case http.StatusNotFound:
		return "", organizationNotFoundError(name)
	case http.StatusMisdirectedRequest: // The organization has moved, but some operations still work in this region.
		return path, nil
	}
	return path, err
}
