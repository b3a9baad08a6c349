package scim

import (
	"context"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// userFields is what the ledger keeps of a user.
func (t *resourceTypes) userFields(o schema.Object) (command.UserFields, error) {
	document, err := t.encode(Users, o)
	if err != nil {
		return command.UserFields{}, err
	}
	active, _ := schema.Active(o)
	userName := schema.String(o, "userName")
	return command.UserFields{
		Active:      active,
		UserName:    userName,
		UserNameKey: directory.Fold(userName),
		ExternalID:  schema.String(o, "externalId"),
		DisplayName: displayName(o),
		Emails:      foldedEmails(o),
		Attributes:  document,
	}, nil
}

// displayName is what to call a person: the first that is there of what the identity provider says.
func displayName(o schema.Object) string {
	full := strings.TrimSpace(schema.String(o, "name.givenName") + " " + schema.String(o, "name.familyName"))
	for _, name := range []string{schema.String(o, "displayName"), schema.String(o, "name.formatted"), full} {
		if name = strings.TrimSpace(name); name != "" {
			return name
		}
	}
	return schema.String(o, "userName")
}

// foldedEmails are the folded e-mail addresses, each once, the primary one first.
func foldedEmails(o schema.Object) []string {
	var folded []string
	for _, address := range schema.Emails(o) {
		if key := directory.Fold(address); !slices.Contains(folded, key) {
			folded = append(folded, key)
		}
	}
	return folded
}

// parsedUser is what the body of a POST makes.
type parsedUser struct {
	types *resourceTypes // that it was read by
	command.UserFields
}

// createUser needs no view but for what it refuses: the ledger decides whether the name is free.
func (r *request) createUser(ctx context.Context, id directory.ResourceID, q *Query) (Response, error) {
	user, err := r.parseNewUser(ctx)
	if err != nil {
		return Response{}, err
	}
	return r.addUser(ctx, id, user, q)
}

// parseNewUser reads the body of a new user.
func (r *request) parseNewUser(ctx context.Context) (parsedUser, error) {
	t, o, err := r.parseUserBody(ctx)
	if err != nil {
		return parsedUser{}, err
	}
	if _, ok := schema.Active(o); !ok {
		o["active"] = true
	}
	fields, err := t.userFields(o)
	r.name = fields.UserName
	return parsedUser{t, fields}, err
}

func (r *request) addUser(ctx context.Context, id directory.ResourceID, user parsedUser, q *Query) (Response, error) {
	result, err := r.propose(ctx, &command.CreateUser{ID: id, Source: directory.SourceSCIM, UserFields: user.UserFields})
	if directory.KindOf(err) == directory.KindConflict {
		return r.resolveCreateConflict(ctx, user.UserFields, q, err)
	}
	if err != nil {
		return Response{}, err
	}
	v := view{r.Base(r.Organization), user.types, nil}
	created := record{kind: Users, source: directory.SourceSCIM, id: id}.afterWrite(user.Attributes, result)
	return r.resourceResponse(&v, &created, user.types.compileSelection(q), statusCreated)
}

// parseUserBody reads by the schemas that this node knows. What names another one costs a confirmed view,
// because it may have been defined on another node a moment ago, and what is not known is not kept.
func (r *request) parseUserBody(ctx context.Context) (*resourceTypes, schema.Object, error) {
	t := r.Actor.types
	if t == nil {
		v, err := r.loadView(ctx, state.Local())
		if err != nil {
			return nil, nil, err
		}
		t = v.types
	}
	o, quirks, err := r.body.parseResource(t.byKind[Users], r.dialect)
	if usesUnknownSchema(quirks, err) {
		v, viewErr := r.loadView(ctx, state.Confirmed())
		if viewErr != nil {
			return nil, nil, viewErr
		}
		if v.types != t {
			t = v.types
			o, quirks, err = r.body.parseResource(t.byKind[Users], r.dialect)
		}
	}
	r.quirks = quirks
	return t, o, err
}

// usesUnknownSchema reports whether a body named a schema that is not known.
func usesUnknownSchema(quirks []schema.QuirkUse, err error) bool {
	if schemaErr, ok := err.(*schema.Error); ok {
		return schemaErr.Path == "schemas"
	}
	return slices.ContainsFunc(quirks, func(c schema.QuirkUse) bool {
		const urn = "urn:"
		return len(c.Path) > len(urn) && strings.EqualFold(c.Path[:len(urn)], urn)
	})
}

// resolveCreateConflict handles a create that the ledger takes for somebody who is there. An imported person becomes the identity provider's
// user. If the dialect says so, an inactive user with the same externalId is the same person coming back, and is reactivated.
// Anybody else is a conflict.
func (r *request) resolveCreateConflict(ctx context.Context, fields command.UserFields, q *Query, conflictErr error) (Response, error) {
	v, err := r.loadView(ctx, state.Confirmed())
	if err != nil {
		return Response{}, err
	}
	existing, imported := v.UserAwaitingSCIM(fields.UserNameKey, fields.Emails)
	if !imported {
		var ok bool
		existing, ok = v.UserByName(fields.UserNameKey)
		if !ok || existing.Source != directory.SourceSCIM || existing.Active || fields.ExternalID == "" ||
			existing.ExternalID != fields.ExternalID || !r.tolerate(schema.RestoreInactive, "userName") {
			return Response{}, explainConflict(v.Organization, Users, "userName", fields.UserName, conflictErr)
		}
	}
	result, err := r.propose(ctx, &command.ReplaceUser{ID: existing.ID, ExpectVersion: existing.Version, UserFields: fields, Adopt: imported})
	if kind := directory.KindOf(err); kind == directory.KindStale || kind == directory.KindNotFound {
		return Response{}, directory.Unavailable(0, err, "another write to this user came first")
	}
	if err != nil {
		return Response{}, explainConflict(v.Organization, Users, "userName", fields.UserName, err)
	}
	restored := userRecord(existing).afterWrite(fields.Attributes, result)
	return r.resourceResponse(&v, &restored, v.types.compileSelection(q), statusCreated)
}

// putUser makes o the user's document, if it is not already. A status has no "absent": what o leaves out stays.
func (r *request) putUser(ctx context.Context, v *view, current record, o schema.Object, s selection) (Response, error) {
	if _, ok := schema.Active(o); !ok {
		o["active"] = current.user.Active
	}
	fields, err := v.types.userFields(o)
	if err != nil {
		return Response{}, err
	}
	if fields.Attributes == current.storedJSON() {
		response, err := r.resourceResponse(v, &current, s, statusOK)
		response.NoOp = true
		return response, err
	}
	if r.note.Changes, err = changedAttributes(v.types.byKind[Users], current, o); err != nil {
		return Response{}, err
	}
	result, err := r.propose(ctx, &command.ReplaceUser{ID: current.id, ExpectVersion: current.version, UserFields: fields})
	if err != nil {
		return Response{}, explainConflict(v.Organization, Users, "userName", fields.UserName, err)
	}
	current = current.afterWrite(fields.Attributes, result)
	return r.resourceResponse(v, &current, s, statusOK)
}
