package schema

import (
	"cmp"
	"strings"
)

// Ref is an attribute reference that was resolved against a resource type
// (RFC 7644 §3.10). Attr is nil when it names a schema as a whole.
type Ref struct {
	// URN is the extension's URN; empty for common and core attributes, but not
	// for the core schema as a whole.
	URN  string
	Attr *Attribute
	Sub  *Attribute
}

// Target returns the attribute that has the value: the sub-attribute, if there is one.
func (r Ref) Target() *Attribute { return cmp.Or(r.Sub, r.Attr) }

// String returns the canonical spelling: emails.value, or for extensions
// urn:…:User:manager.value.
func (r Ref) String() string {
	var b strings.Builder
	b.WriteString(r.URN)
	if r.Attr != nil {
		if r.URN != "" {
			b.WriteByte(':')
		}
		b.WriteString(r.Attr.Name)
	}
	if r.Sub != nil {
		b.WriteByte('.')
		b.WriteString(r.Sub.Name)
	}
	return b.String()
}

// Find resolves what a client calls an attribute. It is the one rule for names,
// in bodies, paths, filters, projections and orders. Letter case and blanks
// around the name do not count.
//
//	userName, name.givenName        a common or core attribute, or a part of it
//	urn:…:core:2.0:User:userName    the same with its URN
//	urn:…:enterprise:2.0:User:manager.value
//	                                an attribute of an extension
//	urn:…:enterprise:2.0:User.manager, urn:…:enterprise:2.0Usermanager
//	                                a URN whose colons became dots, or got lost
//	urn:…:core:2.0:User:name:givenName
//	                                a colon before a part
//	manager, manager.value          without URN, where one extension has the name
//	urn:…:core:2.0:User             a schema as a whole
//
// ok is false when the resource type has no such attribute.
func (rt *ResourceType) Find(name string) (ref Ref, ok bool) {
	ref, _, ok = rt.find(name)
	return ref, ok
}

// find is Find that also tells which quirk the spelling asks for: none for
// the forms of RFC 7644 §3.10.
func (rt *ResourceType) find(name string) (ref Ref, needs []Quirk, ok bool) {
	s, rest, exact := rt.splitURN(strings.TrimSpace(name))
	attr, sub := cutSub(rest)
	if s != nil && !exact || strings.HasPrefix(sub, ":") {
		needs = append(needs, LooseURN)
	}
	if s != nil && rest == "" {
		return Ref{URN: s.ID}, needs, true
	}
	ref, other := rt.resolveName(s, attr)
	if ref.Attr == nil || other.Attr != nil {
		return Ref{}, nil, false
	}
	if ref.URN != "" && (s == nil || s == rt.Core) {
		needs = append(needs, RootExtensionName)
	}
	if sub == "" {
		return ref, needs, true
	}
	ref.Sub = ref.Attr.Sub(sub[1:])
	return ref, needs, ref.Sub != nil
}

// cutSub cuts a name without URN before its separator, with which sub begins.
func cutSub(name string) (attr, sub string) {
	if i := strings.IndexAny(name, ".:"); i >= 0 {
		return name[:i], name[i:]
	}
	return name, ""
}

// resolveName finds the attribute that a name means below the URN of a schema, which is
// nil where there was none. Without the URN of an extension the name may be one of
// an extension too; other is a second one that it could mean then. The enterprise
// extension goes before an organization's own, so that defining one takes nothing
// away.
func (rt *ResourceType) resolveName(s *Schema, name string) (ref, other Ref) {
	if s != nil && s != rt.Core {
		return Ref{URN: s.ID, Attr: s.Attribute(name)}, Ref{}
	}
	if a := rt.Attribute(name); a != nil {
		return Ref{Attr: a}, Ref{}
	}
	for _, e := range rt.Extensions {
		found := Ref{URN: e.Schema.ID, Attr: e.Schema.Attribute(name)}
		switch {
		case found.Attr == nil:
		case found.URN == EnterpriseURN:
			return found, Ref{}
		case ref.Attr == nil:
			ref = found
		default:
			other = found
		}
	}
	return ref, other
}

// findAmbiguity returns two of the attributes that a name could mean; ok is false where
// it means one, or none.
func (rt *ResourceType) findAmbiguity(name string) (ref, other Ref, ok bool) {
	name, _, _ = strings.Cut(name, "[")
	s, rest, _ := rt.splitURN(strings.TrimSpace(name))
	attr, _ := cutSub(rest)
	ref, other = rt.resolveName(s, attr)
	return ref, other, other.Attr != nil
}

// ExplainUnresolved says why Find does not know a name: no schema has it, or several
// extensions do.
func (rt *ResourceType) ExplainUnresolved(name string) string {
	if ref, other, ok := rt.findAmbiguity(name); ok {
		return Quote(name) + " could be " + ref.String() + " or " + other.String() + "; name it with its URN"
	}
	return rt.Name + " has no attribute " + Quote(name)
}

// SplitURN cuts the URN of a known schema off the front of a name, in any of the
// spellings that Find reads. It returns the schema, or nil when the name is none
// that begins with one, and what follows the URN and its separator.
func (rt *ResourceType) SplitURN(name string) (s *Schema, rest string) {
	s, rest, _ = rt.splitURN(name)
	return s, rest
}

// splitURN looks for a schema that has what follows its URN, because URNs hold dots
// and colons themselves, may begin with one another, and may have lost the colon
// after them. A URN in its own spelling goes before others, a longer one before a
// shorter one.
func (rt *ResourceType) splitURN(name string) (s *Schema, rest string, exact bool) {
	rest = name
	if !strings.Contains(name, ":") && !isURN(name) {
		return nil, rest, false
	}
	consider := func(candidate *Schema) {
		after, same, ok := cutURN(name, candidate.ID)
		if !ok || s != nil && (exact && !same || same == exact && len(candidate.ID) < len(s.ID)) {
			return
		}
		if ref, _ := rt.resolveName(candidate, leadingName(after)); after == "" || ref.Attr != nil {
			s, rest, exact = candidate, after, same
		}
	}
	consider(rt.Core)
	for _, e := range rt.Extensions {
		consider(e.Schema)
	}
	return s, rest, exact
}

// isURN reports whether a name begins as all URNs do.
func isURN(name string) bool {
	return len(name) > 3 && strings.EqualFold(name[:3], "urn") && isSeparator(name[3])
}

// leadingName is the name of an attribute (RFC 7643 §2.1) at the front of a text.
func leadingName(text string) string {
	for i, c := range []byte(text) {
		if !isAlphanumeric(c) && strings.IndexByte("$-_", c) < 0 {
			return text[:i]
		}
	}
	return text
}

// cutURN cuts one URN off the front of a name, and the separator after it. exact is
// false when a separator is another one than it should be, is missing or doubled.
func cutURN(name, urn string) (rest string, exact, ok bool) {
	if n := len(urn); len(name) >= n && strings.EqualFold(name[:n], urn) {
		rest = strings.TrimLeft(name[n:], ":.")
		return rest, len(name) == n || name[n:len(name)-len(rest)] == ":", true
	}
	i := 0
	for j := 0; j < len(urn); j++ {
		if isSeparator(urn[j]) {
			continue
		}
		for i < len(name) && isSeparator(name[i]) {
			i++
		}
		if i == len(name) || name[i]|0x20 != urn[j]|0x20 {
			return "", false, false
		}
		i++
	}
	return strings.TrimLeft(name[i:], ":."), false, true
}

func isSeparator(c byte) bool { return c == ':' || c == '.' }
