package scim

import (
	"context"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/filter"
	"domicile/scim/schema"
)

// ListURN is the schema URI of a list response (RFC 7644 §3.4.2).
const ListURN = "urn:ietf:params:scim:api:messages:2.0:ListResponse"

// Limits of a list request.
const (
	// MaxPage is the maximum number of resources on a page.
	MaxPage = 1000
	// defaultPage is the page size if the client does not specify count.
	defaultPage = 100
	// maxScan is the maximum number of resources and members that a filter or sort may examine without an index.
	maxScan = 200_000
	// maxResponseBytes limits the size of a page. Pages can be large if they include the members of large groups.
	maxResponseBytes = 64 << 20
)

// compiledQuery is a Query that has been validated and compiled.
type compiledQuery struct {
	scope      string // the endpoint that cursors are bound to
	plans      []plan // one for each resource type, in response order
	sorts      []filter.Sort
	selection  selection
	filterText string
	sortText   string
	start      int // zero-based index of the first result
	count      int
	useCursor  bool   // whether the query uses cursor-based pagination
	cursor     string // empty for the first page
}

// List handles GET on a resource endpoint (RFC 7644 §3.4.2).
func (e *Engine) List(ctx context.Context, a Actor, kind Kind, q Query) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncGet, opList, kind)
	defer r.finish(&resp, &err)
	return r.list(ctx, &q)
}

// ListAll handles GET on the server root (RFC 7644 §3.4.2.1). It lists users first, then groups.
func (e *Engine) ListAll(ctx context.Context, a Actor, q Query) (Response, error) {
	return e.List(ctx, a, kinds, q)
}

// Search handles POST /.search on a resource endpoint (RFC 7644 §3.4.3).
func (e *Engine) Search(ctx context.Context, a Actor, kind Kind, body []byte) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncGet, opList, kind)
	defer r.finish(&resp, &err)
	q, err := r.parseSearch(body)
	if err != nil {
		return Response{}, err
	}
	return r.list(ctx, &q)
}

// SearchAll handles POST /.search on the server root.
func (e *Engine) SearchAll(ctx context.Context, a Actor, body []byte) (Response, error) {
	return e.Search(ctx, a, kinds, body)
}

func (r *request) list(ctx context.Context, params *Query) (Response, error) {
	v, err := r.loadView(ctx, state.Confirmed())
	if err != nil {
		return Response{}, err
	}
	q, pos, err := r.compileQuery(v.types, params)
	if err != nil {
		r.note.Operations = params.formatForSyncLog()
		return Response{}, err
	}
	b := r.newBuffer()
	var found page
	if q.isUnfilteredAndUnsorted() {
		found = listUnfiltered(v.org, q, pos, b)
	} else if q.isSortedByName() {
		found = listByName(v.org, q, b)
	} else if found, err = r.listMatches(ctx, &v, q, pos, b); err != nil {
		r.note.Operations = params.formatForSyncLog()
		return Response{}, err
	}
	if r.makesClaims && found.total == 1 && len(b.records) == 1 {
		r.claimLookup(ctx, v.org, q, b.records[0])
	}
	return r.encodeListResponse(&v, q, found, b)
}

// bothKinds lists the resource types of a query on the server root, in response order.
var bothKinds = [kinds]Kind{Users, Groups}

// concreteKinds returns a slice that contains only k if k is a specific resource type. Otherwise it returns both Users
// and Groups.
func (k Kind) concreteKinds() []Kind {
	if k == kinds {
		return bothKinds[:]
	}
	return bothKinds[k : k+1]
}

// compileQuery validates a query against the organization's schemas and decodes its cursor into a page position. The
// position is nil for the first page.
func (r *request) compileQuery(t *resourceTypes, params *Query) (*compiledQuery, *pagePosition, error) {
	q := &compiledQuery{
		scope: "root", selection: t.compileSelection(params), filterText: params.Filter,
		start: max(params.StartIndex, 1) - 1, count: defaultPage, useCursor: params.HasCursor, cursor: params.Cursor,
	}
	if r.kind != kinds {
		q.scope = r.kind.String()
	}
	if params.HasCount {
		q.count = min(max(params.Count, 0), MaxPage)
	}
	if err := r.compileFilter(t, params, q); err != nil {
		return nil, nil, err
	}
	if err := compileSort(t, r.kind.concreteKinds(), params, q); err != nil {
		return nil, nil, err
	}
	if q.cursor == "" {
		return q, nil, nil
	}
	c, err := r.decodeCursor(q.cursor, q.cursorAAD(r.Actor), q.count)
	return q, &c.pos, err
}

