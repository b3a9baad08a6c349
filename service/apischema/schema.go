package apischema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/text"
)

// Schema is the subset of JSON Schema 2020-12 that the API needs. It is used both in the OpenAPI document and to
// validate request bodies. An object accepts only the fields in Properties, unless Open is set.
type Schema struct {
	nullable    bool               // if true, an empty query parameter is kept instead of being treated as missing
	seconds     bool               // if true, an integer field also accepts a duration string
	unless      string             // name of another field with which a request may omit this required one
	Text        string             `json:"-"` // kind of text; determines which parser in package text validates the string
	Name        string             `json:"-"` // component name; empty for an inline schema
	Open        bool               `json:"-"` // if true, an object accepts unknown fields, which are validated elsewhere
	Type        Types              `json:"type,omitempty"`
	Description string             `json:"description,omitempty"` // of the field; see openapi.DescribeSchema for a component's
	Pattern     string             `json:"pattern,omitempty"`     // only documented, never validated
	Format      string             `json:"format,omitempty"`
	Enum        []string           `json:"enum,omitempty"`
	EnumNames   []string           `json:"x-enum-varnames,omitempty"` // for the constants in generated clients
	MaxLength   int                `json:"maxLength,omitempty"`
	MaxItems    int                `json:"maxItems,omitempty"`
	Minimum     int                `json:"minimum,omitempty"`
	Maximum     int                `json:"maximum,omitempty"`
	Default     any                `json:"default,omitempty"`
	Items       *Schema            `json:"items,omitempty"`
	Properties  map[string]*Schema `json:"properties,omitempty"`
	Required    []string           `json:"required,omitempty"`
	ReadOnly    bool               `json:"readOnly,omitempty"`
	WriteOnly   bool               `json:"writeOnly,omitempty"`
}

// Types is the value of the "type" keyword, which lists one or more allowed types.
type Types []string

// MarshalJSON encodes a single type as a string, and multiple types as an array.
func (t Types) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return json.Marshal(t[0])
	}
	return json.Marshal([]string(t))
}

// Inline is a Schema that is always encoded inline, even if it has a name.
type Inline Schema

// MarshalJSON encodes a named schema as a reference to its component, and any other schema inline.
func (s *Schema) MarshalJSON() ([]byte, error) {
	if s.Name != "" {
		return json.Marshal(struct {
			Reference   string `json:"$ref"`
			Description string `json:"description,omitempty"`
		}{"#/components/schemas/" + s.Name, s.Description})
	}
	return json.Marshal((*Inline)(s))
}

// CollectComponents adds all named schemas in s, including s itself, to the components map.
func (s *Schema) CollectComponents(components map[string]*Schema) {
	if s == nil {
		return
	}
	if s.Name != "" {
		components[s.Name] = s
	}
	s.Items.CollectComponents(components)
	for _, property := range s.Properties {
		property.CollectComponents(components)
	}
}

// Decode validates a JSON body against the schema, normalizes its strings, and unmarshals the result into v.
//
// Validation detects problems such as unknown or duplicate keys, wrong types and missing required fields. Decode
// returns a KindInvalid error for the first invalid field, with the other errors attached. If the body is not valid
// JSON or not UTF-8 (RFC 8259 §8.1), only that error is reported.
func (s *Schema) Decode(body []byte, v any) error {
	if !utf8.Valid(body) { // encoding/json would silently replace the invalid bytes
		return directory.Errorf(directory.KindInvalid, "", "the request body must be valid UTF-8")
	}
	checker := validator{dec: json.NewDecoder(bytes.NewReader(body)), body: body}
	checker.dec.UseNumber()
	if err := checker.validateValue(s, ""); err != nil {
		return err
	}
	if _, err := checker.dec.Token(); !errors.Is(err, io.EOF) {
		return directory.Errorf(directory.KindInvalid, "", "unexpected data after the JSON value")
	}
	if len(checker.errs) > 0 {
		return directory.JoinErrors(checker.errs...)
	}
	if err := json.Unmarshal(append(checker.normalized, body[checker.copied:]...), v); err != nil {
		// The schema allows a value that the Go type cannot hold, such as a number that is out of range.
		return &directory.Error{Kind: directory.KindInvalid, Detail: "the request body contains an invalid value", Err: err}
	}
	return nil
}

// schemaAny matches any JSON value.
var schemaAny = &Schema{}

// MaxErrors is the maximum number of validation errors that are reported for one request.
const MaxErrors = 20

// validator walks a JSON document and collects validation errors. Its methods return an error only if the JSON syntax
// is invalid, because validation cannot continue in that case.
type validator struct {
	dec  *json.Decoder
	errs []error

	body       []byte
	normalized []byte // normalized copy of the body, built up during validation
	copied     int64
}

