package scim

import (
	"context"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// syncMethods are the methods that an operation can have.
var syncMethods = map[string]directory.SyncMethod{
	"POST": directory.SyncPost, "PUT": directory.SyncPut, "PATCH": directory.SyncPatch, "DELETE": directory.SyncDelete,
}

// bulkStep is an operation as a separate request, with its own entry in the sync log.
type bulkStep struct {
	request
	operation *bulkOperation
	run       func(ctx context.Context) (Response, error)
	// exclusive: no other step may run at the same time. Otherwise steps may run together if they have no claim in common.
	exclusive bool
	claims    []string

	resp       Response
	err        error
	panicValue any // what it panicked with
}

// newStep reads an operation whose references are all settled.
func (j *bulkJob) newStep(ctx context.Context, operation *bulkOperation) *bulkStep {
	operation.done = true // before its references are resolved: it may name itself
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
	if s.body.value, err = j.resolve(operation.data); err != nil {
		return err
	}
	if (operation.method == "POST") == (id != "") {
		return &Error{Status: statusMethodNotAllowed, Detail: operation.method + " is not possible on " + schema.Quote(path)}
	}
	if id != "" && operation.parent == nil {
		operation.location = j.Base(j.Organization) + kind.endpoint() + "/" + id
	}
	return s.selectHandler(ctx, id, Conditions{IfMatch: operation.version})
}

// selectHandler finds what does the operation, and what keeps others from going beside it: groups stay in their order, because who
// changes from one to another must not be without both in between.
func (s *bulkStep) selectHandler(ctx context.Context, id string, c Conditions) error {
	s.exclusive, s.claims = s.kind == Groups, []string{id}
	switch s.operation.method {
	case "POST":
		if s.operation.bulkID == "" {
			return badRequest(schema.InvalidSyntax, "POST in a bulk request needs a bulkId")
		}
		if s.kind == Groups {
			s.run = func(ctx context.Context) (Response, error) { return s.create(ctx, s.operation.id, &Query{}) }
			return nil
		}
		user, err := s.parseNewUser(ctx)
		s.run = func(ctx context.Context) (Response, error) { return s.addUser(ctx, s.operation.id, user, &Query{}) }
		s.claims = append([]string{user.UserNameKey, user.ExternalID}, user.Emails...)
		return err
	case "PUT":
		s.exclusive = true // it may take a name that another one gives up
		s.run = func(ctx context.Context) (Response, error) { return s.replace(ctx, id, &Query{}, c) }
	case "PATCH":
		s.exclusive = s.exclusive || containsName(s.operation.data, "userName")
		s.run = func(ctx context.Context) (Response, error) { return s.patch(ctx, id, &Query{}, c) }
	case "DELETE":
		s.run = func(ctx context.Context) (Response, error) { return s.delete(ctx, id, c) }
	default:
		return badRequest(schema.InvalidSyntax, "method must be POST, PUT, PATCH or DELETE, not %s", schema.Quote(s.operation.method))
	}
	return nil
}

// resolve replaces the references to created resources by their ids, wherever they stand.
func (j *bulkJob) resolve(v any) (any, error) {
	var err error
	switch v := v.(type) {
	case string:
		if strings.HasPrefix(v, bulkPrefix) {
			return j.resolveString(v)
		}
	case []any:
		list := make([]any, len(v))
		for i := range v {
			if list[i], err = j.resolve(v[i]); err != nil {
				return nil, err
			}
		}
		return list, nil
	case schema.Object:
		o := make(schema.Object, len(v))
		for key := range v {
			if o[key], err = j.resolve(v[key]); err != nil {
				return nil, err
			}
		}
		return o, nil
	}
	return v, nil
}

// resolveString replaces a reference, which may be a segment of a path. One that leads nowhere is a conflict (RFC 7644
// §3.7.1).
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
			return "", &Error{Status: statusConflict, Detail: "the bulkId " + schema.Quote(id) + " stands for nothing that was created"}
		}
		segments[i] = string(post.id)
	}
	return strings.Join(segments, "/"), nil
}

// splitPath reads /Users, /Users/{id}, /Groups or /Groups/{id}.
func splitPath(path string) (kind Kind, id string, err error) {
	endpoint, id, _ := strings.Cut(strings.Trim(path, "/"), "/")
	for kind := range kinds {
		if strings.EqualFold("/"+endpoint, kind.endpoint()) {
			return kind, id, nil
		}
	}
	return kinds, "", &Error{Status: statusNotFound, Detail: "there is no endpoint " + schema.Quote(path)}
}

// renderResponse writes the results of what was done, in the order of the request (RFC 7644 §3.7.3).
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