func (r *request) compileFilter(t *resourceTypes, params *Query, q *compiledQuery) error {
	queried := r.kind.concreteKinds()
	if !params.HasFilter {
		for _, kind := range queried {
			q.plans = append(q.plans, plan{kind: kind})
		}
		return nil
	}
	if len(queried) == 1 {
		if p, ok := tryFastPlan(queried[0], params.Filter); ok {
			q.plans = []plan{p}
			return nil
		}
		n, quirks, err := filter.Parse(t.byKind[queried[0]], params.Filter, r.dialect)
		r.quirks.RecordAll(quirks)
		if err != nil {
			return err
		}
		q.plans = []plan{newPlan(queried[0], n)}
		return nil
	}
	nodes, quirks, err := filter.ParseRoot(t.byKind[:], params.Filter, r.dialect)
	r.quirks.RecordAll(quirks)
	if err != nil {
		return err
	}
	for i, n := range nodes {
		q.plans = append(q.plans, newPlan(queried[i], n))
	}
	return nil
}

// compileSort parses the sort order for each resource type. In a query on the server root, one type might lack the sort
// attribute. Resources of that type are then treated as having no value.
func compileSort(t *resourceTypes, queried []Kind, params *Query, q *compiledQuery) error {
	var lastErr error
	for _, kind := range queried {
		s, err := filter.ParseSort(t.byKind[kind], params.SortBy, params.SortOrder)
		if err != nil {
			lastErr = err
		} else {
			q.sortText = s.String()
		}
		q.sorts = append(q.sorts, s)
	}
	if q.sortText == "" {
		return lastErr
	}
	return nil
}

// isUnfilteredAndUnsorted reports whether the query has neither a filter nor a sort order.
func (q *compiledQuery) isUnfilteredAndUnsorted() bool {
	return q.sortText == "" && !slices.ContainsFunc(q.plans, func(p plan) bool { return p.hasFilter() })
}

// page describes one page of results. The records themselves are in the response buffer.
type page struct {
	total   int
	hasMore bool
	// lastSortValue is a JSON document that contains only the last record's sort value. It is set only for a sorted
	// list with cursor-based pagination.
	lastSortValue []byte
}

// listUnfiltered returns a page of an unfiltered, unsorted list, without iterating over the earlier pages.
func listUnfiltered(o *state.Organization, q *compiledQuery, pos *pagePosition, b *buffer) page {
	found := page{}
	start := q.start
	for _, p := range q.plans {
		total := countRecords(o, p.kind)
		found.total += total
		if found.hasMore || q.count == 0 {
			continue
		}
		var seq = recordsFrom(o, p.kind, 0)
		switch {
		case q.useCursor && pos != nil && p.kind < pos.kind:
			continue
		case q.useCursor && pos != nil && p.kind == pos.kind:
			seq = recordsAfter(o, p.kind, pos.number)
		case q.useCursor:
		case start >= total:
			start -= total
			continue
		default:
			seq, start = recordsFrom(o, p.kind, start), 0
		}
		for r := range seq {
			if len(b.records) == q.count {
				found.hasMore = true
				break
			}
			b.records = append(b.records, r)
		}
	}
	return found
}

// encodeListResponse encodes a page as a ListResponse message.
func (r *request) encodeListResponse(v *view, q *compiledQuery, found page, b *buffer) (Response, error) {
	out := append(b.bytes, `{"schemas":["`+ListURN+`"],"totalResults":`...)
	out = appendUint(out, uint64(found.total))
	if !q.useCursor {
		out = append(out, `,"startIndex":`...)
		out = appendUint(out, uint64(q.start+1))
	}
	out = append(out, `,"itemsPerPage":`...)
	out = appendUint(out, uint64(len(b.records)))
	if q.useCursor && found.hasMore && len(b.records) > 0 {
		last := b.records[len(b.records)-1]
		c := cursor{issued: r.now(), count: q.count, pos: pagePosition{last.kind, last.number, found.lastSortValue}}
		out = append(out, `,"nextCursor":"`...)
		out = append(out, r.encodeCursor(c, q.cursorAAD(r.Actor))...)
		out = append(out, '"')
	}
	out = append(out, `,"Resources":[`...)
	var err error
	for i := range b.records {
		if i > 0 {
			out = append(out, ',')
		}
		if out, err = q.selection.appendResource(out, v, &b.records[i]); err != nil {
			return Response{}, err
		}
		if len(out) > maxResponseBytes {
			return Response{}, badRequest(schema.TooMany,
				"the page would be larger than %d MiB; use excludedAttributes=members or a smaller count", maxResponseBytes>>20)
		}
	}
	b.bytes = append(out, ']', '}')
	response := Response{Status: statusOK}
	response.setBody(b)
	return response, nil
}
