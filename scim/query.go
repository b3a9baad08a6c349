package scim

import (
	"net/url"
	"strconv"
	"strings"

	"domicile/scim/schema"
)

// Conditions holds the precondition and preference headers of a request.
type Conditions struct {
	IfMatch     string // RFC 9110 §13.1.1
	IfNoneMatch string // RFC 9110 §13.1.2
	Prefer      string // RFC 7240: return=minimal, return=representation
}

// Query holds the query parameters of RFC 7644 §3.4.2 and §3.9, and of RFC 9865. The zero value means that no
// parameters were sent.
type Query struct {
	Filter     string
	HasFilter  bool // distinguishes an empty filter, which is an error, from no filter
	SortBy     string
	SortOrder  string
	StartIndex int // 1-based; values below 1 are treated as 1
	Count      int // valid if HasCount is set; negative values mean 0
	HasCount   bool
	Cursor     string // valid if HasCursor is set; an empty cursor requests the first page
	HasCursor  bool
	Attributes []string
	Excluded   []string
}

// maxQueryBytes is the maximum length of a query string. Longer queries must use POST /.search.
const maxQueryBytes = 16 << 10

// ParseQuery parses a raw URL query string. Parameter names are case-insensitive, and unknown or empty parameters are
// ignored. A plus sign is decoded as a space, unless the same value contains %20. Any error is a *schema.Error.
func ParseQuery(raw string) (Query, error) {
	var q Query
	if len(raw) > maxQueryBytes {
		return q, badRequest(schema.InvalidValue,
			"the query string is too long (%d bytes, limit %d); use POST /.search instead", len(raw),
			maxQueryBytes)
	}
	for raw != "" {
		var pair string
		pair, raw, _ = strings.Cut(raw, "&")
		if pair == "" {
			continue
		}
		name, value, _ := strings.Cut(pair, "=")
		if err := q.setParameter(name, value); err != nil {
			return q, err
		}
	}
	return q, nil
}

// setParameter unescapes one URL parameter and stores it in q.
func (q *Query) setParameter(name, value string) error {
	name = strings.ToLower(name)
	if strings.Contains(name, "%") {
		if plain, err := url.QueryUnescape(name); err == nil {
			name = strings.ToLower(plain)
		}
	}
	if strings.Contains(value, "%20") { // a client that encodes spaces as %20 uses "+" as a literal plus sign (RFC 3986 §3.4)
		value = strings.ReplaceAll(value, "+", "%2B")
	}
	text, err := url.QueryUnescape(value)
	if err != nil {
		scimType := schema.InvalidValue
		if name == "filter" {
			scimType = schema.InvalidFilter
		}
		return badRequest(scimType, "parameter %s has invalid percent-encoding", schema.Quote(name))
	}
	switch name {
	case "filter":
		q.Filter, q.HasFilter = text, true
	case "sortby":
		q.SortBy = text
	case "sortorder":
		q.SortOrder = text
	case "startindex":
		q.StartIndex, err = parseInteger("startIndex", text)
	case "count":
		q.HasCount = true
		q.Count, err = parseInteger("count", text)
	case "cursor":
		q.Cursor, q.HasCursor = text, true
	case "attributes":
		q.Attributes = append(q.Attributes, text)
	case "excludedattributes":
		q.Excluded = append(q.Excluded, text)
	}
	return err
}

// maxNumber is the upper limit for pagination parameters. Larger values are clamped. The limit exceeds the number of
// resources in any organization, but is small enough to rule out overflow.
const maxNumber = 1 << 30

func parseInteger(name, text string) (int, error) {
	text = strings.TrimSpace(text)
	n, err := strconv.ParseInt(text, 10, 64)
	if number, ok := schema.ParseNumber(text); ok && err != nil && !isRangeError(err) {
		if n, ok = schema.ToInt64(number); ok {
			err = nil
		}
	}
	if err != nil && !isRangeError(err) {
		return 0, badRequest(schema.InvalidValue, "%s must be an integer, not %s", name, schema.Quote(text))
	}
	return int(max(-maxNumber, min(n, maxNumber))), nil
}

// isRangeError reports whether err means that a number was valid but out of range. In that case, strconv returns the
// nearest representable value.
func isRangeError(err error) bool {
	e, ok := err.(*strconv.NumError)
	return ok && e.Err == strconv.ErrRange
}

// SearchURN is the schema URI of a search request (RFC 7644 §3.4.3).
const SearchURN = "urn:ietf:params:scim:api:messages:2.0:SearchRequest"

// parseSearch parses the body of POST /.search.
func (r *request) parseSearch(body []byte) (Query, error) {
	var q Query
	o, err := r.parseMessage(body, SearchURN)
	if err != nil {
		return q, err
	}
	for key, v := range o {
		if err := q.setSearchAttribute(key, v); err != nil {
			return q, err
		}
	}
	return q, nil
}

// parseMessage parses a SCIM protocol message. The message must be a JSON object whose schemas attribute contains the
// given URN.
func (r *request) parseMessage(body []byte, urn string) (schema.Object, error) {
	v, err := schema.DecodeJSON(body)
	if err != nil {
		return nil, err
	}
	o, ok := v.(schema.Object)
	if !ok {
		return nil, badRequest(schema.InvalidSyntax, "the body must be a JSON object")
	}
	lenience := schema.Lenience{Dialect: r.dialect}
	err = lenience.CheckMessageSchemas(getField(o, "schemas"), urn)
	r.quirks.RecordAll(lenience.Quirks)
	return o, err
}

// setSearchAttribute stores one attribute of a search request in q.
func (q *Query) setSearchAttribute(name string, v any) error {
	if v == nil {
		return nil
	}
	var err error
	switch strings.ToLower(name) {
	case "filter":
		q.HasFilter = true
		q.Filter, err = parseStringValue(name, v)
	case "sortby":
		q.SortBy, err = parseStringValue(name, v)
	case "sortorder":
		q.SortOrder, err = parseStringValue(name, v)
	case "startindex":
		q.StartIndex, err = parseIntegerValue(name, v)
	case "count":
		q.HasCount = true
		q.Count, err = parseIntegerValue(name, v)
	case "cursor":
		q.HasCursor = true
		q.Cursor, err = parseStringValue(name, v)
	case "attributes":
		q.Attributes, err = parseStringListValue(name, v)
	case "excludedattributes":
		q.Excluded, err = parseStringListValue(name, v)
	}
	return err
}

func parseStringValue(name string, v any) (string, error) {
	text, ok := v.(string)
	if !ok {
		return "", badRequest(schema.InvalidValue, "%s must be a string", name)
	}
	return text, nil
}

func parseIntegerValue(name string, v any) (int, error) {
	switch v := v.(type) {
	case interface{ String() string }: // json.Number
		return parseInteger(name, v.String())
	case string:
		return parseInteger(name, v)
	}
	return 0, badRequest(schema.InvalidValue, "%s must be an integer", name)
}

func parseStringListValue(name string, v any) ([]string, error) {
	if text, ok := v.(string); ok {
		return []string{text}, nil
	}
	list, ok := v.([]any)
	if !ok {
		return nil, badRequest(schema.InvalidValue, "%s must be a list of strings", name)
	}
	names := make([]string, 0, len(list))
	for _, item := range list {
		text, err := parseStringValue(name, item)
		if err != nil {
			return nil, err
		}
		names = append(names, text)
	}
	return names, nil
}

// hasProjection reports whether the client sent attributes or excludedAttributes.
func (q *Query) hasProjection() bool { return len(q.Attributes) > 0 || len(q.Excluded) > 0 }
