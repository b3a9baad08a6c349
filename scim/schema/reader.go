package schema

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"
)

// MaxText is the maximum length of a string value in bytes.
const MaxText = 64 << 10

// Reader converts the JSON values that a client sends to canonical attribute values. All type checking and coercion of
// values happens here.
type Reader struct {
	Lenience
	// If Partial is true, the Reader keeps a nil entry for each sub-attribute that the client cleared with null or "".
	// This lets a PATCH distinguish cleared sub-attributes from omitted ones.
	Partial bool
	// SawUnknown is set when the Reader encounters an unknown sub-attribute that has a value. It remains set until the
	// caller resets it.
	SawUnknown bool
	// selector is true during a call to ReadSelector.
	selector bool
}

// ReadSelector reads a value that is used to match existing elements, such as the value of a PATCH remove operation.
// Unlike ReadValue, it accepts elements that have only descriptive sub-attributes, such as "type". It rejects an
// element whose sub-attributes are all unknown or readOnly, because such an element cannot match anything.
func (r *Reader) ReadSelector(a *Attribute, path string, v any) (any, error) {
	reader := Reader{Lenience: r.Lenience, selector: true}
	value, err := reader.ReadValue(a, path, v)
	r.Lenience = reader.Lenience
	return value, err
}

// handleUnknownSubAttribute returns an error for an unknown sub-attribute, unless the dialect ignores unknown attributes. The
// reported path has no list index, so each unknown sub-attribute is recorded only once per list.
func (r *Reader) handleUnknownSubAttribute(path, key string, v any) error {
	path, _, _ = strings.Cut(path, "[")
	path += "." + key
	r.SawUnknown = r.SawUnknown || !IsUnassigned(v)
	if r.Tolerate(UnknownAttribute, path) {
		return nil
	}
	return NewError(InvalidValue, path, "unknown attribute %s", Quote(path))
}

// ReadValue reads the value of an attribute. For a multi-valued attribute, the value is a list. ReadValue returns nil
// for null, [], "" and empty complex values, which all mean "no value". Errors are of type *Error and include the path.
func (r *Reader) ReadValue(a *Attribute, path string, v any) (any, error) {
	if !a.MultiValued {
		return r.ReadElement(a, path, v)
	}
	list, err := r.readList(a, path, v)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	limit := MaxValues
	if a.Linked {
		limit = MaxLinks
	}
	if len(list) > limit {
		return nil, NewError(InvalidValue, path, "%s has %d values; at most %d are allowed", path, len(list), limit)
	}
	out := make([]any, 0, len(list))
	for i, item := range list {
		element := item
		if !r.canUseAsIs(a, item) {
			if element, err = r.ReadElement(a, elementPath(path, i, len(list)), item); err != nil {
				return nil, err
			}
		}
		if o, ok := element.(Object); ok && r.Partial { // a new element has no sub-attributes to clear
			maps.DeleteFunc(o, func(_ string, v any) bool { return v == nil })
		}
		switch {
		case IsUnassigned(element):
		case !a.IsEmpty(element) || r.selector:
			out = append(out, element)
		case !r.Tolerate(LabelsOnly, path):
			return nil, NewError(InvalidValue, path,
				"%s contains descriptive fields, such as \"type\" or \"primary\", but no value",
				elementPath(path, i, len(list)))
		}
	}
	if err := CheckPrimary(path, out); err != nil && !r.selector {
		return nil, err
	}
	if out, err = r.dedupe(a, path, out); err != nil || len(out) == 0 {
		return nil, err
	}
	return out, nil
}

// elementPath returns the path of element i in a list of n elements. It omits the index if n is 1.
func elementPath(path string, i, n int) string {
	if n == 1 {
		return path
	}
	return path + "[" + strconv.Itoa(i) + "]"
}

func (r *Reader) readList(a *Attribute, path string, v any) ([]any, error) {
	if text, ok := v.(string); ok && a.Type == TypeComplex {
		if decoded, ok := r.decodeEmbeddedJSON(path, text); ok {
			v = decoded
		}
	}
	switch v := v.(type) {
	case nil:
		return nil, nil
	case []any:
		return v, nil
	}
	if IsUnassigned(v) {
		return nil, nil
	}
	if !r.Tolerate(SingleForList, path) {
		return nil, NewError(InvalidValue, path, "%s must be a list", path)
	}
	return []any{v}, nil
}

