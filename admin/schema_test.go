package admin_test

import (
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

const badge = "urn:example:scim:schemas:Badge:1.0:User"

func badgeSchema(attributes string) api.ExtensionSchema {
	return userSchema(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Schema"],"id":"` + badge +
		`","name":"Badge","attributes":[` + attributes + `]}`)
}

func userSchema(document string) api.ExtensionSchema {
	return api.ExtensionSchema{Resource: "User", Document: []byte(document)}
}

const numberAttribute = `{"name":"number","type":"string","multiValued":false,"required":false}`

func TestSchema(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	version := func() uint64 {
		stored, _ := h.StoredOrganization(org).Schema(badge)
		return stored.Version
	}
	put := apitest.Run(t, h, api.Do.PutSchema, apitest.AsOperator(org, badge), badgeSchema(numberAttribute))
	first := version()
	if !put.IsNew() || first == 0 {
		t.Fatalf("put %+v at version %d", put, first)
	}
	if repeated := apitest.Run(t, h, api.Do.PutSchema, apitest.AsOperator(org, badge),
		put.ExtensionSchema); repeated.IsNew() || version() != first {
		t.Fatalf("put again %+v at version %d", repeated, version())
	}
	wider := badgeSchema(numberAttribute + `,{"name":"color","type":"string","multiValued":false}`)
	if wide := apitest.Run(t, h, api.Do.PutSchema, apitest.AsOperator(org, badge), wider); wide.IsNew() || version() <= first {
		t.Fatalf("widened %+v at version %d", wide, version())
	}
	if all := apitest.Run(t, h, api.Do.ListSchemas, apitest.AsOperator(org)).Schemas; len(all) != 1 ||
		!strings.Contains(string(all[0].Document), `"color"`) {
		t.Fatalf("listed %v", all)
	}
	group, device := wider, wider
	group.Resource, device.Resource = "Group", "Device"
	for name, test := range map[string]struct {
		org, urn string
		in       api.ExtensionSchema
		kind     directory.Kind
		field    string
	}{
		"narrower":         {org, badge, badgeSchema(numberAttribute), directory.KindConflict, "color"},
		"another resource": {org, badge, group, directory.KindConflict, "resource"},
		"unknown resource": {org, badge, device, directory.KindInvalid, "resource"},
		"another URN":      {org, "urn:example:other", wider, directory.KindInvalid, "id"},
		"bad type": {
			org, badge, badgeSchema(`{"name":"a","type":"text"}`), directory.KindInvalid, "attributes[0].type",
		},
		"required": {
			org, badge, badgeSchema(`{"name":"a","type":"string","required":true}`), directory.KindInvalid,
			"attributes[0].required",
		},
		"no JSON": {org, badge, userSchema("{"), directory.KindInvalid, ""},
		"standard": {org, "urn:ietf:params:scim:schemas:core:2.0:User",
			userSchema(`{"id":"urn:ietf:params:scim:schemas:core:2.0:User","attributes":[` + numberAttribute + `]}`),
			directory.KindInvalid, "id"},
		"attribute of another": {org, badge + ":number",
			userSchema(`{"id":"` + badge + `:number","name":"x","attributes":[` + numberAttribute + `]}`),
			directory.KindConflict, "id"},
		"organization": {"nobody", badge, wider, directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.PutSchema, apitest.AsOperator(test.org, test.urn), test.kind, test.field, test.in)
		})
	}
	apitest.Run(t, h, api.Do.DeleteSchema, apitest.AsOperator(org, badge))
	apitest.WantRejected(t, h, api.Do.GetSchema, apitest.AsOperator(org, badge), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.DeleteSchema, apitest.AsOperator(org, badge), directory.KindNotFound, "")
}

// If another request stores a schema between putSchema's read and write, the write must be backward compatible with
// that schema, even if no schema existed at the time of the read.
func TestPutSchema_preservesConcurrentChanges(t *testing.T) {
	with := func(names ...string) api.ExtensionSchema {
		attributes := numberAttribute
		for _, name := range names {
			attributes += `,{"name":"` + name + `","type":"string"}`
		}
		return badgeSchema(attributes)
	}
	for name, exists := range map[string]bool{"existing schema": true, "new schema": false} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			org := h.CreateOrganization(t, "acme")
			if exists {
				apitest.Run(t, h, api.Do.PutSchema, apitest.AsOperator(org, badge), with())
			}
			h.runBeforeNextCommand(command.KindPutSchema, func() error {
				_, err := api.Run(t.Context(), h.Service, api.Do.PutSchema, apitest.AsOperator(org, badge), with("color"))
				return err
			})
			apitest.WantRejected(t, h, api.Do.PutSchema, apitest.AsOperator(org, badge), directory.KindConflict,
				"color", with("size"))
			if put := apitest.Run(t, h, api.Do.PutSchema, apitest.AsOperator(org, badge), with("color", "size")); put.IsNew() {
				t.Error("the schema is reported as new")
			}
		})
	}
}
