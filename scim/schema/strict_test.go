package schema_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/scim/patch"
	"domicile/scim/schema"
)

// A custom dateTime attribute is always returned as an xsd:dateTime with a zone, whatever format the client used.
func TestDateTime_isReturnedWithZone(t *testing.T) {
	const urn = "urn:example:scim:Badge"
	for _, test := range []struct {
		sent, want string
		strict     bool // also accepted by the strict profile
	}{
		{"2016-03-01", "2016-03-01T00:00:00Z", false},
		{"2016-03-01T12:22", "2016-03-01T12:22:00Z", false},
		{"2016-03-01T12:22:00+02", "2016-03-01T10:22:00Z", false},
		{"2016-03-01 12:22:00Z", "2016-03-01T12:22:00Z", false},
		{"2016-03-01T12:22:00", "2016-03-01T12:22:00Z", true},
		{"2016-03-01T12:22:00.50+02:00", "2016-03-01T12:22:00.50+02:00", true},
	} {
		for example, strict := range map[string]bool{
			fmt.Sprintf(`{"op":"replace","path":"%s:since","value":%q}`, urn, test.sent):                     test.strict,
			fmt.Sprintf(`{"op":"add","value":{"%s":{"since":%q}}}`, urn, test.sent):                          test.strict,
			fmt.Sprintf(`{"op":"add","path":"%s:doors","value":[{"value":"x","until":%q}]}`, urn, test.sent): test.strict,
			fmt.Sprintf(`{"op":"add","path":"%s:doors[until eq \"%s\"].value","value":"x"}`, urn, test.sent): true,
		} {
			body := `{"schemas":["` + patch.URN + `"],"Operations":[` + example + `]}`
			if got, _, err := patchBadge(body, schema.Interop()); err != nil || !strings.Contains(got, `"`+test.want+`"`) {
				t.Errorf("%s gives %s, %v; want %s", example, got, err, test.want)
			}
			got, _, err := patchBadge(body, schema.Strict())
			scimErr, rejected := errors.AsType[*schema.Error](err)
			if strict && !strings.Contains(got, `"`+test.want+`"`) ||
				!strict && (!rejected || scimErr.ScimType != schema.InvalidValue) {
				t.Errorf("strict: %s gives %s, %v", example, got, err)
			}
		}
	}
}

// The strict profile rejects an object for any simple attribute, and a string for any complex attribute.
func TestStrict_rejectsMismatchedTypes(t *testing.T) {
	for _, s := range []*schema.Schema{schema.User().Core, schema.User().Extensions[0].Schema} {
		for i := range s.Attributes {
			a := &s.Attributes[i]
			if a.Mutability != schema.ReadWrite || a.Linked {
				continue
			}
			path, value := a.Name, `{"value":"x"}`
			if s.ID == schema.EnterpriseURN {
				path = s.ID + ":" + a.Name
			}
			if a.Type == schema.TypeComplex {
				value = `"SomeIllegalValue"`
			}
			for _, verb := range []string{"add", "replace"} {
				body := fmt.Sprintf(`{"schemas":["%s"],"Operations":[{"op":"%s","path":"%s","value":%s}]}`, patch.URN,
					verb, path, value)
				_, _, err := patchUser(body, schema.Strict())
				if scimErr, ok := errors.AsType[*schema.Error](err); !ok || scimErr.ScimType != schema.InvalidValue {
					t.Errorf("%s %s %s: %v", verb, path, value, err)
				}
			}
		}
	}
	for _, op := range []string{
		`{"op":"replace","path":"userType","value":{"value":"x"}}`, `{"op":"add","path":"emails","value":"SomeValue"}`,
	} {
		if _, _, err := patchUser(`{"schemas":["`+patch.URN+`"],"Operations":[`+op+`]}`, schema.Interop()); err != nil {
			t.Errorf("interop rejects %s: %v", op, err)
		}
	}
}

// The /Schemas endpoint describes every attribute, including custom ones, with all the characteristics that RFC 7643 §7
// requires.
func TestSchemaDocument_hasAllCharacteristics(t *testing.T) {
	custom := mustParseExtension(t,
		`{"id": "urn:example:scim:schemas:Badge:1.0:User", "attributes": [{"name": "page", "type": "reference"},
		{"name": "doors", "type": "complex", "multiValued": true, "subAttributes": [{"name": "$ref", "type": "reference"}]}]}`)
	if text := string(schema.EncodeCanonicalSchema(custom)); strings.Contains(text, "external") {
		t.Errorf("the stored schema contains the default referenceTypes: %s", text)
	}
	if doc := schema.SchemaDocument(custom, ""); doc.Name != "Badge" ||
		!slices.Equal(doc.Attributes[0].ReferenceTypes, []string{"external"}) {
		t.Errorf("the schema is %+v", doc)
	}
	for _, s := range []*schema.Schema{custom, schema.User().Core, schema.User().Extensions[0].Schema, schema.Group().Core} {
		doc := schema.SchemaDocument(s, "")
		if doc.Name == "" {
			t.Errorf("%s has no name", doc.ID)
		}
		checkCharacteristics(t, doc.ID, doc.Attributes)
	}
}

func checkCharacteristics(t *testing.T, path string, attributes []schema.AttributeDoc) {
	t.Helper()
	for i := range attributes {
		a := &attributes[i]
		path := path + "." + a.Name
		text, err := json.Marshal(a)
		if err != nil {
			t.Fatal(err)
		}
		for _, member := range []string{
			"name", "type", "multiValued", "description", "required", "caseExact", "mutability", "returned", "uniqueness",
		} {
			if !strings.Contains(string(text), `"`+member+`":`) {
				t.Errorf("%s has no %s field", path, member)
			}
		}
		if (a.Type == "reference") != (len(a.ReferenceTypes) > 0) || (a.Type == "complex") != (len(a.SubAttributes) > 0) {
			t.Errorf("%s: %s", path, text)
		}
		checkCharacteristics(t, path, a.SubAttributes)
	}
}
