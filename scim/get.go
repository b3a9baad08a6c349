package scim

import (
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Get handles GET on a single resource (RFC 7644 §3.4.1). The status is 304 if If-None-Match matches the resource's
// version.
func (e *Engine) Get(ctx context.Context, a Actor, kind Kind, id string, q Query, c Conditions) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncGet, opGet, kind)
	defer r.finish(&resp, &err)
	r.id = id
	v, err := r.loadView(ctx, state.Confirmed())
	if err != nil {
		return Response{}, err
	}
	found, ok := findRecord(v.org, kind, id)
	if !ok {
		return Response{}, notFoundError(kind, id)
	}
	r.claimRead(ctx, v.org, found, nil)
	if c.IfNoneMatch != "" && matchesETag(c.IfNoneMatch, found.version) {
		return Response{Status: statusNotModified, ETag: etag(found.version), Location: v.location(&found)}, nil
	}
	return e.resourceResponse(&v, &found, v.types.compileSelection(&q), statusOK)
}

// resourceResponse returns a response that contains a single resource.
func (e *Engine) resourceResponse(v *view, r *record, s selection, status int) (Response, error) {
	b := e.newBuffer()
	out, err := s.appendResource(b.bytes, v, r)
	if err != nil {
		return Response{}, err
	}
	b.bytes = out
	response := Response{Status: status, ETag: etag(r.version), Location: v.location(r)}
	response.setBody(b)
	return response, nil
}

// noContentResponse returns a 204 response to a write, with the resource's ETag and location.
func noContentResponse(v *view, r *record) Response {
	return Response{Status: statusNoContent, ETag: etag(r.version), Location: v.location(r)}
}
