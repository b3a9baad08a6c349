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

// collect adds the components that s uses.
func (s *Schema) collect(components map[string]*Schema) {
	if s == nil {
		return
	}
	if s.Name != "" {
		components[s.Name] = s
	}
	s.Items.collect(components)
	for _, property := range s.Properties {
		property.collect(components)
	}
}

// Decode checks a JSON text against the schema and unmarshals it into v, with each text as the reader of its kind understands it. Errors are
// KindInvalid, name the member, and have all others that are at fault beside it: an unknown or doubled key, a wrong type, a missing required
// one. A body that is not JSON or not UTF-8 (RFC 8259 §8.1) is refused for that alone.
func (s *Schema) Decode(body []byte, v any) error {
	if !utf8.Valid(body) { // encoding/json would mend it, to a text that nobody sent
		return directory.Errorf(directory.KindInvalid, "", "the body must be UTF-8")
	}
	c := check{dec: json.NewDecoder(bytes.NewReader(body)), body: body}
	c.dec.UseNumber()
	if err := c.value(s, ""); err != nil {
		return err
	}
	if _, err := c.dec.Token(); !errors.Is(err, io.EOF) {
		return directory.Errorf(directory.KindInvalid, "", "something follows the JSON value")
	}
	if len(c.faults) > 0 {
		return directory.Together(c.faults...)
	}
	if err := json.Unmarshal(append(c.mended, body[c.copied:]...), v); err != nil {
		// The schema let through what the type refuses, such as a number out of range.
		return &directory.Error{Kind: directory.KindInvalid, Detail: "the body holds a value that is not allowed", Err: err}
	}
	return nil
}

// schemaAnything is any JSON value.
var schemaAnything = &Schema{}

// maxFaults is how many faults of one text are told.
const maxFaults = 20

// check goes through one JSON text and notes what is wrong with it. Its errors are about what is no JSON: nothing behind that can be read.
type check struct {
	dec    *json.Decoder
	faults []error

	body   []byte
	mended []byte // the body up to copied, with what its texts mean
	copied int64
}

// fault notes what is wrong with a member.
func (c *check) fault(field, format string, args ...any) {
	if len(c.faults) < maxFaults {
		c.faults = append(c.faults, directory.Errorf(directory.KindInvalid, field, format, args...))
	}
}

func (c *check) token() (json.Token, error) {
	token, err := c.dec.Token()
	if err != nil {
		return nil, c.broken()
	}
	return token, nil
}

func (c *check) broken() error {
	return directory.Errorf(directory.KindInvalid, "", "the body is not valid JSON at byte %d", c.dec.InputOffset())
}

// value reads one value. What may be anything is not looked into.
func (c *check) value(s *Schema, field string) error {
	if len(s.Type) == 0 {
		var value json.RawMessage
		if err := c.dec.Decode(&value); err != nil {
			return c.broken()
		}
		return nil
	}
	before := c.dec.InputOffset()
	token, err := c.token()
	if err != nil {
		return err
	}
	if typed, isText := token.(string); isText && s.seconds {
		life, err := text.Duration(typed)
		if err != nil {
			c.fault(field, "%v", err)
			return nil
		}
		token = json.Number(strconv.FormatInt(int64(life/time.Second), 10))
		c.mend(before, token)
	}
	if kind := kindOf(token); !slices.Contains(s.Type, kind) && !(kind == "integer" && slices.Contains(s.Type, "number")) {
		c.fault(field, "%s must be %s, not %s", orBody(field), strings.Join(s.Type, " or "), kind)
		return c.pass(token)
	}
	switch token := token.(type) {
	case json.Delim:
		if token == '{' {
			return c.object(s, field)
		}
		if s.Items.holdsSeveral() {
			return c.list(s, field)
		}
		return c.array(s, field)
	case string:
		if meant := c.texts(s, token, field, false); len(meant) == 1 && meant[0] != token {
			c.mend(before, meant[0])
		}
	case json.Number:
		number, err := token.Float64()
		if s.Maximum > s.Minimum && (err != nil || number < float64(s.Minimum) || number > float64(s.Maximum)) {
			c.fault(field, "%s must be %d to %d", orBody(field), s.Minimum, s.Maximum)
		}
	}
	return nil
}

// mend puts another value in place of the one that was read last, and that begins after an offset.
func (c *check) mend(after int64, value any) {
	begins := after + int64(bytes.IndexAny(c.body[after:], `"[`)) // behind a comma or colon, and spaces
	c.mended = append(append(c.mended, c.body[c.copied:begins]...), marshal(value)...)
	c.copied = c.dec.InputOffset()
}

// pass reads the rest of a value that began with a token.
func (c *check) pass(token json.Token) (err error) {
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
		if token, err = c.token(); err != nil {
			return err
		}
	}
}

