package schema

import (
	"encoding/json"
	"maps"
	"strconv"
	"strings"
	"time"
)

// CheckPrimary returns an error if more than one element of the list is primary (RFC 7643 §2.4).
func CheckPrimary(path string, list []any) error {
	count := 0
	for _, element := range list {
		if IsPrimary(element) {
			count++
		}
	}
	if count > 1 {
		return NewError(InvalidValue, path, "%s has %d primary values, but only one is allowed", path, count)
	}
	return nil
}

// IsPrimary reports whether an element of a multi-valued attribute is the primary
// one.
func IsPrimary(element any) bool {
	o, _ := element.(Object)
	primary, _ := o["primary"].(bool)
	return primary
}

// MaxValues limits the number of elements that are stored for a multi-valued attribute. MaxLinks limits the length of a
// list of group members.
const (
	MaxValues = 1000
	MaxLinks  = 250_000
)

// ValueKey returns a key for detecting duplicate elements in a multi-valued attribute. Two elements are duplicates if
// they have the same "value" and "type", ignoring case unless caseExact is set. If the elements have no "value", or the
// attribute defines custom sub-attributes, then all sub-attributes must be equal.
func ValueKey(a *Attribute, element any) string {
	o, ok := element.(Object)
	if !ok {
		return scalarKey(a, element)
	}
	value := a.SubAttribute("value")
	if a.compareAll || value == nil || o["value"] == nil {
		var w resourceWriter
		w.writeObject(a.SubAttributes, o)
		return string(w.out)
	}
	key := scalarKey(value, o["value"])
	if label := a.SubAttribute("type"); label != nil && o["type"] != nil {
		key += "\x00" + scalarKey(label, o["type"])
	}
	return key
}

func scalarKey(a *Attribute, v any) string {
	switch v := v.(type) {
	case string:
		if a.Type == TypeDateTime {
			at, _ := ParseTime(v) // already validated
			return at.UTC().Format(time.RFC3339Nano)
		}
		if a.CaseExact {
			return v
		}
		return foldForDeduplication(v)
	case json.Number:
		digits, exponent := splitDecimal(v)
		return digits + "e" + strconv.Itoa(exponent)
	case bool:
		return strconv.FormatBool(v)
	case []any:
		key := ""
		for _, item := range v {
			key += scalarKey(a, item) + "\x00"
		}
		return key
	}
	return ""
}

// Dedupe removes elements that duplicate an earlier one (RFC 7643 §2.4). If a removed element was primary, the earlier
// one becomes primary. The second result reports whether any element was removed.
func Dedupe(a *Attribute, list []any) ([]any, bool) {
	if len(list) < 2 {
		return list, false
	}
	kept := make([]any, 0, len(list))
	indexByKey := make(map[string]int, len(list))
	for _, element := range list {
		key := ValueKey(a, element)
		i, repeated := indexByKey[key]
		if !repeated {
			indexByKey[key] = len(kept)
			kept = append(kept, element)
			continue
		}
		if survivor, ok := kept[i].(Object); ok && IsPrimary(element) {
			survivor = maps.Clone(survivor)
			survivor["primary"] = true
			kept[i] = survivor
		}
	}
	return kept, len(kept) < len(list)
}

func (r *Reader) dedupe(a *Attribute, path string, list []any) ([]any, error) {
	kept, dropped := Dedupe(a, list)
	if dropped && !r.Tolerate(DuplicateValue, path) {
		return nil, NewError(InvalidValue, path, "%s contains a duplicate value", path)
	}
	return kept, nil
}

// PrimaryOrFirst returns the list's primary element, or the first element if none is primary. It returns nil for an empty
// list.
func PrimaryOrFirst(list []any) any {
	for _, element := range list {
		if IsPrimary(element) {
			return element
		}
	}
	if len(list) == 0 {
		return nil
	}
	return list[0]
}

// KeepLabels preserves labels (descriptive sub-attributes such as "type") when a client replaces a list with a single
// unlabeled value. It returns the new list, with the labels copied from the old list's primary or first element. A
// "display" label that only repeats the old value is not copied.
func KeepLabels(a *Attribute, old, bare []any) []any {
	before, _ := PrimaryOrFirst(old).(Object)
	if len(bare) != 1 || !a.canHaveLabels() {
		return bare
	}
	after, ok := bare[0].(Object)
	if !ok {
		return bare
	}
	after = maps.Clone(after)
	repeats := strings.EqualFold(GetString(before, "display"), GetString(before, "value"))
	for _, label := range labels {
		if v := before[label]; v != nil && after[label] == nil && !(label == "display" && repeats) {
			after[label] = v
		}
	}
	return []any{after}
}

// KeepLabels applies the package-level KeepLabels function to the referenced attribute. It copies labels from the old
// version of a resource into the updated version, which is modified in place.
func (r Ref) KeepLabels(before, after Object) {
	if r.Attr == nil || r.Sub != nil {
		return
	}
	old, _ := r.getValue(before).([]any)
	if bare, ok := r.getValue(after).([]any); ok {
		r.setValue(after, KeepLabels(r.Attr, old, bare))
	}
}