// decodeEmbeddedJSON decodes a JSON object or list that was sent inside a string, if the dialect allows it.
func (r *Reader) decodeEmbeddedJSON(path, text string) (any, bool) {
	trimmed := strings.TrimSpace(text)
	if trimmed == "" || trimmed[0] != '{' && trimmed[0] != '[' {
		return nil, false
	}
	v, err := DecodeJSON([]byte(trimmed))
	if err != nil || !r.Tolerate(JSONText, path) {
		return nil, false
	}
	return v, true
}

// ReadElement reads the value of a single-valued attribute, or one element of a multi-valued attribute.
func (r *Reader) ReadElement(a *Attribute, path string, v any) (any, error) {
	if list, ok := v.([]any); ok {
		switch {
		case len(list) == 0:
			return nil, nil
		case len(list) > 1 || !r.Tolerate(ListForSingle, path):
			return nil, NewError(InvalidValue, path, "%s must be a single value, not a list of %d values", path, len(list))
		}
		v = list[0]
		if _, nested := v.([]any); nested {
			return nil, r.typeError(a, path, v)
		}
	}
	if o, ok := v.(Object); ok && len(o) > 0 && a.Type != TypeComplex {
		inner, found := lookupIgnoreCase(o, "value")
		if !found || !r.Tolerate(ObjectForText, path) {
			return nil, r.typeError(a, path, v)
		}
		v = inner
	}
	if IsUnassigned(v) {
		return nil, nil
	}
	if a.Type == TypeComplex {
		return r.readComplex(a, path, v)
	}
	return r.readScalar(a, path, v)
}

func lookupIgnoreCase(o Object, name string) (any, bool) {
	for key, v := range o {
		if strings.EqualFold(key, name) {
			return v, true
		}
	}
	return nil, false
}

func (r *Reader) readComplex(a *Attribute, path string, v any) (any, error) {
	o, ok := v.(Object)
	if !ok {
		var err error
		if o, err = r.scalarToObject(a, path, v); err != nil || o == nil {
			return nil, err
		}
	}
	o = r.unwrapEmbeddedObject(a, path, o)
	out := make(Object, len(o))
	for _, key := range sortedKeys(o) {
		sub := a.SubAttribute(key)
		if sub == nil {
			if err := r.handleUnknownSubAttribute(path, key, o[key]); err != nil {
				return nil, err
			}
			continue
		}
		if sub.Mutability == ReadOnly {
			continue
		}
		if _, repeated := out[sub.Name]; repeated {
			return nil, NewError(InvalidSyntax, path, "%s.%s appears twice with different spellings", path, sub.Name)
		}
		value, err := r.ReadValue(sub, path+"."+sub.Name, o[key])
		if err != nil {
			return nil, err
		}
		if value != nil || r.Partial {
			out[sub.Name] = value
		}
	}
	switch {
	case len(out) > 0 || r.Partial:
		return out, nil
	case r.selector && hasAnyValue(o):
		return nil, NewError(InvalidValue, path, "%s must include a sub-attribute that identifies the value to match", path)
	}
	return nil, nil
}

// ReadSchemaObject reads the value that is nested under a schema URN. The value must be an object with that schema's
// attributes. The result is empty if there is no value.
func (r *Reader) ReadSchemaObject(urn string, v any) (Object, error) {
	if text, ok := v.(string); ok {
		if decoded, ok := r.decodeEmbeddedJSON(urn, text); ok {
			v = decoded
		}
	}
	if list, ok := v.([]any); ok && len(list) == 1 && r.Tolerate(ListForSingle, urn) {
		v = list[0]
	}
	o, ok := v.(Object)
	if !ok && !IsUnassigned(v) {
		return nil, NewError(InvalidValue, urn, "%s must be an object containing attributes, not %s", urn, describeValue(v))
	}
	return o, nil
}

