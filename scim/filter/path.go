package filter

import (
	"strings"

	"domicile/scim/schema"
)

// Path is the target of a PATCH operation (RFC 7644 §3.5.2). It has the form attribute, attribute.sub,
// attribute[filter] or attribute[filter].sub, optionally prefixed with a schema URN. It may also be just the URN of an
// extension, in which case Attr is nil.
type Path struct {
	schema.Ref
	// Filter is the value filter in brackets, or nil if there is none.
	Filter Node
}

// String returns the path in canonical form.
func (p Path) String() string {
	if p.Filter == nil {
		return p.Ref.String()
	}
	text := schema.Ref{URN: p.URN, Attr: p.Attr}.String() + "[" + p.Filter.String() + "]"
	if p.Sub != nil {
		text += "." + p.Sub.Name
	}
	return text
}

// ParsePath parses the path of a PATCH operation. It also returns the quirks that it tolerated. An error inside the
// brackets has the scimType invalidFilter. Any other error has the scimType invalidPath.
func ParsePath(rt *schema.ResourceType, text string, d schema.Dialect) (Path, []schema.QuirkUse, error) {
	text = strings.Trim(text, " \t")
	p := parser{
		types:    []*schema.ResourceType{rt},
		Lenience: schema.Lenience{Dialect: d},
		lexer:    lexer{text: text, scimType: schema.InvalidPath, label: "path " + schema.Quote(text)},
	}
	path, err := p.parsePath(rt)
	return path, p.Quirks, err
}

func (p *parser) parsePath(rt *schema.ResourceType) (Path, error) {
	if err := p.validate(); err != nil {
		return Path{}, err
	}
	name := p.scanName(rt)
	if name == "" {
		return Path{}, p.errorf("expected an attribute name")
	}
	ref, ok := p.Find(rt, name)
	if !ok {
		return Path{}, p.errorfAt(0, "%s", rt.ExplainUnresolved(name))
	}
	path := Path{Ref: ref}
	p.skipSpace()
	if p.accept('[') {
		if err := p.parsePathFilter(&path); err != nil {
			return Path{}, err
		}
	}
	if !p.isAtEnd() {
		return Path{}, p.errorf("expected the end of the path, but found %s", schema.Quote(p.text[p.pos:]))
	}
	return path, nil
}

// parsePathFilter parses the rest of a path after the opening bracket.
func (p *parser) parsePathFilter(path *Path) error {
	if path.Attr == nil || path.Sub != nil || !path.Attr.MultiValued {
		return p.errorfAt(p.pos-1, "only a multi-valued attribute can have a filter")
	}
	p.scimType = schema.InvalidFilter
	n, err := p.parseValueFilter(path.Attr)
	if err != nil {
		return err
	}
	p.scimType = schema.InvalidPath
	path.Filter = n
	p.skipSpace()
	if !p.accept('.') {
		return nil
	}
	start := p.pos
	name := p.scanName(nil)
	if path.Sub = path.Attr.SubAttribute(name); path.Sub == nil {
		return p.errorfAt(start, "%s has no sub-attribute %s", path.Attr.Name, schema.Quote(name))
	}
	return nil
}
