package openapi

import (
	"context"
	"net/url"
	"reflect"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/telemetry"
	"domicile/service/apischema"
	"domicile/text"
)

// Invoke parses the request's path parameters and calls the given callback, which receives a function for decoding the
// input. After a long-running operation, Invoke checks that the caller is still authorized.
func (r *Route) Invoke(
	c *gin.Context, run func(ctx context.Context, call api.Call, read func(in any) error) (out any, err error),
) (any, error) {
	call, err := ParseCall(c)
	if err != nil {
		return nil, err
	}
	out, err := run(c.Request.Context(), call, func(in any) error { return r.DecodeInput(c, in) })
	if r.LongRunning && err == nil {
		err = Reauthorize(c)
	}
	return out, err
}

// DecodeInput decodes the operation's input from the request body or the query string. The destination must be a
// pointer.
func (r *Route) DecodeInput(c *gin.Context, in any) error {
	switch {
	case r.OptionalBody && c.Request.ContentLength == 0:
		return nil
	case r.Request != nil:
		return ReadBody(c, r.Request, in)
	case r.input != nil:
		return r.input.DecodeQuery(c.Request.URL.Query(), in)
	}
	return nil
}

// WriteResult writes the response for a successful operation. The result must be passed as a pointer.
func (r *Route) WriteResult(c *gin.Context, out any) error {
	if r.Response == nil {
		return RespondNoContent(c)
	}
	apischema.CompleteResult(out)
	if r.Creates {
		return RespondCreated(c, c.Request.URL.Path+"/"+resourceID(reflect.ValueOf(out).Elem()), out)
	}
	if put, ok := out.(interface{ IsNew() bool }); ok && put.IsNew() {
		return RespondCreated(c, (&url.URL{Path: c.Request.URL.Path}).EscapedPath(), out)
	}
	if r.HasETag {
		return RespondWithETag(c, out)
	}
	return Respond(c, r.Status, out)
}

// resourceID returns the path segment that identifies a resource: its ID, or its name if it has no ID field.
func resourceID(resource reflect.Value) string {
	id := resource.FieldByName("ID")
	if !id.IsValid() {
		id = resource.FieldByName("Name")
	}
	return url.PathEscape(id.String())
}

// ParseCall returns the caller and the validated path parameters of a request.
func ParseCall(c *gin.Context) (api.Call, error) {
	call := api.Call{Caller: MustCaller(c)}
	targets := []*string{&call.ID, &call.ChildID}
	if strings.HasPrefix(c.FullPath(), api.OrganizationsPath+"/") {
		targets = append([]*string{&call.Organization}, targets...)
	}
	for i, parameter := range c.Params {
		var err error
		switch parameter.Key {
		case "urn":
			*targets[i], err = checkPathName(parameter.Value, directory.IsURN(parameter.Value))
		case "leftover": // the ID of a membership joins two IDs with a colon
			first, second, isPair := strings.Cut(parameter.Value, ":")
			*targets[i], err = checkPathName(parameter.Value, isPathID(first) && (!isPair || isPathID(second)))
		case "name":
			name, parseErr := text.ParseDomain(parameter.Value)
			*targets[i], err = checkPathName(name, parseErr == nil && name != "")
		default:
			*targets[i], err = ParsePathID(c, parameter.Key)
		}
		if err != nil {
			return call, err
		}
	}
	if call.Organization != "" {
		telemetry.EventFrom(c.Request.Context()).SetOrganization(call.Organization)
	}
	return call, nil
}
