package fsm

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

const employee = "urn:acme:scim:Employee"

func newPutEmployeeSchemaCommand(document string) *command.PutSchema {
	return &command.PutSchema{URN: employee, Resource: "User", Document: document}
}

func TestSchemaCommands_enforceConstraints(t *testing.T) {
	l := newLedger(t).withAcme(0)
	if v := l.organization("acme").SchemasVersion(); v != 0 {
		t.Errorf("a new organization has schemas version %d", v)
	}
	expecting := newPutEmployeeSchemaCommand("{}")
	expecting.ExpectVersion = 3
	l.mustReject("acme", expecting, directory.KindNotFound)
	first := l.mustApply("acme", newPutEmployeeSchemaCommand("{}"))
	l.mustReject("acme", expecting, directory.KindStale)
	for name, c := range map[string]struct {
		p    command.PutSchema
		want directory.Kind
	}{
		"no URN":         {command.PutSchema{URN: "acme", Resource: "User"}, directory.KindInvalid},
		"quote":          {command.PutSchema{URN: `urn:acme:"x`, Resource: "User"}, directory.KindInvalid},
		"other resource": {command.PutSchema{URN: "urn:acme:x", Resource: "Device"}, directory.KindInvalid},
		"moved":          {command.PutSchema{URN: employee, Resource: "Group"}, directory.KindConflict},
		"letter case":    {command.PutSchema{URN: strings.ToUpper(employee), Resource: "User"}, directory.KindConflict},
		"large document": {
			command.PutSchema{URN: employee, Resource: "User", Document: strings.Repeat("x", 32<<10+1)}, directory.KindTooLarge,
		},
		"no organization": {command.PutSchema{URN: employee, Resource: "User"}, directory.KindNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			l.TB = t
			org := directory.OrganizationID("acme")
			if c.want == directory.KindNotFound {
				org = "nowhere"
			}
			l.mustReject(org, &c.p, c.want)
		})
	}
	l.TB = t
	if r := l.mustApply("acme", newPutEmployeeSchemaCommand("{}")); r.Changed || r.Version != first.Version {
		t.Errorf("storing the same document again: %+v", r)
	}
	l.now++
	second := l.mustApply("acme", newPutEmployeeSchemaCommand(`{"a":1}`))
	o := l.organization("acme")
	schema, _ := o.Schema(employee)
	if schema.Version != second.Seq || schema.Created != first.Created || schema.Modified != l.now ||
		o.SchemasVersion() != second.Seq {
		t.Errorf("schema %+v, schemas version %d", schema, o.SchemasVersion())
	}
	for n := range directory.MaxSchemas - 1 {
		l.mustApply("acme", &command.PutSchema{URN: fmt.Sprint("urn:acme:s", n), Resource: "Group"})
	}
	l.mustReject("acme", &command.PutSchema{URN: "urn:acme:more", Resource: "Group"}, directory.KindTooLarge)
	deleted := l.mustApply("acme", &command.DeleteSchema{URN: employee})
	if o = l.organization("acme"); o.SchemasVersion() != deleted.Seq || o.SchemaCount() != directory.MaxSchemas-1 {
		t.Errorf("%d schemas at version %d", o.SchemaCount(), o.SchemasVersion())
	}
	l.mustReject("acme", &command.DeleteSchema{URN: employee}, directory.KindNotFound)
	l.fsm = cloneViaSnapshot(t, l.fsm)
	if o = l.organization("acme"); o.SchemasVersion() != deleted.Seq {
		t.Errorf("schemas version is %d after a restore", o.SchemasVersion())
	}
}

// A schema cannot be deleted while a resource uses it. Deletion is allowed if the schema's URN appears only inside a
// string value or in a resource of another type.
func TestDeleteSchema_rejectsSchemaInUse(t *testing.T) {
	l := newLedger(t).withAcme(2)
	l.mustApply("acme", newPutEmployeeSchemaCommand("{}"))
	l.mustApply("acme", &command.PutSchema{URN: "urn:acme:scim:Team", Resource: "Group"})
	values := testUserFields(0, true)
	values.Attributes = `{"userName":"a","` + employee + `":{"badge":7}}`
	l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: values})
	quoted := testUserFields(1, true)
	quoted.Attributes = `{"userName":"b","title":"\"` + employee + `\":{"}`
	l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: quoted})
	group := command.GroupFields{
		DisplayNameKey: "g", Attributes: `{"displayName":"g","urn:acme:scim:Team":{"a":1},"` + employee + `":{}}`,
	}
	l.mustApply("acme", &command.CreateGroup{ID: "group", Source: directory.SourceSCIM, GroupFields: group})

	l.mustReject("acme", &command.DeleteSchema{URN: employee}, directory.KindConflict)
	l.mustReject("acme", &command.DeleteSchema{URN: "urn:acme:scim:Team"}, directory.KindConflict)
	values.Attributes = "{}"
	l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: values})
	l.mustApply("acme", &command.DeleteSchema{URN: employee})
	l.mustApply("acme", &command.DeleteGroup{ID: "group"})
	l.mustApply("acme", &command.DeleteSchema{URN: "urn:acme:scim:Team"})
	l.assertConsistent()
}

func TestPutSchema_rejectsAttributeRemovalOrTypeChange(t *testing.T) {
	const (
		badge = `{"name":"badge","type":"string","description":"a \"},{\" b"}`
		desk  = `{"name":"desk","type":"complex","subAttributes":[{"name":"floor","type":"integer"},{"name":"room","type":"string"}]}`
	)
	document := func(attributes ...string) string {
		return `{"id":"` + employee + `","attributes":[` + strings.Join(attributes, ",") + `]}`
	}
	for name, c := range map[string]struct {
		next  string
		grows bool
	}{
		"another attribute":   {document(`{"name":"age","type":"integer"}`, desk, badge), true},
		"another description": {document(`{"name":"badge","type":"string"}`, desk), true},
		"first one missing":   {document(desk), false},
		"last one missing":    {document(badge), false},
		"another type":        {document(`{"name":"badge","type":"integer"}`, desk), false},
		"multi-valued":        {document(`{"name":"badge","type":"string","multiValued":true}`, desk), false},
		"no sub-attribute":    {document(badge, strings.Replace(desk, "room", "seat", 1)), false},
		"cut":                 {document(badge, desk)[:60], false},
	} {
		for _, level := range []uint64{levels.V0_11, levels.V0_19} {
			l := newLedger(t).withAcme(0)
			l.mustApply("", &command.RaiseLevel{Level: level})
			next := newPutEmployeeSchemaCommand(c.next)
			next.ExpectVersion = l.mustApply("acme", newPutEmployeeSchemaCommand(document(badge, desk))).Version
			err := l.send(l.newCommand("acme", next))[0].Error
			if want := c.grows || level < levels.V0_19; (err == nil) != want {
				t.Errorf("%s at level %d: %v", name, level, err)
			}
		}
	}
}