// addError records a validation error for a field.
func (checker *validator) addError(field, format string, args ...any) {
	if len(checker.errs) < MaxErrors {
		checker.errs = append(checker.errs, directory.Errorf(directory.KindInvalid, field, format, args...))
	}
}

func (checker *validator) nextToken() (json.Token, error) {
	token, err := checker.dec.Token()
	if err != nil {
		return nil, checker.syntaxError()
	}
	return token, nil
}

func (checker *validator) syntaxError() error {
	return directory.Errorf(directory.KindInvalid, "", "the request body contains invalid JSON at byte %d",
		checker.dec.InputOffset())
}

// validateValue reads the next value and validates it against s. If s has no type, any value is accepted.
func (checker *validator) validateValue(s *Schema, field string) error {
	if len(s.Type) == 0 {
		var value json.RawMessage
		if err := checker.dec.Decode(&value); err != nil {
			return checker.syntaxError()
		}
		return nil
	}
	before := checker.dec.InputOffset()
	token, err := checker.nextToken()
	if err != nil {
		return err
	}
	if input, isString := token.(string); isString && s.seconds {
		duration, err := text.ParseDuration(input)
		if err != nil {
			checker.addError(field, "%v", err)
			return nil
		}
		token = json.Number(strconv.FormatInt(int64(duration/time.Second), 10))
		checker.replaceValue(before, token)
	}
	if kind := jsonType(token); !slices.Contains(s.Type, kind) && !(kind == "integer" && slices.Contains(s.Type, "number")) {
		checker.addError(field, "%s must be of type %s, not %s", fieldLabel(field), strings.Join(s.Type, " or "), kind)
		return checker.skipValue(token)
	}
	switch token := token.(type) {
	case json.Delim:
		if token == '{' {
			return checker.validateObject(s, field)
		}
		if s.Items.allowsMultipleValues() {
			return checker.validateStringList(s, field)
		}
		return checker.validateArray(s, field)
	case string:
		if normalized := checker.validateString(s, token, field, false); len(normalized) == 1 && normalized[0] != token {
			checker.replaceValue(before, normalized[0])
		}
	case json.Number:
		number, err := token.Float64()
		if s.Maximum > s.Minimum && (err != nil || number < float64(s.Minimum) || number > float64(s.Maximum)) {
			checker.addError(field, "%s must be between %d and %d", fieldLabel(field), s.Minimum, s.Maximum)
		}
	}
	return nil
}

// replaceValue replaces the JSON value that was just read. It searches for the start of that value from the given
// offset, which must lie between the previous token and the value.
func (checker *validator) replaceValue(after int64, value any) {
	start := after + int64(bytes.IndexAny(checker.body[after:], `"[`)) // skip white space and the preceding comma or colon
	encoded, _ := json.Marshal(value)                                  // The value is a string, a list of strings or a number.
	checker.normalized = append(append(checker.normalized, checker.body[checker.copied:start]...), encoded...)
	checker.copied = checker.dec.InputOffset()
}

