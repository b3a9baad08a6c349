package api

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// Patch is the members of a T that a request names. The others stay as they are, also those of objects within it; lists are
// replaced as a whole.
type Patch[T any] struct{ fields map[string]any }

// NewPatch returns a patch of the members that a value of any type has as JSON.
func NewPatch[T any](fields any) (p Patch[T], err error) {
	data, err := json.Marshal(fields)
	if err != nil {
		return p, err
	}
	err = p.UnmarshalJSON(data)
	return p, err
}

// UnmarshalJSON implements json.Unmarshaler. It refuses what does not fit into a T.
func (p *Patch[T]) UnmarshalJSON(data []byte) (err error) {
	if err := json.Unmarshal(data, new(T)); err != nil {
		return err
	}
	p.fields, err = decodeObject(data)
	return err
}

// Apply returns present with the members that the patch names. It shares no memory with present.
func (p Patch[T]) Apply(current T) (next T, err error) {
	data, err := json.Marshal(current)
	if err != nil {
		return next, err
	}
	fields, err := decodeObject(data)
	if err != nil {
		return next, err
	}
	if data, err = json.Marshal(merge(fields, p.fields)); err != nil {
		return next, err
	}
	return next, json.Unmarshal(data, &next)
}

// FieldNames lists the members that the patch names.
func (p Patch[T]) FieldNames() []string { return slices.Sorted(maps.Keys(p.fields)) }

// ZeroValue returns a value of the type that the patch is of.
func (Patch[T]) ZeroValue() any { return *new(T) }

func decodeObject(data []byte) (fields map[string]any, err error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return fields, decoder.Decode(&fields)
}

// merge writes members over others.
func merge(dst, src map[string]any) map[string]any {
	for name, value := range src {
		old, oldIsObject := dst[name].(map[string]any)
		next, nextIsObject := value.(map[string]any)
		if oldIsObject && nextIsObject {
			value = merge(old, next)
		}
		dst[name] = value
	}
	return dst
}
