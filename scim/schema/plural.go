package schema

import (
	"encoding/json"
	"maps"
	"strconv"
	"strings"
	"time"
)

// CheckPrimary refuses a list in which more than one element is primary
// (RFC 7643 §2.4).
func CheckPrimary(path string, list []any) error {
	count := 0
	for _, element := range list {
		if IsPrimary(element) {
			count++
		}
	}
	if count > 1 {
		return NewError(InvalidValue, path, "%s has %d primary values; at most one may be primary", path, count)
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

// MaxValues bounds the elements of a multi-valued attribute that is part of the
// document, MaxLinks those of one list of members.
const (
	MaxValues = 1000
	MaxLinks  = 250_000
)

// ValueKey is equal for elements of a multi-valued attribute that are the same
// value: equal in "value" and "type" under the letter case rule of each, or,
// without "value" or with sub-attributes of its own, equal as a whole.
func ValueKey(a *Attribute, element any) string {
	o, ok := element.(Object)
	if !ok {
		return scalarKey(a, element)
	}
	value := a.Sub("value")
	if a.compareAll || value == nil || o["value"] == nil {
		var w writer
		w.writeObject(a.SubAttributes, o)
		return string(w.out)
	}
	key := scalarKey(value, o["value"])
	if label := a.Sub("type"); label != nil && o["type"] != nil {
		key += "\x00" + scalarKey(label, o["type"])
	}
	return key
}

func scalarKey(a *Attribute, v any) string {
	switch v := v.(type) {
	case string:
		if a.Type == TypeDateTime {
			at, _ := ParseTime(v) // it was read once
			return at.UTC().Format(time.RFC3339Nano)
		}
		if a.CaseExact {
			return v
		}
		return foldForDuplicates(v)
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

// Dedupe drops elements that repeat an earlier one (RFC 7643 §2.4). If the
// repetition was the primary one, the survivor becomes it. The second result
// reports whether any was dropped.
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
		return nil, NewError(InvalidValue, path, "%s holds a value twice", path)
	}
	return kept, nil
}

// Preferred returns the element of a list that stands for all: the primary one, or
// else the first; nil where there is none.
func Preferred(list []any) any {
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

// KeepLabels returns a list of one value that came without labels, in place of
// another list, the labels of the value that stood for that. A display that only
// repeated the old value is none.
func KeepLabels(a *Attribute, old, bare []any) []any {
	before, _ := Preferred(old).(Object)
	if len(bare) != 1 || !a.canHaveLabels() {
		return bare
	}
	after, ok := bare[0].(Object)
	if !ok {
		return bare
	}
	after = maps.Clone(after)
	repeats := strings.EqualFold(String(before, "display"), String(before, "value"))
	for _, label := range labels {
		if v := before[label]; v != nil && after[label] == nil && !(label == "display" && repeats) {
			after[label] = v
		}
	}
	return []any{after}
}

// KeepLabels is the function of that name for a list of a resource that replaces
// another.
func (r Ref) KeepLabels(before, after Object) {
	if r.Attr == nil || r.Sub != nil {
		return
	}
	old, _ := r.value(before).([]any)
	if bare, ok := r.value(after).([]any); ok {
		r.set(after, KeepLabels(r.Attr, old, bare))
	}
}
