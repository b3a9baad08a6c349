package scim

import (
	"iter"
	"net/url"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// view is a snapshot of an organization. It also holds the base URL and the resource types, which are needed to render
// resources.
type view struct {
	base  string
	types *resourceTypes
	level uint64 // of the ledger
	org   *state.Organization
}

// scimID returns the ID that the identity provider uses for a record.
func (v *view) scimID(r *record) string {
	if r.isNew() {
		return string(r.id)
	}
	return v.org.SCIMID(r.id)
}

// selection describes which attributes of a resource the client requested.
type selection struct {
	// spliced is true if the response can be built by prepending a few attributes to the stored JSON, without decoding
	// it.
	spliced bool
	// members is true if the response includes the group's members. It applies only if spliced is true.
	members    bool
	projection [kinds]schema.Projection
}

// selectAll returns the selection that includes all attributes.
func selectAll() selection { return selection{spliced: true, members: true} }

// compileSelection compiles the "attributes" and "excludedAttributes" parameters. If only the members are excluded,
// resources can be rendered without decoding. Entra ID excludes the members in every lookup.
func (t *resourceTypes) compileSelection(q *Query) selection {
	if t.returnsAll && !q.hasProjection() {
		return selectAll()
	}
	if t.returnsAll && len(q.Attributes) == 0 && len(q.Excluded) == 1 && q.Excluded[0] == "members" {
		return selection{spliced: true}
	}
	s := selection{}
	isAll := true
	for kind, rt := range t.byKind {
		s.projection[kind] = schema.NewProjection(rt, q.Attributes, q.Excluded)
		isAll = isAll && s.projection[kind].IncludesAll()
	}
	if isAll {
		return selectAll()
	}
	return s
}

// appendResource appends the selected attributes of a resource as JSON.
func (s *selection) appendResource(out []byte, v *view, r *record) ([]byte, error) {
	if s.spliced {
		return v.appendWithoutDecoding(out, r, s.members), nil
	}
	o, err := v.toObject(r, s.projection[r.kind].Includes)
	if err != nil {
		return out, err
	}
	return append(out, schema.Marshal(v.types.byKind[r.kind], s.projection[r.kind].Apply(o))...), nil
}

// typicalLinkSize is the approximate size in bytes of one entry in the "members" attribute, excluding the base URL.
const typicalLinkSize = 160

// appendWithoutDecoding appends a resource without decoding it. It first writes id, meta, and either groups or members. It then
// appends the stored document without the opening brace. IDs need no JSON escaping (see directory.ValidateSCIMID).
func (v *view) appendWithoutDecoding(out []byte, r *record, members bool) []byte {
	id := v.scimID(r)
	out = append(out, `{"id":"`...)
	out = append(out, id...)
	out = append(out, `","meta":{"resourceType":"`...)
	out = append(out, r.kind.String()...)
	out = append(out, `","created":"`...)
	created := len(out)
	out = appendTime(out, r.created)
	out = append(out, `","lastModified":"`...)
	if r.modified == r.created {
		out = append(out, out[created:created+timeLength]...)
	} else {
		out = appendTime(out, r.modified)
	}
	out = append(out, `","location":"`...)
	out = v.appendLocation(out, r, id)
	out = append(out, `","version":"W/\"`...)
	out = appendUint(out, r.version)
	out = append(out, `\""},`...)
	switch {
	case r.kind == Users && r.isNew():
	case r.kind == Users:
		out = v.appendGroups(out, r)
	case members:
		out = slices.Grow(out, len(r.links)*(len(v.base)+typicalLinkSize))
		out = append(out, `"members":[`...)
		out = v.appendLinks(out, v.members(r), "")
		out = append(out, `],`...)
	}
	if r.attributes != "" {
		return append(out, r.attributes[1:]...)
	}
	comma := len(out) - 1
	out = r.user.Attributes.Append(out[:comma])
	out[comma] = ',' // overwrite the document's opening brace
	return out
}

func (v *view) appendGroups(out []byte, r *record) []byte {
	var buf [16]directory.Number
	direct := slices.AppendSeq(buf[:0], v.org.GroupsOf(r.number))
	mark := len(out)
	out = append(out, `"groups":[`...)
	start := len(out)
	out = v.appendLinks(out, recordsByNumber(v.org, slices.Values(direct), findGroupByNumber), "direct")
	if len(out) == start {
		return out[:mark] // the user has no visible groups
	}
	if indirect := findIndirectGroups(v.org, direct); len(indirect) > 0 {
		out = append(out, ',')
		out = v.appendLinks(out, slices.Values(indirect), "indirect")
	}
	return append(out, `],`...)
}

// members returns an iterator over the visible members of a group.
func (v *view) members(r *record) iter.Seq[record] {
	if r.isNew() || r.links != nil {
		return slices.Values(r.links)
	}
	return recordsByNumber(v.org, v.org.MembersOf(r.number), findByNumber)
}

// recordsByNumber returns an iterator over the visible records with the given ledger numbers.
func recordsByNumber(
	o *state.Organization, numbers iter.Seq[directory.Number], find func(*state.Organization, directory.Number) (record, bool),
) iter.Seq[record] {
	return func(yield func(record) bool) {
		for n := range numbers {
			if r, ok := find(o, n); ok && !yield(r) {
				return
			}
		}
	}
}

// appendLinks appends the elements of the "members" or "groups" attribute (RFC 7643 §4.1.2, §4.2). Each element's
// "type" sub-attribute is set to the given label, or to the record's resource type if the label is empty.
func (v *view) appendLinks(out []byte, records iter.Seq[record], label string) []byte {
	first := true
	for r := range records {
		if !first {
			out = append(out, ',')
		}
		first = false
		id := v.scimID(&r)
		out = append(out, `{"value":"`...)
		out = append(out, id...)
		out = append(out, `","$ref":"`...)
		out = v.appendLocation(out, &r, id)
		out = append(out, `","type":"`...)
		if label == "" {
			out = append(out, r.kind.String()...)
		} else {
			out = append(out, label...)
		}
		out = append(out, `","display":`...)
		out = schema.AppendString(out, r.displayValue())
		out = append(out, '}')
	}
	return out
}

// appendLocation appends the absolute URL of a resource. Only imported IDs need escaping: generated IDs are URL-safe,
// and the base URL is trusted configuration.
func (v *view) appendLocation(out []byte, r *record, id string) []byte {
	if id != string(r.id) {
		id = url.PathEscape(id)
	}
	out = append(out, v.base...)
	out = append(out, r.kind.endpoint()...)
	out = append(out, '/')
	return append(out, id...)
}

func (v *view) location(r *record) string {
	return string(v.appendLocation(make([]byte, 0, 256), r, v.scimID(r)))
}

// findIndirectGroups returns the visible ancestors of the given groups, nearest first.
func findIndirectGroups(o *state.Organization, direct []directory.Number) (found []record) {
	for _, number := range o.IndirectGroups(direct) {
		if r, ok := findGroupByNumber(o, number); ok {
			found = append(found, r)
		}
	}
	return found
}

// toObject decodes a resource and adds the attributes that are stored separately. It always adds "id". It adds "meta",
// "groups" and "members" only if the callback returns true for them.
func (v *view) toObject(r *record, wants func(attribute string) bool) (schema.Object, error) {
	o, err := schema.Decode(v.types.byKind[r.kind], []byte(r.storedJSON()))
	if err != nil {
		return nil, err
	}
	v.addAttribute(o, r, "id")
	for _, name := range [...]string{"meta", "groups", "members"} {
		if isStoredSeparately(r.kind, name) && wants(name) {
			v.addAttribute(o, r, name)
		}
	}
	return o, nil
}

// isStoredSeparately reports whether the ledger stores an attribute outside the document. Some of these attributes are
// in the document as well.
func isStoredSeparately(kind Kind, name string) bool {
	switch name {
	case "id", "meta", "externalId":
		return true
	case "active", "groups":
		return kind == Users
	case "displayName", "members":
		return kind == Groups
	}
	return false
}

// stringFields holds the functions that read the separately stored attributes that are strings. They return "" if there is no value.
var stringFields = map[string]func(v *view, r record) string{
	"id":          func(v *view, r record) string { return v.scimID(&r) },
	"externalId":  func(_ *view, r record) string { return r.externalID() },
	"displayName": func(_ *view, r record) string { return r.group.DisplayName },
}

// addAttribute adds a separately stored attribute to o, if the resource has a value for it.
func (v *view) addAttribute(o schema.Object, r *record, name string) {
	switch name {
	default:
		if text := stringFields[name](v, *r); text != "" {
			o[name] = text
		}
	case "meta":
		o[name] = v.metaObject(r)
	case "active":
		o[name] = r.user.IsActiveAtSource()
	case "members":
		o[name] = v.linkObjects(v.members(r), "")
	case "groups":
		if r.isNew() {
			return
		}
		direct := slices.Collect(v.org.GroupsOf(r.number))
		if links := v.linkObjects(recordsByNumber(v.org, slices.Values(direct), findGroupByNumber),
			"direct"); len(links) > 0 {
			indirect := v.linkObjects(slices.Values(findIndirectGroups(v.org, direct)), "indirect")
			o[name] = append(links, indirect...)
		}
	}
}

func (v *view) metaObject(r *record) schema.Object {
	return schema.Object{
		"resourceType": r.kind.String(),
		"created":      string(appendTime(nil, r.created)),
		"lastModified": string(appendTime(nil, r.modified)),
		"location":     v.location(r),
		"version":      etag(r.version),
	}
}

func (v *view) linkObjects(records iter.Seq[record], label string) []any {
	list := []any{}
	for r := range records {
		list = append(list, v.linkObject(&r, label))
	}
	return list
}

func (v *view) linkObject(r *record, label string) schema.Object {
	o := make(schema.Object, 4)
	for _, name := range [...]string{"value", "$ref", "type", "display"} {
		o[name] = v.linkValue(r, name)
	}
	if label != "" {
		o["type"] = label
	}
	return o
}

// linkValue returns a sub-attribute of the element of "members" that refers to a record.
func (v *view) linkValue(r *record, name string) string {
	switch name {
	case "value":
		return v.scimID(r)
	case "$ref":
		return v.location(r)
	case "type":
		return r.kind.String()
	}
	return r.displayValue()
}
