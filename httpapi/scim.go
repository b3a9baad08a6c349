package httpapi

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/telemetry"
	"domicile/scim"
	"domicile/service/stall"
)

// classSCIMGroups is like classSCIM, but has a larger body limit. The limit fits a group of 100,000 members, even if
// each member includes the type, display name and URL that this service returns.
var classSCIMGroups = &routeClass{name: "scim", protocol: protocolSCIM, maxBody: 32 << 20, timeout: 20 * time.Second}

const (
	pathSCIM  = scimRoot + "v2/:org" // the base path given to identity providers; :org is the organization ID
	mediaSCIM = "application/scim+json"
	mediaJSON = "application/json"
)

// scimAPI is the HTTP layer of the SCIM service. It handles media types, bodies, headers and status codes. The SCIM
// engine interprets the request.
type scimAPI struct {
	server    *server
	engine    *scim.Engine
	large     *largeBodySlots
	canonical []route // routes as spelled in RFC 7644, for case-insensitive matching
}

// scimCall is an authenticated SCIM request, including the parsed query and the raw body.
type scimCall struct {
	actor scim.Actor
	query scim.Query
	body  []byte // nil if the operation has no body
	// releaseSlot releases the slot of a large body. It is nil if the call holds none.
	releaseSlot func()
}

// scimOperation runs an operation of the SCIM engine for a request.
type scimOperation func(c *gin.Context, call *scimCall) (scim.Response, error)

// handlerWithoutBody returns a handler that authenticates the request and runs an operation that has no body.
func (s *scimAPI) handlerWithoutBody(run scimOperation) handler { return s.newHandler(run, false) }

// handlerWithBody returns a handler that authenticates the request, reads its JSON body, and runs the operation.
func (s *scimAPI) handlerWithBody(run scimOperation) handler { return s.newHandler(run, true) }

func (s *scimAPI) newHandler(run scimOperation, hasBody bool) handler {
	return func(c *gin.Context) error {
		actor, err := s.authenticate(c)
		if err != nil {
			return err
		}
		telemetry.EventFrom(c.Request.Context()).SetOrganization(string(actor.Organization))
		call := scimCall{actor: actor}
		defer func() {
			if call.releaseSlot != nil {
				call.releaseSlot()
			}
		}()
		if err := s.readQueryAndBody(&call, c.Request, hasBody); err != nil {
			_, path, _ := strings.Cut(c.Request.URL.Path, c.Param("org"))
			return s.engine.RecordRejection(actor, c.Request.Method, path, err)
		}
		response, err := run(c, &call)
		if err != nil {
			return err
		}
		s.writeResponse(c, &response)
		return nil
	}
}

func (s *scimAPI) authenticate(c *gin.Context) (scim.Actor, error) {
	org, caller := directory.OrganizationID(c.Param("org")), scim.Caller{
		Method: c.Request.Method, Authorization: c.GetHeader("Authorization"), UserAgent: c.GetHeader("User-Agent"),
		RequestID: c.Writer.Header().Get("X-Request-Id"), IP: s.clientIP(c),
		Arrival: stall.Arrive(c.Request.Context(), c.Request.ProtoMajor > 1),
	}
	actor, err := s.engine.Authenticate(c.Request.Context(), org, caller)
	if directory.KindOf(err) == directory.KindUnauthenticated {
		_, path, _ := strings.Cut(c.Request.URL.Path, string(org))
		s.engine.RecordRejectedWrite(c.Request.Context(), org, caller, path, c.Request.Body)
	}
	if err != nil {
		return actor, err
	}
	if wait := s.server.Limiter.Admit(c.Request.Context(), string(actor.Organization), actor.Rate); wait > 0 {
		s.engine.Recorder.RecordThrottling(actor.Organization)
		return actor, rateLimitError(wait,
			"the organization has exceeded its rate limit, so the request was not processed; retry after the number of seconds in the Retry-After header")
	}
	return actor, nil
}

// clientIP returns the client's IP address. If no proxies are trusted, it saves time by not parsing the forwarding
// header.
func (s *scimAPI) clientIP(c *gin.Context) string {
	if len(s.server.TrustedProxies) > 0 {
		return c.ClientIP()
	}
	host, _, err := net.SplitHostPort(c.Request.RemoteAddr)
	if err != nil {
		return ""
	}
	return host
}

func (s *scimAPI) readQueryAndBody(call *scimCall, r *http.Request, hasBody bool) (err error) {
	if hasBody {
		if err := checkMediaType(r.Header.Get("Content-Type")); err != nil {
			return err
		}
	}
	if call.query, err = scim.ParseQuery(r.URL.RawQuery); err != nil || !hasBody {
		return err
	}
	return s.readBody(call, r)
}

// scimDiscoveryOperation runs a discovery operation, which requires no authentication. If the request has no token, call.actor
// is the zero value.
type scimDiscoveryOperation func(c *gin.Context, org directory.OrganizationID, call *scimCall) (scim.Response, error)

