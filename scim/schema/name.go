package schema

import (
	"cmp"
	"strings"
)

// Ref is an attribute reference that has been resolved against a resource type (RFC 7644 §3.10). Attr is nil if the
// reference is to an entire schema.
type Ref struct {
	// URN identifies the extension that the reference belongs to. It is empty for common and core attributes. For a
	// reference to the entire core schema, it is the core schema's URN.
	URN  string
	Attr *Attribute
	Sub  *Attribute
}

// Target returns the sub-attribute if there is one, and otherwise the attribute.
func (r Ref) Target() *Attribute { return cmp.Or(r.Sub, r.Attr) }

// String returns the canonical path, such as emails.value, or urn:…:User:manager.value for an extension attribute.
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

// Find resolves an attribute name sent by a client. It is used for all names in bodies, paths, filters, projections and
// sort parameters. Case and surrounding white space are ignored. It accepts these forms:
//
//	userName, name.givenName        a common or core attribute or sub-attribute
//	urn:…:core:2.0:User:userName    the same, qualified with its URN
//	urn:…:enterprise:2.0:User:manager.value
//	                                an extension attribute
//	urn:…:enterprise:2.0:User.manager, urn:…:enterprise:2.0Usermanager
//	                                a URN with dots for colons, or with missing colons
//	urn:…:core:2.0:User:name:givenName
//	                                a colon before the sub-attribute
//	manager, manager.value          an unqualified extension attribute, if unambiguous
//	urn:…:core:2.0:User             an entire schema
//
// ok is false if the resource type has no such attribute.
func (rt *ResourceType) Find(name string) (ref Ref, ok bool) {
	ref, _, ok = rt.findWithQuirks(name)
	return ref, ok
}

// findWithQuirks is like Find, but also returns the quirks needed to accept this spelling of the name. The standard
// forms in RFC 7644 §3.10 need no quirks.
func (rt *ResourceType) findWithQuirks(name string) (ref Ref, needs []Quirk, ok bool) {
	s, rest, exact := rt.splitURN(strings.TrimSpace(name))
	attr, sub := splitSubAttribute(rest)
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
	ref.Sub = ref.Attr.SubAttribute(sub[1:])
	return ref, needs, ref.Sub != nil
}

// splitSubAttribute splits an unqualified name into an attribute and a sub-attribute. The sub-attribute includes the leading
// separator.
func splitSubAttribute(name string) (attr, sub string) {
	if i := strings.IndexAny(name, ".:"); i >= 0 {
		return name[:i], name[i:]
	}
	return name, ""
}

// resolveName looks up an attribute name in the given schema. It also searches the extensions if that schema is the
// core schema, or is nil because the name had no URN. If the name is ambiguous, the second result is another matching
// attribute.
//
// The enterprise extension takes precedence over custom schemas, so that adding a custom schema does not change what
// existing names refer to.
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

// findAmbiguity reports whether a name is ambiguous. If so, it also returns two attributes that the name could refer
// to.
func (rt *ResourceType) findAmbiguity(name string) (ref, other Ref, ok bool) {
	name, _, _ = strings.Cut(name, "[")
	s, rest, _ := rt.splitURN(strings.TrimSpace(name))
	attr, _ := splitSubAttribute(rest)
	ref, other = rt.resolveName(s, attr)
	return ref, other, other.Attr != nil
}

// ExplainUnresolved returns a message that explains why Find cannot resolve a name: the name is either unknown or
// ambiguous.
func (rt *ResourceType) ExplainUnresolved(name string) string {
	if ref, other, ok := rt.findAmbiguity(name); ok {
		return Quote(name) + " could refer to " + ref.String() + " or " + other.String() +
			"; prefix the name with its schema URN"
	}
	return rt.Name + " has no attribute " + Quote(name)
}

// SplitURN splits a name that starts with the URN of a known schema. The URN may use any spelling that Find accepts.
// SplitURN returns the schema and the rest of the name, without the separator. The schema is nil if the name does not
// start with a known URN.
func (rt *ResourceType) SplitURN(name string) (s *Schema, rest string) {
	s, rest, _ = rt.splitURN(name)
	return s, rest
}

// splitURN implements SplitURN. It is hard to tell where a URN ends, because URNs contain dots and colons, may be
// prefixes of one another, and may be sent without the trailing colon. A schema therefore matches only if it defines
// the attribute that follows its URN. A correctly spelled URN takes precedence over a misspelled one, and a longer URN
// over a shorter one.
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

// isURN reports whether the given name starts with "urn" followed by a separator.
func isURN(name string) bool {
	return len(name) > 3 && strings.EqualFold(name[:3], "urn") && isSeparator(name[3])
}

// leadingName returns the attribute name (RFC 7643 §2.1) at the start of text.
func leadingName(text string) string {
	for i, c := range []byte(text) {
		if !isAlphanumeric(c) && strings.IndexByte("$-_", c) < 0 {
			return text[:i]
		}
	}
	return text
}

// cutURN removes a leading URN and the separator after it from a name. It tolerates incorrect, missing or repeated
// separators, but then reports the match as inexact.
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
