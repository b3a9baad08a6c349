package patch

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

// URN is the schema URN of a PATCH document.
const URN = "urn:ietf:params:scim:api:messages:2.0:PatchOp"

// MaxOperations is the maximum number of operations in a document.
const MaxOperations = 2000

// LimitError reports that a document exceeds a server limit. The request fails with status 413; the document is never
// silently truncated.
type LimitError struct {
	Items string
	Limit int
}

func (e *LimitError) Error() string {
	return fmt.Sprintf("a PATCH request can contain at most %d %s", e.Limit, e.Items)
}

// Document is a PATCH document whose syntax, paths and values have been validated. It is immutable and can be applied
// any number of times, for example to a newer view after a version conflict.
type Document struct {
	rt      *schema.ResourceType
	dialect schema.Dialect
	steps   []step
	quirks  schema.Quirks
}

// verb is the "op" of a PATCH operation.
type verb uint8

const (
	add verb = iota
	replace
	remove
)

var verbNames = [...]string{"add", "replace", "remove"}

func (v verb) String() string { return verbNames[v] }

// step is one operation on one target. An operation without a path is compiled into one step for each key of its value.
type step struct {
	verb verb
	path filter.Path
	// hasValue is true if the operation specifies a value to add, set or remove.
	hasValue bool
	// The bare field is true if the client sent a single string or number for a list, without labels such as "type".
	bare bool
	// value is in canonical form, or nil if there is no value. In a complex value, a nil entry clears that
	// sub-attribute.
	value any
	// members lists the group members that the step adds or removes.
	members []schema.Member
	// urns holds the extension URNs of a step that targets the "schemas" attribute.
	urns []string
}

// ParseDocument parses and validates the body of a PATCH request. Errors are of type *schema.Error or *LimitError.
func ParseDocument(rt *schema.ResourceType, body []byte, d schema.Dialect) (*Document, error) {
	v, err := schema.DecodeJSON(body)
	if err != nil {
		return nil, err
	}
	return ReadDocument(rt, v, d)
}

// ReadDocument is like ParseDocument, but takes a value that schema.DecodeJSON has already decoded, such as the data of
// a bulk operation.
func ReadDocument(rt *schema.ResourceType, v any, d schema.Dialect) (*Document, error) {
	body, ok := v.(schema.Object)
	if !ok {
		return nil, schema.NewError(schema.InvalidSyntax, "",
			"the body must be a JSON object with the fields \"schemas\" and \"Operations\"")
	}
	c := newCompiler(rt, d)
	operations, err := c.readEnvelope(body)
	if err != nil {
		return nil, err
	}
	for i, v := range operations {
		if err := c.compileOperation(v); err != nil {
			return nil, addOperationNumber(err, i, len(operations))
		}
	}
	return c.buildDocument(), nil
}

// addOperationNumber prefixes the error's detail with the number of the failed operation. It does so only if the
// document has more than one operation.
func addOperationNumber(err error, i, n int) error {
	e, ok := err.(*schema.Error)
	if !ok || n == 1 {
		return err
	}
	return schema.NewError(e.ScimType, e.Path, "operation %d of %d: %s", i+1, n, e.Detail)
}

// compiler turns the operations of a document into steps.
type compiler struct {
	rt     *schema.ResourceType
	reader schema.Reader
	steps  []step
	// terms counts the comparisons in the document's member filters. The count must not exceed maxMemberTerms.
	terms int
	// skipsInvalid makes compileWithoutPath continue after an invalid attribute.
	skipsInvalid bool
}

func newCompiler(rt *schema.ResourceType, d schema.Dialect) *compiler {
	return &compiler{rt: rt, reader: schema.Reader{Lenience: schema.Lenience{Dialect: d}, Partial: true}}
}

func (c *compiler) buildDocument() *Document {
	return &Document{rt: c.rt, dialect: c.reader.Dialect, steps: c.steps, quirks: c.reader.Quirks}
}

func (c *compiler) tolerate(quirk schema.Quirk, path string) bool {
	return c.reader.Tolerate(quirk, path)
}

