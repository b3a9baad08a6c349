package export

import (
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"domicile/internal/printable"
)

// Responses are validated once, by encoding/json. This file only finds the boundaries of the values in such a response,
// because decoding each row again would take most of an export's time.

// orderedObject is a JSON object that preserves the order of its members. It also preserves members that are unknown to
// this release.
type orderedObject []objectMember

type objectMember struct {
	name  string
	value string // valid JSON
}

var errUnexpectedJSON = errors.New("the response contains a value of an unexpected type")

// UnmarshalJSON implements json.Unmarshaler.
func (o *orderedObject) UnmarshalJSON(data []byte) (err error) {
	*o, err = parseObject(string(data))
	return err
}

// parseObject splits a valid JSON object into its members. It treats null as an empty object.
func parseObject(text string) (orderedObject, error) {
	if text != "null" && text[0] != '{' {
		return nil, errUnexpectedJSON
	}
	o, name := make(orderedObject, 0, 8), ""
	for value := range splitValues(text) {
		if name == "" {
			name = value
		} else {
			o, name = append(o, objectMember{unquote(name), value}), ""
		}
	}
	return o, nil
}

// parseRows splits a valid JSON array of objects. It treats null as an empty array.
func parseRows(text string) (rows []orderedObject, err error) {
	if text != "null" && !strings.HasPrefix(text, "[") {
		return nil, errUnexpectedJSON
	}
	for value := range splitValues(text) {
		row, err := parseObject(value)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// splitValues iterates over the items of a valid JSON array, or alternately over the names and values of an object.
func splitValues(text string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i, start, depth := 1, 1, 0; i < len(text); i++ {
			switch c := text[i]; {
			case c == '"':
				for i++; text[i] != '"'; i++ {
					if text[i] == '\\' {
						i++
					}
				}
			case c == '{' || c == '[':
				depth++
			case c != '}' && c != ']' && c != ',' && c != ':':
			case depth == 0:
				if value := strings.TrimSpace(text[start:i]); value != "" && !yield(value) {
					return
				}
				start = i + 1
			case c == '}' || c == ']':
				depth--
			}
		}
	}
}

// unquote decodes a valid JSON string.
func unquote(literal string) string {
	if !strings.Contains(literal, `\`) && utf8.ValidString(literal) {
		return literal[1 : len(literal)-1]
	}
	var text string
	_ = json.Unmarshal([]byte(literal), &text) // cannot fail for a valid string
	return text
}

// appendTo appends the object to out, formatted as a row of a list.
func (o orderedObject) appendTo(out []byte) []byte {
	const indent = "    "
	if len(o) == 0 {
		return append(out, "{}"...)
	}
	separator := byte('{')
	for _, m := range o {
		out = appendName(append(append(out, separator, '\n'), indent...), m.name)
		out, separator = printable.AppendJSON(append(out, ": "...), m.value, indent), ','
	}
	return append(out, "\n  }"...)
}

func appendName(out []byte, name string) []byte {
	if !strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return append(append(append(out, '"'), name...), '"')
	}
	quoted, _ := printable.MarshalJSON(name, "") // cannot fail for a string
	return append(out, quoted...)
}

// getValue returns the JSON of a member, or "" if the member is missing.
func (o orderedObject) getValue(name string) string {
	if i := slices.IndexFunc(o, func(m objectMember) bool { return m.name == name }); i >= 0 {
		return o[i].value
	}
	return ""
}

// getString returns the value of a member if it is a string, and its raw JSON otherwise. It returns "" if the member is
// missing or null.
func (o orderedObject) getString(name string) (text string) {
	for _, m := range o {
		switch {
		case m.name != name || m.value == "null":
		case m.value[0] == '"':
			text = unquote(m.value)
		default:
			return m.value
		}
	}
	return text
}

// copyString is like getString, but the result does not keep the whole response in memory.
func (o orderedObject) copyString(name string) string { return strings.Clone(o.getString(name)) }

// getObject returns the value of a member, or nil if it is missing or not an object.
func (o orderedObject) getObject(name string) (member orderedObject) {
	if value := o.getValue(name); value != "" {
		member, _ = parseObject(value)
	}
	return member
}

// without removes the named member, and returns the remaining object. It modifies o.
func (o orderedObject) without(name string) orderedObject {
	return slices.DeleteFunc(o, func(m objectMember) bool { return m.name == name })
}

// mergedWith appends the members of another object, which replace any existing members with the same name. It modifies o.
func (o orderedObject) mergedWith(extra orderedObject) orderedObject {
	for _, m := range extra {
		o = o.without(m.name)
	}
	return append(o, extra...)
}

// toObject returns the members of a value's JSON encoding.
func toObject(value any) (orderedObject, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	return parseObject(string(data))
}
