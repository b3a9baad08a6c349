// Package api declares the operations of /api/v1 (see Operations) and the Go types of their requests and responses,
// with one file for each resource.
//
// Struct tags describe each field. Request validation, the OpenAPI document and the command line are derived from the
// tags, which they read with FieldsOf:
//
//   - json: the name of the field. With omitempty, a response may omit the field.
//   - is: validation rules. These are required, length (of a string), items (of a list), min, max, enum, format,
//     default, seconds, readonly, writeonly, and text, which selects how package text parses a string in a request. On
//     the blank field of a struct, partial means that any field may be omitted, and open means that unknown fields are
//     allowed.
//   - doc: the description in the OpenAPI document. On the blank field, it describes the type.
//   - label: the label in command-line tables. It defaults to the JSON name, and "-" hides the field.
//   - words: the words that tables show for false and true.
//   - none: what tables show for an empty value. It defaults to a hyphen.
//   - flag: the name of the command-line flag.
//   - usage: the description of the flag in --help.
//
// The only package of this module that api imports is internal/message, so that any API client can use it.
package api
