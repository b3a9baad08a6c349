package scim_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/scim"
)

// responseBody holds the attributes of a resource or list response that the tests check.
type responseBody struct {
	Schemas      []string
	ID           string
	UserName     string
	DisplayName  string
	Title        string
	Active       *bool
	TotalResults int
	StartIndex   int
	ItemsPerPage int
	NextCursor   string
	Resources    []responseBody
	Members      []linkJSON
	Groups       []linkJSON
	Meta         struct{ Version, LastModified, Created, Location, ResourceType string }
}

type linkJSON struct {
	Value, Display, Type string
	Ref                  string `json:"$ref"`
}

func decodeBody(t testing.TB, r scim.Response) (a responseBody) {
	t.Helper()
	defer r.Release()
	if err := json.Unmarshal(r.Body, &a); err != nil {
		t.Fatalf("%v in %s", err, r.Body)
	}
	return a
}

// list runs a query, and fails the test on an error.
func (env *testEnv) list(t testing.TB, kind scim.Kind, raw string) responseBody {
	t.Helper()
	q, err := scim.ParseQuery(raw)
	if err != nil {
		t.Fatal(err)
	}
	r, err := env.List(t.Context(), env.actor, kind, q)
	if err != nil {
		t.Fatalf("%s: %v", raw, err)
	}
	return decodeBody(t, r)
}

func (env *testEnv) get(t testing.TB, kind scim.Kind, id string) responseBody {
	t.Helper()
	r, err := env.Get(t.Context(), env.actor, kind, id, scim.Query{}, scim.Conditions{})
	if err != nil {
		t.Fatal(err)
	}
	return decodeBody(t, r)
}

func filterQuery(text string) string { return "filter=" + url.QueryEscape(text) }

func userJSON(name string) string {
	return fmt.Sprintf(`{"schemas":[%q],"userName":%q}`, userURN, name)
}

func groupJSON(name string, members ...string) string {
	list := []string{}
	for _, id := range members {
		list = append(list, fmt.Sprintf(`{"value":%q}`, id))
	}
	return fmt.Sprintf(`{"schemas":[%q],"displayName":%q,"members":[%s]}`, groupURN, name, strings.Join(list, ","))
}

func resourceIDs(page responseBody) (list []string) {
	for _, r := range page.Resources {
		list = append(list, r.ID)
	}
	return list
}

// Users who were not provisioned through SCIM are never listed, counted or returned, regardless of their position in
// the list order.
func TestUnprovisionedUsers_areHidden(t *testing.T) {
	env := newTestEnv(t)
	root := env.createHiddenUser(t, directory.SourceRoot, "root")
	var visible []string
	for i := range 10 {
		visible = append(visible, env.create(t, scim.Users, userJSON(fmt.Sprintf("u%d", i))))
		if i == 3 || i == 4 || i == 9 {
			env.createHiddenUser(t, directory.SourceInvited, fmt.Sprintf("guest%d", i))
		}
	}
	for start := 1; start <= 11; start++ {
		page := env.list(t, scim.Users, fmt.Sprintf("startIndex=%d&count=3", start))
		if want := visible[min(start-1, 10):min(start+2, 10)]; page.TotalResults != 10 ||
			!slices.Equal(resourceIDs(page), want) {
			t.Errorf("startIndex %d gives %v of %d, want %v", start, resourceIDs(page), page.TotalResults, want)
		}
	}
	for _, raw := range []string{
		filterQuery(`userName eq "root"`), filterQuery(`userName eq "GUEST3"`), filterQuery(`id eq "` + string(root) + `"`),
		filterQuery(`userName sw "guest"`), filterQuery(`userName co "oo"`), "sortBy=userName&startIndex=11",
	} {
		if page := env.list(t, scim.Users, raw); len(page.Resources) != 0 {
			t.Errorf("%s shows %v", raw, resourceIDs(page))
		}
	}
	for _, order := range []string{"ascending", "descending"} {
		page := env.list(t, scim.Users, "sortBy=userName&count=4&startIndex=2&sortOrder="+order)
		want := slices.Clone(visible)
		if order == "descending" {
			slices.Reverse(want)
		}
		if page.TotalResults != 10 || !slices.Equal(resourceIDs(page), want[1:5]) {
			t.Errorf("%s gives %v, want %v", order, resourceIDs(page), want[1:5])
		}
	}
	id := string(root)
	_, getErr := env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
	_, putErr := env.Replace(t.Context(), env.actor, scim.Users, id, []byte(userJSON("x")), scim.Query{}, scim.Conditions{})
	_, deleteErr := env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{})
	for _, err := range []error{getErr, putErr, deleteErr} {
		if err == nil || scim.ToError(err).Status != 404 {
			t.Errorf("request for the root user: got %v, want 404", err)
		}
	}
	if members := env.memberIDs(t, env.create(t, scim.Groups, groupJSON("g", visible[0], id))); !slices.Equal(members,
		visible[:1]) {
		t.Errorf("the root user became a member: %v", members)
	}
	_, err := env.Create(t.Context(), env.actor, scim.Groups, []byte(groupJSON("h", id)), scim.Query{})
	requireSCIMError(t, err, 400, "invalidValue")
	_, err = env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("ROOT")), scim.Query{})
	if scimErr := scim.ToError(err); scimErr.Status != 409 || strings.Contains(scimErr.Detail, id) ||
		!strings.Contains(scimErr.Detail, "not provisioned") {
		t.Errorf("duplicate name: got %+v", scimErr)
	}
}

