package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"domicile/cmd/domicile/dev"
	"domicile/internal/api"
	"domicile/internal/pause"
	"domicile/internal/seal"
	"domicile/text"
)

// target says which region's administration API a command talks to, and how its answer is printed.
type target struct {
	url       string
	tokenFile string
	dev       string
	region    string
	owner     string          // set by a flag: the command is about this organization instead of the region
	progress  *progressWriter // nil before flags is called
	Output
}

// addFlags adds the flags that every client command has.
func (t *target) addFlags(cmd *cobra.Command) {
	t.progress = &progressWriter{stderr: cmd.ErrOrStderr}
	f := cmd.PersistentFlags()
	f.StringVar(&t.url, "url", "", "the region's address, https://us.example.com (env DOMICILE_URL)")
	f.StringVar(&t.tokenFile, "token-file", "", "file with the operator's token (env DOMICILE_TOKEN_FILE)")
	f.StringVar(&t.dev, "dev", "", "`directory` of a running domicile dev, in place of --url and --token-file")
	f.StringVar(&t.region, "region", "", "with --dev: which of its regions (the first when not given)")
	t.AddFlag(cmd)
}

// client resolves the address and the token.
func (t *target) client() (*client, error) {
	c, err := t.resolve()
	if err != nil {
		return nil, err
	}
	c.progress = t.progress
	return c, nil
}

func (t *target) resolve() (*client, error) {
	if t.dev != "" {
		if t.url != "" || t.tokenFile != "" {
			return nil, Usagef("--dev stands in place of --url and --token-file")
		}
		return t.devClient()
	}
	if t.region != "" {
		return nil, Usagef("--region goes with --dev")
	}
	address, file := cmp.Or(t.url, os.Getenv("DOMICILE_URL")), cmp.Or(t.tokenFile, os.Getenv("DOMICILE_TOKEN_FILE"))
	if address == "" || file == "" {
		return nil, Usagef("say which region: --url and --token-file (or DOMICILE_URL and DOMICILE_TOKEN_FILE), or --dev DIR")
	}
	address, err := text.ParseURL(address)
	if base, parseErr := url.Parse(address); err != nil || parseErr != nil || base.Host == "" || base.Scheme != "https" && base.Scheme != "http" {
		return nil, Usagef("--url must look like https://us.example.com")
	}
	token, err := seal.ReadTokenFile(file)
	if err != nil {
		return nil, err
	}
	credential, _ := text.ParseCredential(token.Reveal())
	if strings.ContainsFunc(credential, unicode.IsSpace) {
		return nil, fmt.Errorf("%s has several words: it must hold the token alone", file)
	}
	return newClient(strings.TrimSuffix(strings.TrimRight(address, "/"), "/api/v1"), seal.NewSecret(credential)), nil
}

// organization is client for a command about one organization: it also finds out the organization's path.
func (t *target) organization(cmd *cobra.Command, name string) (*client, string, error) {
	c, err := t.client()
	if err != nil {
		return nil, "", err
	}
	path, err := c.resolveOrganization(cmd.Context(), name)
	return c, path, err
}

func (t *target) devClient() (*client, error) {
	manifest, err := dev.ReadManifest(t.dev)
	if err != nil {
		return nil, err
	}
	var known []string
	for _, region := range manifest.Regions {
		if t.region == "" || region.ID == t.region {
			return newClient(region.URL, seal.NewSecret(region.OperatorToken)), nil
		}
		known = append(known, region.ID)
	}
	return nil, Usagef("the dev installation has no region %q, only %s", t.region, strings.Join(known, ", "))
}

// client speaks to the administration API of one region.
type client struct {
	base          string
	token         seal.Secret
	http          *http.Client
	retryTimeout  time.Duration   // how long it retries while the region is busy; 0: no retries
	maxRetryAfter time.Duration   // it gives up if Retry-After is this long; 0: never
	progress      *progressWriter // gets the reason for a longer wait; nil: nobody does
}

const (
	clientTimeout   = 30 * time.Second
	maxResponseSize = 64 << 20 // bytes; a page of users may have large documents
)

