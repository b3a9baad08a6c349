package scim

import (
	"context"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// syncMethods maps the methods allowed in a bulk operation to their values in the sync log.
var syncMethods = map[string]directory.SyncMethod{
	"POST": directory.SyncPost, "PUT": directory.SyncPut, "PATCH": directory.SyncPatch, "DELETE": directory.SyncDelete,
}

// bulkStep runs one bulk operation as a separate request, with its own entry in the sync log.
type bulkStep struct {
	request
	operation *bulkOperation
	run       func(ctx context.Context) (Response, error)
	// An exclusive step never runs concurrently with another step. Non-exclusive steps may run concurrently if they
	// have no claims in common. A claim is an ID, name or email address that the step affects.
	exclusive bool
	claims    []string

	resp       Response
	err        error
	panicValue any // nil unless run panicked
}

// newStep prepares an operation for execution. The step fails if it refers to an operation that has not finished.
func (j *bulkJob) newStep(ctx context.Context, operation *bulkOperation) *bulkStep {
	operation.done = true // set before resolving references, because the operation may refer to itself
	s := &bulkStep{request: j.newRequest(j.Actor, syncMethods[operation.method], opBulk, kinds), operation: operation}
	if err := s.parse(ctx, j); err != nil {
		s.run = func(context.Context) (Response, error) { return Response{}, err }
	}
	return s
}

func (s *bulkStep) parse(ctx context.Context, j *bulkJob) error {
	operation := s.operation
	s.body = requestBody{value: operation.data, decoded: true}
	path, err := j.resolveString(operation.path)
	if err != nil {
		return err
	}
	kind, id, err := splitPath(path)
	if err != nil {
		return err
	}
	s.kind, s.id = kind, id
	c := Conditions{IfMatch: operation.version}
	data, err := j.resolveBulkIDs(operation.data)
	if err != nil {
		if id == "" || operation.method != "PUT" && operation.method != "PATCH" {
			return err
		}
		s.claims = []string{id}
		s.run = func(ctx context.Context) (Response, error) { return Response{}, s.deactivateDespite(ctx, err, c) }
		return nil
	}
	s.body.value = data
	if (operation.method == "POST") == (id != "") {
		return &Error{Status: statusMethodNotAllowed, Detail: operation.method + " is not allowed on " + schema.Quote(path)}
	}
	if id != "" && operation.parent == nil {
		operation.location = j.BaseURL(j.Organization) + kind.endpoint() + "/" + id
	}
	return s.selectHandler(ctx, id, c)
}

// selectHandler sets the function that runs the operation, and determines which steps conflict with this one. Group
// operations always run in order, so that a user who moves between two groups is never briefly missing from both.
func (s *bulkStep) selectHandler(ctx context.Context, id string, c Conditions) error {
	s.exclusive, s.claims = s.kind == Groups, []string{id}
	switch s.operation.method {
	case "POST":
		if s.operation.bulkID == "" {
			return badRequest(schema.InvalidSyntax, "a POST operation in a bulk request requires a bulkId")
		}
		if s.kind == Groups {
			s.run = func(ctx context.Context) (Response, error) { return s.create(ctx, s.operation.id, &Query{}) }
			return nil
		}
		user, err := s.parseNewUser(ctx)
		s.run = func(ctx context.Context) (Response, error) {
			return s.proposeNewUser(ctx, s.operation.id, user, &Query{})
		}
		s.claims = append([]string{user.UserNameKey, user.ExternalID}, user.Emails...)
		return err
	case "PUT":
		s.exclusive = true // a PUT may reuse a name that an earlier operation frees
		s.run = func(ctx context.Context) (Response, error) { return s.replace(ctx, id, &Query{}, c) }
	case "PATCH":
		s.exclusive = s.exclusive || containsName(s.operation.data, "userName")
		s.run = func(ctx context.Context) (Response, error) { return s.patch(ctx, id, &Query{}, c) }
	case "DELETE":
		s.run = func(ctx context.Context) (Response, error) { return s.delete(ctx, id, c) }
	default:
		return badRequest(schema.InvalidSyntax, "method must be POST, PUT, PATCH or DELETE, not %s",
			schema.Quote(s.operation.method))
	}
	return nil
}

// resolveBulkIDs returns a copy of v in which every bulkId reference is replaced with the ID of the created resource.
func (j *bulkJob) resolveBulkIDs(v any) (any, error) {
	var err error
	switch v := v.(type) {
	case string:
		if strings.HasPrefix(v, bulkPrefix) {
			return j.resolveString(v)
		}
	case []any:
		list := make([]any, len(v))
		for i := range v {
			if list[i], err = j.resolveBulkIDs(v[i]); err != nil {
				return nil, err
			}
		}
		return list, nil
	case schema.Object:
		o := make(schema.Object, len(v))
		for key := range v {
			if o[key], err = j.resolveBulkIDs(v[key]); err != nil {
				return nil, err
			}
		}
		return o, nil
	}
	return v, nil
}

// resolveString replaces the bulkId references in a string or path with resource IDs. It returns a conflict error if a
// reference cannot be resolved (RFC 7644 §3.7.1).
func (j *bulkJob) resolveString(text string) (string, error) {
	if !strings.Contains(text, bulkPrefix) {
		return text, nil
	}
	segments := strings.Split(text, "/")
	for i, segment := range segments {
		id, isReference := strings.CutPrefix(segment, bulkPrefix)
		if !isReference {
			continue
		}
		post, ok := j.posts[id]
		if !ok || post.failure != nil || !post.done {
			return "", &Error{
				Status: statusConflict,
				Detail: "the bulkId " + schema.Quote(id) + " does not refer to a resource created by this request",
			}
		}
		segments[i] = string(post.id)
	}
	return strings.Join(segments, "/"), nil
}

// splitPath parses a path of the form /Users, /Users/{id}, /Groups or /Groups/{id}.
func splitPath(path string) (kind Kind, id string, err error) {
	endpoint, id, _ := strings.Cut(strings.Trim(path, "/"), "/")
	for kind := range kinds {
		if strings.EqualFold("/"+endpoint, kind.endpoint()) {
			return kind, id, nil
		}
	}
	return kinds, "", &Error{Status: statusNotFound, Detail: "unknown endpoint " + schema.Quote(path)}
}

// renderResponse encodes the results of the executed operations in request order (RFC 7644 §3.7.3).
func (j *bulkJob) renderResponse() []byte {
	out := []byte(`{"schemas":["` + BulkResponseURN + `"],"Operations":[`)
	first := true
	for _, operation := range j.operations {
		if !operation.done || operation.parent != nil {
			continue
		}
		if !first {
			out = append(out, ',')
		}
		first = false
		out = operation.appendJSON(out)
	}
	return append(out, ']', '}')
}

func (o *bulkOperation) appendJSON(out []byte) []byte {
	appendMember := func(name, value string) {
		if value == "" {
			return
		}
		out = append(out, ',', '"')
		out = append(out, name...)
		out = append(out, '"', ':')
		out = schema.AppendString(out, value)
	}
	out = append(out, `{"method":`...)
	out = schema.AppendString(out, o.method)
	appendMember("bulkId", o.bulkID)
	appendMember("location", o.location)
	if o.failure == nil {
		appendMember("version", o.etag)
	}
	appendMember("status", strconv.Itoa(o.status))
	if o.failure != nil {
		out = append(out, `,"response":`...)
		out = o.failure.appendJSON(out)
	}
	return append(out, '}')
}

func isGroupsPath(path string) bool {
	kind, _, err := splitPath(path)
	return err == nil && kind == Groups
}