func (c *check) object(s *Schema, field string) error {
	seen := make(map[string]bool)
	for c.dec.More() {
		token, err := c.token()
		if err != nil {
			return err
		}
		key, _ := token.(string)
		name := join(field, key)
		property, known := s.Properties[key]
		switch {
		case !known && !s.Open:
			c.fault(clip(name), "%q is not a member that is known here", clip(name))
		case seen[key]:
			c.fault(clip(name), "%s is given twice", clip(name))
		}
		if !known || seen[key] {
			property = schemaAnything
		}
		seen[key] = true
		if err := c.value(property, name); err != nil {
			return err
		}
	}
	for _, key := range s.Required {
		if !seen[key] {
			c.fault(join(field, key), "%s is required", join(field, key))
		}
	}
	_, err := c.token()
	return err
}

func (c *check) array(s *Schema, field string) error {
	for i := 0; c.dec.More(); i++ {
		item := s.Items
		if s.MaxItems > 0 && i >= s.MaxItems {
			item = schemaAnything
		}
		if s.MaxItems > 0 && i == s.MaxItems {
			c.fault(field, "%s must have at most %d items", orBody(field), s.MaxItems)
		}
		if err := c.value(item, fmt.Sprintf("%s[%d]", field, i)); err != nil {
			return err
		}
	}
	_, err := c.token()
	return err
}

// list is array for texts of which one may hold several. What is there again, once it is read, counts once.
func (c *check) list(s *Schema, field string) error {
	before := c.dec.InputOffset() - 1
	var given, meant []string
	seen := make(map[string]bool)
	for i := 0; c.dec.More(); i++ {
		token, err := c.token()
		if err != nil {
			return err
		}
		one, isText := token.(string)
		if !isText {
			item := fmt.Sprintf("%s[%d]", field, i)
			c.fault(item, "%s must be %s, not %s", item, "string", kindOf(token))
			if err := c.pass(token); err != nil {
				return err
			}
			continue
		}
		if given = append(given, one); s.MaxItems > 0 && len(meant) > s.MaxItems {
			continue
		}
		for _, text := range c.texts(s.Items, one, fmt.Sprintf("%s[%d]", field, i), true) {
			if !seen[text] {
				meant = append(meant, text)
			}
			seen[text] = true
		}
	}
	if s.MaxItems > 0 && len(meant) > s.MaxItems {
		c.fault(field, "%s must have at most %d items", orBody(field), s.MaxItems)
	}
	if _, err := c.token(); err != nil {
		return err
	}
	if !slices.Equal(given, meant) {
		c.mend(before, meant)
	}
	return nil
}

// texts returns what a text means, or notes why it means nothing.
func (c *check) texts(s *Schema, given, field string, several bool) []string {
	if s.WriteOnly && new(api.Secret).UnmarshalText([]byte(given)) != nil {
		c.fault(field, "%s is redacted: send the secret, or leave it out to keep it", orBody(field))
		return nil
	}
	meant, err := s.read(given, several)
	tooLong := func(one string) bool { return s.MaxLength > 0 && len(one) > s.MaxLength }
	switch {
	case err == nil && !slices.ContainsFunc(meant, tooLong):
		return meant
	case err == nil || !several && tooLong(given):
		c.fault(field, "%s is too long: at most %d bytes", orBody(field), s.MaxLength)
	case len(s.Enum) > 0:
		c.fault(field, "%s must be one of %s", orBody(field), strings.Join(s.Enum, ", "))
	default:
		c.fault(field, "%v", err)
	}
	return nil
}

// holdsSeveral reports whether a text in a list may stand for several.
func (s *Schema) holdsSeveral() bool {
	kind, _ := text.KindOf(s.Text)
	return kind.Lists() || len(s.Enum) > 0
}

// read understands a text as the kind that it is of.
func (s *Schema) read(given string, several bool) (meant []string, err error) {
	kind, _ := text.KindOf(s.Text)
	var one string
	switch {
	case len(s.Enum) > 0 && several:
		return text.Choices(given, s.Enum)
	case len(s.Enum) > 0:
		one, err = text.Choice(given, s.Enum)
	case s.Format == "date-time":
		var at time.Time
		at, err = text.Moment(given)
		one = at.Format(time.RFC3339Nano)
	case s.Text != "" && several:
		return kind.List(given)
	case s.Text != "":
		one, err = kind.Read(given)
	default:
		one = given
	}
	return []string{one}, err
}

// kindOf names the JSON Schema type of a token.
func kindOf(token json.Token) string {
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

func join(field, key string) string {
	if field == "" {
		return key
	}
	return field + "." + key
}

func orBody(field string) string {
	if field == "" {
		return "the body"
	}
	return field
}

// clip bounds what is repeated of a stranger's words.
func clip(s string) string { return directory.Cut(s, 100) }
