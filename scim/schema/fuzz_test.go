package schema

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"domicile/scim/scimtest"
)

// FuzzDecodeJSON checks that DecodeJSON either returns the same value as encoding/json or rejects the input with
// invalidSyntax.
func FuzzDecodeJSON(f *testing.F) {
	for _, text := range append(scimtest.FuzzSeeds(scimtest.HostileJSON()),
		`{"a":[1,-0.5e+3,true,null,"x\u00e9\ud83d\ude00"]}`, `"\`, `[[[]]]`, `{"a":1,"a":2}`, ` 01`, "\ufeff1", `"\u0000"`) {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		defer scimtest.StartCPUTimeCheck(t, string(data))()
		v, err := DecodeJSON(data)
		if err != nil {
			if scimErrorType(err) != InvalidSyntax {
				t.Fatalf("%v", err)
			}
			return
		}
		d := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(data, []byte("\ufeff"))))
		d.UseNumber()
		var want any
		if err := d.Decode(&want); err != nil {
			t.Fatalf("%q was accepted, but %v", data, err)
		}
		if !reflect.DeepEqual(v, want) {
			t.Fatalf("%q: got %#v, want %#v", data, v, want)
		}
	})
}

// FuzzUser and FuzzGroup check that a body either causes a SCIM error or produces a valid resource. The resource's
// stored form must be stable, and must be accepted by the strict dialect.
func FuzzUser(f *testing.F) {
	for _, body := range scimtest.EmbeddedSeeds(f).Users {
		f.Add([]byte(body))
	}
	f.Add([]byte(`{"userName":"u","emails":[{"value":"x","primary":"True"}],"name":{"givenName":null}}`))
	f.Add([]byte(`{"userName":["u"],"roles":"[{\"value\":\"{\\\"value\\\":\\\"x\\\"}\"}]","manager":"m"}`))
	runResourceFuzzer(f, User())
}

func FuzzGroup(f *testing.F) {
	for _, body := range scimtest.EmbeddedSeeds(f).Groups {
		f.Add([]byte(body))
	}
	f.Add([]byte(`{"displayName":1,"members":["a",{"value":"b","type":"User","operation":"delete"}]}`))
	runResourceFuzzer(f, Group())
}

func runResourceFuzzer(f *testing.F, rt *ResourceType) {
	for _, text := range scimtest.FuzzSeeds(scimtest.HostileJSON()) {
		f.Add([]byte(text))
	}
	plain := Strict()
	plain = plain.Without(JSONText) // do not parse JSON inside string values a second time
	f.Fuzz(func(t *testing.T, body []byte) {
		defer scimtest.StartCPUTimeCheck(t, string(body))()
		for _, d := range []Dialect{Strict(), Interop()} {
			o, _, err := Parse(rt, body, d)
			if err != nil {
				if scimErrorType(err) != InvalidSyntax && scimErrorType(err) != InvalidValue {
					t.Fatal(err)
				}
				continue
			}
			checkStorable(t, rt, o, plain)
		}
	})
}

// checkStorable checks the invariants of an accepted resource.
func checkStorable(t *testing.T, rt *ResourceType, o Object, plain Dialect) {
	t.Helper()
	stored := Encode(rt, o)
	if !json.Valid(stored) {
		t.Fatalf("stored as %q, which is not valid JSON", stored)
	}
	back, err := Decode(rt, stored)
	if err != nil {
		t.Fatalf("%s does not decode: %v", stored, err)
	}
	if reencoded := Encode(rt, back); !bytes.Equal(reencoded, stored) {
		t.Fatalf("stored as %s, then as %s", stored, reencoded)
	}
	if err := CheckRequired(rt, back); err != nil {
		t.Fatalf("%s was accepted: %v", stored, err)
	}
	reparsed, _, err := Parse(rt, stored, plain)
	if err != nil {
		t.Fatalf("%s cannot be parsed again: %v", stored, err)
	}
	if reencoded := Encode(rt, reparsed); !bytes.Equal(reencoded, stored) {
		t.Fatalf("%s changed after parsing it again: %s", stored, reencoded)
	}
}

// TestParse_rejectsMaliciousInput checks that every malicious body is rejected with invalidSyntax or invalidValue.
func TestParse_rejectsMaliciousInput(t *testing.T) {
	for _, rt := range []*ResourceType{User(), Group()} {
		for _, d := range []Dialect{Interop(), Strict()} {
			for _, in := range scimtest.HostileJSON() {
				done := scimtest.StartCPUTimeCheck(t, in.Name)
				if _, _, err := Parse(rt, []byte(in.Text), d); scimErrorType(err) != InvalidSyntax &&
					scimErrorType(err) != InvalidValue {
					t.Errorf("%s, %s: %v", rt.Name, in.Name, err)
				}
				done()
			}
		}
	}
}

// A body that is exactly at a limit is accepted. A body just over the limit is rejected, even if the excess is in an
// unknown attribute.
func TestParse_enforcesLimits(t *testing.T) {
	digits := strings.Repeat("9", MaxText+1)
	for name, c := range map[string]struct {
		rt   *ResourceType
		body string
		want string
	}{
		"longest string":  {User(), `{"userName":"u","title":"` + strings.Repeat("a", MaxText) + `"}`, ""},
		"string too long": {User(), `{"userName":"u","title":"` + strings.Repeat("a", MaxText+1) + `"}`, InvalidValue},
		"number too long": {User(), `{"userName":"u","title":` + digits + `}`, InvalidValue},
		"many values":     {User(), `{"userName":"u","roles":[` + strings.Repeat(`"a",`, MaxValues-1) + `"a"]}`, ""},
		"too many values": {User(), `{"userName":"u","roles":[` + strings.Repeat(`"a",`, MaxValues) + `"a"]}`, InvalidValue},
		"too many members": {
			Group(), `{"displayName":"g","members":[` + strings.Repeat(`"a",`, MaxLinks) + `"a"]}`, InvalidValue,
		},
		"too many nodes": {Group(), `{"displayName":"g","x":[` + strings.Repeat(`0,`, MaxNodes) + `0]}`, InvalidSyntax},
		"deep": {
			User(), `{"userName":"u","x":` + strings.Repeat("[", MaxDepth-1) + strings.Repeat("]", MaxDepth-1) + `}`, "",
		},
		"too deep": {
			User(), `{"userName":"u","x":` + strings.Repeat("[", MaxDepth) + strings.Repeat("]", MaxDepth) + `}`, InvalidSyntax,
		},
	} {
		if _, _, err := Parse(c.rt, []byte(c.body), Interop()); scimErrorType(err) != c.want {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
