package googletest

import "strings"

// Mask is a selection of fields, as in the parameter "fields". A nil Mask selects a whole value.
type Mask map[string]Mask

// ParseMask parses a selection such as "nextPageToken,users(id,name(fullName))". Paths with slashes and wildcards are not supported.
func ParseMask(text string) (mask Mask, ok bool) {
	mask, rest := parseMaskList(text)
	return mask, mask != nil && rest == ""
}

// parseMaskList stops before a closing parenthesis. It returns nil if the list is malformed.
func parseMaskList(text string) (mask Mask, rest string) {
	mask = Mask{}
	for hasMore := true; hasMore; text, hasMore = strings.CutPrefix(text, ",") {
		end := strings.IndexAny(text+",", ",()")
		name := text[:end]
		mask[name], text = nil, text[end:]
		if inner, isNested := strings.CutPrefix(text, "("); isNested {
			var isClosed bool
			mask[name], text = parseMaskList(inner)
			if text, isClosed = strings.CutPrefix(text, ")"); !isClosed {
				return nil, ""
			}
		}
		if name == "" {
			return nil, ""
		}
	}
	return mask, text
}

// isWithin reports whether all of the mask's fields are known.
func (m Mask) isWithin(known Mask) bool {
	for name, inner := range m {
		if fields, ok := known[name]; !ok || !inner.isWithin(fields) {
			return false
		}
	}
	return true
}

// apply deletes the fields that are not selected.
func (m Mask) apply(value any) {
	if m == nil {
		return
	}
	switch value := value.(type) {
	case []object:
		for _, entry := range value {
			m.apply(entry)
		}
	case object:
		for name, field := range value {
			if inner, ok := m[name]; ok {
				inner.apply(field)
			} else {
				delete(value, name)
			}
		}
	}
}