// TestQueryPlans_returnSameResults checks that the fast path, parsed filters and scans find the same resources.
func TestQueryPlans_returnSameResults(t *testing.T) {
	env := newTestEnv(t)
	body := func(name, external, email string, active bool) string {
		return fmt.Sprintf(`{"schemas":[%q],"userName":%q,"externalId":%q,"active":%t,"title":"T %s","emails":[{"value":%q,"type":"work"}]}`,
			userURN, name, external, active, name, email)
	}
	a := env.create(t, scim.Users, body("Anna", "E1", "anna@example.com", true))
	b := env.create(t, scim.Users, body("bert", "e1", "Bert@Example.com", false))
	c := env.create(t, scim.Users, body("Čeněk", "e1", "c@example.com", true))
	g := env.create(t, scim.Groups, groupJSON("Outer"))
	h := env.create(t, scim.Groups, groupJSON("Inner", a, b))
	env.create(t, scim.Groups, groupJSON("Empty"))
	env.patch(t, scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+h+`"},{"value":"`+c+`"}]}`)

	for text, want := range map[string][]string{
		`userName eq "ANNA"`:                                               {a},
		`USERNAME EQ "anna"`:                                               {a},
		`userName eq "čeněk"`:                                              {c},
		`userName eq "an\u006ea"`:                                          {a},
		`userName eq anna`:                                                 {a},
		`userName eq ""`:                                                   {},
		`externalId eq "e1"`:                                               {b, c},
		`externalId eq "E1"`:                                               {a},
		`emails.value eq "bert@example.com"`:                               {b},
		`emails eq "BERT@example.com"`:                                     {b},
		`emails[type eq "work"].value eq "anna@example.com"`:               {a},
		`emails[type eq "home" and value eq "anna@example.com"]`:           {},
		`id eq "` + a + `"`:                                                {a},
		`id eq "` + a + `" and active eq true`:                             {a},
		`id eq "` + a + `" and active eq false`:                            {},
		`active eq false`:                                                  {b},
		`not (active eq false)`:                                            {a, c},
		`externalId eq "e1" and userName sw "b"`:                           {b},
		`userName sw "b" or userName sw "a"`:                               {a, b},
		`userName sw "a"`:                                                  {a},
		`title eq "t anna"`:                                                {a},
		`title pr and meta.resourceType eq "User"`:                         {a, b, c},
		`groups.value eq "` + h + `"`:                                      {a, b},
		`groups.value eq "` + g + `"`:                                      {a, b, c},
		`groups.display eq "inner"`:                                        {a, b},
		`groups[value eq "` + g + `" and type eq "direct"]`:                {c},
		`urn:ietf:params:scim:schemas:core:2.0:User:userName eq "bert"`:    {b},
		`urn:ietf:params:scim:schemas:core:2.0:User:userName eq "nobody "`: {},
	} {
		page := env.list(t, scim.Users, filterQuery(text))
		if got := append([]string{}, resourceIDs(page)...); !slices.Equal(got, want) || page.TotalResults != len(want) {
			t.Errorf("%s gives %v, want %v", text, got, want)
		}
		all, err := scim.ParseQuery(filterQuery(text))
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(text, "groups") || strings.Contains(text, "urn:") {
			continue
		}
		r, err := env.ListAll(t.Context(), env.actor, all)
		if err != nil {
			t.Errorf("%s on the root: %v", text, err)
			continue
		}
		if len(want) > 0 && !slices.Contains(resourceIDs(decodeBody(t, r)), want[0]) {
			t.Errorf("%s on the root lacks %s", text, want[0])
		}
	}
	for text, want := range map[string][]string{
		`displayName eq "inner"`:                                      {h},
		`members.value eq "` + a + `"`:                                {h},
		`members eq "` + h + `"`:                                      {g},
		`members[value eq "` + a + `"]`:                               {h},
		`members[type eq "Group"]`:                                    {g},
		`id eq "` + h + `" and members eq "` + a + `"`:                {h},
		`id eq "` + g + `" and members eq "` + a + `"`:                {},
		`members eq "` + a + `" and members eq "` + b + `"`:           {h},
		`members eq "` + a + `" and members eq "` + c + `"`:           {},
		`displayName sw "e" or members.display eq "Čeněk"`:            {g, env.groupID(t, "Empty")},
		`members eq "nobody"`:                                         {},
		`displayName sw "" and not (members pr)`:                      {env.groupID(t, "Empty")},
		`displayName eq "Outer" and members.value co "` + h[:9] + `"`: {g},
	} {
		page := env.list(t, scim.Groups, filterQuery(text))
		if got := append([]string{}, resourceIDs(page)...); !slices.Equal(got, want) || page.TotalResults != len(want) {
			t.Errorf("%s gives %v, want %v", text, got, want)
		}
	}
	anna := env.get(t, scim.Users, a)
	if len(anna.Groups) != 2 || anna.Groups[0].Value != h || anna.Groups[0].Type != "direct" ||
		anna.Groups[1].Value != g || anna.Groups[1].Type != "indirect" ||
		anna.Groups[1].Ref != env.BaseURL(env.org)+"/Groups/"+g {
		t.Errorf("the groups of a user are %+v", anna.Groups)
	}
}