// discoveryHandler returns a handler for a discovery operation (RFC 7644 §4). If the request has a token, the token is
// verified and the response includes the organization's schema extensions. Without a token, the response is the same
// for all organizations.
func (s *scimAPI) discoveryHandler(run scimDiscoveryOperation) handler {
	return func(c *gin.Context) error {
		var call scimCall
		if c.GetHeader("Authorization") != "" {
			var err error
			if call.actor, err = s.authenticate(c); err != nil {
				return err
			}
		}
		if err := s.readQueryAndBody(&call, c.Request, false); err != nil {
			return err
		}
		response, err := run(c, directory.OrganizationID(c.Param("org")), &call)
		if err != nil {
			return err
		}
		s.writeResponse(c, &response)
		return nil
	}
}

func (s *scimAPI) getHandler(kind scim.Kind) handler {
	return s.handlerWithoutBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.Get(c.Request.Context(), call.actor, kind, c.Param("id"), call.query, parseConditionalHeaders(c))
	})
}

func (s *scimAPI) listHandler(kind scim.Kind) handler {
	return s.handlerWithoutBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.List(c.Request.Context(), call.actor, kind, call.query)
	})
}

func (s *scimAPI) listAllResources(c *gin.Context, call *scimCall) (scim.Response, error) {
	return s.engine.ListAll(c.Request.Context(), call.actor, call.query)
}

func (s *scimAPI) searchHandler(kind scim.Kind) handler {
	return s.handlerWithBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.Search(c.Request.Context(), call.actor, kind, call.body)
	})
}

func (s *scimAPI) searchAllHandler() handler {
	return s.handlerWithBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.SearchAll(c.Request.Context(), call.actor, call.body)
	})
}

func (s *scimAPI) createHandler(kind scim.Kind) handler {
	return s.handlerWithBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.Create(c.Request.Context(), call.actor, kind, call.body, call.query)
	})
}

func (s *scimAPI) replaceHandler(kind scim.Kind) handler {
	return s.handlerWithBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.Replace(c.Request.Context(), call.actor, kind, c.Param("id"), call.body, call.query,
			parseConditionalHeaders(c))
	})
}

func (s *scimAPI) patchHandler(kind scim.Kind) handler {
	return s.handlerWithBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.Patch(c.Request.Context(), call.actor, kind, c.Param("id"), call.body, call.query,
			parseConditionalHeaders(c))
	})
}

func (s *scimAPI) deleteHandler(kind scim.Kind) handler {
	return s.handlerWithoutBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.Delete(c.Request.Context(), call.actor, kind, c.Param("id"), parseConditionalHeaders(c))
	})
}

func (s *scimAPI) bulkHandler() handler {
	return s.handlerWithBody(func(c *gin.Context, call *scimCall) (scim.Response, error) {
		return s.engine.Bulk(c.Request.Context(), call.actor, call.body)
	})
}

func (s *scimAPI) getMe(_ *gin.Context, call *scimCall) (scim.Response, error) {
	return s.engine.Me(call.actor)
}

func (s *scimAPI) getServiceProviderConfig(
	_ *gin.Context, org directory.OrganizationID, call *scimCall,
) (scim.Response, error) {
	return s.engine.ServiceProviderConfig(org, call.query)
}

func (s *scimAPI) listResourceTypes(c *gin.Context, org directory.OrganizationID, call *scimCall) (scim.Response, error) {
	return s.engine.ResourceTypes(c.Request.Context(), org, call.actor, call.query)
}

func (s *scimAPI) getResourceType(c *gin.Context, org directory.OrganizationID, call *scimCall) (scim.Response, error) {
	return s.engine.ResourceType(c.Request.Context(), org, call.actor, c.Param("id"), call.query)
}

func (s *scimAPI) listSchemas(c *gin.Context, org directory.OrganizationID, call *scimCall) (scim.Response, error) {
	return s.engine.Schemas(c.Request.Context(), org, call.actor, call.query)
}

func (s *scimAPI) getSchema(c *gin.Context, org directory.OrganizationID, call *scimCall) (scim.Response, error) {
	return s.engine.Schema(c.Request.Context(), org, call.actor, c.Param("id"), call.query)
}

// checkMediaType accepts a missing Content-Type and the types listed in RFC 7644 §3.8, and returns an error for any
// other type. It ignores case and the charset parameter, which has no effect on JSON (RFC 8259 §11). The JSON parser
// validates the encoding.
func checkMediaType(contentType string) error {
	if contentType == "" {
		return nil
	}
	media, _, err := mime.ParseMediaType(contentType)
	if err == nil && (media == mediaSCIM || media == mediaJSON) {
		return nil
	}
	return &scim.Error{Status: http.StatusUnsupportedMediaType, Detail: "the Content-Type must be " + mediaSCIM}
}

