package scim

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/telemetry"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// Limits of a bulk request, as advertised in the service provider configuration.
const (
	MaxBulkOperations = 1000
	MaxBulkBytes      = 1 << 20
)

// Schema URIs of bulk messages (RFC 7644 §3.7).
const (
	BulkRequestURN  = "urn:ietf:params:scim:api:messages:2.0:BulkRequest"
	BulkResponseURN = "urn:ietf:params:scim:api:messages:2.0:BulkResponse"
)

// bulkPrefix marks a reference to a resource that another operation in the same request creates.
const bulkPrefix = "bulkId:"

// bulkOperation is one operation of a bulk request, together with its result.
type bulkOperation struct {
	method  string
	path    string
	bulkID  string
	version string
	data    any

	// id identifies the resource that a POST creates. It is assigned in advance, so that other operations can refer to
	// the resource.
	id         directory.ResourceID
	references map[string]bool // bulkIds that the operation refers to; computed on first use
	done       bool            // set when the operation starts, not when it finishes
	status     int
	location   string
	etag       string
	failure    *Error
	// parent is set on a follow-up operation, which adds group members that the parent operation had to defer. A
	// follow-up operation has no result of its own.
	parent *bulkOperation
}

// bulkJob holds the state of a bulk request while it is processed.
type bulkJob struct {
	*request
	operations   []*bulkOperation
	posts        map[string]*bulkOperation // keyed by bulkId
	failOnErrors int                       // number of errors after which processing stops; 0 means no limit
	failures     int
}

// Bulk handles POST /Bulk (RFC 7644 §3.7). Each operation is atomic, but the request as a whole is not. Operations take
// effect in request order, except that a forward reference delays an operation until its target exists. If groups refer
// to each other in a cycle, a group is first created without the members that cause the cycle. Those members are added
// as soon as they exist.
func (e *Engine) Bulk(ctx context.Context, a Actor, body []byte) (resp Response, err error) {
	a = e.withOneRoomDecision(a)
	a.ownWrites, a.bulkBudget = new(ownWrites), new(patch.Budget)
	r := e.newRequest(a, directory.SyncPost, opBulk, kinds)
	defer r.finish(&resp, &err)
	r.body.raw = body
	job, err := r.parseBulk(body)
	if err != nil {
		return Response{}, err
	}
	job.run(ctx)
	if job.failures > 0 {
		telemetry.EventFrom(ctx).SetError("bulk_operation_failed") // the status is 200 either way
	}
	return Response{Status: statusOK, Body: job.renderResponse()}, nil
}

func (r *request) parseBulk(body []byte) (*bulkJob, error) {
	if len(body) > MaxBulkBytes {
		return nil, &Error{
			Status: statusTooLarge,
			Detail: "a bulk request cannot exceed " + strconv.Itoa(MaxBulkBytes) + " bytes (maxPayloadSize)",
		}
	}
	o, err := r.parseMessage(body, BulkRequestURN)
	if err != nil {
		return nil, err
	}
	list, ok := getField(o, "Operations").([]any)
	if !ok || len(list) == 0 {
		return nil, badRequest(schema.InvalidSyntax, "Operations must be a list with at least one operation")
	}
	if len(list) > MaxBulkOperations {
		return nil, &Error{
			Status: statusTooLarge,
			Detail: "a bulk request can contain at most " + strconv.Itoa(MaxBulkOperations) + " operations (maxOperations)",
		}
	}
	job := &bulkJob{request: r, posts: make(map[string]*bulkOperation)}
	if v := getField(o, "failOnErrors"); v != nil {
		if job.failOnErrors, err = parseIntegerValue("failOnErrors", v); err != nil {
			return nil, err
		}
	}
	for _, item := range list {
		operation, err := job.parseOperation(item)
		if err != nil {
			return nil, err
		}
		job.operations = append(job.operations, operation)
	}
	return job, nil
}

// parseOperation parses one bulk operation. It returns an error only for problems that invalidate the whole request.
func (j *bulkJob) parseOperation(v any) (*bulkOperation, error) {
	o, ok := v.(schema.Object)
	if !ok {
		return nil, badRequest(schema.InvalidSyntax, "each operation in a bulk request must be an object")
	}
	stringMember := func(name string) string {
		s, _ := getField(o, name).(string)
		return s
	}
	operation := &bulkOperation{
		method:  strings.ToUpper(stringMember("method")),
		path:    stringMember("path"),
		bulkID:  stringMember("bulkId"),
		version: stringMember("version"),
		data:    getField(o, "data"),
	}
	if operation.method == "POST" && operation.bulkID != "" {
		if _, repeated := j.posts[operation.bulkID]; repeated {
			return nil, badRequest(schema.InvalidValue, "duplicate bulkId %s", schema.Quote(operation.bulkID))
		}
		operation.id = directory.ResourceID(j.NewID())
		j.posts[operation.bulkID] = operation
	}
	return operation, nil
}

