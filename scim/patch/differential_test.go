package patch

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"domicile/scim/schema"
	"domicile/test/tier"
)

// TestApply_matchesReference applies random PATCH documents and compares the results with those of a reference
// implementation. It uses the strict dialect, which follows the RFC.
func TestApply_matchesReference(t *testing.T) {
	for seed := range tier.Count[uint64](50, 400) {
		compareWithReference(t, seed)
	}
}

func FuzzApplyMatchesReference(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(func(t *testing.T, seed uint64) { compareWithReference(t, seed) })
}

// compareWithReference applies a random sequence of PATCH documents to a user, with both Compile and the reference
// implementation, and compares the results.
func compareWithReference(t *testing.T, seed uint64) {
	t.Helper()
	rt := schema.User()
	gen := operationGenerator{rand.New(rand.NewPCG(seed, 1))}
	model := referenceUser{"userName": "u"}
	o := mustParseResource(t, rt, `{"userName":"u"}`)
	for range 12 {
		before := cloneUser(t, model)
		var operations []string
		var want error
		for range 1 + gen.IntN(3) {
			verb, target, value, given := gen.randomOperation()
			operations = append(operations, encodeOperation(t, verb, target, value, given))
			if want == nil {
				want = model.apply(verb, target, value, given)
			}
		}
		model.removeLabelOnlyElements()
		change, err := Compile(rt, patchBody(strings.Join(operations, ",")), o, schema.Strict())
		if (err != nil) != (want != nil) || want != nil && len(operations) == 1 && scimErrorType(err) != want.Error() {
			t.Fatalf("seed %d: %v on %v: got %v, want %v", seed, operations, before, err, want)
		}
		if err != nil {
			model = before
			continue
		}
		stored := schema.Encode(rt, change.Attributes)
		got := referenceUser{}
		if err := json.Unmarshal(stored, &got); err != nil {
			t.Fatal(err)
		}
		delete(got, "schemas")
		if expected := cloneUser(t, model); !reflect.DeepEqual(got, expected) {
			t.Fatalf("seed %d: %v\non   %v\ngot  %v\nwant %v", seed, operations, before, got, expected)
		}
		if changed := !reflect.DeepEqual(before, cloneUser(t, model)); changed && schema.Equal(o, change.Attributes) {
			t.Fatalf("seed %d: %v on %v: Equal did not detect the change", seed, operations, before)
		}
		if o, err = schema.Decode(rt, stored); err != nil {
			t.Fatal(err)
		}
	}
}

func cloneUser(t *testing.T, u referenceUser) referenceUser {
	t.Helper()
	text, err := json.Marshal(u)
	if err != nil {
		t.Fatal(err)
	}
	c := referenceUser{}
	if err := json.Unmarshal(text, &c); err != nil {
		t.Fatal(err)
	}
	return c
}

// encodeOperation returns the JSON of an operation, as a client would send it.
func encodeOperation(t *testing.T, verb string, to target, value any, given bool) string {
	t.Helper()
	path := to.attr
	if to.urn != "" {
		path = to.urn + ":" + path
	}
	if to.where != nil {
		literal, err := json.Marshal(to.where.value)
		if err != nil {
			t.Fatal(err)
		}
		path += fmt.Sprintf("[%s %s %s]", to.where.sub, to.where.op, literal)
	}
	if to.sub != "" {
		path += "." + to.sub
	}
	o := map[string]any{"op": verb, "path": path}
	if given {
		o["value"] = value
	}
	text, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// operationGenerator generates random PATCH operations.
type operationGenerator struct{ *rand.Rand }

func pick[T any](g operationGenerator, from ...T) T { return from[g.IntN(len(from))] }

func (g operationGenerator) randomString() any { return pick[any](g, "x", "X", "y", "yz", "", nil) }

func (g operationGenerator) randomOperation() (verb string, t target, value any, given bool) {
	verb, given = pick(g, "add", "replace", "remove"), true
	switch g.IntN(6) {
	case 0:
		t.attr = pick(g, "title", "nickName", "displayName")
		value = g.randomString()
	case 1:
		t.attr, value = "name", any(map[string]any{"givenName": g.randomString(), "familyName": g.randomString()})
		if g.IntN(2) == 0 {
			t.sub, value = pick(g, "givenName", "familyName"), g.randomString()
		}
	case 2:
		t.urn, t.attr = enterprise, "department"
		value = g.randomString()
		if g.IntN(2) == 0 {
			t.attr, t.sub = "manager", "value"
		}
	case 3:
		t.attr, value = "userName", "u"
	default:
		t, value = g.randomMultiValuedOperation(verb)
	}
	if verb == "remove" && (t.where != nil || t.sub != "" || t.attr != "emails" && t.attr != "addresses") {
		value, given = nil, false
	}
	return verb, t, value, given
}

// randomMultiValuedOperation returns a random target and value for an operation on a multi-valued attribute.
func (g operationGenerator) randomMultiValuedOperation(verb string) (t target, value any) {
	t.attr = pick(g, multiValuedAttributes...)
	main := map[string]string{"emails": "value", "addresses": "locality"}[t.attr]
	element := func() map[string]any {
		o := map[string]any{}
		for _, sub := range []string{main, "type"} {
			if g.IntN(4) > 0 {
				o[sub] = g.randomString()
			}
		}
		if g.IntN(2) == 0 {
			o["primary"] = pick(g, true, true, false)
		}
		return o
	}
	switch g.IntN(4) {
	case 0:
		list := []any{}
		for range g.IntN(3) {
			list = append(list, element())
		}
		return t, list
	case 1:
		t.where = pick(g, &condition{"type", "eq", "x"}, &condition{"type", "ne", "x"}, &condition{main, "sw", "y"},
			&condition{"primary", "eq", true})
		return t, element()
	case 2:
		t.where = pick(g, nil, &condition{"type", "eq", "x"}, &condition{main, "ne", "y"}, &condition{"primary", "eq", false})
	}
	t.sub = pick(g, main, "type", "primary")
	if value = g.randomString(); t.sub == "primary" {
		value = pick[any](g, true, false, nil)
	}
	return t, value
}
