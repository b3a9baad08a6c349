package scim

import (
	"cmp"
	"context"
	"slices"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// hit is a record that matches, with its sort key.
type hit struct {
	record
	key filter.Key
}

// matcher finds the matches of a query and keeps the page that was asked for.
type matcher struct {
	ctx     context.Context
	v       *view
	q       *compiledQuery
	pos     *position
	budget  int
	total   int
	hits    []hit         // all of them under an order, otherwise the page and one more
	partial schema.Object // what is looked at of one record; used again for the next
}

// listMatches returns a page of what a filter finds, in the order asked for.
func (r *request) listMatches(ctx context.Context, v *view, q *compiledQuery, pos *position, b *buffer) (page, error) {
	m := matcher{ctx: ctx, v: v, q: q, pos: pos, budget: maxScan, partial: schema.Object{}}
	defer func() { r.Metrics.countScanned(maxScan - m.budget) }()
	for i := range q.plans {
		if err := m.collect(&q.plans[i], q.sorts[i]); err != nil {
			return page{}, err
		}
	}
	if q.sortText == "" {
		return m.buildPage(m.hits, b)
	}
	slices.SortFunc(m.hits, m.compare)
	window := m.hits[min(q.start, len(m.hits)):]
	if q.useCursor {
		first, err := m.indexAfterCursor()
		if err != nil {
			return page{}, err
		}
		window = m.hits[first:]
	}
	return m.buildPage(window, b)
}

// collect gathers the matches of one kind.
func (m *matcher) collect(p *plan, s filter.Sort) error {
	candidates, scan := p.candidates(m.v.Organization)
	attrs, seen := collectNeededAttributes(m.v.types.byKind[p.kind], p.kind, p.rest, s), 0
	if !scan && m.q.sortText == "" {
		candidates = slices.Values(slices.SortedFunc(candidates, func(a, b record) int { return cmp.Compare(a.number, b.number) }))
	}
	for r := range candidates {
		if seen++; seen%1024 == 0 && m.ctx.Err() != nil {
			return m.ctx.Err()
		}
		if scan {
			m.budget--
		}
		key, ok, err := m.evaluate(p, s, &attrs, &r)
		if err != nil {
			return err
		}
		if ok {
			m.total++
			if m.mayBeOnPage(&r) {
				m.hits = append(m.hits, hit{r, key})
			}
		}
		if m.budget < 0 {
			return badRequest(schema.TooMany, "the question needs more than %d resources to be looked at; name one of %s with eq in the filter",
				maxScan, indexedAttributes[p.kind])
		}
	}
	return nil
}

// evaluate reports whether a candidate matches, and returns its sort key.
func (m *matcher) evaluate(p *plan, s filter.Sort, attrs *neededAttributes, r *record) (filter.Key, bool, error) {
	for _, id := range p.members {
		member, ok := findUserOrGroup(m.v.Organization, id)
		if !ok || !m.v.IsMember(r.number, member.number) {
			return filter.Key{}, false, nil
		}
	}
	if p.rest == nil && s.IsZero() {
		return filter.Key{}, true, nil
	}
	if r.kind == Groups && slices.Contains(attrs.separate, "members") {
		m.budget -= m.v.MembersUpTo(r.number, maxScan)
	}
	o, err := m.loadAttributes(attrs, r)
	if err != nil {
		return filter.Key{}, false, err
	}
	if p.rest != nil && !filter.Match(p.rest, o) {
		return filter.Key{}, false, nil
	}
	return s.Key(o), true, nil
}

// loadAttributes returns as much of a record as a filter and an order see. It is good until the next look.
func (m *matcher) loadAttributes(attrs *neededAttributes, r *record) (schema.Object, error) {
	clear(m.partial)
	for _, name := range attrs.separate {
		m.v.addAttribute(m.partial, r, name)
	}
	err := schema.Pick(r.storedJSON(), attrs.stored, m.partial)
	if attrs.schemas {
		m.partial["schemas"] = schema.SchemasInUse(m.v.types.byKind[r.kind], m.partial)
	}
	return m.partial, err
}

// mayBeOnPage reports whether the newest match can be on the page. Without an order matches come in the order of the answer.
func (m *matcher) mayBeOnPage(r *record) bool {
	switch {
	case m.q.sortText != "":
		return true
	case len(m.hits) > m.q.count:
		return false
	case m.q.useCursor:
		return m.pos == nil || r.kind > m.pos.kind || r.kind == m.pos.kind && r.number > m.pos.number
	}
	return m.total > m.q.start
}

// buildPage cuts the page from the matches that may be on it.
func (m *matcher) buildPage(window []hit, b *buffer) (page, error) {
	found := page{total: m.total, hasMore: len(window) > m.q.count}
	window = window[:min(len(window), m.q.count)]
	for i := range window {
		b.records = append(b.records, window[i].record)
	}
	if !found.hasMore || !m.q.useCursor || m.q.sortText == "" || len(window) == 0 {
		return found, nil
	}
	last, err := m.encodeSortValue(window[len(window)-1].record)
	found.lastSortValue = last
	return found, err
}

// compare orders two matches; equal keys keep the order of creation.
func (m *matcher) compare(a, b hit) int {
	return cmp.Or(m.sortOrder().Compare(a.key, b.key), cmp.Compare(a.kind, b.kind), cmp.Compare(a.number, b.number))
}

// sortOrder is the order of a kind that has the attribute; keys compare the same under each.
func (m *matcher) sortOrder() filter.Sort {
	for _, s := range m.q.sorts {
		if !s.IsZero() {
			return s
		}
	}
	return filter.Sort{}
}

// encodeSortValue is the sort value of a record as a small document, for a cursor: the record may be gone or changed by the time
// that the cursor comes back.
func (m *matcher) encodeSortValue(r record) ([]byte, error) {
	s := m.sortOrderFor(r.kind)
	attrs := collectNeededAttributes(m.v.types.byKind[r.kind], r.kind, nil, s)
	o, err := m.loadAttributes(&attrs, &r)
	if err != nil {
		return nil, err
	}
	return schema.Marshal(m.v.types.byKind[r.kind], s.MinimalObject(o)), nil
}

func (m *matcher) sortOrderFor(kind Kind) filter.Sort {
	for i := range m.q.plans {
		if m.q.plans[i].kind == kind {
			return m.q.sorts[i]
		}
	}
	return filter.Sort{}
}

// indexAfterCursor finds the first match behind the cursor's position.
func (m *matcher) indexAfterCursor() (int, error) {
	if m.pos == nil {
		return 0, nil
	}
	o, err := schema.Decode(m.v.types.byKind[m.pos.kind], m.pos.sortValue)
	if err != nil {
		return 0, err
	}
	last := hit{record{kind: m.pos.kind, number: m.pos.number}, m.sortOrderFor(m.pos.kind).Key(o)}
	first, exact := slices.BinarySearchFunc(m.hits, last, m.compare)
	if exact {
		first++
	}
	return first, nil
}