func (env *testEnv) groupID(t testing.TB, name string) string {
	t.Helper()
	return resourceIDs(env.list(t, scim.Groups, filterQuery(`displayName eq "`+name+`"`)))[0]
}

// TestCursors_surviveDeletions checks that cursor pagination returns every resource exactly once, even if resources are
// deleted between pages.
func TestCursors_surviveDeletions(t *testing.T) {
	for _, order := range []string{
		"", "&sortBy=userName", "&sortBy=title&sortOrder=descending", "&" + filterQuery("active eq true"),
	} {
		t.Run(order, func(t *testing.T) {
			env := newTestEnv(t)
			var all []string
			for i := range 20 {
				body := fmt.Sprintf(`{"schemas":[%q],"userName":"u%02d"`, userURN, (i*7)%20)
				if i%4 != 0 {
					body += fmt.Sprintf(`,"title":"t%d"`, i%3)
				}
				all = append(all, env.create(t, scim.Users, body+"}"))
			}
			seen, next := []string{}, ""
			for page := 0; ; page++ {
				a := env.list(t, scim.Users, "count=3&cursor="+next+order)
				seen = append(seen, resourceIDs(a)...)
				if next = a.NextCursor; next == "" {
					break
				}
				last := seen[len(seen)-1] // delete the resource that the cursor points to
				if _, err := env.Delete(t.Context(), env.actor, scim.Users, last, scim.Conditions{}); err != nil {
					t.Fatal(err)
				}
				if page > 20 {
					t.Fatal("pagination does not end")
				}
			}
			slices.Sort(seen)
			slices.Sort(all)
			if !slices.Equal(seen, all) {
				t.Errorf("pagination returned %d of %d users", len(seen), len(all))
			}
		})
	}
}

