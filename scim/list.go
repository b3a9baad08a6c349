package scim

import (
	"context"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/filter"
	"domicile/scim/schema"
)

// ListURN is the schema of a list (RFC 7644 §3.4.2).
const ListURN = "urn:ietf:params:scim:api:messages:2.0:ListResponse"

// Bounds of one list.
const (
	// MaxPage is the most resources of one page.
	MaxPage = 1000
	// defaultPage is how many a page has when the client does not say.
	defaultPage = 100
	// maxScan is how many resources and members a filter or sort without an index may look at.
	maxScan = 200_000
	// maxResponseBytes bounds the bytes of a page: large groups with all their members make large pages.
	maxResponseBytes = 64 << 20
)

// compiledQuery is a Query, checked and compiled.
type compiledQuery struct {
	scope      string // the endpoint, for cursors
	plans      []plan // one for each kind, in the order of the answer
	sorts      []filter.Sort
	selection  selection
	filterText string
	sortText   string
	start      int // counted from 0
	count      int
	useCursor  bool   // by cursor
	cursor     string // where to go on; empty at the first page
}

// List answers GET on a resource endpoint (RFC 7644 §3.4.2).
func (e *Engine) List(ctx context.Context, a Actor, kind Kind, q Query) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncGet, opList, kind)
	defer r.finish(&resp, &err)
	return r.list(ctx, &q)
}

// ListAll answers GET on the root: users, then groups (RFC 7644 §3.4.2.1).
func (e *Engine) ListAll(ctx context.Context, a Actor, q Query) (Response, error) {
	return e.List(ctx, a, kinds, q)
}

// Search answers POST /.search on a resource endpoint (RFC 7644 §3.4.3).
func (e *Engine) Search(ctx context.Context, a Actor, kind Kind, body []byte) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncGet, opList, kind)
	defer r.finish(&resp, &err)
	q, err := r.parseSearch(body)
	if err != nil {
		return Response{}, err
	}
	return r.list(ctx, &q)
}

// SearchAll answers POST /.search on the root.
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
		r.note.Operations = params.syncLogText()
		return Response{}, err
	}
	b := r.newBuffer()
	var found page
	if q.isPlainList() {
		found = listUnfiltered(v.Organization, q, pos, b)
	} else if q.isSortedByName() {
		found = listByName(v.Organization, q, b)
	} else if found, err = r.listMatches(ctx, &v, q, pos, b); err != nil {
		r.note.Operations = params.syncLogText()
		return Response{}, err
	}
	return r.listResponse(&v, q, found, b)
}

// bothKinds is what a root query is about, in the order of its answer.
var bothKinds = [kinds]Kind{Users, Groups}

// expand lists the kinds that a request of this kind is about.
func (k Kind) expand() []Kind {
	if k == kinds {
		return bothKinds[:]
	}
	return bothKinds[k : k+1]
}

// compileQuery checks a question by the organization's schemas, and opens its cursor; the first page has none.
func (r *request) compileQuery(t *resourceTypes, params *Query) (*compiledQuery, *position, error) {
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
	if err := compileSort(t, r.kind.expand(), params, q); err != nil {
		return nil, nil, err
	}
	if q.cursor == "" {
		return q, nil, nil
	}
	c, err := r.decodeCursor(q.cursor, q.cursorAAD(r.Actor), q.count)
	return q, &c.pos, err
}

func (r *request) compileFilter(t *resourceTypes, params *Query, q *compiledQuery) error {
	queried := r.kind.expand()
	if !params.HasFilter {
		for _, kind := range queried {
			q.plans = append(q.plans, plan{kind: kind})
		}
		return nil
	}
	if len(queried) == 1 {
		if p, ok := quickPlan(queried[0], params.Filter); ok {
			q.plans = []plan{p}
			return nil
		}
		n, quirks, err := filter.Parse(t.byKind[queried[0]], params.Filter, r.dialect)
		r.quirks.Add(quirks)
		if err != nil {
			return err
		}
		q.plans = []plan{newPlan(queried[0], n)}
		return nil
	}
	nodes, quirks, err := filter.ParseRoot(t.byKind[:], params.Filter, r.dialect)
	r.quirks.Add(quirks)
	if err != nil {
		return err
	}
	for i, n := range nodes {
		q.plans = append(q.plans, newPlan(queried[i], n))
	}
	return nil
}

// compileSort reads the order for each kind. In a root query an attribute that one kind lacks is a missing value there.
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

// isPlainList tells that neither a filter nor an order was asked for.
func (q *compiledQuery) isPlainList() bool {
	return q.sortText == "" && !slices.ContainsFunc(q.plans, func(p plan) bool { return p.hasFilter() })
}

// page is what a list found, besides the records in its buffer.
type page struct {
	total   int
	hasMore bool
	// lastSortValue is the sort value of the last record as a small document, under an order and by cursor.
	lastSortValue []byte
}

// listUnfiltered returns a page of everything, without looking at what is not on it.
func listUnfiltered(o *state.Organization, q *compiledQuery, pos *position, b *buffer) page {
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

// listResponse writes a page.
func (r *request) listResponse(v *view, q *compiledQuery, found page, b *buffer) (Response, error) {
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
		c := cursor{issued: r.now(), count: q.count, pos: position{last.kind, last.number, found.lastSortValue}}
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
				"the page would be larger than %d MiB; ask for excludedAttributes=members or a smaller count", maxResponseBytes>>20)
		}
	}
	b.bytes = append(out, ']', '}')
	response := Response{Status: statusOK}
	response.setBody(b)
	return response, nil
}
