package scim_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/scim"
	"domicile/scim/filter"
	"domicile/scim/schema"
	"domicile/test/tier"
)

// randomEnv is a testEnv with random users and groups. It includes the random number generator that created them.
type randomEnv struct {
	*testEnv
	*rand.Rand
	types map[scim.Kind]*schema.ResourceType
}

func newRandomEnv(t testing.TB, seed uint64, users, groups int) *randomEnv {
	t.Helper()
	env := &randomEnv{
		testEnv: newTestEnv(t), Rand: rand.New(rand.NewPCG(seed, 2)),
		types: map[scim.Kind]*schema.ResourceType{scim.Users: schema.User(), scim.Groups: schema.Group()},
	}
	for i := range users {
		env.create(t, scim.Users, env.randomUser(i))
	}
	for i := range groups {
		env.create(t, scim.Groups, env.randomGroup(t, i))
	}
	return env
}

// sampleWords is the small vocabulary for random strings. Some of the words differ only in case, width or Unicode
// composition.
var sampleWords = []string{
	"jo", "Jo", "JOAN", "joanna", "Straße", "STRASSE", "ｊｏ", "é", "e\u0301", "É", "ﬁn", "a b", "z", "Ω", "ω",
}

func (env *randomEnv) randomWord() string { return sampleWords[env.IntN(len(sampleWords))] }

func (env *randomEnv) randomChoice(from ...string) string { return from[env.IntN(len(from))] }

// randomUser returns the JSON of a random user. Its userName is unique even after case folding.
func (env *randomEnv) randomUser(i int) string {
	o := schema.Object{"userName": fmt.Sprintf("%s.%d", env.randomWord(), i), "active": env.IntN(4) > 0}
	for name, odds := range map[string]int{"externalId": 2, "displayName": 2, "title": 3, "nickName": 4} {
		if env.IntN(odds) == 0 {
			o[name] = env.randomWord()
		}
	}
	if env.IntN(2) == 0 {
		o["name"] = schema.Object{"familyName": env.randomWord(), "givenName": env.randomWord()}
	}
	for _, name := range []string{"emails", "phoneNumbers"} {
		list, primary := []any{}, env.IntN(4)
		for i := range env.IntN(4) {
			list = append(list, schema.Object{
				"value": env.randomWord() + env.randomChoice("@x", "@X", ""), "type": env.randomChoice("work", "home", "Other"),
				"primary": i == primary,
			})
		}
		o[name] = list
	}
	if env.IntN(3) == 0 {
		o[schema.EnterpriseURN] = schema.Object{
			"department": env.randomWord(), "manager": schema.Object{"value": env.randomWord()},
		}
	}
	o["schemas"] = []any{schema.UserURN}
	return string(schema.Marshal(env.types[scim.Users], o))
}

// randomGroup returns the JSON of a random group, whose members may include other groups.
func (env *randomEnv) randomGroup(t testing.TB, i int) string {
	t.Helper()
	o := schema.Object{"schemas": []any{schema.GroupURN}, "displayName": fmt.Sprintf("%s.%d", env.randomWord(), i)}
	if env.IntN(2) == 0 {
		o["externalId"] = env.randomWord()
	}
	members := []any{}
	for _, kind := range []scim.Kind{scim.Users, scim.Groups} {
		for _, r := range env.listAllResources(t, kind) {
			if env.IntN(6) == 0 {
				members = append(members, schema.Object{"value": r["id"]})
			}
		}
	}
	o["members"] = members
	return string(schema.Marshal(env.types[scim.Groups], o))
}

// listAllResources returns the full representation of every resource of a type, in creation order.
func (env *randomEnv) listAllResources(t testing.TB, kind scim.Kind) []schema.Object {
	t.Helper()
	r, err := env.List(context.Background(), env.actor, kind, scim.Query{HasCount: true, Count: scim.MaxPage})
	if err != nil {
		t.Fatal(err)
	}
	return decodeResources(t, r)
}

func decodeResources(t testing.TB, r scim.Response) []schema.Object {
	t.Helper()
	defer r.Release()
	v, err := schema.DecodeJSON(r.Body)
	if err != nil {
		t.Fatalf("%v in %s", err, r.Body)
	}
	var list []schema.Object
	for _, item := range v.(schema.Object)["Resources"].([]any) {
		list = append(list, item.(schema.Object))
	}
	return list
}

