package fsm

import (
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func putSchema(tx *txn, o *state.Organization, p *command.PutSchema) (command.Result, *directory.Error) {
	if refusal := validateSchema(p); refusal != nil {
		return command.Result{}, refusal
	}
	old, exists := o.Schema(p.URN)
	if !exists {
		if refusal := checkCanCreateSchema(o, p); refusal != nil {
			return command.Result{}, refusal
		}
		old = &directory.Schema{Resource: p.Resource, Created: tx.now}
	}
	if refusal := tx.checkUpsertVersion(p.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	if old.Resource != p.Resource {
		return command.Result{}, directory.Errorf(directory.KindConflict, "resource",
			"the schema already extends the %s resource; its resource type cannot be changed", old.Resource)
	}
	if exists && old.Document == p.Document {
		return command.Result{Version: old.Version, Created: old.Created, Modified: old.Modified}, nil
	}
	if tx.state.Level() >= levels.V0_19 {
		if refusal := directory.ValidateSchemaChange(old.Document, p.Document); refusal != nil {
			return command.Result{}, refusal
		}
	}
	o.PutSchema(&directory.Schema{
		URN: p.URN, Resource: p.Resource, Document: p.Document, Created: old.Created, Modified: tx.now, Version: tx.seq,
	})
	tx.audit("schema.changed", p.URN, "")
	return tx.resultForChange(old.Created), nil
}

// validateSchema checks the resource type, the document size and the URN format. The format matters because
// deleteSchema searches stored documents for the URN.
func validateSchema(p *command.PutSchema) *directory.Error {
	switch {
	case !directory.IsURN(p.URN):
		return directory.Errorf(directory.KindInvalid, "id", "%q is not a URN", p.URN)
	case !directory.IsExtensible(p.Resource):
		return directory.Errorf(directory.KindInvalid, "resource", "unknown resource type %q", p.Resource)
	case len(p.Document) > directory.MaxSchemaDocument:
		return directory.Errorf(directory.KindTooLarge, "", "a schema must be at most %d bytes", directory.MaxSchemaDocument)
	}
	return nil
}

// checkCanCreateSchema runs the checks that apply only to a schema that does not exist yet.
func checkCanCreateSchema(o *state.Organization, p *command.PutSchema) *directory.Error {
	if p.ExpectVersion != 0 {
		return directory.Errorf(directory.KindNotFound, "", "schema %q not found", p.URN)
	}
	if o.SchemaCount() >= directory.MaxSchemas {
		return directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d extension schemas; delete one first", directory.MaxSchemas)
	}
	for other := range o.Schemas() {
		if strings.EqualFold(other.URN, p.URN) {
			return directory.Errorf(directory.KindConflict, "id",
				"schema %s already exists (URNs are compared case-insensitively)", other.URN)
		}
	}
	return nil
}

func deleteSchema(tx *txn, o *state.Organization, s *command.DeleteSchema) (command.Result, *directory.Error) {
	schema, ok := o.Schema(s.URN)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "schema %q not found", s.URN)
	}
	if id, inUse := findResourceUsingSchema(o, schema); inUse {
		return command.Result{}, directory.Errorf(directory.KindConflict, "",
			"cannot delete the schema because %s %s still has values for the schema's attributes",
			strings.ToLower(schema.Resource), id)
	}
	o.DeleteSchema(schema, tx.seq)
	tx.audit("schema.deleted", s.URN, "")
	return tx.resultForChange(schema.Created), nil
}

// findResourceUsingSchema returns a user or group that has values for a schema. A substring search for the quoted URN
// is sufficient. There are no false matches, because quotes inside JSON string values are escaped, and no missed
// matches, because a URN is never escaped.
func findResourceUsingSchema(o *state.Organization, schema *directory.Schema) (directory.ResourceID, bool) {
	key := `"` + schema.URN + `":{`
	if schema.Resource == "Group" {
		for group := range o.AllGroups() {
			if strings.Contains(group.Attributes, key) {
				return group.ID, true
			}
		}
		return "", false
	}
	for user := range o.AllUsers() {
		if strings.Contains(user.Attributes.Text(), key) {
			return user.ID, true
		}
	}
	return "", false
}
