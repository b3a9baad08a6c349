package admin

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/scim/schema"
)

// toAPISchema converts an extension schema to its API form. The result is the schema document defined in RFC 7643 §7,
// with "resource" and "meta" fields added at the start. It can be passed to putSchema unchanged.
func toAPISchema(s *directory.Schema) api.ExtensionSchema {
	head, err := json.Marshal(struct {
		Resource string         `json:"resource"`
		Meta     api.SchemaMeta `json:"meta"`
	}{s.Resource, api.SchemaMeta{Created: s.Created.UTC(), Modified: s.Modified.UTC()}})
	if err != nil {
		panic(err) // marshaling a string and timestamps cannot fail
	}
	return api.ExtensionSchema{
		Resource: s.Resource, ID: s.URN, Document: append(append(head[:len(head)-1], ','), s.Document[1:]...),
	}
}

// putSchema creates or replaces an organization's extension schema. The schema's ID must match the ID in the URL.
// Changes to an existing schema must be backward compatible, because users or groups may already have values for its
// attributes.
//
// If the document is invalid, the error is KindInvalid and includes the path of the invalid field. The error is
// KindConflict if the change could invalidate stored values, or if the schema conflicts with another schema.
func (s *Service) putSchema(ctx context.Context, call api.Call, in api.ExtensionSchema) (api.PutSchema, error) {
	parsed, err := schema.ParseExtension(in.Document)
	if err != nil {
		return api.PutSchema{}, toAPISchemaError(directory.KindInvalid, err)
	}
	if parsed.ID != call.ID {
		return api.PutSchema{}, directory.Errorf(directory.KindInvalid, "id", "id must be %q to match the URL", call.ID)
	}
	put := &directory.Schema{URN: call.ID, Resource: in.Resource, Document: string(schema.EncodeCanonicalSchema(parsed))}
	if err := put.Validate(); err != nil {
		return api.PutSchema{}, err
	}
	isNew := false
	err = s.ReadModifyWrite(ctx, call, func(_ *state.View, o *state.Organization) error {
		old, exists := o.Schema(put.URN)
		if err := checkSchemaCompatible(o, old, parsed, put.Resource); err != nil {
			return err
		}
		p := &command.PutSchema{URN: put.URN, Resource: put.Resource, Document: put.Document}
		if exists {
			p.ExpectVersion = old.Version
		}
		result, err := s.Propose(ctx, call, p)
		isNew = !exists
		put.Created = result.Created
		put.Modified = result.Modified
		return err
	})
	return api.PutSchema{ExtensionSchema: toAPISchema(put), Created: isNew}, err
}

// checkSchemaCompatible checks that the new schema is backward compatible with the old one. If there is no old schema,
// it checks that the new one does not conflict with the organization's other schemas for the same resource type.
func checkSchemaCompatible(o *state.Organization, old *directory.Schema, next *schema.Schema, resource string) error {
	if old != nil {
		previous, err := schema.ParseExtension([]byte(old.Document))
		if err != nil {
			return &directory.Error{Kind: directory.KindInternal, Err: err}
		}
		return toAPISchemaError(directory.KindConflict, schema.CheckCompatible(previous, next))
	}
	for other := range o.Schemas() {
		if other.Resource != resource {
			continue
		}
		sibling, err := schema.ParseExtension([]byte(other.Document))
		if err != nil {
			return &directory.Error{Kind: directory.KindInternal, Err: err}
		}
		if err := schema.CheckConflict(next, sibling); err != nil {
			return toAPISchemaError(directory.KindConflict, err)
		}
	}
	return nil
}

// toAPISchemaError converts an error from scim/schema to a directory.Error of the given kind. It returns nil if err is
// nil.
func toAPISchemaError(kind directory.Kind, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*schema.Error](err); ok {
		return directory.Errorf(kind, e.Path, "%s", e.Detail)
	}
	return &directory.Error{Kind: kind, Detail: "cannot parse the schema", Err: err}
}

func (s *Service) getSchema(_ context.Context, call api.Call, o *state.Organization, _ api.None) (api.ExtensionSchema, error) {
	found, ok := o.Schema(call.ID)
	if !ok {
		return api.ExtensionSchema{}, directory.Errorf(directory.KindNotFound, "", "schema %q not found", call.ID)
	}
	return toAPISchema(found), nil
}

// listSchemas returns an organization's extension schemas, sorted by URN.
func (s *Service) listSchemas(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (api.ExtensionSchemas, error) {
	return api.ExtensionSchemas{Schemas: collections.Map(slices.Collect(o.Schemas()), toAPISchema)}, nil
}

// deleteSchema deletes an extension schema. The error is KindConflict if a user or group still has a value for one of
// the schema's attributes.
func (s *Service) deleteSchema(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteSchema{URN: call.ID})
	return api.None{}, err
}
