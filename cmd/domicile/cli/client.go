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
	owner     string // set by a flag: the command is about this organization instead of the region
	notes     *notes // nil before flags is called
	Output
}

// flags adds the flags that every client command has.
func (t *target) flags(cmd *cobra.Command) {
	t.notes = &notes{stderr: cmd.ErrOrStderr}
	f := cmd.PersistentFlags()
	f.StringVar(&t.url, "url", "", "the region's address, https://us.example.com (env DOMICILE_URL)")
	f.StringVar(&t.tokenFile, "token-file", "", "file with the operator's token (env DOMICILE_TOKEN_FILE)")
	f.StringVar(&t.dev, "dev", "", "`directory` of a running domicile dev, in place of --url and --token-file")
	f.StringVar(&t.region, "region", "", "with --dev: which of its regions (the first when not given)")
	t.Flag(cmd)
}

// client resolves the address and the token.
func (t *target) client() (*client, error) {
	c, err := t.resolve()
	if err != nil {
		return nil, err
	}
	c.notes = t.notes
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
	address, err := text.URL(address)
	if base, wrong := url.Parse(address); err != nil || wrong != nil || base.Host == "" || base.Scheme != "https" && base.Scheme != "http" {
		return nil, Usagef("--url must look like https://us.example.com")
	}
	token, err := seal.ReadTokenFile(file)
	if err != nil {
		return nil, err
	}
	alone, _ := text.Credential(token.Reveal())
	if strings.ContainsFunc(alone, unicode.IsSpace) {
		return nil, fmt.Errorf("%s has several words: it must hold the token alone", file)
	}
	return newClient(strings.TrimSuffix(strings.TrimRight(address, "/"), "/api/v1"), seal.NewSecret(alone)), nil
}

// organization is client for a command about one organization: it also finds out the organization's path.
func (t *target) organization(cmd *cobra.Command, name string) (*client, string, error) {
	c, err := t.client()
	if err != nil {
		return nil, "", err
	}
	path, err := c.organization(cmd.Context(), name)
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
	base     string
	token    seal.Secret
	http     *http.Client
	patience time.Duration // how long it retries while the region is busy; 0: no retries
	maxPause time.Duration // it gives up if Retry-After is this long; 0: never
	notes    *notes        // gets the reason for a longer wait; nil: nobody does
}

const (
	clientTimeout = 30 * time.Second
	maxAnswer     = 64 << 20 // bytes; a page of users may have large documents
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

	after time.Duration // when to retry (Retry-After); 0: not given
}

// Error returns the detail and field of each problem with the request. For server errors it adds the request id, by which the operator finds the
// request in the logs.
func (e *apiError) Error() string {
	text := e.Detail
	if text == "" {
		text = strings.ToLower(e.Title)
	}
	text = told(e.Field, text)
	for _, fault := range e.Also {
		text += "; " + told(fault.Field, fault.Detail)
	}
	text = visible(text)
	if e.Status >= http.StatusInternalServerError && e.RequestID != "" {
		text += " (request " + e.RequestID + ")"
	}
	return text
}

// statusOf returns the status of a refusal, and 0 for any other error.
func statusOf(err error) int {
	if refused, ok := errors.AsType[*apiError](err); ok {
		return refused.Status
	}
	return 0
}

// told is what is wrong with a field.
func told(field, detail string) string {
	if field == "" || strings.HasPrefix(detail, field) {
		return detail
	}
	return field + ": " + detail
}

// forMany prepares a client for thousands of requests: it waits while the region is busy, and keeps its connections.
func (c *client) forMany() {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = atOnce
	c.http.Transport, c.patience = transport, 10*time.Minute
}

// atOnce is the number of concurrent requests in a bulk job.
const atOnce = 8

// each runs a function for each of n items, several at a time.
func each(ctx context.Context, n int, run func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for i := range n {
		group.Go(func() error { return run(ctx, i) })
	}
	return group.Wait()
}

