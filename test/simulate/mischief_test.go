package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"domicile/scim/simulate"
	"domicile/test/region"
)

// exchange is one request on its way through a proxy that is up to no good.
type exchange struct {
	request *http.Request
	body    []byte
	forward func(method, path string) reply // asks the server; the request's own method and path when empty
}

// reply is an answer. Status 0 cuts the connection.
type reply struct {
	status int
	header http.Header
	body   []byte
}

// interceptor answers in the server's place.
type interceptor func(x *exchange) reply

// startProxy puts a proxy before an organization's SCIM address and returns the proxy's.
func startProxy(t *testing.T, r *region.Region, f fixture, intercept interceptor) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, err := io.ReadAll(req.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		x := &exchange{request: req, body: body}
		x.forward = func(method, path string) reply {
			if method == "" {
				return send(r.Client, f.node.URL+req.URL.RequestURI(), req, req.Method, body)
			}
			return send(r.Client, f.node.URL+path, req, method, nil)
		}
		resp := intercept(x)
		if resp.status == 0 {
			panic(http.ErrAbortHandler)
		}
		for name, values := range resp.header {
			w.Header()[name] = values
		}
		w.Header().Del("Content-Length")
		w.WriteHeader(resp.status)
		_, _ = w.Write(resp.body)
	}))
	t.Cleanup(server.Close)
	base, err := url.Parse(f.organization.SCIM(f.node))
	if err != nil {
		t.Fatal(err)
	}
	return server.URL + base.Path
}

func send(client *http.Client, address string, original *http.Request, method string, body []byte) reply {
	req, err := http.NewRequestWithContext(original.Context(), method, address, bytes.NewReader(body))
	if err != nil {
		return reply{}
	}
	req.Header = original.Header.Clone()
	req.Header.Del("Accept-Encoding")
	resp, err := client.Do(req)
	if err != nil {
		return reply{}
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		return reply{}
	}
	return reply{resp.StatusCode, resp.Header, raw}
}

// unreliableNetwork is a bad network before a good server: every fifth request is done and its answer lost, others never arrive.
func unreliableNetwork() interceptor {
	const reliableRequests = 12 // the connection test passes; a provider that fails it begins nothing
	var n atomic.Int64
	return func(x *exchange) reply {
		switch i := n.Add(1); {
		case i <= reliableRequests:
		case i%5 == 0:
			x.forward("", "")
			return reply{}
		case i%7 == 0:
			return reply{}
		case i%11 == 0:
			return reply{status: http.StatusServiceUnavailable, header: http.Header{"Retry-After": {"1"}}}
		case i%13 == 0:
			return reply{status: http.StatusTooManyRequests}
		case i%17 == 0:
			x.forward("", "")
			return reply{status: http.StatusBadGateway, body: []byte("<html>bad gateway</html>")}
		}
		return x.forward("", "")
	}
}

// defect is a way in which a server may lie.
type defect struct {
	name, dialect string
	intercept     interceptor
	kind          string // of a difference that must be found
}

func defects() []defect {
	return []defect{
		{"a deletion is acknowledged and not done", "entra", acknowledgeOnly(matches(http.MethodDelete, "/Users/")), simulate.KindExtra},
		{"a new member is acknowledged and forgotten", "entra", acknowledgeOnly(matchesBody(http.MethodPatch, "/Groups/", `"op":"Add","path":"members"`)), simulate.KindLost},
		{"a member who left stays", "jumpcloud", acknowledgeOnly(matchesBody(http.MethodPatch, "/Groups/", `"op":"remove","path":"members"`)), simulate.KindExtra},
		{"a change is acknowledged and forgotten", "jumpcloud", acknowledgeOnly(matches(http.MethodPatch, "/Users/")), simulate.KindMismatch},
		{"a deactivation is acknowledged and forgotten", "okta", acknowledgeOnly(matchesBody(http.MethodPatch, "/Users/", `"active":false`)), simulate.KindMismatch},
		{"a new name is acknowledged and forgotten", "jumpcloud", acknowledgeOnly(matchesBody(http.MethodPatch, "/Groups/", `"path":"displayName"`)), simulate.KindMismatch},
		{"a group's members are not stored", "okta-wizard", acknowledgeOnly(matches(http.MethodPut, "/Groups/")), simulate.KindLost},
		{"a new user is gone", "google", deleteAfterCreate(matches(http.MethodPost, "/Users")), simulate.KindLost},
		{"a new group is gone", "onelogin", deleteAfterCreate(matches(http.MethodPost, "/Groups")), simulate.KindLost},
		{"a list has an entry twice", "ping", alterUserLists(func(rows []any) []any { return append(rows, rows[0]) }), simulate.KindDuplicate},
		{"a list lacks an entry", "keycloak", alterUserLists(func(rows []any) []any { return rows[1:] }), simulate.KindLost},
		{"names come back altered", "entra", rewriteBodies(func(s string) string { return strings.ReplaceAll(s, `"displayName":"`, `"displayName":"x`) }), simulate.KindMismatch},
		{"a filter is ignored", "entra", ignoreFilters(), simulate.KindBadResponse},
		{"nothing can be changed", "auth0", rejectOnce(matches(http.MethodPut, "/Users/")), simulate.KindRejected},
		{"nothing can ever be deleted", "google", failAlways(matches(http.MethodDelete, "/Users/")), simulate.KindFailed},
	}
}

