package scim

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// deactivationRoom is the number of bytes by which a deactivation may exceed maxDocument, because it may also rename the user or
// add an externalId.
const deactivationRoom = 4 << 10

// userSizeLimit returns the maximum size of a user's next document. The current attributes always fit, with either status.
func userSizeLimit(current *directory.User, active bool) int {
	if current == nil {
		return maxDocument
	}
	limit, wasActive := maxDocument, current.IsActiveAtSource()
	if wasActive && !active {
		limit += deactivationRoom
	}
	return max(limit, current.Attributes.Len()-len(strconv.FormatBool(wasActive))+len(strconv.FormatBool(active)))
}

// toUserFields converts a user resource to the fields that the ledger stores. For a new user, current is nil.
func (t *resourceTypes) toUserFields(o schema.Object, current *directory.User) (command.UserFields, error) {
	active, _ := schema.GetActive(o)
	document, err := t.encodeResource(Users, o, userSizeLimit(current, active))
	if err != nil {
		return command.UserFields{}, err
	}
	userName := schema.GetString(o, "userName")
	return command.UserFields{
		Active:      active,
		UserName:    userName,
		UserNameKey: directory.Fold(userName),
		ExternalID:  schema.GetString(o, "externalId"),
		DisplayName: displayName(o),
		Emails:      foldedEmails(o),
		Attributes:  document,
	}, nil
}

// displayName returns the first non-empty value among displayName, name.formatted, the combined given and family names,
// and userName.
func displayName(o schema.Object) string {
	full := strings.TrimSpace(schema.GetString(o, "name.givenName") + " " + schema.GetString(o, "name.familyName"))
	for _, name := range []string{schema.GetString(o, "displayName"), schema.GetString(o, "name.formatted"), full} {
		if name = strings.TrimSpace(name); name != "" {
			return name
		}
	}
	return schema.GetString(o, "userName")
}

// foldedEmails returns the user's email addresses, case-folded and deduplicated. The primary one comes first.
func foldedEmails(o schema.Object) []string {
	var folded []string
	for _, address := range schema.Emails(o) {
		if key := directory.Fold(address); !slices.Contains(folded, key) {
			folded = append(folded, key)
		}
	}
	return folded
}

// parsedUser is the parsed body of a request to create a user.
type parsedUser struct {
	types *resourceTypes // the resource types that the body was parsed with
	command.UserFields
}

// createUser creates a user. It normally does not need a confirmed view, because the ledger itself checks that the name
// is unique, and that the person has no user yet.
func (r *request) createUser(ctx context.Context, id directory.ResourceID, q *Query) (Response, error) {
	user, err := r.parseNewUser(ctx)
	if err != nil {
		return Response{}, err
	}
	return r.proposeNewUser(ctx, id, user, q)
}

// parseNewUser parses the body of a request to create a user. The user is active by default.
func (r *request) parseNewUser(ctx context.Context) (parsedUser, error) {
	t, o, err := r.parseUserBody(ctx)
	if err != nil {
		return parsedUser{}, err
	}
	if _, ok := schema.GetActive(o); !ok {
		o["active"] = true
	}
	fields, err := t.toUserFields(o, nil)
	if err == nil {
		fields, err = r.trimNames(ctx, fields, nil)
	}
	r.name = fields.UserName
	return parsedUser{t, fields}, err
}

func (r *request) proposeNewUser(ctx context.Context, id directory.ResourceID, user parsedUser, q *Query) (Response, error) {
	if err := r.checkRoom(); err != nil {
		return Response{}, err
	}
	result, err := r.propose(ctx, &command.CreateUser{ID: id, Source: directory.SourceSCIM, UserFields: user.UserFields})
	if directory.KindOf(err) == directory.KindConflict {
		return r.resolveCreateConflict(ctx, id, user.UserFields, q, err)
	}
	if err != nil {
		return Response{}, err
	}
	v := view{base: r.BaseURL(r.Organization), types: user.types}
	created := record{kind: Users, source: directory.SourceSCIM, id: id}.withWriteApplied(user.Attributes, result)
	return r.resourceResponse(&v, &created, user.types.compileSelection(q), statusCreated)
}

// parseUserBody parses the body with the schemas that this node knows. If the body uses an unknown schema,
// parseUserBody tries again with a confirmed view, because another node may have just added the schema. Without the
// retry, the attributes of that schema would be lost.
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

// usesUnknownSchema reports whether a body uses an unknown schema, based on the quirks and error that the parser
// returned.
func usesUnknownSchema(quirks []schema.QuirkUse, err error) bool {
	if schemaErr, ok := err.(*schema.Error); ok {
		return schemaErr.Path == "schemas"
	}
	return slices.ContainsFunc(quirks, func(u schema.QuirkUse) bool {
		const urn = "urn:"
		return len(u.Path) > len(urn) && strings.EqualFold(u.Path[:len(urn)], urn)
	})
}

// withStatusTransition adds a change of the user's status to the changed attributes.
func withStatusTransition(attributes []string, wasActive, isActive bool) []string {
	return directory.WithTransition(attributes, directory.StatusTransition(wasActive, isActive))
}

// replaceUser replaces the user's document with o if the two differ. The "active" attribute cannot be removed, so its
// current value is kept if o omits it.
func (r *request) replaceUser(ctx context.Context, v *view, current record, o schema.Object, s selection) (Response, error) {
	if _, ok := schema.GetActive(o); !ok {
		o["active"] = current.user.IsActiveAtSource()
	}
	fields, err := v.types.toUserFields(o, current.user)
	if err != nil {
		return Response{}, err
	}
	if fields, err = r.trimNames(ctx, fields, current.user); err != nil {
		return Response{}, err
	}
	r.revokes = !fields.Active
	if fields.Attributes == current.storedJSON() && !freesPaddedName(current.user, &fields) {
		response, err := r.resourceResponse(v, &current, s, statusOK)
		response.NoOp = true
		return response, err
	}
	deactivates := current.user.IsActiveAtSource() && !fields.Active
	if !deactivates && len(fields.Attributes) > current.user.Attributes.Len()+smallGrowthBytes {
		if err := r.checkRoom(); err != nil {
			return Response{}, err
		}
	}
	if r.note.Changes, err = findChangedAttributes(v.types.byKind[Users], current, o); err != nil {
		return Response{}, err
	}
	r.note.Changes = withStatusTransition(r.note.Changes, current.user.IsActiveAtSource(), fields.Active)
	result, err := r.propose(ctx, &command.ReplaceUser{ID: current.id, ExpectVersion: current.version, UserFields: fields})
	if err != nil {
		return Response{}, r.explainFailedRename(ctx, v.org, current.user, &fields, err)
	}
	if hasNewNames(current.user, &fields) {
		r.askAboutDuplicates(ctx, v.org, current.user, &fields)
	}
	current = current.withWriteApplied(fields.Attributes, result)
	return r.resourceResponse(v, &current, s, statusOK)
}
