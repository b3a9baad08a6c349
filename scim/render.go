package scim

import (
	"iter"
	"net/url"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// view is an organization as of one moment, and what answering from it needs: where links point, and what its resources
// look like.
type view struct {
	base  string
	types *resourceTypes
	*state.Organization
}

// scimID returns the id that the identity provider knows a record by.
func (v *view) scimID(r *record) string {
	if r.isNew() {
		return string(r.id)
	}
	return v.SCIMID(r.id)
}

// selection is what of a resource a client wants to see.
type selection struct {
	// spliced answers are the stored bytes with a head in front, and decode nothing.
	spliced bool
	// members reports whether a spliced answer has members.
	members    bool
	projection [kinds]schema.Projection
}

// selectAll is what is shown when nothing was asked for.
func selectAll() selection { return selection{spliced: true, members: true} }

// compileSelection compiles the projection of a request. Leaving out exactly the members, as Entra does with every look-up, needs no
// decoding.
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
		isAll = isAll && s.projection[kind].IsAll()
	}
	if isAll {
		return selectAll()
	}
	return s
}

// appendResource writes one resource.
func (s *selection) appendResource(out []byte, v *view, r *record) ([]byte, error) {
	if s.spliced {
		return v.splice(out, r, s.members), nil
	}
	o, err := v.toObject(r, s.projection[r.kind].Includes)
	if err != nil {
		return out, err
	}
	return append(out, schema.Marshal(v.types.byKind[r.kind], s.projection[r.kind].Apply(o))...), nil
}

// typicalLinkSize is about how long an element of members is, without the base of its URL.
const typicalLinkSize = 160

// splice writes, ids needing no escape (directory.ValidateSCIMID), {"id":…,"meta":…,"groups":…, and then the stored document after its brace.
func (v *view) splice(out []byte, r *record, members bool) []byte {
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
		out = v.spliceGroups(out, r)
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
	out[comma] = ',' // in place of the brace
	return out
}

func (v *view) spliceGroups(out []byte, r *record) []byte {
	var buf [16]directory.Number
	direct := slices.AppendSeq(buf[:0], v.GroupsOf(r.number))
	mark := len(out)
	out = append(out, `"groups":[`...)
	start := len(out)
	out = v.appendLinks(out, resolveNumbers(v.Organization, slices.Values(direct), findGroupByNumber), "direct")
	if len(out) == start {
		return out[:mark] // none that is shown
	}
	if indirect := indirectGroups(v.Organization, direct); len(indirect) > 0 {
		out = append(out, ',')
		out = v.appendLinks(out, slices.Values(indirect), "indirect")
	}
	return append(out, `],`...)
}

// members are what a group's document lists.
func (v *view) members(r *record) iter.Seq[record] {
	if r.isNew() || r.links != nil {
		return slices.Values(r.links)
	}
	return resolveNumbers(v.Organization, v.MembersOf(r.number), findByNumber)
}

// resolveNumbers are the visible records behind the numbers of one side of a membership.
func resolveNumbers(o *state.Organization, numbers iter.Seq[directory.Number], find func(*state.Organization, directory.Number) (record, bool)) iter.Seq[record] {
	return func(yield func(record) bool) {
		for n := range numbers {
			if r, ok := find(o, n); ok && !yield(r) {
				return
			}
		}
	}
}

// appendLinks writes the elements of members or groups (RFC 7643 §4.1.2, §4.2). The type of a member is its kind.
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
		out = schema.AppendString(out, r.display())
		out = append(out, '}')
	}
	return out
}

// appendLocation writes the absolute URL of a resource. The base is the operator's, and our own ids need no escaping.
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

// maxIndirect bounds the groups that are looked at for indirect memberships.
const maxIndirect = 1000

// indirectGroups are the groups that contain others, nearest first. Cycles end where they began.
func indirectGroups(o *state.Organization, direct []directory.Number) []record {
	if !slices.ContainsFunc(direct, o.InAnyGroup) {
		return nil
	}
	queue := slices.Clone(direct)
	seen := make(map[directory.Number]bool, len(direct))
	for _, n := range queue {
		seen[n] = true
	}
	var found []record
	for i := 0; i < len(queue) && i < maxIndirect; i++ {
		if r, ok := findGroupByNumber(o, queue[i]); ok && i >= len(direct) {
			found = append(found, r)
		}
		for n := range o.GroupsOf(queue[i]) {
			if !seen[n] {
				seen[n] = true
				queue = append(queue, n)
			}
		}
	}
	return found
}

// toObject decodes a resource and adds the parts that are kept elsewhere, where they are wanted: meta, groups, members.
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

// isStoredSeparately reports whether the ledger has an attribute beside the document, or also there.
func isStoredSeparately(kind Kind, name string) bool {
	switch name {
	case "id", "meta", "externalId":
		return true
	case "userName", "active", "groups":
		return kind == Users
	case "displayName", "members":
		return kind == Groups
	}
	return false
}

// addAttribute puts an attribute that is apart into a resource, if the resource has it.
func (v *view) addAttribute(o schema.Object, r *record, name string) {
	switch name {
	case "id":
		o[name] = v.scimID(r)
	case "meta":
		o[name] = v.metaObject(r)
	case "externalId":
		if id := r.externalID(); id != "" {
			o[name] = id
		}
	case "userName":
		o[name] = r.user.UserName
	case "active":
		o[name] = r.user.Active
	case "displayName":
		o[name] = r.group.DisplayName
	case "members":
		o[name] = v.linkObjects(v.members(r), "")
	case "groups":
		if r.isNew() {
			return
		}
		direct := slices.Collect(v.GroupsOf(r.number))
		if links := v.linkObjects(resolveNumbers(v.Organization, slices.Values(direct), findGroupByNumber), "direct"); len(links) > 0 {
			indirect := v.linkObjects(slices.Values(indirectGroups(v.Organization, direct)), "indirect")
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
	if label == "" {
		label = r.kind.String()
	}
	return schema.Object{"value": v.scimID(r), "$ref": v.location(r), "type": label, "display": r.display()}
}
