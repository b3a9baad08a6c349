package schema

import "strings"

// QuirkUse records one use of a Quirk, so that administrators can see what their identity provider actually sent.
type QuirkUse struct {
	Quirk
	// Path is the affected attribute, either in the notation of RFC 7644 §3.10 or as the client spelled it. It is
	// truncated to pathLimit.
	Path string
}

// IgnoresInput reports whether the quirk caused part of the request to be ignored. Path identifies that part.
func (u QuirkUse) IgnoresInput() bool {
	return u.Quirk == UnknownAttribute || u.Quirk == UnknownMember
}

// maxQuirkUses limits how many uses of each quirk are recorded per request. The records are only examples that help
// explain the request, not a complete log.
const maxQuirkUses = 32

// pathLimit is the maximum length of a recorded path. It is large enough for any fully qualified attribute name, so
// that administrators can always tell which attribute was ignored.
const pathLimit = maxURN + 2*maxName + len(":.")

// Quirks collects the quirks that one request used. The zero value is ready to use.
type Quirks []QuirkUse

// Record adds a use of a quirk to the list, unless that use is already listed or the quirk has reached maxQuirkUses.
func (q *Quirks) Record(quirk Quirk, path string) {
	entry := QuirkUse{Quirk: quirk, Path: truncate(path, pathLimit)}
	count := 0
	for _, existing := range *q {
		if existing.Quirk == quirk {
			count++
		}
		if existing == entry || count == maxQuirkUses {
			return
		}
	}
	*q = append(*q, entry)
}

// RecordAll records each of the given uses.
func (q *Quirks) RecordAll(list []QuirkUse) {
	for _, quirk := range list {
		q.Record(quirk.Quirk, quirk.Path)
	}
}

// Lenience applies a dialect to one request and records the quirks that the request uses.
type Lenience struct {
	Dialect Dialect
	Quirks  Quirks
}

// Tolerate reports whether the dialect allows the quirk, and records its use if so.
func (l *Lenience) Tolerate(quirk Quirk, path string) bool {
	if !l.Dialect.Allows(quirk) {
		return false
	}
	l.Quirks.Record(quirk, path)
	return true
}

// Find is like ResourceType.Find, but enforces the dialect. A name that deviates from RFC 7644 §3.10 is accepted only
// if the dialect allows the deviation. Any quirks used are recorded.
func (l *Lenience) Find(rt *ResourceType, name string) (Ref, bool) {
	ref, needs, ok := rt.findWithQuirks(name)
	for _, quirk := range needs {
		ok = ok && l.Tolerate(quirk, name)
	}
	return ref, ok
}

// ResolveKey resolves an object key to an attribute. The object is either a request body or the value of a PATCH
// operation that has no path. The schema argument is nil unless the object is nested under that schema's URN.
//
// The returned path is the key's full path from the root of the resource. Filters in brackets are not parsed.
func (l *Lenience) ResolveKey(rt *ResourceType, within *Schema, key string) (path string, ref Ref, ok bool) {
	path = strings.TrimSpace(key)
	name, _, _ := strings.Cut(path, "[")
	if within != nil && within != rt.Core && !isURN(name) {
		path, name = within.ID+":"+path, within.ID+":"+name
	}
	ref, ok = l.Find(rt, name)
	plain := ref.URN != rt.Core.ID // an extension's attributes are sent under its URN
	if ref.Attr != nil {
		plain = !strings.ContainsAny(key, ":.[")
	}
	return path, ref, ok && (plain || l.Tolerate(QualifiedKey, key))
}

// IgnoreUnknown handles a key that ResolveKey could not resolve. If no schema defines the name and the dialect allows
// unknown attributes, IgnoreUnknown records the quirk and returns nil. Otherwise it returns an error. An ambiguous name
// is always an error.
func (l *Lenience) IgnoreUnknown(rt *ResourceType, path string) error {
	if _, _, ambiguous := rt.findAmbiguity(path); !ambiguous && l.Tolerate(UnknownAttribute, path) {
		return nil
	}
	return NewError(InvalidValue, path, "%s", rt.ExplainUnresolved(path))
}

// CheckMessageSchemas checks that the "schemas" attribute of a protocol message, such as a PATCH request, lists the
// given URN (RFC 7644 §3.1).
func (l *Lenience) CheckMessageSchemas(v any, urn string) error {
	list, ok := v.([]any)
	if text, isText := v.(string); isText && l.Tolerate(SingleForList, "schemas") {
		list, ok = []any{text}, true
	}
	if !ok && v != nil {
		return NewError(InvalidSyntax, "schemas", "the schemas attribute must be a list of URNs")
	}
	for _, item := range list {
		if text, _ := item.(string); strings.EqualFold(text, urn) {
			return nil
		}
	}
	if !l.Tolerate(MissingSchemas, "schemas") {
		return NewError(InvalidSyntax, "schemas",
			`the schemas attribute must contain the URN for this request type: ["%s"]`, urn)
	}
	return nil
}
