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

// toAPISchema returns an extension schema as the API has it: the document of RFC 7643 §7 with two members before it. It may be put
// back as it is.
func toAPISchema(s *directory.Schema) api.ExtensionSchema {
	head, err := json.Marshal(struct {
		Resource string         `json:"resource"`
		Meta     api.SchemaMeta `json:"meta"`
	}{s.Resource, api.SchemaMeta{Created: s.Created.UTC(), Modified: s.Modified.UTC()}})
	if err != nil {
		panic(err) // times and a word always marshal
	}
	return api.ExtensionSchema{Resource: s.Resource, ID: s.URN, Document: append(append(head[:len(head)-1], ','), s.Document[1:]...)}
}

// putSchema makes or replaces an extension schema of an organization; its id must be that of the address. What is there may only be
// widened, because values of it may be stored. Errors: KindInvalid with the place in the document, KindNotFound, KindTooLarge, and
// KindConflict when stored values could lose their meaning or another schema stands in the way.
func (s *Service) putSchema(ctx context.Context, call api.Call, in api.ExtensionSchema) (api.PutSchema, error) {
	parsed, err := schema.ParseExtension(in.Document)
	if err != nil {
		return api.PutSchema{}, toAPISchemaError(directory.KindInvalid, err)
	}
	if parsed.ID != call.ID {
		return api.PutSchema{}, directory.Errorf(directory.KindInvalid, "id", "id must be %q, as in the address", call.ID)
	}
	put := &directory.Schema{URN: call.ID, Resource: in.Resource, Document: string(schema.CanonicalSchema(parsed))}
	if err := put.Validate(); err != nil {
		return api.PutSchema{}, err
	}
	isNew := false
	err = s.Change(ctx, call, func(_ *state.View, o *state.Organization) error {
		old, exists := o.Schema(put.URN)
		if err := checkSchemaCompatible(o, old, parsed, put.Resource); err != nil {
			return err
		}
		p := &command.PutSchema{URN: put.URN, Resource: put.Resource, Document: put.Document}
		if exists {
			p.ExpectVersion = old.Version
		}
		result, err := s.Propose(ctx, call, p)
		isNew, put.Created, put.Modified = !exists, result.Created, result.Modified
		return err
	})
	return api.PutSchema{ExtensionSchema: toAPISchema(put), Created: isNew}, err
}

// checkSchemaCompatible checks a schema against the one that it replaces, which may be nil, and against its neighbours.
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

// toAPISchemaError turns an error of scim/schema into a directory.Error; nil stays nil.
func toAPISchemaError(kind directory.Kind, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*schema.Error](err); ok {
		return directory.Errorf(kind, e.Path, "%s", e.Detail)
	}
	return &directory.Error{Kind: kind, Detail: "the schema cannot be read", Err: err}
}

// getSchema finds an extension schema. Errors: KindNotFound.
func (s *Service) getSchema(_ context.Context, call api.Call, o *state.Organization, _ api.None) (api.ExtensionSchema, error) {
	found, ok := o.Schema(call.ID)
	if !ok {
		return api.ExtensionSchema{}, directory.Errorf(directory.KindNotFound, "", "there is no schema %q", call.ID)
	}
	return toAPISchema(found), nil
}

// listSchemas returns an organization's extension schemas, by URN. Errors: KindNotFound.
func (s *Service) listSchemas(_ context.Context, _ api.Call, o *state.Organization, _ api.None) (api.ExtensionSchemas, error) {
	return api.ExtensionSchemas{Schemas: collections.Map(slices.Collect(o.Schemas()), toAPISchema)}, nil
}

// deleteSchema removes an extension schema that no user and no group holds values of. Errors: KindNotFound, KindConflict.
func (s *Service) deleteSchema(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteSchema{URN: call.ID})
	return api.None{}, err
}