// readBody reads the request body, whose size the middleware has already limited. If the body exceeds largeBody bytes,
// readBody first acquires one of the largeBodySlots.
func (s *scimAPI) readBody(call *scimCall, r *http.Request) error {
	const grow = 64 << 10 // limits the initial allocation, because Content-Length is untrusted
	var body bytes.Buffer
	body.Grow(int(min(max(r.ContentLength, 0), grow)) + bytes.MinRead)
	_, err := body.ReadFrom(io.LimitReader(r.Body, largeBody+1))
	if err == nil && body.Len() > largeBody {
		if call.releaseSlot, err = s.large.acquire(r.Context(), call.actor.Organization); err != nil {
			return err
		}
		_, err = body.ReadFrom(r.Body)
	}
	if maxErr, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return directory.Errorf(directory.KindTooLarge, "", "the request body must be at most %d bytes", maxErr.Limit)
	}
	if err != nil {
		return &scim.Error{Status: http.StatusBadRequest, ScimType: "invalidSyntax", Detail: "the request body is incomplete"}
	}
	call.body = body.Bytes()
	return nil
}

func parseConditionalHeaders(c *gin.Context) scim.Conditions {
	h := c.Request.Header
	return scim.Conditions{
		IfMatch:     strings.Join(h.Values("If-Match"), ","),
		IfNoneMatch: strings.Join(h.Values("If-None-Match"), ","),
		Prefer:      strings.Join(h.Values("Prefer"), ","),
	}
}

// negotiateSCIMContentType returns application/scim+json, unless the client accepts only application/json (RFC 7644 §3.8).
func negotiateSCIMContentType(r *http.Request) string {
	accept := strings.ToLower(strings.Join(r.Header.Values("Accept"), ","))
	if !strings.Contains(accept, mediaJSON) {
		return mediaSCIM
	}
	for _, mediaRange := range []string{mediaSCIM, "*/*", "application/*"} {
		if strings.Contains(accept, mediaRange) {
			return mediaSCIM
		}
	}
	return mediaJSON
}

// writeResponse sends a response and releases its buffer.
func (s *scimAPI) writeResponse(c *gin.Context, r *scim.Response) {
	defer r.Release()
	h := c.Writer.Header()
	values := make([]string, 0, 5) // a single allocation for all header values
	set := func(name, value string) {
		values = append(values, value)
		h[name] = values[len(values)-1 : len(values) : len(values)]
	}
	if r.ETag != "" {
		set("Etag", r.ETag)
	}
	if r.Location != "" {
		if r.Status == http.StatusCreated || r.Status == http.StatusNoContent {
			set("Location", r.Location)
		}
		if r.Status != http.StatusNoContent {
			set("Content-Location", r.Location)
		}
	}
	if r.Body == nil || r.Status == http.StatusNoContent || r.Status == http.StatusNotModified {
		c.Status(r.Status)
		c.Writer.WriteHeaderNow()
		return
	}
	set("Content-Type", negotiateSCIMContentType(c.Request))
	set("Content-Length", strconv.Itoa(len(r.Body)))
	c.Status(r.Status)
	_, _ = c.Writer.Write(r.Body) // fails only if the client disconnected
}

// serveCaseInsensitiveRoute serves paths that differ from a SCIM route only in letter case. It responds with 404 for an unknown
// endpoint, and with 405 and an Allow header for an unsupported method.
func (s *scimAPI) serveCaseInsensitiveRoute(c *gin.Context) error {
	path := strings.Split(strings.TrimPrefix(c.Request.URL.Path, scimRoot), "/")
	var allowed []string
	for _, r := range s.canonical {
		if !matchesRoute(strings.Split(strings.TrimPrefix(r.path, scimRoot), "/"), path) {
			continue
		}
		if r.method == c.Request.Method || r.method == http.MethodGet && c.Request.Method == http.MethodHead {
			limitBody(c, r.class)
			return r.handler(c)
		}
		allowed = append(allowed, r.method)
	}
	if allowed == nil {
		return &scim.Error{Status: http.StatusNotFound,
			Detail: "endpoint not found; see /ServiceProviderConfig and /ResourceTypes for the supported endpoints"}
	}
	if slices.Contains(allowed, http.MethodGet) {
		allowed = append(allowed, http.MethodHead)
	}
	c.Writer.Header().Set("Allow", strings.Join(allowed, ", "))
	return &scim.Error{Status: http.StatusMethodNotAllowed,
		Detail: c.Request.Method + " is not allowed on this endpoint; allowed methods: " + strings.Join(allowed, ", ")}
}

// matchesRoute reports whether the segments of a path match those of a route pattern, ignoring case.
func matchesRoute(pattern, path []string) bool {
	return slices.EqualFunc(pattern, path, func(want, have string) bool {
		return strings.HasPrefix(want, ":") || strings.EqualFold(want, have)
	})
}