// randomComparison returns a random comparison that is usually valid for its attribute. Many of the comparisons can use
// an index.
func (env *randomEnv) randomComparison(t testing.TB, kind scim.Kind) string {
	t.Helper()
	op := env.randomChoice("eq", "eq", "eq", "ne", "co", "sw", "ew", "gt", "ge", "lt", "le", "pr")
	indexed := map[scim.Kind][]string{
		scim.Users:  {"id", "userName", "externalId", "emails.value", "groups.value", "emails", "USERNAME"},
		scim.Groups: {"id", "displayName", "externalId", "members.value", "members"},
	}[kind]
	others := map[scim.Kind][]string{
		scim.Users: {
			"displayName", "title", "name.familyName", "active", "meta.created", "meta.lastModified",
			"emails.type", "emails.primary",
			"phoneNumbers.value", "groups.display", "groups.type", schema.EnterpriseURN + ":department",
			schema.EnterpriseURN + ":manager",
			schema.UserURN + ":userName", "meta.resourceType", "meta.version", "schemas",
		},
		scim.Groups: {
			"members.display", "members.type", "meta.created", "meta.location", schema.GroupURN + ":displayName", "meta",
		},
	}[kind]
	name := env.randomChoice(indexed...)
	if env.IntN(3) == 0 {
		name = env.randomChoice(others...)
	}
	if op == "pr" {
		return name + " pr"
	}
	return name + " " + op + " " + string(schema.AppendString(nil, env.randomOperand(t, name)))
}

// randomOperand returns a value to compare the attribute with. The value is often taken from an existing resource.
func (env *randomEnv) randomOperand(t testing.TB, name string) string {
	t.Helper()
	existingValue := func(kind scim.Kind, path string) string {
		list := env.listAllResources(t, kind)
		if len(list) == 0 {
			return "none"
		}
		return schema.GetString(list[env.IntN(len(list))], path)
	}
	switch {
	case name == "id" || strings.HasPrefix(name, "members") && env.IntN(3) > 0 || name == "groups.value":
		kind := scim.Users
		if name == "groups.value" || env.IntN(4) == 0 {
			kind = scim.Groups
		}
		return env.randomChoice(existingValue(kind, "id"), existingValue(kind, "id"),
			strings.ToUpper(existingValue(kind, "id")), "nobody")
	case strings.HasPrefix(name, "meta."):
		return existingValue(scim.Users, name)
	case strings.EqualFold(name, "userName") && env.IntN(2) == 0:
		return env.randomChoice(strings.ToUpper(existingValue(scim.Users, "userName")), existingValue(scim.Users, "userName"))
	case name == "displayName" && env.IntN(2) == 0:
		return strings.ToLower(existingValue(scim.Groups, "displayName"))
	case strings.HasPrefix(name, "emails"):
		return env.randomWord() + env.randomChoice("@x", "@X", "")
	}
	return env.randomWord()
}

// randomFilter returns a random filter expression, nested at most depth levels deep.
func (env *randomEnv) randomFilter(t testing.TB, kind scim.Kind, depth int) string {
	t.Helper()
	switch n := env.IntN(10); {
	case depth > 0 && n < 4:
		return env.randomFilter(t, kind, depth-1) + env.randomChoice(" and ", " and ", " or ") +
			env.randomFilter(t, kind, depth-1)
	case depth > 0 && n == 4:
		return "not (" + env.randomFilter(t, kind, depth-1) + ")"
	case depth > 0 && n == 5:
		return "(" + env.randomFilter(t, kind, depth-1) + ")"
	case n == 6 && kind == scim.Users:
		return fmt.Sprintf("emails[type eq %q and value %s %q]", env.randomChoice("work", "HOME"),
			env.randomChoice("eq", "eq", "sw"),
			env.randomWord()+env.randomChoice("@x", ""))
	case n == 7 && kind == scim.Groups:
		return fmt.Sprintf("members[value eq %q%s]", env.randomOperand(t, "id"), env.randomChoice("", ` and type eq "User"`))
	}
	return env.randomComparison(t, kind)
}

// TestList_matchesFullScan checks that indexed filtering and sorting give the same results as a full scan.
func TestList_matchesFullScan(t *testing.T) {
	for seed := range tier.Count[uint64](2, 8) {
		checkAgainstFullScan(t, seed)
	}
}

func FuzzListMatchesFullScan(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(checkAgainstFullScan)
}

