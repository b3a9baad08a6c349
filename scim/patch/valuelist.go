package patch

import (
	"slices"

	"domicile/scim/schema"
)

// valueList holds the elements of a multi-valued attribute while a document is applied. It keeps their keys from one step to the
// next, so that a step decodes and folds only the elements that it touches.
type valueList struct {
	attr   *schema.Attribute
	list   []any
	keys   []elementKeys  // one for each element
	copies map[string]int // the number of elements with each duplicate key
	// changed lists the indexes of the elements that the current step created or modified. If one of them is primary, it becomes the
	// only primary element.
	changed []int
}

// elementKeys holds the forms in which an element is compared.
type elementKeys struct {
	duplicate string // the element's schema.ValueKey
	folded    string // its value, folded as in a filter
	exact     string // its value, as a removal by value compares it
}

// keysOf leaves the keys of the value empty if the element has none.
func (v *valueList) keysOf(element any) elementKeys {
	keys := elementKeys{duplicate: schema.ValueKey(v.attr, element)}
	value, valueAttr := element, v.attr
	if o, isObject := element.(schema.Object); isObject {
		value, valueAttr = o["value"], v.attr.SubAttribute("value")
	}
	if valueAttr != nil {
		text, _ := value.(string)
		keys.folded, keys.exact = schema.Fold(text), schema.ValueKey(valueAttr, value)
	}
	return keys
}

// reset replaces all elements. It takes ownership of the list.
func (v *valueList) reset(list []any) {
	v.list, v.keys, v.copies = list, make([]elementKeys, len(list)), make(map[string]int, len(list))
	for i, element := range list {
		v.keys[i] = v.keysOf(element)
		v.copies[v.keys[i].duplicate]++
	}
}

func (v *valueList) append(element any) {
	keys := v.keysOf(element)
	v.changed = append(v.changed, len(v.list))
	v.list, v.keys = append(v.list, element), append(v.keys, keys)
	v.copies[keys.duplicate]++
}

// set replaces the element at index i and marks it as changed.
func (v *valueList) set(i int, element any) {
	v.changed = append(v.changed, i)
	v.forget(i)
	v.list[i], v.keys[i] = element, v.keysOf(element)
	v.copies[v.keys[i].duplicate]++
}

// removeAt removes the elements at the given indexes, which are in ascending order.
func (v *valueList) removeAt(indexes []int) {
	for _, i := range slices.Backward(indexes) {
		v.forget(i)
		v.list, v.keys = slices.Delete(v.list, i, i+1), slices.Delete(v.keys, i, i+1)
	}
}

func (v *valueList) forget(i int) {
	key := v.keys[i].duplicate
	if v.copies[key]--; v.copies[key] == 0 {
		delete(v.copies, key)
	}
}

// indexOf returns the index of the element that the given one would duplicate, or -1.
func (v *valueList) indexOf(element any) int {
	key := schema.ValueKey(v.attr, element)
	if v.copies[key] == 0 {
		return -1
	}
	return slices.IndexFunc(v.keys, func(keys elementKeys) bool { return keys.duplicate == key })
}

// indexesWhere returns the indexes of the elements that pass a test, in ascending order.
func (v *valueList) indexesWhere(test func(i int) bool) (indexes []int) {
	for i := range v.list {
		if test(i) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func (v *valueList) dedupe() {
	if len(v.copies) < len(v.list) {
		kept, _ := schema.Dedupe(v.attr, v.list)
		v.reset(kept)
	}
}
