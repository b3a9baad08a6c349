package openapi

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
)

// MaxPathID is the maximum length of an ID in a path, in bytes.
const MaxPathID = 128

// ParsePathID returns the ID in the named path parameter. A malformed ID cannot identify a resource, so it results in a
// KindNotFound error.
func ParsePathID(c *gin.Context, name string) (string, error) {
	id := c.Param(name)
	if id == "" || len(id) > MaxPathID || id == "." || id == ".." || strings.ContainsFunc(id, isInvalidIDRune) {
		return "", directory.Errorf(directory.KindNotFound, "", "resource %q not found", truncateInput(id))
	}
	return id, nil
}

// checkPathName is like ParsePathID, but for resources that are identified by name. It returns a KindNotFound error if the name
// is not valid.
func checkPathName(name string, valid bool) (string, error) {
	if !valid {
		return "", directory.Errorf(directory.KindNotFound, "", "no resource with this name exists")
	}
	return name, nil
}

func isInvalidIDRune(r rune) bool {
	switch {
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		return false
	}
	return r != '-' && r != '_' && r != '.' && r != '~'
}

// schemaQueryBool is the schema of a boolean query parameter.
var schemaQueryBool = &Schema{Type: Types{"string"}, Enum: []string{"true", "false"}}

// RejectUnknownParameters wraps a handler so that unknown query parameters are rejected. Ignoring them would be
// dangerous. For example, a request to end one user's sessions would end every user's sessions if its filter were
// ignored.
//
// There are two exceptions. Paging parameters are always accepted, because released clients send them. Names that start
// with "_" are accepted because scripts and proxies add them.
//
// If the unknown parameter is a path parameter of another route, the error suggests that route.
func RejectUnknownParameters(r *Route, all []*Route, run Handler) Handler {
	known := map[string]bool{"page_size": true, "page_token": true}
	for _, p := range r.Query {
		known[p.Name] = true
	}
	return func(c *gin.Context) error {
		if c.Request.URL.RawQuery == "" {
			return run(c)
		}
		query, err := url.ParseQuery(c.Request.URL.RawQuery)
		if err != nil {
			return directory.Errorf(directory.KindInvalid, "", "cannot parse the query string: %v", err)
		}
		var errs []error
		for _, name := range slices.Sorted(maps.Keys(query)) {
			switch {
			case strings.HasPrefix(name, "_") || len(errs) == maxErrors:
			case !known[name]:
				errs = append(errs,
					directory.Errorf(directory.KindInvalid, truncateInput(name), "unknown query parameter %q%s",
						truncateInput(name), r.buildRouteHint(all, name)))
			case len(slices.Compact(query[name])) > 1:
				errs = append(errs, directory.Errorf(directory.KindInvalid, name, "%s is specified more than once", name))
			}
		}
		if len(errs) > 0 {
			return directory.JoinErrors(errs...)
		}
		return run(c)
	}
}

// buildRouteHint returns a hint for a client that put a path parameter in the query string. For example, for
// /sessions?user=ID it suggests /users/{user}/sessions. It looks for a route with the same method and last path segment
// as r, and returns "" if there is none.
func (r *Route) buildRouteHint(all []*Route, name string) string {
	end := r.Path[strings.LastIndexByte(r.Path, '/'):]
	for _, other := range all {
		if other.Method == r.Method && strings.HasSuffix(other.Path, "/:"+name+end) {
			path, _ := toOpenAPIPath(other.Path)
			return "; for a single resource, use " + r.Method + " " + path
		}
	}
	return ""
}