func newClient(base string, token seal.Secret) *client {
	return &client{
		base:  strings.TrimRight(base, "/"),
		token: token,
		http: &http.Client{
			Timeout:       clientTimeout,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // the token stays here
		},
	}
}

// apiError is an error response of the API (RFC 9457).
type apiError struct {
	Status    int    `json:"status"`
	Title     string `json:"title"`
	Detail    string `json:"detail"`
	Field     string `json:"field"`
	RequestID string `json:"request_id"`

	Also    []api.Fault        `json:"also"`
	Preview *api.AccessPreview `json:"access_preview"`

	retryAfter time.Duration // when to retry (Retry-After); 0: not given
}

// Error returns the detail and field of each problem with the request. For server errors it adds the request id, by which the operator finds the
// request in the logs.
func (e *apiError) Error() string {
	msg := e.Detail
	if msg == "" {
		msg = strings.ToLower(e.Title)
	}
	msg = formatFieldError(e.Field, msg)
	for _, problem := range e.Also {
		msg += "; " + formatFieldError(problem.Field, problem.Detail)
	}
	msg = sanitize(msg)
	if e.Status >= http.StatusInternalServerError && e.RequestID != "" {
		msg += " (request " + e.RequestID + ")"
	}
	return msg
}

// errorStatus returns the status of a refusal, and 0 for any other error.
func errorStatus(err error) int {
	if apiErr, ok := errors.AsType[*apiError](err); ok {
		return apiErr.Status
	}
	return 0
}

// formatFieldError is what is wrong with a field.
func formatFieldError(field, detail string) string {
	if field == "" || strings.HasPrefix(detail, field) {
		return detail
	}
	return field + ": " + detail
}

// enableBulkMode prepares a client for thousands of requests: it waits while the region is busy, and keeps its connections.
func (c *client) enableBulkMode() {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = bulkConcurrency
	c.http.Transport, c.retryTimeout = transport, 10*time.Minute
}

// bulkConcurrency is the number of concurrent requests in a bulk job.
const bulkConcurrency = 8

// runConcurrently runs a function for each of n items, several at a time.
func runConcurrently(ctx context.Context, n int, run func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(bulkConcurrency)
	for i := range n {
		group.Go(func() error { return run(ctx, i) })
	}
	return group.Wait()
}

// withRetry retries while a busy region asks for it, until the client's patience is used up.
func (c *client) withRetry(ctx context.Context, send func() error) error {
	start := time.Now()
	for deadline := start.Add(c.retryTimeout); ; {
		err := send()
		busy, ok := errors.AsType[*apiError](err)
		if !ok || busy.retryAfter == 0 || time.Now().Add(busy.retryAfter).After(deadline) || c.maxRetryAfter > 0 && busy.retryAfter >= c.maxRetryAfter {
			return err
		}
		if c.progress != nil && time.Since(start)+busy.retryAfter > progressInterval {
			c.progress.printWaiting(sanitize(busy.Detail))
		}
		if err := pause.For(ctx, busy.retryAfter); err != nil {
			return err
		}
	}
}

// call sends in as JSON and decodes the response into out; both are optional. Refusals are *apiError.
func (c *client) call(ctx context.Context, method, path string, in, out any) error {
	return c.withRetry(ctx, func() error { return c.callOnce(ctx, method, path, in, out) })
}

func (c *client) newRequest(ctx context.Context, method, path string, in any) (*http.Request, error) {
	var body io.Reader
	if in != nil {
		data, err := json.Marshal(in)
		if err != nil {
			return nil, fmt.Errorf("write the request: %w", err)
		}
		body = bytes.NewReader(data)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, body)
	if err != nil {
		return nil, fmt.Errorf("write the request: %w", err)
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
		return fmt.Errorf("read the answer: %w", err)
	}
	if resp.StatusCode >= http.StatusMultipleChoices {
		return parseErrorResponse(resp, body)
	}
	if out == nil || len(body) == 0 {
		return nil
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("read the answer of %s: %w", c.base, err)
	}
	return nil
}

