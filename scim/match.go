package scim

import (
	"cmp"
	"context"
	"slices"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// matchedRecord is a matching record with its sort key.
type matchedRecord struct {
	record
	key filter.Key
}

// matcher finds the records that match a query, and collects the requested page.
type matcher struct {
	ctx     context.Context
	v       *view
	q       *compiledQuery
	pos     *pagePosition
	budget  int
	total   int
	hits    []matchedRecord // all matches if the list is sorted; otherwise at most one more than the page size
	partial schema.Object   // the current record, with only the attributes that the query needs; reused for each record
}

// listMatches returns a page of the records that match the filter, in the requested order.
func (r *request) listMatches(ctx context.Context, v *view, q *compiledQuery, pos *pagePosition, b *buffer) (page, error) {
	m := matcher{ctx: ctx, v: v, q: q, pos: pos, budget: maxScan, partial: schema.Object{}}
	defer func() { r.Metrics.recordScannedRows(maxScan - m.budget) }()
	for i := range q.plans {
		if err := m.collectMatches(&q.plans[i], q.sorts[i]); err != nil {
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

// collectMatches adds the matches of one resource type.
func (m *matcher) collectMatches(p *plan, s filter.Sort) error {
	candidates, scan := p.candidates(m.v.Organization)
	attrs := collectNeededAttributes(m.v.types.byKind[p.kind], p.kind, p.rest, s)
	seen := 0
	if !scan && m.q.sortText == "" {
		candidates = slices.Values(slices.SortedFunc(candidates, func(a, b record) int {
			return cmp.Compare(a.number, b.number)
		}))
	}
	for r := range candidates {
		if seen++; seen%1024 == 0 && m.ctx.Err() != nil {
			return m.ctx.Err()
		}
		if scan {
			m.budget--
		}
		key, ok, err := m.evaluateCandidate(p, s, &attrs, &r)
		if err != nil {
			return err
		}
		if ok {
			m.total++
			if m.mayBeOnPage(&r) {
				m.hits = append(m.hits, matchedRecord{r, key})
			}
		}
		if m.budget < 0 {
			return badRequest(schema.TooMany,
				"the query would scan more than %d resources; add an \"eq\" filter on one of these attributes: %s",
				maxScan, indexedAttributes[p.kind])
		}
	}
	return nil
}

// evaluateCandidate reports whether a candidate matches, and returns its sort key.
func (m *matcher) evaluateCandidate(p *plan, s filter.Sort, attrs *neededAttributes, r *record) (filter.Key, bool, error) {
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
		m.budget -= m.v.CountMembersUpTo(r.number, maxScan)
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

// loadAttributes returns the attributes of a record that the filter and the sort order need. The result is valid until
// the next call.
func (m *matcher) loadAttributes(attrs *neededAttributes, r *record) (schema.Object, error) {
	clear(m.partial)
	for _, name := range attrs.separate {
		m.v.addAttribute(m.partial, r, name)
	}
	err := schema.DecodeAttributes(r.storedJSON(), attrs.stored, m.partial)
	if attrs.schemas {
		m.partial["schemas"] = schema.SchemasInUse(m.v.types.byKind[r.kind], m.partial)
	}
	return m.partial, err
}

// mayBeOnPage reports whether the latest match could be on the requested page. In an unsorted list, matches are found
// in response order, so those that belong to other pages can be discarded.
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

// buildPage builds a page from the given matches, up to the requested count. It stores the records in the buffer.
func (m *matcher) buildPage(window []matchedRecord, b *buffer) (page, error) {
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

// compare orders two matches by sort key. Ties are broken by resource type, then by creation order.
func (m *matcher) compare(a, b matchedRecord) int {
	return cmp.Or(m.sortOrder().Compare(a.key, b.key), cmp.Compare(a.kind, b.kind), cmp.Compare(a.number, b.number))
}

// sortOrder returns the sort order of the first resource type that has the sortBy attribute. The choice of type does
// not matter, because all types compare keys in the same way.
func (m *matcher) sortOrder() filter.Sort {
	for _, s := range m.q.sorts {
		if !s.IsZero() {
			return s
		}
	}
	return filter.Sort{}
}

// encodeSortValue returns a JSON document that contains only the record's sort value. The cursor stores this value
// because the record may change or be deleted before the cursor is used.
func (m *matcher) encodeSortValue(r record) ([]byte, error) {
	s := m.sortOrderFor(r.kind)
	attrs := collectNeededAttributes(m.v.types.byKind[r.kind], r.kind, nil, s)
	o, err := m.loadAttributes(&attrs, &r)
	if err != nil {
		return nil, err
	}
	return schema.Marshal(m.v.types.byKind[r.kind], s.ExtractSortValue(o)), nil
}

func (m *matcher) sortOrderFor(kind Kind) filter.Sort {
	for i := range m.q.plans {
		if m.q.plans[i].kind == kind {
			return m.q.sorts[i]
		}
	}
	return filter.Sort{}
}

// indexAfterCursor returns the index of the first match after the cursor's position.
func (m *matcher) indexAfterCursor() (int, error) {
	if m.pos == nil {
		return 0, nil
	}
	o, err := schema.Decode(m.v.types.byKind[m.pos.kind], m.pos.sortValue)
	if err != nil {
		return 0, err
	}
	last := matchedRecord{record{kind: m.pos.kind, number: m.pos.number}, m.sortOrderFor(m.pos.kind).Key(o)}
	first, exact := slices.BinarySearchFunc(m.hits, last, m.compare)
	if exact {
		first++
	}
	return first, nil
}
