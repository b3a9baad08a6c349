package schema

import (
	"encoding/json"
	"strconv"
)

// Encode returns the stored form of a resource, which is canonical JSON with the attributes in schema order. The
// "schemas" attribute is computed from the attributes that are present. Equal resources have equal encodings.
//
//	{"schemas":["urn:…:User"],"externalId":"e","userName":"u","emails":[{"value":"x"}]}
//
// The stored form omits id, meta, groups and members, because they are stored elsewhere. The password is never stored.
// To build a response without decoding the stored form, insert "id" and "meta" after the opening brace.
func Encode(rt *ResourceType, o Object) []byte {
	w := resourceWriter{storedOnly: true}
	return w.writeResource(rt, o)
}

// Marshal encodes a resource for a response, with the attributes in schema order. It includes every attribute of o that
// the resource type defines, except those that are never returned. The "schemas" attribute is taken from o, or computed
// if o has none.
func Marshal(rt *ResourceType, o Object) []byte {
	var w resourceWriter
	return w.writeResource(rt, o)
}

// Decode decodes a resource that Encode produced. It does not validate the attributes, and it drops extensions that the
// resource type no longer has.
func Decode(rt *ResourceType, stored []byte) (Object, error) {
	v, err := DecodeJSON(stored)
	if err != nil {
		return nil, err
	}
	o, ok := v.(Object)
	if !ok {
		return nil, NewError(InvalidSyntax, "", "a stored resource is not a JSON object")
	}
	for key, v := range o {
		if _, nested := v.(Object); nested && rt.Attribute(key) == nil && rt.Extension(key) == nil {
			delete(o, key)
		}
	}
	o["schemas"] = SchemasInUse(rt, o)
	return o, nil
}

type resourceWriter struct {
	storedOnly bool
	out        []byte
}

func (w *resourceWriter) writeResource(rt *ResourceType, o Object) []byte {
	w.out = make([]byte, 0, 1280) // large enough for a typical User resource
	urns, ok := o["schemas"].([]any)
	if !ok || w.storedOnly {
		urns = SchemasInUse(rt, o)
	}
	w.out = append(w.out, `{"schemas":`...)
	w.writeValue(nil, urns)
	for i := range rt.common {
		if a := &rt.common[i]; a.Name != "schemas" && a.Name != "meta" {
			w.writeAttribute(a, o)
		}
	}
	for i := range rt.Core.Attributes {
		w.writeAttribute(&rt.Core.Attributes[i], o)
	}
	for _, e := range rt.Extensions {
		w.writeExtension(e.Schema, o)
	}
	w.writeAttribute(rt.Attribute("meta"), o)
	w.out = append(w.out, '}')
	return w.out
}

func (w *resourceWriter) writeExtension(s *Schema, o Object) {
	ext, ok := o[s.ID].(Object)
	if !ok || len(ext) == 0 {
		return
	}
	w.writeComma()
	w.out = AppendString(w.out, s.ID)
	w.out = append(w.out, ':')
	w.writeObject(s.Attributes, ext)
}

// writeAttribute writes an attribute of the object, if the attribute is present. The caller must already have written
// the object's opening brace.
func (w *resourceWriter) writeAttribute(a *Attribute, o Object) {
	v, ok := o[a.Name]
	if !ok || v == nil || a.Returned == ReturnedNever || w.storedOnly && !a.IsStored() {
		return
	}
	w.writeComma()
	w.out = AppendString(w.out, a.Name)
	w.out = append(w.out, ':')
	w.writeValue(a, v)
}

func (w *resourceWriter) writeComma() {
	if last := w.out[len(w.out)-1]; last != '{' && last != '[' {
		w.out = append(w.out, ',')
	}
}

func (w *resourceWriter) writeObject(attributes []Attribute, o Object) {
	w.out = append(w.out, '{')
	for i := range attributes {
		w.writeAttribute(&attributes[i], o)
	}
	w.out = append(w.out, '}')
}

func (w *resourceWriter) writeValue(a *Attribute, v any) {
	switch v := v.(type) {
	case string:
		w.out = AppendString(w.out, v)
	case bool:
		w.out = strconv.AppendBool(w.out, v)
	case json.Number:
		w.out = append(w.out, v...)
	case []any:
		w.out = append(w.out, '[')
		for i, element := range v {
			if i > 0 {
				w.out = append(w.out, ',')
			}
			w.writeValue(a, element)
		}
		w.out = append(w.out, ']')
	case Object:
		if a == nil {
			w.out = append(w.out, "{}"...)
			return
		}
		w.writeObject(a.SubAttributes, v)
	default:
		w.out = append(w.out, "null"...)
	}
}

// AppendString appends s to out as a JSON string. It escapes characters only where JSON requires it.
func AppendString(out []byte, s string) []byte {
	const hex = "0123456789abcdef"
	out = append(out, '"')
	from := 0
	for i := 0; i < len(s); i++ {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' {
			continue
		}
		out = append(out, s[from:i]...)
		from = i + 1
		switch c {
		case '"', '\\':
			out = append(out, '\\', c)
		case '\n':
			out = append(out, `\n`...)
		case '\r':
			out = append(out, `\r`...)
		case '\t':
			out = append(out, `\t`...)
		default:
			out = append(out, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}
	out = append(out, s[from:]...)
	return append(out, '"')
}
