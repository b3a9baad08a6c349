package scim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/scim"
	"domicile/scim/filter"
	"domicile/scim/schema"
	"domicile/test/tier"
)

// awkwardTexts differ in case or composition only, need JSON escapes, or look like the parts of a stored or packed document.
var awkwardTexts = []string{
	"a", "A", "ab", "Straße", "STRASSE", "é", "e\u0301", "\u212a", "k", " a ", " ", "a\nb", `\`, `"`, `a"b`, "}", "{", "[", ",", ":{", "work",
	`","department":"a`, `"employeeNumber":"a"`, schema.EnterpriseURN, `"` + schema.EnterpriseURN + `":{`,
}

// echoAttributes reuses the names of standard attributes in a custom schema.
const echoAttributes = `{"name":"department"},{"name":"title","caseExact":true},{"name":"displayName"},{"name":"active"},` +
	`{"name":"userName"},{"name":"tags","multiValued":true},{"name":"at","type":"dateTime"},` +
	`{"name":"name","type":"complex","subAttributes":[{"name":"familyName"}]}`

var awkwardPaths = []string{
	"userName", "externalId", "displayName", "title", "nickName", "profileUrl", "name.familyName", "name.givenName", "phoneNumbers.value",
	"phoneNumbers.type", "addresses.locality", "emails.value", schema.EnterpriseURN + ":employeeNumber", schema.EnterpriseURN + ":department",
	schema.EnterpriseURN + ":division", schema.EnterpriseURN + ":manager.value", badgeURN + ":department", badgeURN + ":title",
	badgeURN + ":displayName", badgeURN + ":active", badgeURN + ":userName", badgeURN + ":tags", badgeURN + ":name.familyName",
}

func (env *randomEnv) awkwardText() string { return env.randomChoice(awkwardTexts...) }

func (env *randomEnv) awkwardLiteral() string {
	return string(schema.AppendString(nil, env.awkwardText()))
}

// someOf returns an object in which some of the given attributes have an awkward text.
func (env *randomEnv) someOf(names ...string) schema.Object {
	o := schema.Object{}
	for _, name := range names {
		if env.IntN(3) > 0 {
			o[name] = env.awkwardText()
		}
	}
	return o
}

func newAwkwardEnv(t *testing.T, seed uint64) *randomEnv {
	env := newRandomEnv(t, seed, 0, 0)
	env.defineSchema(t, env.org, "User", badgeURN, echoAttributes)
	custom, err := schema.ParseExtension(fmt.Appendf(nil, `{"id":%q,"name":"N","attributes":[%s]}`, badgeURN, echoAttributes))
	if err != nil {
		t.Fatal(err)
	}
	env.types[scim.Users] = schema.User().With(schema.Extension{Schema: custom})
	if env.actor, err = env.Authenticate(t.Context(), env.org, bearerCaller(env.token)); err != nil {
		t.Fatal(err)
	}
	for i := range 40 {
		o := env.someOf("displayName", "title", "nickName")
		o["schemas"], o["userName"], o["active"] = []any{schema.UserURN}, fmt.Sprint("u", env.randomWord(), i), env.IntN(3) > 0
		o["externalId"] = fmt.Sprint("x", i)
		o["name"] = env.someOf("formatted", "familyName", "givenName")
		for _, name := range []string{"phoneNumbers", "emails"} {
			o[name] = []any{env.someOf("value", "type"), env.someOf("value", "type")}
		}
		o["addresses"] = []any{env.someOf("locality", "type")}
		enterprise, badge := env.someOf("employeeNumber", "division", "department"), env.someOf("department", "title", "displayName", "active", "userName")
		enterprise["manager"] = env.someOf("value")
		badge["tags"], badge["name"] = []any{env.awkwardText(), env.awkwardText()}, env.someOf("familyName")
		badge["at"] = fmt.Sprintf("2026-01-31T12:00:00.%d+0%d:00", env.IntN(3), env.IntN(2))
		for urn, extension := range map[string]schema.Object{schema.EnterpriseURN: enterprise, badgeURN: badge} {
			if (i+len(urn))%4 > 0 {
				o[urn] = extension
			}
		}
		env.ledger.Advance(time.Duration(env.IntN(1500)) * time.Microsecond)
		env.create(t, scim.Users, string(schema.Marshal(env.types[scim.Users], o)))
	}
	for i := range 6 {
		env.create(t, scim.Groups, env.randomGroup(t, i))
	}
	return env
}

// combine returns a random filter whose comparisons come from term.
func (env *randomEnv) combine(depth int, term func() string) string {
	switch n := env.IntN(6); {
	case depth > 0 && n < 3:
		return "(" + env.combine(depth-1, term) + env.randomChoice(" and ", " or ") + env.combine(depth-1, term) + ")"
	case depth > 0 && n == 3:
		return "not (" + env.combine(depth-1, term) + ")"
	}
	return term()
}

func (env *randomEnv) anyOperator() string {
	return env.randomChoice(" eq ", " eq ", " eq ", " eq ", " ne ", " co ", " sw ", " ew ", " gt ", " ge ", " lt ", " le ")
}

func (env *randomEnv) awkwardUserTerm(users []schema.Object) string {
	user := users[env.IntN(len(users))]
	switch env.IntN(10) {
	case 0:
		return "active" + env.randomChoice(" eq ", " ne ") + env.randomChoice("true", "false", "null")
	case 1:
		path := env.randomChoice("meta.created", "meta.lastModified")
		at := strings.Replace(schema.GetString(user, path), "Z", env.randomChoice("Z", "Z", "4Z", "+00:00"), 1)
		return fmt.Sprintf("%s%s%q", path, env.anyOperator(), at)
	case 2:
		return "phoneNumbers[" + env.combine(1, func() string {
			return env.randomChoice("value", "type") + env.anyOperator() + env.awkwardLiteral()
		}) + "]"
	case 3:
		path := env.randomChoice("id", "userName", "externalId")
		return fmt.Sprintf("(%s eq %s or %s eq %s)", path, schema.AppendString(nil, schema.GetString(user, path)),
			env.randomChoice("emails", "title"), env.awkwardLiteral())
	}
	return env.randomChoice(awkwardPaths...) + env.anyOperator() + env.awkwardLiteral()
}

// randomMemberFilter returns a filter for the brackets of "members".
func (env *randomEnv) randomMemberFilter(resources []schema.Object) string {
	return env.combine(2, func() string {
		if env.IntN(4) == 0 {
			return env.randomChoice(`type eq "User"`, `type ne "user"`, `display co "a"`, `$ref co "Groups"`, `value pr`)
		}
		return fmt.Sprintf("value%s%q", env.randomChoice(" eq ", " eq ", " eq ", " ne ", " gt "), resources[env.IntN(len(resources))]["id"])
	})
}

func TestList_givesTheSameResultsWithoutDecoding(t *testing.T) {
	for seed := range tier.Count[uint64](2, 8) {
		env := newAwkwardEnv(t, seed)
		all := [][]schema.Object{scim.Users: env.listAllResources(t, scim.Users), scim.Groups: env.listAllResources(t, scim.Groups)}
		everything := slices.Concat(all...)
		for range 1000 {
			kind, q := scim.Users, scim.Query{HasFilter: true}
			q.Filter = env.combine(env.IntN(3), func() string { return env.awkwardUserTerm(all[scim.Users]) })
			if env.IntN(5) == 0 {
				kind, q.Filter = scim.Groups, env.combine(1, func() string {
					return env.randomChoice("members["+env.randomMemberFilter(everything)+"]",
						fmt.Sprintf("members%s%q", env.anyOperator(), everything[env.IntN(len(everything))]["id"]))
				})
			} else if env.IntN(3) == 0 {
				q.SortBy = env.randomChoice(append(awkwardPaths, "meta.lastModified", "active", badgeURN+":at")...)
				q.SortOrder = env.randomChoice("ascending", "descending")
			}
			want := env.evaluateFully(t, kind, q, all[kind])
			got, err := env.listAllPages(t, []scim.Kind{kind}, q, 3+env.IntN(40), len(want))
			if err != nil || !slices.Equal(got, want) {
				t.Fatalf("seed %d: %+v: %v\ngot  %v\nwant %v", seed, q, err, got, want)
			}
		}
	}
}

// evaluateFully applies a query to resources as responses show them.
func (env *randomEnv) evaluateFully(t *testing.T, kind scim.Kind, q scim.Query, resources []schema.Object) (ids []string) {
	t.Helper()
	n, _, err := filter.Parse(env.types[kind], q.Filter, schema.Interop())
	if err != nil {
		t.Fatalf("%s: %v", q.Filter, err)
	}
	if kind == scim.Users {
		n = filter.IgnorePadding(n)
	}
	order, err := filter.ParseSort(env.types[kind], q.SortBy, q.SortOrder)
	if err != nil {
		t.Fatal(err)
	}
	matches := slices.DeleteFunc(slices.Clone(resources), func(o schema.Object) bool { return !filter.Match(n, o) })
	slices.SortStableFunc(matches, func(a, b schema.Object) int { return order.Compare(order.Key(a), order.Key(b)) })
	for _, o := range matches {
		ids = append(ids, schema.GetString(o, "id"))
	}
	return ids
}

func TestPatch_removesTheMembersThatAFullPassWould(t *testing.T) {
	env := newRandomEnv(t, 1, 6, 2)
	everything := slices.Concat(env.listAllResources(t, scim.Users), env.listAllResources(t, scim.Groups))
	var ids []any
	for _, o := range everything[2:] {
		ids = append(ids, schema.Object{"value": o["id"]})
	}
	body := schema.Marshal(schema.Group(), schema.Object{"displayName": "target", "members": ids})
	group := env.create(t, scim.Groups, string(body))
	members := func() []any {
		list, _ := env.listAllResources(t, scim.Groups)[2]["members"].([]any)
		return list
	}
	before := members()
	for range 300 {
		var operations []string
		want := slices.Clone(before)
		for range 1 + env.IntN(3) {
			text := "members[" + env.randomMemberFilter(everything) + "]"
			path, _, err := filter.ParsePath(schema.Group(), text, schema.Interop())
			if err != nil {
				t.Fatal(err)
			}
			operations = append(operations, fmt.Sprintf(`{"op":"remove","path":%q}`, text))
			want = slices.DeleteFunc(want, func(member any) bool { return filter.MatchElement(path.Filter, member) })
		}
		env.patch(t, scim.Groups, group, strings.Join(operations, ","))
		if got := members(); !slices.EqualFunc(got, want, schema.Equal) {
			t.Fatalf("%s:\ngot  %v\nwant %v", operations, got, want)
		}
		if _, err := env.Replace(t.Context(), env.actor, scim.Groups, group, body, scim.Query{}, scim.Conditions{}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestList_sortsByNameFromEitherEnd(t *testing.T) {
	env := newRandomEnv(t, 1, 20, 9)
	env.createHiddenUser(t, directory.SourceJIT, "joan")
	for kind, name := range map[scim.Kind]string{scim.Users: "userName", scim.Groups: "displayName"} {
		for _, order := range []string{"ascending", "descending"} {
			want := env.evaluateFully(t, kind, scim.Query{Filter: "id pr", SortBy: name, SortOrder: order}, env.listAllResources(t, kind))
			for count := 1; count < 23; count++ {
				got, err := env.listAllPages(t, []scim.Kind{kind}, scim.Query{SortBy: name, SortOrder: order}, count, len(want))
				if err != nil || !slices.Equal(got, want) {
					t.Fatalf("%s %s in pages of %d: %v\ngot  %v\nwant %v", name, order, count, err, got, want)
				}
			}
		}
	}
}