// patiently retries while a busy region asks for it, until the client's patience is used up.
func (c *client) patiently(ctx context.Context, ask func() error) error {
	began := time.Now()
	for end := began.Add(c.patience); ; {
		err := ask()
		busy, ok := errors.AsType[*apiError](err)
		if !ok || busy.after == 0 || time.Now().Add(busy.after).After(end) || c.maxPause > 0 && busy.after >= c.maxPause {
			return err
		}
		if c.notes != nil && time.Since(began)+busy.after > progressInterval {
			c.notes.waiting(visible(busy.Detail))
		}
		if err := pause.For(ctx, busy.after); err != nil {
			return err
		}
	}
}

// call sends in as JSON and decodes the response into out; both are optional. Refusals are *apiError.
func (c *client) call(ctx context.Context, method, path string, in, out any) error {
	return c.patiently(ctx, func() error { return c.callOnce(ctx, method, path, in, out) })
}

func (c *client) request(ctx context.Context, method, path string, in any) (*http.Request, error) {
	var body io.Reader
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return nil, fmt.Errorf("write the request: %w", err)
		}
		body = bytes.NewReader(text)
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
	req, err := c.request(ctx, method, path, in)
	if err != nil {
		return err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	if resp.StatusCode >= http.StatusMultipleChoices {
		return refusalOf(resp, answer)
	}
	if out == nil || len(answer) == 0 {
		return nil
	}
	if err := json.Unmarshal(answer, out); err != nil {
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
	err = c.patiently(ctx, func() error {
		body, err = c.downloadOnce(ctx, method, path, in)
		return err
	})
	return body, err
}

func (c *client) downloadOnce(ctx context.Context, method, path string, in any) (io.ReadCloser, error) {
	req, err := c.request(ctx, method, path, in)
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.ResponseHeaderTimeout, transport.DisableKeepAlives = clientTimeout, true
	patient := *c.http
	patient.Timeout, patient.Transport = 0, transport
	resp, err := patient.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return nil, fmt.Errorf("read the answer: %w", err)
	}
	return nil, refusalOf(resp, answer)
}

// pages yields the rows of a list page by page, with the largest page size that the region allows.
func pages[T any](ctx context.Context, c *client, path, member string, query url.Values) iter.Seq2[[]T, error] {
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
			if err := json.Unmarshal(page[member], &rows); err != nil {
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

// every gets the rows of a list from all its pages, or the first limit of them; 0 is all.
func every[T any](ctx context.Context, c *client, path, member string, query url.Values, limit int) ([]T, error) {
	all := []T{}
	for rows, err := range pages[T](ctx, c, path, member, query) {
		if err != nil {
			return nil, err
		}
		if all = append(all, rows...); limit > 0 && len(all) >= limit {
			return all[:limit], nil
		}
	}
	return all, nil
}

func refusalOf(resp *http.Response, answer []byte) error {
	var e apiError
	if json.Unmarshal(answer, &e) != nil || e.Status == 0 {
		return fmt.Errorf("%s answered %s; is this a region's address?", resp.Request.URL.Host, resp.Status)
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil {
		e.after = time.Duration(seconds) * time.Second
	}
	return &e
}

// organizationID is what the ids of organizations look like.
var organizationID = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

var errNoSlugs = errors.New("this key has not the right organizations:read, which finds an organization by its slug")

// noOrganization is the error for a name that matches no organization.
type noOrganization string

// Error implements error.
func (n noOrganization) Error() string { return fmt.Sprintf("there is no organization %q", string(n)) }

// organization resolves a slug or id to the organization's path.
func (c *client) organization(ctx context.Context, name string) (string, error) {
	name, err := text.Slug(name)
	switch {
	case err != nil:
		return "", Usagef("an organization is named by its slug or id: %v", err)
	case name == "":
		return "", Usagef("the organization's slug or id is empty")
	}
	var found api.Organizations
	err = c.call(ctx, http.MethodGet, api.OrganizationsPath+"?slug="+url.QueryEscape(name), nil, &found)
	if statusOf(err) == http.StatusForbidden {
		if !organizationID.MatchString(name) {
			return "", fmt.Errorf("%w: give its id in place of %q", errNoSlugs, name)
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
	switch statusOf(err) {
	case http.StatusNotFound:
		return "", noOrganization(name)
	case http.StatusMisdirectedRequest: // it has moved; some operations are still answered
		return path, nil
	}
	return path, err
}
