package api

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// Patch is a partial update of a T. It holds only the fields that a request sets. Omitted fields are left unchanged,
// even in nested objects. A list is always replaced as a whole.
type Patch[T any] struct{ fields map[string]any }

// NewPatch builds a patch from the JSON encoding of its argument, which may be of any type.
func NewPatch[T any](fields any) (p Patch[T], err error) {
	data, err := json.Marshal(fields)
	if err != nil {
		return p, err
	}
	err = p.UnmarshalJSON(data)
	return p, err
}

// UnmarshalJSON implements json.Unmarshaler. It rejects JSON that cannot be decoded into a T.
func (p *Patch[T]) UnmarshalJSON(data []byte) (err error) {
	if err := json.Unmarshal(data, new(T)); err != nil {
		return err
	}
	p.fields, err = decodeObject(data)
	return err
}

// Apply returns a copy of the given value with the patch applied. The copy shares no memory with the original.
func (p Patch[T]) Apply[_ onDemand](current T) (next T, err error) {
	err = applyFields(p.fields, current, &next)
	return next, err
}

// applyFields merges the patch with the current value and decodes the result into next, which must be a pointer. The
// function is not generic, so it is compiled only once.
func applyFields(patch map[string]any, current, next any) error {
	data, err := json.Marshal(current)
	if err != nil {
		return err
	}
	fields, err := decodeObject(data)
	if err != nil {
		return err
	}
	if data, err = json.Marshal(mergeFields(fields, patch)); err != nil {
		return err
	}
	return json.Unmarshal(data, next)
}

// FieldNames returns the sorted JSON names of the top-level fields that the patch sets.
func (p Patch[T]) FieldNames[_ onDemand]() []string { return slices.Sorted(maps.Keys(p.fields)) }

// ZeroValue returns the zero value of T, so that callers can find out which type is being patched.
func (Patch[T]) ZeroValue() any { return *new(T) }

func decodeObject(data []byte) (fields map[string]any, err error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return fields, decoder.Decode(&fields)
}

// mergeFields recursively copies the fields of src into dst and returns dst.
func mergeFields(dst, src map[string]any) map[string]any {
	for name, value := range src {
		old, oldIsObject := dst[name].(map[string]any)
		next, nextIsObject := value.(map[string]any)
		if oldIsObject && nextIsObject {
			value = mergeFields(old, next)
		}
		dst[name] = value
	}
	return dst
}