func TestList_rejectsMismatchedOrExpiredCursor(t *testing.T) {
	env := newTestEnv(t)
	for i := range 5 {
		env.create(t, scim.Users, userJSON(fmt.Sprintf("u%d", i)))
	}
	next := env.list(t, scim.Users, "cursor=&count=2").NextCursor
	secret, hash := seal.MintToken("dom_us_")
	env.ledger.MustApply(env.org, &command.CreateToken{
		Tokens: []command.NewToken{{ID: "second", Hash: directory.Hash(hash), Name: "n", Hint: "h"}},
	})
	second, err := env.Authenticate(t.Context(), env.org, bearerCaller(secret.Reveal()))
	if err != nil {
		t.Fatal(err)
	}
	try := func(actor scim.Actor, kind scim.Kind, raw string) string {
		q, err := scim.ParseQuery(raw)
		if err != nil {
			t.Fatal(err)
		}
		_, err = env.List(t.Context(), actor, kind, q)
		if err == nil {
			return ""
		}
		return scim.ToError(err).ScimType
	}
	for name, c := range map[string]struct {
		actor scim.Actor
		kind  scim.Kind
		raw   string
		want  string
	}{
		"unchanged":      {env.actor, scim.Users, "count=2&cursor=" + next, ""},
		"another token":  {second, scim.Users, "count=2&cursor=" + next, "invalidCursor"},
		"another kind":   {env.actor, scim.Groups, "count=2&cursor=" + next, "invalidCursor"},
		"another filter": {env.actor, scim.Users, "count=2&filter=active+pr&cursor=" + next, "invalidCursor"},
		"another order":  {env.actor, scim.Users, "count=2&sortBy=title&cursor=" + next, "invalidCursor"},
		"another count":  {env.actor, scim.Users, "count=3&cursor=" + next, "invalidCount"},
		"truncated":      {env.actor, scim.Users, "count=2&cursor=" + next[1:], "invalidCursor"},
		"malformed":      {env.actor, scim.Users, "count=2&cursor=@", "invalidCursor"},
	} {
		if got := try(c.actor, c.kind, c.raw); got != c.want {
			t.Errorf("%s gives %q, want %q", name, got, c.want)
		}
	}
	env.ledger.Advance(3601e9)
	if got := try(env.actor, scim.Users, "count=2&cursor="+next); got != "expiredCursor" {
		t.Errorf("after an hour: %q", got)
	}
}

// TestListAll checks that a query on the server root lists users and then groups, with both index-based and
// cursor-based pagination.
func TestListAll(t *testing.T) {
	env := newTestEnv(t)
	var want []string
	for i := range 4 {
		want = append(want, env.create(t, scim.Users, userJSON(fmt.Sprintf("u%d", i))))
	}
	for i := range 3 {
		want = append(want, env.create(t, scim.Groups, groupJSON(fmt.Sprintf("g%d", i))))
	}
	listAll := func(raw string) responseBody {
		q, err := scim.ParseQuery(raw)
		if err != nil {
			t.Fatal(err)
		}
		r, err := env.ListAll(t.Context(), env.actor, q)
		if err != nil {
			t.Fatalf("%s: %v", raw, err)
		}
		return decodeBody(t, r)
	}
	for start := range 8 {
		page := listAll(fmt.Sprintf("count=3&startIndex=%d", start+1))
		if page.TotalResults != 7 || !slices.Equal(resourceIDs(page), want[start:min(start+3, 7)]) {
			t.Errorf("startIndex %d gives %v", start+1, resourceIDs(page))
		}
	}
	for _, order := range []string{"", "&sortBy=id", "&sortBy=userName", "&sortBy=displayName&sortOrder=descending"} {
		var seen []string
		for next, first := "", true; first || next != ""; first = false {
			page := listAll("count=2&cursor=" + next + order)
			seen, next = append(seen, resourceIDs(page)...), page.NextCursor
		}
		slices.Sort(seen)
		if sorted := slices.Sorted(slices.Values(want)); !slices.Equal(seen, sorted) {
			t.Errorf("by cursor%s: %v, want %v", order, seen, sorted)
		}
	}
	if page := listAll("sortBy=displayName&count=1"); page.Resources[0].DisplayName != "g0" {
		t.Errorf("users without a displayName must sort last, got %v first", page.Resources)
	}
	q, _ := scim.ParseQuery("sortBy=nothing")
	if _, err := env.ListAll(t.Context(), env.actor, q); err == nil {
		t.Error("sortBy with an unknown attribute was accepted")
	}
}

// TestRender_fastPathMatchesSlowPath checks that a resource is rendered the same way whether or not its
// stored JSON is decoded first.
func TestRender_fastPathMatchesSlowPath(t *testing.T) {
	env := newTestEnv(t)
	u := env.create(t, scim.Users, fmt.Sprintf(benchUser, 1))
	g := env.create(t, scim.Groups, groupJSON("g", u))
	for kind, id := range map[scim.Kind]string{scim.Users: u, scim.Groups: g} {
		var trees [2]map[string]any
		for i, q := range []scim.Query{{}, {Excluded: []string{"nickName"}}} {
			r, err := env.Get(t.Context(), env.actor, kind, id, q, scim.Conditions{})
			if err != nil {
				t.Fatal(err)
			}
			if err := json.Unmarshal(r.Body, &trees[i]); err != nil {
				t.Fatal(err)
			}
			r.Release()
		}
		if a, b := fmt.Sprint(trees[0]), fmt.Sprint(trees[1]); a != b {
			t.Errorf("%s\nand\n%s", a, b)
		}
	}
}
