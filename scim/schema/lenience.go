package schema

import "strings"

// QuirkUse records one use of a Quirk, so that people can see what their
// identity provider really sent.
type QuirkUse struct {
	Quirk
	// Path is where it happened, in the form of RFC 7644 §3.10 or the name the
	// client sent; cut to a bounded length.
	Path string
}

// IsOmission reports whether something of the request was passed over: what is at
// Path.
func (c QuirkUse) IsOmission() bool {
	return c.Quirk == UnknownAttribute || c.Quirk == UnknownMember
}

// maxQuirkUses bounds how many of one kind are kept of a request: they explain,
// they are not a log.
const maxQuirkUses = 32

// pathLimit has room for every attribute that a schema can have, with its URN: who
// reads of a name that was left out wants to see its end.
const pathLimit = maxURN + 2*maxName + len(":.")

// Quirks collects what was tolerated in one request. The zero value is
// ready to use.
type Quirks []QuirkUse

// Record adds a quirk unless it is there already or there are too many of its
// kind.
func (c *Quirks) Record(t Quirk, path string) {
	entry, count := QuirkUse{Quirk: t, Path: truncate(path, pathLimit)}, 0
	for _, existing := range *c {
		if existing.Quirk == t {
			count++
		}
		if existing == entry || count == maxQuirkUses {
			return
		}
	}
	*c = append(*c, entry)
}

// Add notes what a part of the request used.
func (c *Quirks) Add(list []QuirkUse) {
	for _, quirk := range list {
		c.Record(quirk.Quirk, quirk.Path)
	}
}

// Lenience is a dialect at work: what may be tolerated, and what was.
type Lenience struct {
	Dialect Dialect
	Quirks  Quirks
}

// Tolerate reports whether a deviation is tolerated, and notes that it was.
func (l *Lenience) Tolerate(t Quirk, path string) bool {
	if !l.Dialect.Allows(t) {
		return false
	}
	l.Quirks.Record(t, path)
	return true
}

// Find is ResourceType.Find for a name in a request: what is spelled otherwise
// than RFC 7644 §3.10 has it is noted.
func (l *Lenience) Find(rt *ResourceType, name string) (Ref, bool) {
	ref, needs, ok := rt.find(name)
	for _, t := range needs {
		ok = ok && l.Tolerate(t, name)
	}
	return ref, ok
}

// ResolveKey resolves a name that is a key of an object: of a body, of the value of a
// PATCH without path, or of the object that stands there under the URN of a
// schema, in which case within is that schema. path is the key as a path from
// the root; what of it is in brackets is not looked at.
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

// IgnoreUnknown judges a key that Key does not resolve: a name that no schema has is
// left out, and noted; one that could mean several attributes is refused.
func (l *Lenience) IgnoreUnknown(rt *ResourceType, path string) error {
	if _, _, ambiguous := rt.findAmbiguity(path); !ambiguous && l.Tolerate(UnknownAttribute, path) {
		return nil
	}
	return NewError(InvalidValue, path, "%s", rt.ExplainUnresolved(path))
}

// CheckMessageSchemas checks that a protocol message, such as a PATCH, names its schema (RFC
// 7644 §3.1). v is its member schemas.
func (l *Lenience) CheckMessageSchemas(v any, urn string) error {
	list, ok := v.([]any)
	if text, isText := v.(string); isText && l.Tolerate(SingleForList, "schemas") {
		list, ok = []any{text}, true
	}
	if !ok && v != nil {
		return NewError(InvalidSyntax, "schemas", "schemas must be a list of URNs")
	}
	for _, item := range list {
		if text, _ := item.(string); strings.EqualFold(text, urn) {
			return nil
		}
	}
	if !l.Tolerate(MissingSchemas, "schemas") {
		return NewError(InvalidSyntax, "schemas", `schemas must name the message: ["%s"]`, urn)
	}
	return nil
}
