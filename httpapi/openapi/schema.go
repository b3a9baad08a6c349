package openapi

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

// Schema is as much of JSON Schema 2020-12 as the API needs: to be written into the OpenAPI document, and to check bodies.
// An object takes no other members than its properties, unless it is open.
type Schema struct {
	nullable    bool               // of a query parameter: one that is empty says something, too
	seconds     bool               // of an integer: a text may say it as a duration
	Text        string             `json:"-"` // of a text: its kind, by which package text reads it
	Name        string             `json:"-"` // of a component; empty for one that is written where it stands
	Open        bool               `json:"-"` // of an object: other members may be anything, and are checked elsewhere
	Type        Types              `json:"type,omitempty"`
	Description string             `json:"description,omitempty"`
	Format      string             `json:"format,omitempty"`
	Enum        []string           `json:"enum,omitempty"`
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

// Types is the type keyword: one name, or several of which any will do.
type Types []string

// MarshalJSON writes one name as a string.
func (t Types) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return json.Marshal(t[0])
	}
	return json.Marshal([]string(t))
}

// plainSchema is a schema that is written out even though it has a name.
type plainSchema Schema

// MarshalJSON writes a component as a reference to it.
func (s *Schema) MarshalJSON() ([]byte, error) {
	if s.Name != "" {
		return json.Marshal(object{"$ref": "#/components/schemas/" + s.Name})
	}
	return json.Marshal((*plainSchema)(s))
}

// collectComponents adds the components that s uses.
func (s *Schema) collectComponents(components map[string]*Schema) {
	if s == nil {
		return
	}
	if s.Name != "" {
		components[s.Name] = s
	}
	s.Items.collectComponents(components)
	for _, property := range s.Properties {
		property.collectComponents(components)
	}
}

// Decode checks a JSON text against the schema and unmarshals it into v, with each text as the reader of its kind understands it. Errors are
// KindInvalid, name the member, and have all others that are at fault beside it: an unknown or doubled key, a wrong type, a missing required
// one. A body that is not JSON or not UTF-8 (RFC 8259 §8.1) is refused for that alone.
func (s *Schema) Decode(body []byte, v any) error {
	if !utf8.Valid(body) { // encoding/json would mend it, to a text that nobody sent
		return directory.Errorf(directory.KindInvalid, "", "the body must be UTF-8")
	}
	c := validator{dec: json.NewDecoder(bytes.NewReader(body)), body: body}
	c.dec.UseNumber()
	if err := c.validateValue(s, ""); err != nil {
		return err
	}
	if _, err := c.dec.Token(); !errors.Is(err, io.EOF) {
		return directory.Errorf(directory.KindInvalid, "", "something follows the JSON value")
	}
	if len(c.errs) > 0 {
		return directory.JoinErrors(c.errs...)
	}
	if err := json.Unmarshal(append(c.normalized, body[c.copied:]...), v); err != nil {
		// The schema let through what the type refuses, such as a number out of range.
		return &directory.Error{Kind: directory.KindInvalid, Detail: "the body holds a value that is not allowed", Err: err}
	}
	return nil
}

// schemaAny is any JSON value.
var schemaAny = &Schema{}

// maxErrors is how many faults of one text are told.
const maxErrors = 20

// validator goes through one JSON text and notes what is wrong with it. Its errors are about what is no JSON: nothing behind that can be read.
type validator struct {
	dec  *json.Decoder
	errs []error

	body       []byte
	normalized []byte // the body up to copied, with what its texts mean
	copied     int64
}

// addError notes what is wrong with a member.
func (c *validator) addError(field, format string, args ...any) {
	if len(c.errs) < maxErrors {
		c.errs = append(c.errs, directory.Errorf(directory.KindInvalid, field, format, args...))
	}
}

func (c *validator) nextToken() (json.Token, error) {
	token, err := c.dec.Token()
	if err != nil {
		return nil, c.syntaxError()
	}
	return token, nil
}

func (c *validator) syntaxError() error {
	return directory.Errorf(directory.KindInvalid, "", "the body is not valid JSON at byte %d", c.dec.InputOffset())
}

// validateValue reads one value. What may be anything is not looked into.
func (c *validator) validateValue(s *Schema, field string) error {
	if len(s.Type) == 0 {
		var value json.RawMessage
		if err := c.dec.Decode(&value); err != nil {
			return c.syntaxError()
		}
		return nil
	}
	before := c.dec.InputOffset()
	token, err := c.nextToken()
	if err != nil {
		return err
	}
	if input, isString := token.(string); isString && s.seconds {
		duration, err := text.ParseDuration(input)
		if err != nil {
			c.addError(field, "%v", err)
			return nil
		}
		token = json.Number(strconv.FormatInt(int64(duration/time.Second), 10))
		c.replaceValue(before, token)
	}
	if kind := jsonType(token); !slices.Contains(s.Type, kind) && !(kind == "integer" && slices.Contains(s.Type, "number")) {
		c.addError(field, "%s must be %s, not %s", fieldOrBody(field), strings.Join(s.Type, " or "), kind)
		return c.skipValue(token)
	}
	switch token := token.(type) {
	case json.Delim:
		if token == '{' {
			return c.validateObject(s, field)
		}
		if s.Items.allowsMultiple() {
			return c.validateStringList(s, field)
		}
		return c.validateArray(s, field)
	case string:
		if normalized := c.validateString(s, token, field, false); len(normalized) == 1 && normalized[0] != token {
			c.replaceValue(before, normalized[0])
		}
	case json.Number:
		number, err := token.Float64()
		if s.Maximum > s.Minimum && (err != nil || number < float64(s.Minimum) || number > float64(s.Maximum)) {
			c.addError(field, "%s must be %d to %d", fieldOrBody(field), s.Minimum, s.Maximum)
		}
	}
	return nil
}