// skipValue skips the rest of the value that starts with token.
func (checker *validator) skipValue(token json.Token) (err error) {
	for depth := 0; ; {
		switch token {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if depth == 0 {
			return nil
		}
		if token, err = checker.nextToken(); err != nil {
			return err
		}
	}
}

func (checker *validator) validateObject(s *Schema, field string) error {
	seen := make(map[string]bool)
	for checker.dec.More() {
		token, err := checker.nextToken()
		if err != nil {
			return err
		}
		key, _ := token.(string)
		name := joinFieldPath(field, key)
		property, known := s.Properties[key]
		switch {
		case !known && !s.Open:
			checker.addError(TruncateInput(name), "unknown field %q", TruncateInput(name))
		case seen[key]:
			checker.addError(TruncateInput(name), "%s is specified more than once", TruncateInput(name))
		}
		if !known || seen[key] {
			property = schemaAny
		}
		seen[key] = true
		if err := checker.validateValue(property, name); err != nil {
			return err
		}
	}
	for _, key := range s.Required {
		property := s.Properties[key]
		isWaived := property != nil && property.unless != "" && seen[property.unless]
		if !seen[key] && !isWaived {
			checker.addError(joinFieldPath(field, key), "%s is required", joinFieldPath(field, key))
		}
	}
	_, err := checker.nextToken()
	return err
}

func (checker *validator) validateArray(s *Schema, field string) error {
	for i := 0; checker.dec.More(); i++ {
		item := s.Items
		if s.MaxItems > 0 && i >= s.MaxItems {
			item = schemaAny
		}
		if s.MaxItems > 0 && i == s.MaxItems {
			checker.addError(field, "%s must have at most %d items", fieldLabel(field), s.MaxItems)
		}
		if err := checker.validateValue(item, fmt.Sprintf("%s[%d]", field, i)); err != nil {
			return err
		}
	}
	_, err := checker.nextToken()
	return err
}

// validateStringList is like validateArray, but each string in the array may contain several values. It normalizes the
// values and then removes duplicates.
func (checker *validator) validateStringList(s *Schema, field string) error {
	before := checker.dec.InputOffset() - 1
	var given, normalized []string
	seen := make(map[string]bool)
	for i := 0; checker.dec.More(); i++ {
		token, err := checker.nextToken()
		if err != nil {
			return err
		}
		str, isString := token.(string)
		if !isString {
			item := fmt.Sprintf("%s[%d]", field, i)
			checker.addError(item, "%s must be of type %s, not %s", item, "string", jsonType(token))
			if err := checker.skipValue(token); err != nil {
				return err
			}
			continue
		}
		if given = append(given, str); s.MaxItems > 0 && len(normalized) > s.MaxItems {
			continue
		}
		for _, text := range checker.validateString(s.Items, str, fmt.Sprintf("%s[%d]", field, i), true) {
			if !seen[text] {
				normalized = append(normalized, text)
			}
			seen[text] = true
		}
	}
	if s.MaxItems > 0 && len(normalized) > s.MaxItems {
		checker.addError(field, "%s must have at most %d items", fieldLabel(field), s.MaxItems)
	}
	if _, err := checker.nextToken(); err != nil {
		return err
	}
	if !slices.Equal(given, normalized) {
		checker.replaceValue(before, normalized)
	}
	return nil
}

// validateString validates a string, splits it into individual values, and returns the normalized values. If the string
// is invalid, it records an error and returns nil.
func (checker *validator) validateString(s *Schema, input, field string, multiple bool) []string {
	if s.WriteOnly && new(api.Secret).UnmarshalText([]byte(input)) != nil {
		checker.addError(field,
			"%s contains a redacted placeholder; send the actual secret, or omit the field to keep the current secret",
			fieldLabel(field))
		return nil
	}
	if s.Format == "date-time" && isExpiryOutOfRange(field, input) {
		checker.addError(field, "%s must be in the years 0 to 9999 in UTC", fieldLabel(field))
		return nil
	}
	values, err := s.parseString(input, multiple)
	tooLong := func(value string) bool { return s.MaxLength > 0 && len(value) > s.MaxLength }
	switch {
	case err == nil && !slices.ContainsFunc(values, tooLong):
		return values
	case err == nil || !multiple && tooLong(input):
		checker.addError(field, "%s must be at most %d bytes", fieldLabel(field), s.MaxLength)
	case len(s.Enum) > 0:
		checker.addError(field, "%s must be one of %s", fieldLabel(field), strings.Join(s.Enum, ", "))
	default:
		checker.addError(field, "%v", err)
	}
	return nil
}

// isExpiryOutOfRange reports whether a field holds an expiry that no response could encode. Other times, such as the end of a
// period, are not stored.
func isExpiryOutOfRange(field, input string) bool {
	t, err := text.ParseTime(input)
	return err == nil && strings.HasSuffix(field, "expires_at") && (t.UTC().Year() < 0 || t.UTC().Year() > 9999)
}

// allowsMultipleValues reports whether one string in a list may contain several values.
func (s *Schema) allowsMultipleValues() bool {
	kind, _ := text.LookupKind(s.Text)
	return kind.AllowsList() || len(s.Enum) > 0
}

// parseString parses and normalizes a string according to the schema's enum, format or text kind.
func (s *Schema) parseString(input string, multiple bool) (values []string, err error) {
	kind, _ := text.LookupKind(s.Text)
	var value string
	switch {
	case len(s.Enum) > 0 && multiple:
		return text.ParseChoices(input, s.Enum)
	case len(s.Enum) > 0:
		value, err = text.ParseChoice(input, s.Enum)
	case s.Format == "date-time":
		var t time.Time
		t, err = text.ParseTime(input)
		value = t.Format(time.RFC3339Nano)
	case s.Text != "" && multiple:
		return kind.ParseList(input)
	case s.Text != "":
		value, err = kind.Parse(input)
	default:
		value = input
	}
	return []string{value}, err
}

// jsonType returns the JSON Schema type of a token.
func jsonType(token json.Token) string {
	switch token := token.(type) {
	case json.Delim:
		if token == '{' {
			return "object"
		}
		return "array"
	case string:
		return "string"
	case bool:
		return "boolean"
	case json.Number: // values such as 1.0 and 1e2 do not count as integers
		if _, err := token.Int64(); err == nil {
			return "integer"
		}
		return "number"
	default:
		return "null"
	}
}

func joinFieldPath(field, key string) string {
	if field == "" {
		return key
	}
	return field + "." + key
}

func fieldLabel(field string) string {
	if field == "" {
		return "the body"
	}
	return field
}

// TruncateInput shortens untrusted input before it is included in an error message.
func TruncateInput(s string) string { return directory.Truncate(s, 100) }
