package simulate

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// request is a SCIM request. The base URL and headers are added later by scimClient.
type request struct {
	method string
	path   string // relative to the base URL
	query  []parameter
	suffix string // appended to the URL, because some IdPs leave a trailing "?" or "&"
	body   any    // encoded as JSON; nil if there is no body
}

type parameter struct{ name, value string }

// operation is a PATCH operation (RFC 7644 §3.5.2). It is a struct rather than a map so that the fields are encoded in
// their usual order.
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path,omitempty"`
	Value any    `json:"value,omitempty"`
}

// member is an entry in a group's member list. See entraMember for the variant with a null $ref.
type member struct {
	Value   string `json:"value"`
	Display string `json:"display,omitempty"`
	Ref     string `json:"$ref,omitempty"`
}

const (
	usersPath  = "/Users"
	groupsPath = "/Groups"
)

func newGet(path string, query ...parameter) request {
	return request{method: http.MethodGet, path: path, query: query}
}

func newPost(path string, body any) request {
	return request{method: http.MethodPost, path: path, body: body}
}

func newPut(path string, body any) request {
	return request{method: http.MethodPut, path: path, body: body}
}

func newPatch(path string, operations ...operation) request {
	return request{method: http.MethodPatch, path: path, body: struct {
		Schemas    []string    `json:"schemas"`
		Operations []operation `json:"Operations"`
	}{[]string{patchOpSchema}, operations}}
}

func newDelete(path string) request { return request{method: http.MethodDelete, path: path} }

// userPath and groupPath return the path of a single resource.
func userPath(id string) string  { return usersPath + "/" + url.PathEscape(id) }
func groupPath(id string) string { return groupsPath + "/" + url.PathEscape(id) }

// String returns the method, path and unescaped query of the request, without the body.
func (r *request) String() string {
	s := r.method + " " + r.path
	for i, p := range r.query {
		s += string("?&"[min(i, 1)]) + p.name + "=" + p.value
	}
	return s
}

// requestURI returns the path and the escaped query. Spaces are encoded as "+" if spaceAsPlus is true, and as "%20"
// otherwise.
func (r *request) requestURI(spaceAsPlus bool) string {
	var b strings.Builder
	b.WriteString(r.path)
	for i, p := range r.query {
		b.WriteByte("?&"[min(i, 1)])
		value := url.QueryEscape(p.value)
		if !spaceAsPlus {
			value = strings.ReplaceAll(value, "+", "%20")
		}
		b.WriteString(p.name + "=" + value)
	}
	b.WriteString(r.suffix)
	return b.String()
}

// quote formats value as a string literal for a filter (RFC 7644 §3.4.2.2).
func quote(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value) + `"`
}

// eqFilter returns a query parameter with the filter `attribute eq "value"`.
func eqFilter(attribute, value string) parameter {
	return parameter{"filter", attribute + " eq " + quote(value)}
}

// pageParams returns the query parameters for one page of a list.
func pageParams(start, count int) []parameter {
	return []parameter{{"startIndex", fmt.Sprint(start)}, {"count", fmt.Sprint(count)}}
}