// open starts to read a response of any size. The usual timeout applies until the response begins, and none after that.
func (c *client) open(ctx context.Context, path string) (io.ReadCloser, error) {
	return c.download(ctx, http.MethodGet, path, nil)
}

// download is open for any request.
func (c *client) download(ctx context.Context, method, path string, in any) (body io.ReadCloser, err error) {
	err = c.withRetry(ctx, func() error {
		body, err = c.downloadOnce(ctx, method, path, in)
		return err
	})
	return body, err
}

func (c *client) downloadOnce(ctx context.Context, method, path string, in any) (io.ReadCloser, error) {
	req, err := c.newRequest(ctx, method, path, in)
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.ResponseHeaderTimeout, transport.DisableKeepAlives = clientTimeout, true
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
		return nil, fmt.Errorf("read the answer: %w", err)
	}
	return nil, parseErrorResponse(resp, body)
}

// listPages yields the rows of a list page by page, with the largest page size that the region allows.
func listPages[T any](ctx context.Context, c *client, path, field string, query url.Values) iter.Seq2[[]T, error] {
	return func(yield func([]T, error) bool) {
		query := maps.Clone(query)
		if query == nil {
			query = make(url.Values)
		}
		query.Set("page_size", "200")
		for {
			var page map[string]json.RawMessage
			if err := c.call(ctx, http.MethodGet, path+"?"+query.Encode(), nil, &page); err != nil {
				yield(nil, err)
				return
			}
			var rows []T
			if err := json.Unmarshal(page[field], &rows); err != nil {
				yield(nil, fmt.Errorf("read the answer of %s: %w", c.base, err))
				return
			}
			if !yield(rows, nil) {
				return
			}
			var next string
			if token := page["next_page_token"]; token != nil && json.Unmarshal(token, &next) != nil || next == "" {
				return
			}
			query.Set("page_token", next)
		}
	}
}

// listAll gets the rows of a list from all its pages, or the first limit of them; 0 is all.
func listAll[T any](ctx context.Context, c *client, path, field string, query url.Values, limit int) ([]T, error) {
	all := []T{}
	for rows, err := range listPages[T](ctx, c, path, field, query) {
		if err != nil {
			return nil, err
		}
		if all = append(all, rows...); limit > 0 && len(all) >= limit {
			return all[:limit], nil
		}
	}
	return all, nil
}

func parseErrorResponse(resp *http.Response, body []byte) error {
	var e apiError
	if json.Unmarshal(body, &e) != nil || e.Status == 0 {
		return fmt.Errorf("%s answered %s; is this a region's address?", resp.Request.URL.Host, resp.Status)
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil {
		e.retryAfter = time.Duration(seconds) * time.Second
	}
	return &e
}

// organizationIDPattern is what the ids of organizations look like.
var organizationIDPattern = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

var errSlugLookupForbidden = errors.New("this key has not the right organizations:read, which finds an organization by its slug")

// organizationNotFoundError is the error for a name that matches no organization.
type organizationNotFoundError string

// Error implements error.
func (n organizationNotFoundError) Error() string {
	return fmt.Sprintf("there is no organization %q", string(n))
}

// resolveOrganization resolves a slug or id to the organization's path.
func (c *client) resolveOrganization(ctx context.Context, name string) (string, error) {
	name, err := text.ParseSlug(name)
	switch {
	case err != nil:
		return "", Usagef("an organization is named by its slug or id: %v", err)
	case name == "":
		return "", Usagef("the organization's slug or id is empty")
	}
	var found api.Organizations
	err = c.call(ctx, http.MethodGet, api.OrganizationsPath+"?slug="+url.QueryEscape(name), nil, &found)
	if errorStatus(err) == http.StatusForbidden {
		if !organizationIDPattern.MatchString(name) {
			return "", fmt.Errorf("%w: give its id in place of %q", errSlugLookupForbidden, name)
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
	case http.StatusMisdirectedRequest: // it has moved; some operations are still answered
		return path, nil
	}
	return path, err
}
