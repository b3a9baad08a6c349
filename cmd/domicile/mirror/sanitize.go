package mirror

import (
	"bytes"
	"encoding/json"
	"strings"
)

// sanitize replaces NUL, the only character that PostgreSQL cannot store in a text value.
func sanitize(text string) string { return strings.ReplaceAll(text, "\x00", "\uFFFD") }

// sanitizeAll sanitizes each string. It never returns nil, which would be stored as NULL.
func sanitizeAll(texts []string) []string {
	all := make([]string, len(texts))
	for i, text := range texts {
		all[i] = sanitize(text)
	}
	return all
}

func nullIfEmpty(text string) any {
	if text == "" {
		return nil
	}
	return sanitize(text)
}

// toJSONB encodes attributes as a JSON object that a jsonb column accepts.
func toJSONB(attributes map[string]json.RawMessage) string {
	if len(attributes) == 0 {
		return "{}"
	}
	var object map[string]any
	raw, _ := json.Marshal(attributes) // cannot fail: the values were decoded from JSON
	in := json.NewDecoder(bytes.NewReader(raw))
	in.UseNumber()
	_ = in.Decode(&object)
	raw, _ = json.Marshal(sanitizeValue(object))
	return string(raw)
}

func sanitizeValue(value any) any {
	switch value := value.(type) {
	case string:
		return sanitize(value)
	case json.Number: // PostgreSQL rejects very large numbers, so store them as strings
		if _, exponent, _ := strings.Cut(strings.ToLower(string(value)), "e"); len(value) > 1000 ||
			len(strings.TrimLeft(exponent, "+-")) > 3 {
			return string(value)
		}
	case []any:
		for i := range value {
			value[i] = sanitizeValue(value[i])
		}
	case map[string]any:
		object := make(map[string]any, len(value))
		for name, member := range value {
			object[sanitize(name)] = sanitizeValue(member)
		}
		return object
	}
	return value
}