func matches(method, path string) func(*exchange) bool { return matchesBody(method, path, "") }

func matchesBody(method, path, text string) func(*exchange) bool {
	return func(x *exchange) bool {
		return x.request.Method == method && strings.Contains(x.request.URL.Path, path) && strings.Contains(string(x.body), text)
	}
}

// interceptOnce lets a defect show only the first time that it could.
func interceptOnce(match func(*exchange) bool, handle func(*exchange) reply) interceptor {
	var first sync.Once
	return func(x *exchange) (resp reply) {
		handled := false
		if match(x) {
			first.Do(func() { resp, handled = handle(x), true })
		}
		if !handled {
			resp = x.forward("", "")
		}
		return resp
	}
}

// acknowledgeOnly acknowledges and does nothing.
func acknowledgeOnly(match func(*exchange) bool) interceptor {
	return func(x *exchange) reply {
		if match(x) {
			return reply{status: http.StatusNoContent}
		}
		return x.forward("", "")
	}
}

// deleteAfterCreate lets a resource be made, and deletes it behind the provider's back.
func deleteAfterCreate(match func(*exchange) bool) interceptor {
	return interceptOnce(match, func(x *exchange) reply {
		resp := x.forward("", "")
		var created struct{ ID string }
		if json.Unmarshal(resp.body, &created) == nil && resp.status == http.StatusCreated {
			x.forward(http.MethodDelete, x.request.URL.Path+"/"+created.ID)
		}
		return resp
	})
}

func rejectOnce(match func(*exchange) bool) interceptor {
	return interceptOnce(match, func(*exchange) reply {
		return reply{status: http.StatusBadRequest, body: []byte(`{"detail":"no"}`)}
	})
}

func failAlways(match func(*exchange) bool) interceptor {
	return func(x *exchange) reply {
		if match(x) {
			return reply{status: http.StatusInternalServerError}
		}
		return x.forward("", "")
	}
}

// alterUserLists alters the pages of the lists of users once there is something in them.
func alterUserLists(alter func([]any) []any) interceptor {
	return func(x *exchange) reply {
		resp := x.forward("", "")
		var page map[string]any
		if !matches(http.MethodGet, "/Users")(x) || json.Unmarshal(resp.body, &page) != nil || x.request.URL.Query().Has("filter") {
			return resp
		}
		if rows, _ := page["Resources"].([]any); len(rows) > 1 {
			page["Resources"] = alter(rows)
			resp.body, _ = json.Marshal(page)
		}
		return resp
	}
}

func rewriteBodies(alter func(string) string) interceptor {
	return func(x *exchange) reply {
		resp := x.forward("", "")
		resp.body = []byte(alter(string(resp.body)))
		return resp
	}
}

// ignoreFilters answers a look-up with the whole list, as servers do that do not understand the filter.
func ignoreFilters() interceptor {
	return func(x *exchange) reply {
		q := x.request.URL.Query()
		if strings.HasSuffix(x.request.URL.Path, "/Users") && q.Has("filter") && !strings.Contains(q.Get("filter"), "AzureAD_Test") {
			return x.forward(http.MethodGet, x.request.URL.Path)
		}
		return x.forward("", "")
	}
}
