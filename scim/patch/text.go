package patch

import (
	"encoding/json"
	"unicode/utf8"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// MaxText is the maximum number of bytes that Document.Text returns.
const MaxText = 2 << 10

const (
	maxTextValue   = 200          // maximum bytes per value; applies only if the full text is too long
	maxTextMembers = MaxText / 10 // maximum member IDs per step; more would not fit in MaxText
)

// Text returns the operations in canonical form, as a JSON list that is equivalent to what the client sent. If the list
// would exceed MaxText, long values are truncated and trailing operations are omitted. Omitted text is replaced with
// "…", and the result is then no longer valid JSON. The result never contains secrets.
func (doc *Document) Text() string {
	out := doc.format(MaxText)
	if len(out) > MaxText {
		out = doc.format(maxTextValue)
	}
	return string(truncate(out, MaxText))
}

// format encodes the steps as a JSON list, truncating each path and value to valueLimit bytes. It stops once the output
// exceeds MaxText.
func (doc *Document) format(valueLimit int) []byte {
	out := []byte{'['}
	for i := range doc.steps {
		if len(out) > MaxText {
			return out
		}
		if i > 0 {
			out = append(out, ',')
		}
		out = doc.steps[i].appendJSON(out, doc.rt, valueLimit)
	}
	return append(out, ']')
}

// truncate shortens text to at most limit bytes. It cuts at a character boundary and marks the cut with an ellipsis.
func truncate(text []byte, limit int) []byte {
	const mark = "…"
	if len(text) <= limit {
		return text
	}
	end := max(limit-len(mark), 0)
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return append(text[:end:end], mark...)
}

// appendJSON appends the step to out as a PATCH operation.
func (s *step) appendJSON(out []byte, rt *schema.ResourceType, limit int) []byte {
	path, value := s.path, s.value
	switch {
	case path.Attr == nil:
	case path.Attr.Linked:
		path, value = s.membersPathAndValue()
	case path.Attr.Name == "schemas" && path.URN == "":
		list := []any{rt.Core.ID}
		for _, urn := range s.urns {
			list = append(list, urn)
		}
		value = list
	}
	if list, ok := value.([]any); ok && s.bare && len(list) == 1 {
		if o, ok := list[0].(schema.Object); ok {
			value = o["value"]
		}
	}
	out = append(out, `{"op":"`...)
	out = append(out, s.verb.String()...)
	out = append(out, `","path":`...)
	out = append(out, truncate(schema.AppendString(nil, path.String()), limit)...)
	if value != nil || s.verb != remove {
		text, err := json.Marshal(value)
		if err != nil { // cannot happen: the value was decoded from JSON
			text = []byte("null")
		}
		out = append(out, `,"value":`...)
		out = append(out, truncate(text, limit)...)
	}
	return append(out, '}')
}

// membersPathAndValue returns the path and value for a step that changes members. For a remove operation, the path
// contains a filter that lists the member IDs, as in RFC 7644 §3.5.2.2.
func (s *step) membersPathAndValue() (filter.Path, any) {
	path, members := s.path, s.members[:min(len(s.members), maxTextMembers)]
	if s.verb != remove {
		list := make([]any, len(members))
		for i, m := range members {
			list[i] = schema.Object{"value": m.ID}
		}
		return path, list
	}
	if path.Filter != nil || len(members) == 0 {
		return path, nil
	}
	path.Filter = newMemberIDFilter(path.Attr, members)
	return path, nil
}

// newMemberIDFilter returns a filter that matches the given members by ID.
func newMemberIDFilter(a *schema.Attribute, members []schema.Member) filter.Node {
	var ids filter.Or
	for _, m := range members {
		ids = append(ids, filter.NewEquality(a.SubAttribute("value"), m.ID))
	}
	if len(ids) == 1 {
		return ids[0]
	}
	return ids
}
