package regiontest

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"domicile/oidc/oidctest"
)

// Reply is an HTTP response whose body has been read.
type Reply struct {
	Status int
	Header http.Header
	Body   string
}

// NewRequest builds a request. A target that starts with a slash is relative to the test server. Headers are given as
// name-value pairs, and the last value for a name wins.
func (e *Env) NewRequest(method, target, body string, header ...string) *http.Request {
	e.T.Helper()
	if strings.HasPrefix(target, "/") {
		target = e.Server.URL + target
	}
	r, err := http.NewRequestWithContext(e.T.Context(), method, target, strings.NewReader(body))
	if err != nil {
		e.T.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		if r.Header.Set(header[i], header[i+1]); header[i] == "Host" {
			r.Host = header[i+1]
		}
	}
	return r
}

// RoundTrip sends r with the given function and reads the response.
func (e *Env) RoundTrip(send func(*http.Request) (*http.Response, error), r *http.Request) Reply {
	e.T.Helper()
	resp, err := send(r)
	if err != nil {
		e.T.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		e.T.Fatal(err)
	}
	return Reply{resp.StatusCode, resp.Header, string(body)}
}

// Send sends a request without cookies to the active node, as an API client would.
func (e *Env) Send(method, target, contentType, body string, header ...string) Reply {
	e.T.Helper()
	return e.RoundTrip(e.Server.Client().Do,
		e.NewRequest(method, target, body, append([]string{"Content-Type", contentType}, header...)...))
}

// EqualJSON reports whether a and b have the same JSON encoding.
func EqualJSON(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// WithOverrides sets the name-value pairs in values, and returns values. An empty value removes the name.
func WithOverrides(values url.Values, pairs ...string) url.Values {
	for i := 0; i < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
		if pairs[i+1] == "" {
			values.Del(pairs[i])
		}
	}
	return values
}

// SendWithForgedHeaders sends a request with the browser's cookies and the given headers. It bypasses the browser, which
// would select cookies based on the forged Host header.
func (e *Env) SendWithForgedHeaders(
	b *oidctest.Browser, method, target string, form url.Values, headers map[string]string,
) Reply {
	e.T.Helper()
	request := e.NewRequest(method, target, form.Encode())
	if method == http.MethodPost {
		request.Header.Set("Content-Type", FormType)
		request.Header.Set("Sec-Fetch-Site", "same-origin")
	}
	for _, cookie := range e.CookiesMatching(b, "") {
		request.AddCookie(cookie)
	}
	for name, value := range headers {
		if name == "Host" {
			request.Host = value
			continue
		}
		request.Header.Set(name, value)
	}
	resp := e.RoundTrip(e.transport.RoundTrip, request)
	b.SetCookies(e.ServerURL(), (&http.Response{Header: resp.Header}).Cookies())
	return resp
}

// ServeOnNode calls a node's handler directly, without a network connection.
func (e *Env) ServeOnNode(
	node int, method, target, body string, header http.Header, cookies ...*http.Cookie,
) *httptest.ResponseRecorder {
	request := httptest.NewRequest(method, target, strings.NewReader(body))
	request.Header = header.Clone()
	if method == http.MethodPost && header.Get("Content-Type") == "" {
		request.Header.Set("Content-Type", FormType)
	}
	for _, cookie := range cookies {
		request.AddCookie(cookie)
	}
	recorder := httptest.NewRecorder()
	e.Nodes[node].ServeHTTP(recorder, request)
	return recorder
}

// FormType is the content type of a form submission.
const FormType = "application/x-www-form-urlencoded"

// WantJSONError checks that the response is an OAuth-style JSON error with the given status and error code.
func WantJSONError(t *testing.T, a Reply, status int, code string) {
	t.Helper()
	var body struct {
		Error       string `json:"error"`
		Description string `json:"error_description"`
	}
	if err := json.Unmarshal([]byte(a.Body), &body); err != nil || a.Status != status || body.Error != code ||
		body.Description == "" {
		t.Errorf("got %d %s, want %d %s (%v)", a.Status, a.Body, status, code, err)
	}
	if a.Header.Get("Content-Type") != "application/json" || a.Header.Get("Cache-Control") != "no-store" {
		t.Errorf("headers %v", a.Header)
	}
	if retryAfter := a.Header.Get("Retry-After"); (retryAfter != "") != (status == http.StatusServiceUnavailable) {
		t.Errorf("Retry-After %q with status %d", retryAfter, status)
	}
}

// MustParseURL parses a URL, and ends the test if it is invalid.
func MustParseURL(t testing.TB, address string) *url.URL {
	t.Helper()
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	return u
}
