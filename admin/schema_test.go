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

func badgeWith(attributes string) api.ExtensionSchema {
	return userSchema(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Schema"],"id":"` + badge + `","name":"Badge","attributes":[` + attributes + `]}`)
}

func userSchema(document string) api.ExtensionSchema {
	return api.ExtensionSchema{Resource: "User", Document: []byte(document)}
}

const number = `{"name":"number","type":"string","multiValued":false,"required":false}`

func TestSchema(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	version := func() uint64 {
		stored, _ := h.StoredOrganization(org).Schema(badge)
		return stored.Version
	}
	put := apitest.Run(t, h, api.Do.PutSchema, apitest.At(org, badge), badgeWith(number))
	first := version()
	if !put.IsNew() || first == 0 {
		t.Fatalf("put %+v at version %d", put, first)
	}
	if again := apitest.Run(t, h, api.Do.PutSchema, apitest.At(org, badge), put.ExtensionSchema); again.IsNew() || version() != first {
		t.Fatalf("put again %+v at version %d", again, version())
	}
	wider := badgeWith(number + `,{"name":"color","type":"string","multiValued":false}`)
	if wide := apitest.Run(t, h, api.Do.PutSchema, apitest.At(org, badge), wider); wide.IsNew() || version() <= first {
		t.Fatalf("widened %+v at version %d", wide, version())
	}
	if all := apitest.Run(t, h, api.Do.ListSchemas, apitest.At(org)).Schemas; len(all) != 1 || !strings.Contains(string(all[0].Document), `"color"`) {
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
		"narrower":         {org, badge, badgeWith(number), directory.KindConflict, "color"},
		"another resource": {org, badge, group, directory.KindConflict, "resource"},
		"unknown resource": {org, badge, device, directory.KindInvalid, "resource"},
		"another URN":      {org, "urn:example:other", wider, directory.KindInvalid, "id"},
		"bad type":         {org, badge, badgeWith(`{"name":"a","type":"text"}`), directory.KindInvalid, "attributes[0].type"},
		"required":         {org, badge, badgeWith(`{"name":"a","type":"string","required":true}`), directory.KindInvalid, "attributes[0].required"},
		"no JSON":          {org, badge, userSchema("{"), directory.KindInvalid, ""},
		"standard": {org, "urn:ietf:params:scim:schemas:core:2.0:User",
			userSchema(`{"id":"urn:ietf:params:scim:schemas:core:2.0:User","attributes":[` + number + `]}`), directory.KindInvalid, "id"},
		"attribute of another": {org, badge + ":number",
			userSchema(`{"id":"` + badge + `:number","name":"x","attributes":[` + number + `]}`), directory.KindConflict, "id"},
		"organization": {"nobody", badge, wider, directory.KindNotFound, ""},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRefusal(t, h, api.Do.PutSchema, apitest.At(test.org, test.urn), test.kind, test.field, test.in)
		})
	}
	apitest.Run(t, h, api.Do.DeleteSchema, apitest.At(org, badge))
	apitest.WantRefusal(t, h, api.Do.GetSchema, apitest.At(org, badge), directory.KindNotFound, "")
	apitest.WantRefusal(t, h, api.Do.DeleteSchema, apitest.At(org, badge), directory.KindNotFound, "")
}

// What somebody else puts between our read and our write is only widened, also where nothing was there when we looked.
func TestPutSchema_losesNothingToOthers(t *testing.T) {
	with := func(names ...string) api.ExtensionSchema {
		attributes := number
		for _, name := range names {
			attributes += `,{"name":"` + name + `","type":"string"}`
		}
		return badgeWith(attributes)
	}
	for name, there := range map[string]bool{"there before": true, "new to both": false} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			org := h.CreateOrganization(t, "acme")
			if there {
				apitest.Run(t, h, api.Do.PutSchema, apitest.At(org, badge), with())
			}
			h.meanwhile(command.KindPutSchema, func() error {
				_, err := api.Run(t.Context(), h.Service, api.Do.PutSchema, apitest.At(org, badge), with("color"))
				return err
			})
			apitest.WantRefusal(t, h, api.Do.PutSchema, apitest.At(org, badge), directory.KindConflict, "color", with("size"))
			if put := apitest.Run(t, h, api.Do.PutSchema, apitest.At(org, badge), with("color", "size")); put.IsNew() {
				t.Error("it is new")
			}
		})
	}
}