// getField returns the named field of a JSON object, or nil if there is none. The name is case-insensitive.
func getField(o schema.Object, name string) any {
	for key, v := range o {
		if strings.EqualFold(key, name) {
			return v
		}
	}
	return nil
}

// run executes the operations in rounds. An operation is postponed if it refers to a resource that has not been created
// yet. If a round makes no progress, the references form a cycle, which is broken by creating a group without its
// pending members.
func (j *bulkJob) run(ctx context.Context) {
	for {
		progress := false
		for i, operation := range j.operations {
			if operation.done || len(j.pendingDependencies(operation)) > 0 {
				continue
			}
			if j.hasReachedErrorLimit() {
				return
			}
			j.runBatch(ctx, j.prepareNextBatch(ctx, i))
			progress = true
		}
		if !progress && !j.breakCycle(ctx) {
			return
		}
	}
}

func (j *bulkJob) hasReachedErrorLimit() bool {
	return j.failOnErrors > 0 && j.failures >= j.failOnErrors
}

// pendingDependencies returns the operations that must still run before the given one.
func (j *bulkJob) pendingDependencies(operation *bulkOperation) []*bulkOperation {
	var pending []*bulkOperation
	for id := range referencedBulkIDs(operation) {
		if post, ok := j.posts[id]; ok && !post.done && post != operation {
			pending = append(pending, post)
		}
	}
	return pending
}

// referencedBulkIDs returns the bulkIds that an operation refers to in its path or data.
func referencedBulkIDs(operation *bulkOperation) map[string]bool {
	if operation.references != nil {
		return operation.references
	}
	found := make(map[string]bool)
	operation.references = found
	var walk func(v any)
	walk = func(v any) {
		switch v := v.(type) {
		case string:
			if id, ok := strings.CutPrefix(v, bulkPrefix); ok {
				found[id] = true
			}
		case []any:
			for _, item := range v {
				walk(item)
			}
		case schema.Object:
			for _, item := range v {
				walk(item)
			}
		}
	}
	walk(operation.data)
	for segment := range strings.SplitSeq(operation.path, "/") {
		walk(segment)
	}
	return found
}

// breakCycle runs the first waiting operation, leaving out the group members that do not exist yet. It queues a PATCH
// to add them later. It returns false if no operation is waiting or the failOnErrors limit has been reached.
func (j *bulkJob) breakCycle(ctx context.Context) bool {
	i := slices.IndexFunc(j.operations, func(operation *bulkOperation) bool { return !operation.done })
	if i < 0 || j.hasReachedErrorLimit() {
		return false
	}
	first := j.operations[i]
	pending := j.pendingDependencies(first)
	data, isObject := first.data.(schema.Object)
	if !isObject || first.method != "POST" || !isGroupsPath(first.path) {
		// Only a POST to /Groups can defer its references. Any other operation fails because its reference is
		// unresolved.
		j.runBatch(ctx, []*bulkStep{j.newStep(ctx, first)})
		return true
	}
	deferred := extractPendingMembers(data, pending)
	j.runBatch(ctx, []*bulkStep{j.newStep(ctx, first)})
	if first.failure != nil || len(deferred) == 0 {
		return true
	}
	j.operations = slices.Insert(j.operations, i+1, &bulkOperation{
		parent: first, method: "PATCH", path: Groups.endpoint() + "/" + string(first.id),
		data: schema.Object{
			"schemas":    []any{patch.URN},
			"Operations": []any{schema.Object{"op": "add", "path": "members", "value": deferred}},
		},
	})
	return true
}

// extractPendingMembers finds the members in a group's data that refer to pending operations. It removes those members
// from the data and returns them.
func extractPendingMembers(data schema.Object, pending []*bulkOperation) []any {
	var deferred []any
	for key, v := range data {
		list, ok := v.([]any)
		if !ok || !strings.EqualFold(key, "members") {
			continue
		}
		remaining := make([]any, 0, len(list))
		for _, item := range list {
			member, _ := item.(schema.Object)
			reference, _ := getField(member, "value").(string)
			id, isReference := strings.CutPrefix(reference, bulkPrefix)
			if isReference && slices.ContainsFunc(pending, func(post *bulkOperation) bool { return post.bulkID == id }) {
				deferred = append(deferred, item)
			} else {
				remaining = append(remaining, item)
			}
		}
		data[key] = remaining
	}
	return deferred
}
