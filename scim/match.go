package scim

import (
	"cmp"
	"context"
	"math"
	"slices"

	"domicile/fsm/directory"
	"domicile/scim/filter"
	"domicile/scim/schema"
)

// hit is a matching user or group with its sort key. It is much smaller than a record, because a sort may move many of them.
type hit struct {
	key    filter.Key
	kind   Kind
	number directory.Number
	user   *directory.User
	group  *directory.Group
}

func (h *hit) record() record {
	if h.kind == Users {
		return userRecord(h.user)
	}
	return groupRecord(h.group)
}

// matcher finds the records that match a query, and collects the requested page.
type matcher struct {
	ctx    context.Context
	v      *view
	q      *compiledQuery
	order  filter.Sort
	budget int
	total  int

	hits   []hit // the matches that may be on the page or before it
	wanted int   // the number of hits up to the end of the page, plus one that shows whether more follow
	after  *hit  // the cursor's position; nil without a cursor
	last   *hit  // no later match is wanted; nil until enough have been found
}

// listMatches returns a page of the records that match the filter, in the requested order.
func (r *request) listMatches(ctx context.Context, v *view, q *compiledQuery, pos *pagePosition, b *buffer) (page, error) {
	skipped := min(q.start, math.MaxInt32)
	if q.useCursor {
		skipped = 0
	}
	m := matcher{ctx: ctx, v: v, q: q, order: q.sortOrder(), budget: maxScan, wanted: skipped + q.count + 1}
	defer func() { r.Metrics.recordScannedRows(maxScan - m.budget) }()
	if err := m.startAfter(pos); err != nil {
		return page{}, err
	}
	for i := range q.plans {
		if err := m.collectMatches(&q.plans[i], q.sorts[i]); err != nil {
			return page{}, err
		}
	}
	slices.SortFunc(m.hits, m.compare)
	return m.buildPage(m.hits[min(skipped, len(m.hits)):], b)
}

// startAfter makes the page begin after a cursor's position, if there is one.
func (m *matcher) startAfter(pos *pagePosition) error {
	if pos == nil {
		return nil
	}
	m.after = &hit{kind: pos.kind, number: pos.number}
	if m.q.sortText == "" {
		return nil
	}
	o, err := schema.Decode(m.v.types.byKind[pos.kind], pos.sortValue)
	m.after.key = m.q.sortOrderFor(pos.kind).Key(o)
	return err
}

// collectMatches adds the matches of one resource type.
func (m *matcher) collectMatches(p *plan, s filter.Sort) error {
	candidates, scan := p.candidates(m.v.org)
	e := &evaluator{v: m.v, kind: p.kind, order: s}
	passesScreen, matchesRest, sortKey := e.compileOptional(p.screen), e.compileOptional(p.rest), e.compileSortKey()
	seen := 0
	for r := range candidates {
		if seen++; seen%1024 == 0 && m.ctx.Err() != nil {
			return m.ctx.Err()
		}
		if e.moveTo(r); !passesScreen() {
			continue
		}
		if m.hasMembers(r.number, p.members) && matchesRest() {
			m.total++
			m.keep(hit{sortKey(), r.kind, r.number, r.user, r.group})
		}
		if scan {
			m.budget--
		}
		if e.current.listsMembers {
			m.budget -= m.v.org.CountMembersUpTo(r.number, maxScan)
		}
		if m.budget < 0 {
			return badRequest(schema.TooMany,
				"the query would scan more than %d resources; add an \"eq\" filter on one of these attributes: %s",
				maxScan, indexedAttributes[p.kind])
		}
	}
	return e.err
}

func (m *matcher) hasMembers(group directory.Number, ids []directory.ResourceID) bool {
	for _, id := range ids {
		if member, ok := findUserOrGroup(m.v.org, id); !ok || !m.v.org.IsMember(group, member.number) {
			return false
		}
	}
	return true
}

// keep adds a match, unless it cannot be on the page or before it. Whenever it has twice as many as it wants, it drops the later half.
func (m *matcher) keep(h hit) {
	if m.after != nil && m.compare(h, *m.after) <= 0 || m.last != nil && m.compare(h, *m.last) > 0 {
		return
	}
	h.key = h.key.Clone()
	if m.hits = append(m.hits, h); len(m.hits) == 2*m.wanted {
		slices.SortFunc(m.hits, m.compare)
		m.hits, m.last = m.hits[:m.wanted], new(m.hits[m.wanted-1])
	}
}

// buildPage builds a page from the given matches, up to the requested count. It stores the records in the buffer.
func (m *matcher) buildPage(window []hit, b *buffer) (page, error) {
	found := page{total: m.total, hasMore: len(window) > m.q.count}
	window = window[:min(len(window), m.q.count)]
	for i := range window {
		b.records = append(b.records, window[i].record())
	}
	if !found.hasMore || !m.q.useCursor || m.q.sortText == "" || len(window) == 0 {
		return found, nil
	}
	last, err := m.encodeSortValue(window[len(window)-1].record())
	found.lastSortValue = last
	return found, err
}

// compare orders two matches by sort key. Ties are broken by resource type, then by creation order.
func (m *matcher) compare(a, b hit) int {
	if order := m.order.Compare(a.key, b.key); order != 0 {
		return order
	}
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.number, b.number))
}

// encodeSortValue returns a JSON document that contains only the record's sort value. The cursor stores this value
// because the record may change or be deleted before the cursor is used.
func (m *matcher) encodeSortValue(r record) ([]byte, error) {
	e := evaluator{v: m.v, kind: r.kind, order: m.q.sortOrderFor(r.kind)}
	e.moveTo(r)
	value := e.order.ExtractSortValue(e.decode())
	return schema.Marshal(m.v.types.byKind[r.kind], value), e.err
}

// sortOrder returns the sort order of the first resource type that has the sortBy attribute. The choice of type does
// not matter, because all types compare keys in the same way.
func (q *compiledQuery) sortOrder() filter.Sort {
	for _, s := range q.sorts {
		if !s.IsZero() {
			return s
		}
	}
	return filter.Sort{}
}

func (q *compiledQuery) sortOrderFor(kind Kind) filter.Sort {
	for i := range q.plans {
		if q.plans[i].kind == kind {
			return q.sorts[i]
		}
	}
	return filter.Sort{}
}
