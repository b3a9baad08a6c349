package region

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// NewClient returns an HTTP client that is tuned for many connections to a few hosts.
func NewClient() *http.Client {
	return &http.Client{
		Timeout: 30 * time.Second,
		Transport: &http.Transport{
			MaxIdleConns: 2048, MaxIdleConnsPerHost: 1024, IdleConnTimeout: time.Minute, DisableCompression: true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Organization is an organization that was created for a test.
type Organization struct {
	ID    string `json:"id"`
	Slug  string `json:"slug"`
	Token string `json:"-"` // a SCIM bearer token
}

// SCIMBaseURL returns the organization's SCIM base URL at the given node.
func (o Organization) SCIMBaseURL(node *Node) string { return node.URL + "/scim/v2/" + o.ID }

// SCIMClient returns a client for the organization's SCIM endpoint at the given node.
func (o Organization) SCIMClient(node *Node) API {
	return API{node.client, o.SCIMBaseURL(node), o.Token}
}

// NewOrganization creates an organization and a SCIM token through the administration API of a node.
func (r *Region) NewOrganization(
	ctx context.Context, node *Node, slug, profile string, domains ...string,
) (Organization, error) {
	var o Organization
	body := map[string]any{"slug": slug, "name": slug, "domains": append([]string{}, domains...), "scim": "active"}
	if err := r.CallAdmin(ctx, node, http.MethodPost, "/organizations", body, &o); err != nil {
		return Organization{}, err
	}
	if profile != "" {
		err := r.CallAdmin(ctx, node, http.MethodPatch, "/organizations/"+o.ID, map[string]any{"scim_profile": profile}, nil)
		if err != nil {
			return Organization{}, err
		}
	}
	var created struct {
		Token string `json:"token"`
	}
	err := r.CallAdmin(ctx, node, http.MethodPost, "/organizations/"+o.ID+"/scim-tokens",
		map[string]any{"name": "test"}, &created)
	if err != nil {
		return Organization{}, err
	}
	o.Token = created.Token
	return o, nil
}

// CallAdmin calls the administration API of a node as the operator. It returns an error if the status is 300 or higher.
func (r *Region) CallAdmin(ctx context.Context, node *Node, method, path string, body, out any) error {
	return r.AdminAPI(node).Do(ctx, method, path, body, out)
}

// AdminAPI returns a client for the administration API of the given node. The client uses the operator token.
func (r *Region) AdminAPI(node *Node) API { return API{r.Client, node.URL + "/api/v1", r.Operator} }

// API is a client that sends requests with a bearer token to paths under a base URL.
type API struct {
	Client      *http.Client
	Base, Token string
}

// ApplyDevSettings configures a new region for development and tests. It activates SCIM for new organizations and turns
// off the request rate limit. It does nothing if the region's settings have already been changed.
func (a API) ApplyDevSettings(ctx context.Context) error {
	var settings struct {
		Version uint64 `json:"version"`
	}
	if err := a.Do(ctx, http.MethodGet, "/settings", nil, &settings); err != nil || settings.Version != 0 {
		return err
	}
	return a.Do(ctx, http.MethodPut, "/settings", map[string]any{"new_scim": "active", "request_rate": -1}, nil)
}

// Do sends a JSON request and, unless out is nil, decodes the response into out. It returns an error if the status is
// 300 or higher.
func (a API) Do(ctx context.Context, method, path string, body, out any) error {
	status, raw, err := SendJSONRequest(ctx, a.Client, method, a.Base+path, a.Token, "application/json", body)
	if err != nil {
		return err
	}
	if status >= 300 {
		return fmt.Errorf("%s %s: %w: %s", method, path, statusError(status), raw)
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(raw, out)
}

type statusError int

func (e statusError) Error() string { return fmt.Sprint("status ", int(e)) }

// HasStatus reports whether Do has returned an error because of a response with the given status.
func HasStatus(err error, status int) bool { return errors.Is(err, statusError(status)) }

// SendJSONRequest sends a JSON request with a bearer token, and returns the status and body of the response.
func SendJSONRequest(
	ctx context.Context, client *http.Client, method, url, token, contentType string, body any,
) (int, []byte, error) {
	var payload io.Reader
	if body != nil {
		raw, err := json.Marshal(body)
		if err != nil {
			return 0, nil, err
		}
		payload = bytes.NewReader(raw)
	}
	request, err := http.NewRequestWithContext(ctx, method, url, payload)
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	if body != nil {
		request.Header.Set("Content-Type", contentType)
	}
	resp, err := client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	return resp.StatusCode, raw, err
}
