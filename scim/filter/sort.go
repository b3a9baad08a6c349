package filter

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"domicile/scim/schema"
)

// Sort is the sort order of a query (RFC 7644 §3.4.2.3). The zero value means no sorting: all keys are equal.
type Sort struct {
	ref        schema.Ref
	descending bool
}

// ParseSort parses the sortBy and sortOrder parameters. If sortBy is empty, it returns the zero Sort. The default order
// is ascending. The error has the scimType invalidPath for an unknown attribute, or invalidValue for an unknown order.
func ParseSort(rt *schema.ResourceType, sortBy, sortOrder string) (Sort, error) {
	if sortBy == "" {
		return Sort{}, nil
	}
	ref, ok := rt.Find(sortBy)
	if !ok || ref.Attr == nil || isSecret(ref) {
		return Sort{}, schema.NewError(schema.InvalidPath, "", "sortBy: %s", rt.ExplainUnresolved(sortBy))
	}
	if a := ref.Target(); a.Type == schema.TypeComplex {
		if ref.Sub = a.SubAttribute("value"); ref.Sub == nil {
			return Sort{}, schema.NewError(schema.InvalidPath, "",
				"sortBy: %s is a complex attribute; specify a sub-attribute", ref)
		}
	}
	s := Sort{ref: ref, descending: strings.EqualFold(sortOrder, "descending")}
	if !s.descending && sortOrder != "" && !strings.EqualFold(sortOrder, "ascending") {
		return Sort{}, schema.NewError(schema.InvalidValue, "", "sortOrder must be \"ascending\" or \"descending\", not %s",
			schema.Quote(sortOrder))
	}
	return s, nil
}

// IsZero reports whether no sorting was requested.
func (s Sort) IsZero() bool { return s.ref.Attr == nil }

// Attribute returns the top-level key of the attribute to sort by (see ReferencedAttributes). It returns "" for the zero Sort.
func (s Sort) Attribute() string {
	if s.IsZero() {
		return ""
	}
	return topLevelKey(s.ref)
}

// String returns the sort order in canonical form. Cursors are bound to this string.
func (s Sort) String() string {
	if s.IsZero() {
		return ""
	}
	if s.descending {
		return s.ref.String() + " descending"
	}
	return s.ref.String() + " ascending"
}

// Key is the sort key of a resource.
type Key struct {
	present bool
	nanos   int32   // of a time
	number  float64 // for a time, its Unix seconds
	text    string
}

// TimeKey returns the sort key of a dateTime.
func TimeKey(at time.Time) Key {
	return Key{present: true, number: float64(at.Unix()), nanos: int32(at.Nanosecond())}
}

// Clone returns a key that shares no memory with the value that it was computed from.
func (k Key) Clone() Key {
	k.text = strings.Clone(k.text)
	return k
}

// Ref returns the attribute to sort by.
func (s Sort) Ref() schema.Ref { return s.ref }

// StringKey returns the sort key for a string value of the attribute.
func (s Sort) StringKey(text string) Key {
	a := s.ref.Target()
	if a.Type == schema.TypeDateTime {
		if at, ok := schema.ParseTime(text); ok {
			return TimeKey(at)
		}
	}
	if !a.CaseExact {
		text = schema.Fold(text)
	}
	if s.ref.URN == "" && a.Name == "userName" { // The ledger orders users by their trimmed names.
		text = strings.TrimSpace(text)
	}
	return Key{present: true, text: text}
}

// Key returns the sort key of a resource. For a multi-valued attribute, it uses the primary value, or the first value
// if none is primary.
func (s Sort) Key(o schema.Object) Key {
	if s.IsZero() {
		return Key{}
	}
	if s.ref.URN != "" {
		o, _ = o[s.ref.URN].(schema.Object)
	}
	v := sortValue(o[s.ref.Attr.Name])
	if s.ref.Sub != nil {
		inner, _ := v.(schema.Object)
		v = inner[s.ref.Sub.Name]
	}
	return s.keyForValue(v)
}

// ExtractSortValue returns an object that contains only the sort value of o, for storing in a cursor.
func (s Sort) ExtractSortValue(o schema.Object) schema.Object {
	if s.IsZero() {
		return schema.Object{}
	}
	from := o
	if s.ref.URN != "" {
		from, _ = o[s.ref.URN].(schema.Object)
	}
	v := sortValue(from[s.ref.Attr.Name])
	if s.ref.Sub != nil {
		inner, _ := v.(schema.Object)
		v = schema.Object{}
		if sub, ok := inner[s.ref.Sub.Name]; ok {
			v = schema.Object{s.ref.Sub.Name: sub}
		}
	}
	if v == nil {
		return schema.Object{}
	}
	sample := schema.Object{s.ref.Attr.Name: v}
	if s.ref.URN != "" {
		sample = schema.Object{s.ref.URN: sample}
	}
	return sample
}

// sortValue returns the value to sort by. For a list, that is the primary element, or the first element if none is
// primary. Any other value is returned as is.
func sortValue(v any) any {
	if list, ok := v.([]any); ok {
		return schema.PrimaryOrFirst(list)
	}
	return v
}

func (s Sort) keyForValue(v any) Key {
	switch v := v.(type) {
	case string:
		return s.StringKey(v)
	case bool:
		return Key{present: true, text: strconv.FormatBool(v)}
	case json.Number:
		f, err := v.Float64()
		return Key{present: err == nil, number: f}
	}
	return Key{}
}

// Compare orders two keys. Missing values come last in ascending order and first in descending order.
func (s Sort) Compare(a, b Key) int {
	order := compareKeys(a, b)
	if s.descending {
		return -order
	}
	return order
}

func compareKeys(a, b Key) int {
	if a.present != b.present {
		if a.present {
			return -1
		}
		return 1
	}
	return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.nanos, b.nanos), strings.Compare(a.text, b.text))
}