// replaceValue puts another value in place of the one that was read last, and that begins after an offset.
func (c *validator) replaceValue(after int64, value any) {
	start := after + int64(bytes.IndexAny(c.body[after:], `"[`)) // behind a comma or colon, and spaces
	c.normalized = append(append(c.normalized, c.body[c.copied:start]...), mustMarshal(value)...)
	c.copied = c.dec.InputOffset()
}

// skipValue reads the rest of a value that began with a token.
func (c *validator) skipValue(token json.Token) (err error) {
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
		if token, err = c.nextToken(); err != nil {
			return err
		}
	}
}

func (c *validator) validateObject(s *Schema, field string) error {
	seen := make(map[string]bool)
	for c.dec.More() {
		token, err := c.nextToken()
		if err != nil {
			return err
		}
		key, _ := token.(string)
		name := joinFieldPath(field, key)
		property, known := s.Properties[key]
		switch {
		case !known && !s.Open:
			c.addError(truncateInput(name), "%q is not a member that is known here", truncateInput(name))
		case seen[key]:
			c.addError(truncateInput(name), "%s is given twice", truncateInput(name))
		}
		if !known || seen[key] {
			property = schemaAny
		}
		seen[key] = true
		if err := c.validateValue(property, name); err != nil {
			return err
		}
	}
	for _, key := range s.Required {
		if !seen[key] {
			c.addError(joinFieldPath(field, key), "%s is required", joinFieldPath(field, key))
		}
	}
	_, err := c.nextToken()
	return err
}

func (c *validator) validateArray(s *Schema, field string) error {
	for i := 0; c.dec.More(); i++ {
		item := s.Items
		if s.MaxItems > 0 && i >= s.MaxItems {
			item = schemaAny
		}
		if s.MaxItems > 0 && i == s.MaxItems {
			c.addError(field, "%s must have at most %d items", fieldOrBody(field), s.MaxItems)
		}
		if err := c.validateValue(item, fmt.Sprintf("%s[%d]", field, i)); err != nil {
			return err
		}
	}
	_, err := c.nextToken()
	return err
}

// validateStringList is array for texts of which one may hold several. What is there again, once it is read, counts once.
func (c *validator) validateStringList(s *Schema, field string) error {
	before := c.dec.InputOffset() - 1
	var given, normalized []string
	seen := make(map[string]bool)
	for i := 0; c.dec.More(); i++ {
		token, err := c.nextToken()
		if err != nil {
			return err
		}
		str, isString := token.(string)
		if !isString {
			item := fmt.Sprintf("%s[%d]", field, i)
			c.addError(item, "%s must be %s, not %s", item, "string", jsonType(token))
			if err := c.skipValue(token); err != nil {
				return err
			}
			continue
		}
		if given = append(given, str); s.MaxItems > 0 && len(normalized) > s.MaxItems {
			continue
		}
		for _, text := range c.validateString(s.Items, str, fmt.Sprintf("%s[%d]", field, i), true) {
			if !seen[text] {
				normalized = append(normalized, text)
			}
			seen[text] = true
		}
	}
	if s.MaxItems > 0 && len(normalized) > s.MaxItems {
		c.addError(field, "%s must have at most %d items", fieldOrBody(field), s.MaxItems)
	}
	if _, err := c.nextToken(); err != nil {
		return err
	}
	if !slices.Equal(given, normalized) {
		c.replaceValue(before, normalized)
	}
	return nil
}

// validateString returns what a text means, or notes why it means nothing.
func (c *validator) validateString(s *Schema, input, field string, multiple bool) []string {
	if s.WriteOnly && new(api.Secret).UnmarshalText([]byte(input)) != nil {
		c.addError(field, "%s is redacted: send the secret, or leave it out to keep it", fieldOrBody(field))
		return nil
	}
	values, err := s.parseString(input, multiple)
	tooLong := func(value string) bool { return s.MaxLength > 0 && len(value) > s.MaxLength }
	switch {
	case err == nil && !slices.ContainsFunc(values, tooLong):
		return values
	case err == nil || !multiple && tooLong(input):
		c.addError(field, "%s is too long: at most %d bytes", fieldOrBody(field), s.MaxLength)
	case len(s.Enum) > 0:
		c.addError(field, "%s must be one of %s", fieldOrBody(field), strings.Join(s.Enum, ", "))
	default:
		c.addError(field, "%v", err)
	}
	return nil
}

// allowsMultiple reports whether a text in a list may stand for several.
func (s *Schema) allowsMultiple() bool {
	kind, _ := text.KindOf(s.Text)
	return kind.AllowsList() || len(s.Enum) > 0
}

// parseString understands a text as the kind that it is of.
func (s *Schema) parseString(input string, multiple bool) (values []string, err error) {
	kind, _ := text.KindOf(s.Text)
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

// jsonType names the JSON Schema type of a token.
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
	case json.Number: // only what is written as an integer is read as one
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

func fieldOrBody(field string) string {
	if field == "" {
		return "the body"
	}
	return field
}

// truncateInput bounds what is repeated of a stranger's words.
func truncateInput(s string) string { return directory.Truncate(s, 100) }
