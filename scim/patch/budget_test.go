package patch

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"domicile/scim/filter"
	"domicile/scim/schema"
)

func joinNumbered(n int, separator string, item func(i int) string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item(i)
	}
	return strings.Join(items, separator)
}

func userWithPhones(t testing.TB, n int) schema.Object {
	return mustParseResource(t, schema.User(), `{"userName":"u","phoneNumbers":[`+
		joinNumbered(n, ",", func(i int) string { return fmt.Sprintf(`{"value":"P%d","type":"work"}`, i) })+`]}`)
}

// displayUpdates returns operations that each have the same filter of 20 alternatives.
func displayUpdates(operations int, comparison string) []byte {
	alternatives := joinNumbered(20, " or ", func(i int) string { return fmt.Sprintf(`%s "P%d"`, comparison, i) })
	path := "phoneNumbers[" + alternatives + "].display"
	return patchBody(joinNumbered(operations, ",", func(int) string { return fmt.Sprintf(`{"op":"remove","path":%q}`, path) }))
}

func TestApply_enforcesLimitOnComparisons(t *testing.T) {
	const allowed = MaxElementComparisons / (20 * schema.MaxValues)
	for _, c := range []struct {
		phones, operations int
		comparison         string
		isRefused          bool
	}{
		{schema.MaxValues, allowed, "type eq", false},
		{schema.MaxValues, allowed + 1, "type eq", true},
		{schema.MaxValues, MaxOperations, "value eq", false},
		{shortList, MaxOperations, "type eq", false},
	} {
		_, err := Compile(schema.User(), displayUpdates(c.operations, c.comparison), userWithPhones(t, c.phones), schema.Interop())
		if _, isLimit := errors.AsType[*LimitError](err); isLimit != c.isRefused || err != nil && !isLimit {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestCompile_doesNotCountValueEqInMemberFilters(t *testing.T) {
	ids := joinNumbered(filter.MaxTerms-1, " or ", func(i int) string { return fmt.Sprintf(`value eq "m%d"`, i) })
	removal := fmt.Sprintf(`{"op":"remove","path":%q}`, `members[type eq "User" and (`+ids+`)]`)
	group := mustParseResource(t, schema.Group(), `{"displayName":"g"}`)
	for _, operations := range []int{maxMemberTerms, maxMemberTerms + 1} {
		body := patchBody(joinNumbered(operations, ",", func(int) string { return removal }))
		_, err := Compile(schema.Group(), body, group, schema.Interop())
		if _, isLimit := errors.AsType[*LimitError](err); isLimit != (operations > maxMemberTerms) || err != nil && !isLimit {
			t.Errorf("%d operations: %v", operations, err)
		}
	}
}

// Folding an element allocates, so the allocations show how many elements the operations examine.
func TestApply_examinesOnlyTheNamedElements(t *testing.T) {
	const size = 300
	for _, operation := range []string{
		`{"op":"replace","path":"phoneNumbers[value eq \"P%d\"].display","value":"d"}`,
		`{"op":"remove","path":"phoneNumbers[type eq \"work\" and value eq \"P%d\"]"}`,
		`{"op":"remove","path":"phoneNumbers","value":[{"value":"P%d"}]}`,
		`{"op":"add","path":"phoneNumbers","value":[{"value":"Q%d"}]}`,
	} {
		doc, err := ParseDocument(schema.User(), patchBody(joinNumbered(size, ",", func(i int) string { return fmt.Sprintf(operation, i) })), schema.Interop())
		if err != nil {
			t.Fatal(err)
		}
		user, budget := userWithPhones(t, size), new(Budget)
		allocations := testing.AllocsPerRun(1, func() { _, err = doc.ApplyWithin(budget, user) })
		if err != nil || allocations > 100*size || budget.elements.Load() > 0 {
			t.Errorf("%s: %v allocations, %d counted comparisons, %v", operation, allocations, budget.elements.Load(), err)
		}
	}
}

func TestFind_matchesAFullPass(t *testing.T) {
	g := operationGenerator{rand.New(rand.NewPCG(1, 1))}
	text := func() string { return pick(g, "a", "A", "b", "ß", "SS", "é", "e\u0301", "x²", "x2", "\u212a", "k") }
	var randomFilter func(depth int) string
	randomFilter = func(depth int) string {
		switch n := g.IntN(5); {
		case depth > 0 && n < 2:
			return "(" + randomFilter(depth-1) + pick(g, " and ", " or ") + randomFilter(depth-1) + ")"
		case depth > 0 && n == 2:
			return "not (" + randomFilter(depth-1) + ")"
		}
		return pick(g, "value eq", "value eq", "value ne", "value co", "type eq") + ` "` + text() + `"`
	}
	elements := func(n int) (list []any) {
		for range n {
			list = append(list, pick(g, schema.Object{"value": text()}, schema.Object{"value": text(), "type": text()}, schema.Object{"type": text()}))
		}
		return list
	}
	e := resourceEditor{budget: new(Budget)}
	for range 2000 {
		path, _, err := filter.ParsePath(schema.User(), pick(g, "emails", "photos")+"["+randomFilter(3)+"]", schema.Interop())
		if err != nil {
			t.Fatal(err)
		}
		v := &valueList{attr: path.Attr}
		v.reset(elements(8))
		got, err := e.findMatches(v, path.Filter)
		want := v.indexesWhere(func(i int) bool { return filter.MatchElement(path.Filter, v.list[i]) })
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s in %v: got %v (%v), want %v", path, v.list, got, err, want)
		}
		given := elements(2)
		got, err = e.findListed(v, given)
		want = v.indexesWhere(func(i int) bool { return newElementMatcher(v.attr, given)(v.list[i]) })
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%v in %v: got %v (%v), want %v", given, v.list, got, err, want)
		}
	}
}

func TestApply_findsElementsWhoseValueIsAList(t *testing.T) {
	const urn = "urn:example:params:scim:schemas:extension:sites:2.0:User"
	custom, err := schema.ParseExtension([]byte(`{"id":"` + urn + `","name":"Sites","attributes":[{"name":"sites","type":"complex",` +
		`"multiValued":true,"subAttributes":[{"name":"value","multiValued":true}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	rt := schema.User().With(schema.Extension{Schema: custom})
	user := mustParseResource(t, rt, `{"userName":"u","`+urn+`":{"sites":[{"value":["a","b"]}]}}`)
	change, err := Compile(rt, patchBody(`{"op":"remove","path":"`+urn+`:sites[value eq \"b\"]"}`), user, schema.Interop())
	if err != nil || change.Attributes[urn] != nil {
		t.Errorf("the result is %+v, %v", change, err)
	}
}

// An element without a value is compared with the whole list.
func TestApply_countsEachListedElementWithoutAValue(t *testing.T) {
	const listed = 100
	removal := `{"op":"remove","path":"phoneNumbers","value":[` +
		joinNumbered(listed, ",", func(i int) string { return fmt.Sprintf(`{"type":"t%d"}`, i) }) + `]}`
	body := patchBody(joinNumbered(MaxElementComparisons/(listed*schema.MaxValues)+1, ",", func(int) string { return removal }))
	_, err := Compile(schema.User(), body, userWithPhones(t, schema.MaxValues), schema.Interop())
	if _, isLimit := errors.AsType[*LimitError](err); !isLimit {
		t.Errorf("the error is %v", err)
	}
}

func BenchmarkApplyToLongList(b *testing.B) {
	for _, comparison := range []string{"value eq", "display co"} {
		for _, phones := range []int{100, 999} {
			body, user := displayUpdates(2*phones, comparison), userWithPhones(b, phones)
			b.Run(fmt.Sprint(comparison, " ", phones), func(b *testing.B) {
				for b.Loop() {
					_, _ = Compile(schema.User(), body, user, schema.Interop())
				}
			})
		}
	}
}
