package openapi

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
)

// MaxPathID is how many bytes an id in a path may have.
const MaxPathID = 128

// PathID reads an id from the path. Whatever cannot be an id names nothing: KindNotFound, never a fault.
func PathID(c *gin.Context, name string) (string, error) {
	id := c.Param(name)
	if id == "" || len(id) > MaxPathID || id == "." || id == ".." || strings.ContainsFunc(id, isInvalidIDRune) {
		return "", directory.Errorf(directory.KindNotFound, "", "there is nothing with the id %q", truncateInput(id))
	}
	return id, nil
}

// pathName is PathID for what is named by other words than ids.
func pathName(name string, valid bool) (string, error) {
	if !valid {
		return "", directory.Errorf(directory.KindNotFound, "", "there is nothing with this name")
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

// schemaQueryBool is the schema of a truth in a query.
var schemaQueryBool = &Schema{Type: Types{"string"}, Enum: []string{"true", "false"}}

// RejectUnknownParameters makes a handler of one whose query may ask for nothing that its operation does not know: who asked for one person's sessions to end must
// not end everybody's. Parameters of paging pass everywhere, because released clients send them, and so do names that begin with _, which
// scripts and proxies add. Of all routes, the refusal names the one that knows it.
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
			return directory.Errorf(directory.KindInvalid, "", "the query of the address cannot be read: %v", err)
		}
		var errs []error
		for _, name := range slices.Sorted(maps.Keys(query)) {
			switch {
			case strings.HasPrefix(name, "_") || len(errs) == maxErrors:
			case !known[name]:
				errs = append(errs, directory.Errorf(directory.KindInvalid, truncateInput(name), "%q is not a parameter that is known here%s", truncateInput(name), r.suggestRoute(all, name)))
			case len(slices.Compact(query[name])) > 1:
				errs = append(errs, directory.Errorf(directory.KindInvalid, name, "%s is given twice", name))
			}
		}
		if len(errs) > 0 {
			return directory.JoinErrors(errs...)
		}
		return run(c)
	}
}

// suggestRoute tells of the route that does the same for one thing: its address ends as that of r, and has the parameter in it.
func (r *Route) suggestRoute(all []*Route, name string) string {
	end := r.Path[strings.LastIndexByte(r.Path, '/'):]
	for _, other := range all {
		if other.Method == r.Method && strings.HasSuffix(other.Path, "/:"+name+end) {
			path, _ := templatePath(other.Path)
			return "; for one there is " + r.Method + " " + path
		}
	}
	return ""
}