func checkAgainstFullScan(t *testing.T, seed uint64) {
	env := newRandomEnv(t, seed, 25, 8)
	for range 40 {
		kinds := []scim.Kind{scim.Users, scim.Groups}[env.IntN(2):][:1]
		if env.IntN(6) == 0 {
			kinds = []scim.Kind{scim.Users, scim.Groups}
		}
		text := env.randomFilter(t, kinds[env.IntN(len(kinds))], 2)
		sortBy, sortOrder := "", ""
		if env.IntN(2) == 0 {
			sortBy, sortOrder = env.randomChoice("userName", "displayName", "emails", "title", "meta.created", "active",
				"externalId", "name.familyName", "id"), env.randomChoice("ascending", "descending", "")
		}
		where := fmt.Sprintf("seed %d: %v: %s, sortBy %s %s", seed, kinds, text, sortBy, sortOrder)
		want, wantErr := env.listByFullScan(t, kinds, text, sortBy, sortOrder)
		got, err := env.listAllPages(t, kinds, scim.Query{
			Filter: text, HasFilter: true, SortBy: sortBy, SortOrder: sortOrder,
		}, 1+env.IntN(9), len(want))
		if (err != nil) != (wantErr != nil) || err != nil && scim.ToError(err).ScimType != scim.ToError(wantErr).ScimType {
			t.Fatalf("%s: got %v, want %v", where, err, wantErr)
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%s:\ngot  %v\nwant %v", where, got, want)
		}
	}
}

// listAllPages runs a query page by page, and returns the IDs in response order.
func (env *randomEnv) listAllPages(t testing.TB, kinds []scim.Kind, q scim.Query, count, total int) (ids []string, err error) {
	t.Helper()
	q.HasCount, q.Count = true, count
	for start := 1; ; start += count {
		q.StartIndex = start
		r, err := env.runQuery(kinds, q)
		if err != nil {
			return nil, err
		}
		if got := strings.Contains(string(r.Body), fmt.Sprintf(`"totalResults":%d,`, total)); !got {
			t.Fatalf("%+v: want totalResults %d in %.300s", q, total, r.Body)
		}
		list := decodeResources(t, r)
		for _, o := range list {
			ids = append(ids, schema.GetString(o, "id"))
		}
		if len(list) < count {
			return ids, nil
		}
	}
}

func (env *randomEnv) runQuery(kinds []scim.Kind, q scim.Query) (scim.Response, error) {
	if len(kinds) > 1 {
		return env.ListAll(context.Background(), env.actor, q)
	}
	return env.List(context.Background(), env.actor, kinds[0], q)
}

// listByFullScan is the reference implementation of a query. It examines every resource, and sorts the matches as specified
// in RFC 7644 §3.4.2.3.
func (env *randomEnv) listByFullScan(
	t testing.TB, kinds []scim.Kind, text, sortBy, sortOrder string,
) (ids []string, queryErr error) {
	t.Helper()
	types := make([]*schema.ResourceType, len(kinds))
	for i, kind := range kinds {
		types[i] = env.types[kind]
	}
	nodes, _, err := filter.ParseRoot(types, text, schema.Interop())
	if err != nil {
		return nil, err
	}
	known := sortBy == ""
	type match struct {
		id  string
		key any
	}
	var found []match
	for i, kind := range kinds {
		ref, ok := types[i].Find(sortBy)
		known = known || ok
		if kind == scim.Users {
			nodes[i] = filter.IgnorePadding(nodes[i])
		}
		for _, o := range env.listAllResources(t, kind) {
			if !filter.Match(nodes[i], o) {
				continue
			}
			m := match{id: schema.GetString(o, "id")}
			if ok && sortBy != "" {
				m.key = referenceSortKey(ref, o)
			}
			found = append(found, m)
		}
	}
	if !known {
		return nil, schema.NewError(schema.InvalidPath, "", "sortBy")
	}
	slices.SortStableFunc(found, func(a, b match) int {
		order := compareReferenceSortKeys(a.key, b.key)
		if sortOrder == "descending" {
			return -order
		}
		return order
	})
	for _, m := range found {
		ids = append(ids, m.id)
	}
	return ids, nil
}

// referenceSortKey returns the sort key of a resource: a string (case-folded unless it is caseExact), a time or a boolean. It
// returns nil if the resource has no value.
func referenceSortKey(ref schema.Ref, o schema.Object) any {
	a, v := ref.Attr, o[ref.Attr.Name]
	if a.Name == "userName" {
		return strings.TrimSpace(schema.Fold(v.(string)))
	}
	if list, ok := v.([]any); ok {
		v = nil
		for i := len(list) - 1; i >= 0; i-- {
			if e := list[i].(schema.Object); i == 0 && v == nil || e["primary"] == true {
				v = e
			}
		}
	}
	sub := ref.Sub
	if sub == nil && a.Type == schema.TypeComplex {
		sub = a.SubAttribute("value")
	}
	if sub != nil {
		inner, _ := v.(schema.Object)
		a, v = sub, inner[sub.Name]
	}
	text, isText := v.(string)
	switch {
	case isText && a.Type == schema.TypeDateTime:
		at, _ := time.Parse(time.RFC3339Nano, text)
		return at
	case isText && !a.CaseExact:
		return schema.Fold(text)
	}
	return v
}