// unwrapEmbeddedObject replaces {"value": "{\"value\":…}"} with the object that is embedded in the string. Entra ID
// sends roles in this form.
func (r *Reader) unwrapEmbeddedObject(a *Attribute, path string, o Object) Object {
	text, ok := o["value"].(string)
	if !ok || a.SubAttribute("value") == nil || !strings.HasPrefix(text, "{") {
		return o
	}
	decoded, _ := r.decodeEmbeddedJSON(path, text)
	inner, ok := decoded.(Object)
	if _, wrapped := inner["value"].(string); !ok || !wrapped {
		return o
	}
	for key, v := range o {
		if _, have := inner[key]; !have {
			inner[key] = v
		}
	}
	return inner
}

// scalarToObject converts a scalar that a client sent for a complex attribute to an object. A string that contains JSON
// is decoded. Any other string or number becomes the "value" sub-attribute, if the attribute has one.
func (r *Reader) scalarToObject(a *Attribute, path string, v any) (Object, error) {
	text, isText := v.(string)
	if isText {
		if decoded, ok := r.decodeEmbeddedJSON(path, text); ok {
			if o, ok := decoded.(Object); ok || IsUnassigned(decoded) {
				return o, nil
			}
			return nil, r.typeError(a, path, v)
		}
	}
	_, isNumber := v.(json.Number)
	canWrap := (isText || isNumber) && a.SubAttribute("value") != nil
	if !canWrap || !r.Tolerate(TextForObject, path) {
		return nil, r.typeError(a, path, v)
	}
	return Object{"value": v}, nil
}

func (r *Reader) typeError(a *Attribute, path string, v any) error {
	return NewError(InvalidValue, path, "%s must be %s, not %s", path, describeType(a.Type), describeValue(v))
}

func describeType(t Type) string {
	switch t {
	case TypeComplex:
		return "an object"
	case TypeBoolean:
		return "true or false"
	case TypeInteger:
		return "an integer"
	case TypeDecimal:
		return "a number"
	case TypeDateTime:
		return "a timestamp such as 2026-01-31T12:00:00Z"
	case TypeBinary:
		return "base64 text"
	}
	return "a string"
}

func describeValue(v any) string {
	switch v := v.(type) {
	case nil:
		return "null"
	case string:
		return Quote(v)
	case json.Number:
		return "the number " + truncate(v.String(), quoteLimit)
	case bool:
		return strconv.FormatBool(v)
	case []any:
		return "a list"
	case Object:
		return "an object"
	}
	return fmt.Sprintf("%T", v)
}

func (r *Reader) readScalar(a *Attribute, path string, v any) (any, error) {
	text, isText := v.(string)
	if len(text) > MaxText {
		return nil, NewError(InvalidValue, path, "%s is longer than %d bytes", path, MaxText)
	}
	switch a.Type {
	case TypeBoolean:
		return r.readBoolean(a, path, v)
	case TypeInteger, TypeDecimal:
		return r.readNumber(a, path, v)
	}
	if n, ok := v.(json.Number); ok && len(n) <= maxDigits && a.Type == TypeString && r.Tolerate(NumberForText, path) {
		return n.String(), nil
	}
	ok := isText
	switch {
	case ok && a.Type == TypeDateTime:
		text, ok = r.readDateTime(path, text)
	case ok && a.Type == TypeBinary:
		ok = isBase64(text)
	}
	if !ok {
		return nil, r.typeError(a, path, v)
	}
	return text, nil
}

func (r *Reader) readDateTime(path, text string) (string, bool) {
	at, ok := ParseTime(text)
	if !ok {
		return "", false
	}
	canonical, isExact := FormatTime(text, at)
	return canonical, isExact || r.Tolerate(LooseTime, path)
}

func isBase64(text string) bool {
	stripped := strings.TrimRight(text, "=")
	if strings.ContainsAny(stripped, "-_") {
		_, err := base64.RawURLEncoding.DecodeString(stripped)
		return err == nil
	}
	_, err := base64.RawStdEncoding.DecodeString(stripped)
	return err == nil
}

func (r *Reader) readBoolean(a *Attribute, path string, v any) (any, error) {
	if b, ok := v.(bool); ok {
		return b, nil
	}
	text, _ := v.(string)
	b, ok := ParseBool(text)
	if !ok || !r.Tolerate(TextForBoolean, path) {
		return nil, r.typeError(a, path, v)
	}
	return b, nil
}

// ParseBool parses "true" or "false", ignoring case.
func ParseBool(text string) (value, ok bool) {
	value = strings.EqualFold(text, "true")
	return value, value || strings.EqualFold(text, "false")
}
