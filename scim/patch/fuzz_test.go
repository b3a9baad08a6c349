package patch

import (
	"errors"
	"testing"

	"domicile/scim/schema"
	"domicile/scim/scimtest"
)

// FuzzDocument checks that every PATCH document has one of two outcomes. Either it is rejected with a SCIM error and
// changes nothing, or it produces a valid resource that survives an encoding round trip.
func FuzzDocument(f *testing.F) {
	for _, body := range append(scimtest.EmbeddedSeeds(f).Patches, scimtest.FuzzSeeds(scimtest.HostileJSON())...) {
		f.Add([]byte(body))
	}
	for _, path := range append(scimtest.EmbeddedSeeds(f).Paths, scimtest.FuzzSeeds(scimtest.HostilePaths())...) {
		text := string(schema.AppendString(nil, path))
		f.Add(patchBody(`{"op":"replace","path":` + text + `,"value":"x"}`))
		f.Add(patchBody(`{"op":"remove","path":` + text + `},{"op":"add","value":{` + text + `:[{"value":"a"}]}}`))
	}
	for _, operations := range []string{
		`{"op":"replace","path":"emails[type eq \"work\"].value","value":"x"}`,
		`{"op":"Add","value":{"name.givenName":"x","` + enterprise + `:manager":"m"}}`,
		`{"op":"remove","path":"emails","value":[{"value":"a"}]}`,
		`{"op":"add","path":"roles","value":"{\"value\":\"x\"}"}`,
		`{"op":"replace","path":"` + enterprise + `","value":{"manager":[{"value":"1"}]}}`,
	} {
		f.Add(patchBody(operations))
	}
	user, group := schema.User(), schema.Group()
	f.Fuzz(func(t *testing.T, body []byte) {
		defer scimtest.StartCPUTimeCheck(t, string(body))()
		for _, d := range []schema.Dialect{schema.Interop(), schema.Strict()} {
			checkCompile(t, user, body, mustParseResource(t, user, ann), d)
			checkCompile(t, group, body, mustParseResource(t, group, `{"displayName":"G","externalId":"x"}`), d)
		}
	})
}

// FuzzReadResource tests request bodies whose keys are attribute paths. Each body must either be rejected with a SCIM error, or
// produce a resource that could also have been sent without paths.
func FuzzReadResource(f *testing.F) {
	for _, body := range scimtest.EmbeddedSeeds(f).Users {
		f.Add([]byte(body))
	}
	f.Add([]byte(`{"userName":"u","emails[type eq \"work\"].value":"x","emails.primary":"True","` + schema.UserURN +
		`":{"name.givenName":["G"]},"manager":[]}`))
	user := schema.User()
	f.Fuzz(func(t *testing.T, body []byte) {
		defer scimtest.StartCPUTimeCheck(t, string(body))()
		v, err := schema.DecodeJSON(body)
		if err != nil {
			return
		}
		for _, d := range []schema.Dialect{schema.Interop(), schema.Strict()} {
			o, _, err := ReadResource(user, v, d)
			if err == nil {
				checkValidResource(t, user, o, string(schema.Encode(user, o)))
			} else if scimErrorType(err) == "" {
				t.Fatalf("an error without scimType: %v", err)
			}
		}
	})
}

// checkCompile compiles a PATCH document and checks the invariants of the result.
func checkCompile(t *testing.T, rt *schema.ResourceType, body []byte, current schema.Object, d schema.Dialect) {
	t.Helper()
	before := string(schema.Encode(rt, current))
	change, err := Compile(rt, body, current, d)
	if string(schema.Encode(rt, current)) != before {
		t.Fatal("the current document was changed")
	}
	if err != nil {
		var limit *LimitError
		if scimErrorType(err) == "" && !errors.As(err, &limit) {
			t.Fatalf("an error without scimType: %v", err)
		}
		return
	}
	stored := string(schema.Encode(rt, change.Attributes))
	if same := schema.Equal(current, change.Attributes); same != (stored == before) {
		t.Fatalf("Equal is %v, from %s to %s", same, before, stored)
	}
	o, err := schema.Decode(rt, []byte(stored))
	if err != nil {
		t.Fatalf("%s cannot be decoded: %v", stored, err)
	}
	if reencoded := string(schema.Encode(rt, o)); reencoded != stored {
		t.Fatalf("stored as %s, then as %s", stored, reencoded)
	}
	checkValidResource(t, rt, o, stored)
	for _, m := range change.Members.Add {
		for _, id := range change.Members.Remove {
			if m.ID == id {
				t.Fatalf("%s is both added and removed", id)
			}
		}
	}
}

// checkValidResource checks that a patched resource could also have been created with POST.
func checkValidResource(t *testing.T, rt *schema.ResourceType, o schema.Object, stored string) {
	t.Helper()
	plain := schema.Strict()
	plain = plain.Without(schema.JSONText) // do not parse JSON inside string values a second time
	reparsed, _, err := schema.Parse(rt, []byte(stored), plain)
	if err != nil {
		t.Fatalf("%s could not have been created: %v", stored, err)
	}
	if reencoded := string(schema.Encode(rt, reparsed)); reencoded != stored {
		t.Fatalf("%s changed after parsing it again: %s", stored, reencoded)
	}
	for name, v := range o {
		if list, ok := v.([]any); ok {
			if err := schema.CheckPrimary(name, list); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestCompile_rejectsMaliciousInput checks that every malicious body and path is rejected in every dialect.
func TestCompile_rejectsMaliciousInput(t *testing.T) {
	rt := schema.User()
	for _, d := range []schema.Dialect{schema.Interop(), schema.Strict()} {
		for _, in := range scimtest.HostileJSON() {
			done := scimtest.StartCPUTimeCheck(t, in.Name)
			if _, err := Compile(rt, []byte(in.Text), mustParseResource(t, rt, ann), d); scimErrorType(err) == "" {
				t.Errorf("body, %s: %v", in.Name, err)
			}
			done()
		}
		for _, in := range scimtest.HostilePaths() {
			for _, verb := range verbNames {
				body := patchBody(`{"op":"` + verb + `","path":` + string(schema.AppendString(nil, in.Text)) + `,"value":"x"}`)
				if _, err := Compile(rt, body, mustParseResource(t, rt, ann), d); scimErrorType(err) == "" {
					t.Errorf("%s of %s: %v", verb, in.Name, err)
				}
			}
		}
	}
}
