package api

import (
	"bytes"
	"encoding/json"
	"time"
)

// SchemaOperations are the operations on SCIM extension schemas.
type SchemaOperations struct {
	PutSchema    Operation[ExtensionSchema, PutSchema] `call:"PUT /organizations/:id/schemas/:urn" may:"owner directory-sync:write" doc:"Make or widen an extension schema" is:"large refuses=409" more:"Answers 201 for a new schema. Of one that is there, attributes may be added; descriptions, canonical values, reference types and the moment of return may change."`
	ListSchemas  Operation[None, ExtensionSchemas]     `call:"GET /organizations/:id/schemas" may:"owner directory-sync:read" doc:"List an organization's extension schemas"`
	GetSchema    Operation[None, ExtensionSchema]      `call:"GET /organizations/:id/schemas/:urn" may:"owner directory-sync:read" doc:"Get an extension schema"`
	DeleteSchema Operation[None, None]                 `call:"DELETE /organizations/:id/schemas/:urn" may:"owner directory-sync:write" doc:"Delete an extension schema that nobody holds values of" is:"refuses=409"`
}

// ExtensionSchema is a schema as defined in RFC 7643 §7, with additional fields that are specific to this API.
type ExtensionSchema struct {
	_ struct{} `is:"open" doc:"A schema in the form of RFC 7643 §7, and the resource that it extends. No attribute may be required or unique."`

	Resource    string           `json:"resource" is:"required enum=User|Group" doc:"Whose attributes it adds."`
	ID          string           `json:"id" is:"required length=255" doc:"The URN, as in the address."`
	Name        string           `json:"name,omitempty"`
	Description string           `json:"description,omitempty"`
	Attributes  []map[string]any `json:"attributes" is:"required items=100"`

	Document json.RawMessage `json:"-"` // the complete JSON document, as it was received
}

// SchemaMeta is the metadata that the API adds to a schema, modeled on RFC 7643 §3.1.
type SchemaMeta struct {
	Created  time.Time `json:"created"`
	Modified time.Time `json:"lastModified"`
}

// UnmarshalJSON implements json.Unmarshaler. It stores the whole input in Document, which preserves unknown fields.
func (s *ExtensionSchema) UnmarshalJSON(data []byte) error {
	type plain ExtensionSchema
	if err := json.Unmarshal(data, (*plain)(s)); err != nil {
		return err
	}
	s.Document = bytes.Clone(data)
	return nil
}

// MarshalJSON implements json.Marshaler. It returns Document and ignores the other fields.
func (s ExtensionSchema) MarshalJSON() ([]byte, error) { return s.Document, nil }

// PutSchema is the result of creating or updating a schema.
type PutSchema struct {
	ExtensionSchema
	Created bool `json:"-"`
}

// IsNew reports whether the schema was created rather than updated.
func (p PutSchema) IsNew() bool { return p.Created }

// ExtensionSchemas is a list of extension schemas.
type ExtensionSchemas struct {
	Schemas []ExtensionSchema `json:"schemas"`
}