// splitFields splits an object into the fields with the given names and a list of all other keys. Names are matched
// case-insensitively if the dialect allows it.
func (c *compiler) splitFields(o schema.Object, names ...string) (known schema.Object, extra []string, err error) {
	known = schema.Object{}
	for _, key := range slices.Sorted(maps.Keys(o)) {
		i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, key) })
		if i < 0 || names[i] != key && !c.tolerate(schema.OperationCase, key) {
			extra = append(extra, key)
			continue
		}
		name := names[i]
		if _, repeated := known[name]; repeated {
			return nil, nil, schema.NewError(schema.InvalidSyntax, "",
				"%s appears more than once with different capitalization", name)
		}
		known[name] = o[key]
	}
	return known, extra, nil
}

// readEnvelope validates the top-level fields of a PATCH body and returns its operations.
func (c *compiler) readEnvelope(body schema.Object) ([]any, error) {
	known, extra, err := c.splitFields(body, "schemas", "Operations")
	if err != nil {
		return nil, err
	}
	if err := c.reader.CheckMessageSchemas(known["schemas"], URN); err != nil {
		return nil, err
	}
	for _, key := range extra {
		if !c.tolerate(schema.ExtraMember, key) {
			return nil, schema.NewError(schema.InvalidSyntax, "",
				"unexpected field %s in the PATCH body; only \"schemas\" and \"Operations\" are allowed", schema.Quote(key))
		}
	}
	operations, ok := known["Operations"].([]any)
	if single, isObject := known["Operations"].(schema.Object); isObject && c.tolerate(schema.SingleForList, "Operations") {
		operations, ok = []any{single}, true
	}
	if !ok || len(operations) == 0 {
		return nil, schema.NewError(schema.InvalidSyntax, "", "Operations must be a list with at least one operation")
	}
	if len(operations) > MaxOperations {
		return nil, &LimitError{Items: "operations", Limit: MaxOperations}
	}
	return operations, nil
}

// compileOperation compiles one element of the Operations list.
func (c *compiler) compileOperation(v any) error {
	o, ok := v.(schema.Object)
	if !ok {
		return schema.NewError(schema.InvalidSyntax, "",
			"an operation must be an object with the fields \"op\", \"path\" and \"value\"")
	}
	known, extra, err := c.splitFields(o, "op", "path", "value")
	if err != nil {
		return err
	}
	for _, key := range extra {
		if !c.tolerate(schema.UnknownAttribute, key) {
			return schema.NewError(schema.InvalidSyntax, "",
				"unexpected field %s in an operation; only \"op\", \"path\" and \"value\" are allowed", schema.Quote(key))
		}
	}
	verb, err := c.parseVerb(known["op"])
	if err != nil {
		return err
	}
	text, isText := known["path"].(string)
	if !isText && known["path"] != nil {
		return schema.NewError(schema.InvalidPath, "", "path must be a string")
	}
	value, has := known["value"]
	if strings.TrimSpace(text) != "" {
		return c.compileWithPath(verb, text, value, has)
	}
	if verb == remove {
		return schema.NewError(schema.NoTarget, "", "a remove operation requires a path")
	}
	attributes, ok := value.(schema.Object)
	if !ok {
		return schema.NewError(schema.InvalidValue, "",
			"the value must be an object containing attributes because the %s operation has no path", verb)
	}
	return c.compileWithoutPath(verb, nil, attributes)
}

func (c *compiler) parseVerb(v any) (verb, error) {
	text, ok := v.(string)
	for i, name := range verbNames {
		if text == name {
			return verb(i), nil
		}
		if ok && strings.EqualFold(text, name) && c.tolerate(schema.OperationCase, text) {
			return verb(i), nil
		}
	}
	if !ok {
		return 0, schema.NewError(schema.InvalidSyntax, "", "op is required and must be \"add\", \"replace\" or \"remove\"")
	}
	return 0, schema.NewError(schema.InvalidSyntax, "", "op must be \"add\", \"replace\" or \"remove\", not %s",
		schema.Quote(text))
}
