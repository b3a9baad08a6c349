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

// showSchema returns an extension schema as the API has it: the document of RFC 7643 §7 with two members before it. It may be put
// back as it is.
func showSchema(s *directory.Schema) api.ExtensionSchema {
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
func (s *Service) putSchema(ctx context.Context, at api.At, in api.ExtensionSchema) (api.PutSchema, error) {
	parsed, err := schema.ParseExtension(in.Document)
	if err != nil {
		return api.PutSchema{}, schemaRefusal(directory.KindInvalid, err)
	}
	if parsed.ID != at.ID {
		return api.PutSchema{}, directory.Errorf(directory.KindInvalid, "id", "id must be %q, as in the address", at.ID)
	}
	put := &directory.Schema{URN: at.ID, Resource: in.Resource, Document: string(schema.CanonicalSchema(parsed))}
	if err := put.Validate(); err != nil {
		return api.PutSchema{}, err
	}
	isNew := false
	err = s.Change(ctx, at, func(_ *state.View, o *state.Organization) error {
		old, exists := o.Schema(put.URN)
		if err := schemaFits(o, old, parsed, put.Resource); err != nil {
			return err
		}
		p := &command.PutSchema{URN: put.URN, Resource: put.Resource, Document: put.Document}
		if exists {
			p.ExpectVersion = old.Version
		}
		result, err := s.Propose(ctx, at, p)
		isNew, put.Created, put.Modified = !exists, result.Created, result.Modified
		return err
	})
	return api.PutSchema{ExtensionSchema: showSchema(put), Made: isNew}, err
}

// schemaFits checks a schema against the one that it replaces, which may be nil, and against its neighbours.
func schemaFits(o *state.Organization, old *directory.Schema, next *schema.Schema, resource string) error {
	if old != nil {
		was, err := schema.ParseExtension([]byte(old.Document))
		if err != nil {
			return &directory.Error{Kind: directory.KindInternal, Err: err}
		}
		return schemaRefusal(directory.KindConflict, schema.Widens(was, next))
	}
	for other := range o.Schemas() {
		if other.Resource != resource {
			continue
		}
		neighbour, err := schema.ParseExtension([]byte(other.Document))
		if err != nil {
			return &directory.Error{Kind: directory.KindInternal, Err: err}
		}
		if err := schema.Clash(next, neighbour); err != nil {
			return schemaRefusal(directory.KindConflict, err)
		}
	}
	return nil
}

// schemaRefusal turns an error of scim/schema into a directory.Error; nil stays nil.
func schemaRefusal(kind directory.Kind, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*schema.Error](err); ok {
		return directory.Errorf(kind, e.Path, "%s", e.Detail)
	}
	return &directory.Error{Kind: kind, Detail: "the schema cannot be read", Err: err}
}

// getSchema finds an extension schema. Errors: KindNotFound.
func (s *Service) getSchema(_ context.Context, at api.At, o *state.Organization, _ api.None) (api.ExtensionSchema, error) {
	found, ok := o.Schema(at.ID)
	if !ok {
		return api.ExtensionSchema{}, directory.Errorf(directory.KindNotFound, "", "there is no schema %q", at.ID)
	}
	return showSchema(found), nil
}

// listSchemas returns an organization's extension schemas, by URN. Errors: KindNotFound.
func (s *Service) listSchemas(_ context.Context, _ api.At, o *state.Organization, _ api.None) (api.ExtensionSchemas, error) {
	return api.ExtensionSchemas{Schemas: collections.Map(slices.Collect(o.Schemas()), showSchema)}, nil
}

// deleteSchema removes an extension schema that no user and no group holds values of. Errors: KindNotFound, KindConflict.
func (s *Service) deleteSchema(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, at, &command.DeleteSchema{URN: at.ID})
	return api.None{}, err
}
