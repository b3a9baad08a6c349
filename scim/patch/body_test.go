package patch

import (
	"maps"
	"testing"

	"domicile/scim/schema"
)

// The keys of a POST or PUT body may be attribute paths, such as name.givenName.
func TestReadResource(t *testing.T) {
	for name, c := range map[string]struct {
		rt         *schema.ResourceType
		body, want string
	}{
		"plain": {
			schema.User(), `{"userName":"u","name":{"givenName":"G"}}`, `{"userName":"u","name":{"givenName":"G"}}`,
		},
		"dotted": {
			schema.User(),
			`{"userName":"u","name":{"givenName":"G"},"name.familyName":"F"}`,
			`{"userName":"u","name":{"familyName":"F","givenName":"G"}}`,
		},
		"filtered": {
			schema.User(),
			`{"userName":"u","emails[type eq \"work\"].value":"x"}`,
			`{"userName":"u","emails":[{"value":"x","type":"work"}]}`,
		},
		"under the core URN": {
			schema.User(),
			`{"userName":"u","` + schema.UserURN + `":{"title":"T","name.givenName":"G"}}`,
			`{"userName":"u","name":{"givenName":"G"},"title":"T"}`,
		},
		"in an extension": {
			schema.User(),
			`{"userName":"u","` + enterprise + `":{"manager.value":"m","division":"D"}}`,
			`{"userName":"u","` + enterprise + `":{"division":"D","manager":{"value":"m"}}}`,
		},
		"read-only": {
			schema.User(), `{"userName":"u","manager.displayName":"D","meta.created":"x"}`, `{"userName":"u"}`,
		},
		"duplicate with the same value": {
			schema.User(), `{"userName":"u","USERNAME":"u","` + schema.UserURN + `":{"userName":"u"}}`, `{"userName":"u"}`,
		},
		"members": {
			schema.Group(),
			`{"displayName":"g","members":[{"value":"a"}],"members[value eq \"b\"]":{"value":"b"}}`,
			`{"displayName":"g"}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			v, err := schema.DecodeJSON([]byte(c.body))
			if err != nil {
				t.Fatal(err)
			}
			before := maps.Clone(v.(schema.Object))
			o, _, err := ReadResource(c.rt, v, schema.Interop())
			if err != nil {
				t.Fatal(err)
			}
			if got := encodeAttributes(c.rt, o); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			if !schema.Equal(v, before) {
				t.Errorf("the body was changed: %v", v)
			}
			if members := schema.Members(o); name == "members" && (len(members) != 2 || members[1].ID != "b") {
				t.Errorf("members %v", members)
			}
		})
	}
	for _, body := range []any{
		nil, schema.Object{"userName": "a", "USERNAME": "b"},
		schema.Object{"userName": "a", "emails[nope eq 1].value": "b"}, schema.Object{"name.givenName": "a"},
	} {
		if o, _, err := ReadResource(schema.User(), body, schema.Interop()); err == nil {
			t.Errorf("Read(%v) = %v, want an error", body, o)
		}
	}
}
