package patch

import (
	"encoding/json"
	"unicode/utf8"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// MaxText is how long the text of a Document can be, in bytes.
const MaxText = 2 << 10

const (
	maxTextValue   = 200          // bytes of a value, where the whole text would be too long
	maxTextMembers = MaxText / 10 // more than can be shown of the ids of a step
)

// Text returns the operations as they were understood, in canonical form: a JSON list that means the same as what the client
// sent. Where that would be too long, long values are cut and the last operations left out; then it is no JSON any more and
// has marks (…) where something is missing. Secrets are never part of it.
func (doc *Document) Text() string {
	out := doc.format(MaxText)
	if len(out) > MaxText {
		out = doc.format(maxTextValue)
	}
	return string(truncate(out, MaxText))
}

// format writes until it is too long.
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

// truncate cuts a text at the end of a character, and marks that.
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

// appendJSON writes a step as an operation.
func (s *step) appendJSON(out []byte, rt *schema.ResourceType, limit int) []byte {
	path, value := s.path, s.value
	switch {
	case path.Attr == nil:
	case path.Attr.Linked:
		path, value = s.membersOperation()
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
		if err != nil { // it came from JSON
			text = []byte("null")
		}
		out = append(out, `,"value":`...)
		out = append(out, truncate(text, limit)...)
	}
	return append(out, '}')
}

// membersOperation returns path and value of a step on members: a removal names the ids in its path, as RFC 7644 §3.5.2.2
// has it.
func (s *step) membersOperation() (filter.Path, any) {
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
	path.Filter = filterByIDs(path.Attr, members)
	return path, nil
}

// filterByIDs is the filter that finds members by id.
func filterByIDs(a *schema.Attribute, members []schema.Member) filter.Node {
	var ids filter.Or
	for _, m := range members {
		ids = append(ids, filter.Equal(a.Sub("value"), m.ID))
	}
	if len(ids) == 1 {
		return ids[0]
	}
	return ids
}