// compareReferenceSortKeys compares two sort keys. Missing values sort last.
func compareReferenceSortKeys(a, b any) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	}
	switch a := a.(type) {
	case time.Time:
		return a.Compare(b.(time.Time))
	case bool:
		return strings.Compare(fmt.Sprint(a), fmt.Sprint(b))
	}
	return strings.Compare(a.(string), b.(string))
}

// trickyFragments are strings that the ledger's search index could mishandle when it folds case, trims spaces or adds
// alternative spellings.
var trickyFragments = []string{
	"jo", "JO", " ", "\t", "\u00a0", "a\nb", "Müller", "mueller", "MULLER", "u\u0308", "ß", "SS", "ﬃ", "ſ", "\u212a",
	"İ", "ı", "´", "\u0301", "Ꭰ", "ꭰ", "각", "\u1100\u1161", "Ǆ", "\"", "\\", "ø", "½",
}

func (env *randomEnv) randomEdgeCaseString(minFragments int) string {
	text := env.randomChoice("", " ")
	for range minFragments + env.IntN(3) {
		text += env.randomChoice(trickyFragments...)
	}
	return text + env.randomChoice("", " ")
}

// Substring filters on names and email addresses use the ledger's search index. They must give the same results as a
// full scan.
func TestList_substringSearchMatchesFullScan(t *testing.T) {
	env := newRandomEnv(t, 1, 0, 0)
	for i := range 200 {
		o := schema.Object{
			"schemas":  []any{schema.UserURN},
			"userName": fmt.Sprint(env.randomEdgeCaseString(0), i, env.randomEdgeCaseString(0)),
		}
		if i%3 > 0 {
			o["displayName"] = env.randomEdgeCaseString(1)
		}
		if i%4 > 0 {
			o["name"] = schema.Object{"formatted": env.randomEdgeCaseString(1)}
		}
		if i%5 > 0 {
			o["emails"] = []any{
				schema.Object{"value": env.randomEdgeCaseString(1)}, schema.Object{"value": env.randomEdgeCaseString(1) + "@x"},
			}
		}
		o[schema.EnterpriseURN] = schema.Object{
			"manager": schema.Object{"value": "m", "displayName": env.randomEdgeCaseString(1)},
		}
		env.create(t, scim.Users, string(schema.Marshal(env.types[scim.Users], o)))
	}
	all, found := env.listAllResources(t, scim.Users), 0
	for range tier.Count(100, 800) {
		text := fmt.Sprintf("%s %s %s", env.randomChoice("displayName", "userName", "emails.value", "emails"),
			env.randomChoice("co", "sw", "ew"),
			schema.AppendString(nil, env.randomEdgeCaseString(1)))
		if env.IntN(4) == 0 {
			text += fmt.Sprintf(" and displayName co %s", schema.AppendString(nil, env.randomChoice(trickyFragments...)))
		}
		n, _, err := filter.Parse(env.types[scim.Users], text, schema.Interop())
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for _, o := range all {
			if filter.Match(filter.IgnorePadding(n), o) {
				want = append(want, schema.GetString(o, "id"))
			}
		}
		got, err := env.listAllPages(t, []scim.Kind{scim.Users}, scim.Query{Filter: text, HasFilter: true}, scim.MaxPage,
			len(want))
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %d, want %d (%v)", text, len(got), len(want), err)
		}
		found += len(want)
	}
	if found == 0 {
		t.Error("no filter matched any user")
	}
}

// TestList_substringSearchHandlesWhitespace checks that filters match whitespace correctly, even though the ledger's
// search index trims names and replaces newlines with spaces.
func TestList_substringSearchHandlesWhitespace(t *testing.T) {
	env := newRandomEnv(t, 1, 100, 0)
	id := env.create(t, scim.Users,
		fmt.Sprintf(`{"schemas":[%q],"userName":"rare@x","displayName":" Zoë\n Quist "}`, schema.UserURN))
	for text, want := range map[string]int{
		`displayName co "quist "`: 1, `displayName sw " zoe\u0308"`: 1, `displayName co "Ë\n q"`: 1,
		`displayName ew "QUIST "`: 1, `displayName co "\n"`: 1,
		`displayName co "zoe"`: 0, `displayName co "ë  q"`: 0, `displayName sw "zoë"`: 1, `displayName co "rare"`: 0,
		`userName ew "RARE@x"`:                            1,
		`userName ew "rare@x" and displayName co "quist"`: 1, `not (displayName co "quist") and userName co "rare"`: 0,
	} {
		got, err := env.listAllPages(t, []scim.Kind{scim.Users}, scim.Query{Filter: text, HasFilter: true}, 10, want)
		if err != nil || len(got) != want || want > 0 && got[0] != id {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
}
