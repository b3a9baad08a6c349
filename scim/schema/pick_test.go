package schema

import (
	"math/rand/v2"
	"reflect"
	"testing"
)

// DecodeAttributes returns the same values as decoding the entire stored resource.
func TestDecodeAttributes(t *testing.T) {
	badge := &Schema{ID: "URN:example:Badge", Name: "Badge", Attributes: []Attribute{{Name: "displayName"}, {Name: "title"}}}
	rt := User().With(Extension{Schema: badge})
	rng := rand.New(rand.NewPCG(1, 1))
	texts := []string{
		`x`, `"title":"y"`, `a:":{`, `\`, `"]`, `","urn:example:`, "é\n", `{"displayName":`, `:`, `URN:":{"title":"`,
		"displayName", `{`, `,"userName":"`,
	}
	text := func() string { return texts[rng.IntN(len(texts))] + texts[rng.IntN(len(texts))] }
	names := []string{"externalId", "userName", "name", "displayName", "title", "active", "emails", EnterpriseURN, badge.ID}
	for range 5000 {
		o := Object{"userName": text()}
		for name, v := range map[string]any{
			"externalId": text(), "displayName": text(), "title": text(), "active": true,
			"name":        Object{"formatted": text(), "givenName": text()},
			"emails":      []any{Object{"value": text(), "display": text()}, Object{"type": "work"}},
			EnterpriseURN: Object{"department": text(), "manager": Object{"displayName": text()}},
			badge.ID:      Object{"displayName": text(), "title": text()},
		} {
			if rng.IntN(2) == 0 {
				o[name] = v
			}
		}
		stored := Encode(rt, o)
		want, err := Decode(rt, stored)
		if err != nil {
			t.Fatal(err)
		}
		delete(want, "schemas")
		got := Object{}
		if err := DecodeAttributes(string(stored), names, got); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s:\ngot  %v (%v)\nwant %v", stored, got, err, want)
		}
		for _, name := range []string{"externalId", "userName", "displayName", "title", "userType"} {
			wanted, has := want[name].(string)
			text := ""
			ok := AnyString(string(stored), Ref{Attr: rt.Attribute(name)}, func(value string) bool {
				text = value
				return true
			})
			if text != wanted || ok != has {
				t.Fatalf("%s: %s is %q (%t)", stored, name, text, ok)
			}
		}
	}
}
