package openapi

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/service/apischema"
)

// MaxPathID is the maximum length of an ID in a path, in bytes.
const MaxPathID = 128

// pathParameters describes the parameters in paths. A key includes the preceding segment, because some names have two meanings.
var pathParameters = map[string]string{
	"agent-applications/:application": "An id from listAgentApplications.",
	"agents/:agent":                   "An id from listAgents or listOwnAgents.",
	"apis/:api":                       "The API's id from listAPIs, not its identifier.",
	"applications/:application":       "The application's ID, which is also its client_id.",
	"archive-parts/:organization":     "The ID in the organization field of the archive's lines.",
	"connection-requests/:request":    "An id from listConnectionRequests, or from a connection_request.submitted event.",
	"connections/:connection":         "An id from listConnections.",
	"credentials/:credentials":        "An id from listCredentials, not an email address.",
	"deleted-users/:user":             "An id from listDeletedUsers. A user keeps their ID when they are deleted.",
	"domains/:name":                   "An email domain, such as acme.example. Case is ignored.",
	"groups/:group":                   "An id from listGroups, not the group's external ID.",
	"held-sign-ins/:hold":             "An id from listHolds, or from a held_sign_in.created event.",
	"keys/:key":                       "The id of the API key, never its secret value.",
	"leftovers/:leftover":             "An id from listLeftovers.",
	"links/:link":                     "An id from listUserLinks.",
	"losses/:loss":                    "An id from listLosses.",
	"machine-clients/:machine":        "The machine client's ID, which is also its client_id.",
	"members/:id":                     "The name of a node, or the id of a current member, from listMembers.",
	"members/:user":                   "The member's user ID, which is the sub claim in ID tokens.",
	"organizations/:id":               "The organization's ID, not its slug. To find it, call listOrganizations with slug or reference_id.",
	"refused-accounts/:account":       "An id from listRefusedAccounts.",
	"roles/:role":                     "The role's ID as applications receive it, not its display name.",
	"schemas/:urn":                    "The id of the extension schema, such as urn:example:acme:2.0:User.",
	"scim-clients/:client":            "The OAuth 2.0 client's ID, which is also its client_id.",
	"scim-credentials/:credential":    "The id of a token or an OAuth 2.0 client, from listScimCredentials.",
	"scim-tokens/:token":              "An id from listScimTokens, never the token itself.",
	"sessions/:session":               "An id from listSessions or listOwnSessions, never the session's cookie.",
	"setup-links/:link":               "An id from listSetupLinks, not the link's URL.",
	"sign-ins/:entry":                 "An id from listSignIns, not the reference code that the user sees.",
	"sync-log/:row":                   "An id from listSyncLog.",
	"teams/:team":                     "The team's ID. To find it, call listTeams with prefix or reference_id.",
	"users/:user":                     "The user's ID, which is the sub claim in ID tokens. To find it, call listUsers with named or reference_id.",
	"webhooks/:webhook":               "An id from the list of webhooks, not the webhook-id header of a delivery.",
}

// ParsePathID returns the ID in the named path parameter. A malformed ID cannot identify a resource, so it results in a
// KindNotFound error.
func ParsePathID(c *gin.Context, name string) (string, error) {
	id := c.Param(name)
	if !isPathID(id) {
		return "", directory.Errorf(directory.KindNotFound, "", "resource %q not found", apischema.TruncateInput(id))
	}
	return id, nil
}

func isPathID(id string) bool {
	isDotSegment := id == "." || id == ".."
	return id != "" && len(id) <= MaxPathID && !isDotSegment && !strings.ContainsFunc(id, isInvalidIDRune)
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
			case strings.HasPrefix(name, "_") || len(errs) == apischema.MaxErrors:
			case !known[name]:
				errs = append(errs,
					directory.Errorf(directory.KindInvalid, apischema.TruncateInput(name), "unknown query parameter %q%s",
						apischema.TruncateInput(name), r.buildRouteHint(all, name)))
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
