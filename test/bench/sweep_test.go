package main

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"domicile/internal/collections"
)

func newFakeGetter(bodies map[string]string) getter {
	return func(path string) ([]byte, error) {
		if body, ok := bodies[path]; ok {
			return []byte(body), nil
		}
		return nil, errors.New("status 404")
	}
}

// checkRequests compares each request's name, followed by its problem or by a path that differs from the name.
func checkRequests(t *testing.T, requests []sweepRequest, want ...string) {
	t.Helper()
	got := collections.Map(requests, func(r sweepRequest) string {
		name := strings.TrimPrefix(r.name, "GET ")
		if r.problem != "" {
			return name + ": " + r.problem
		}
		if r.path != name {
			return name + " = " + r.path
		}
		return name
	})
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestSweep_takesOperationsAndParametersFromTheDocument(t *testing.T) {
	requests, err := listAPIRequests(newFakeGetter(map[string]string{
		"/api/v1/openapi.json": `{"paths":{
			"/empty/{entry}":{"get":{}},
			"/things":{"post":{},"get":{"parameters":[
				{"name":"order","in":"query","schema":{"enum":["name","-name"]}},{"name":"old","in":"query","schema":{"type":"boolean"}},
				{"name":"text","in":"query"},{"name":"code","in":"query","example":7},{"name":"page_token","in":"query"}]}},
			"/things/{thing}":{"get":{"parameters":[
				{"name":"thing","in":"path","required":true},{"name":"team","in":"query","required":true},{"name":"last","in":"query"}]}},
			"/users/{user}":{"get":{}},
			"/writes":{"post":{}}}}`,
		"/empty":  `{"entries":[]}`,
		"/things": `{"causes":[{"cause":"x"}],"things":[{"id":12}],"next_page_token":"a+b"}`,
	}))
	if err != nil {
		t.Fatal(err)
	}
	checkRequests(t, requests,
		"/empty/{entry}: no ID for {entry}",
		"/things", "/things?order=name", "/things?order=-name", "/things?old=true", "/things?old=false",
		"/things?text=garcia", "/things?text={email}", "/things?text=zzyzxqua", "/things?code=7",
		"/things?page_token=… = /things?page_token=a%2Bb",
		"/things/{thing}?team={team} = /things/12?team={team}",
		"/things/{thing}?team={team of everybody} = /things/12?team={team of everybody}",
		"/things/{thing}?team={team}&last=100 = /things/12?team={team}&last=100",
		"/users/{user}")
}

func TestSweep_findsTabsFiltersAndIDsInPages(t *testing.T) {
	r := &sweepRegion{values: map[string]string{"user": "u1"}}
	patterns := []string{"/c", "/c/people/:id", "/c/keys/:id", "/c/unlinked/:id", "/c/setup/one", "/c/setup/two"}
	checkRequests(t, listPageRequests(patterns, newFakeGetter(map[string]string{
		"/c": `<a href="/c/keys/k1"></a><a href="/c/keys/k2"></a><a href="/c/people/u2?tab=other"></a><a href="https://other.example/c?a=b"></a>
			<form method="post"><input name="name"></form>
			<form method="get"><input type="hidden" name="order" value="name"><input type="search" name="prefix">
			<select name="status"><option value=""></option><option value="blocked"></option></select></form>
			<a href="?status=blocked"></a><a href="?team=7f3a9"></a><a href="?page_token=abc"></a>
			<a href="/c/setup/one?provider=okta"></a><a href="/c/setup/two?provider=okta"></a>`,
		"/c/people/{user}": `<a href="?tab=history"></a>`,
	}), r.expand),
		"/c", "/c/people/{user}", "/c/setup/one", "/c/setup/two", "/c/keys/:id = /c/keys/k1",
		"/c?order=name&prefix=d", "/c?order=name&prefix=zz", "/c?order=name&status=blocked", "/c?team={team}",
		"/c?page_token=… = /c?page_token=abc", "/c/setup/one?provider=okta", "/c/people/{user}?tab=history",
		"/c/unlinked/:id: no page links to it")
}

func TestSweep_fillsPlaceholders(t *testing.T) {
	r := &sweepRegion{values: map[string]string{"email": "a+b@c.example"}}
	r.rememberResponse([]byte(`{"id":"u1"}`))
	if got, err := r.expand(`/Users/{$id}?filter=userName eq "{email}"`); got != "/Users/u1?filter=userName%20eq%20%22a%2Bb%40c.example%22" {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := r.expand("/Users/{nobody}"); err == nil {
		t.Error("a placeholder without a value was accepted")
	}
}

func TestSweep_printsWorstGrowthFirstAndCountsWhatMayNotGrow(t *testing.T) {
	results := sweepResults{map[string]*sweepCost{}, map[string]*sweepCost{"GET /lonely": {millis: []float64{1}}}}
	for name, millis := range map[string][2][]float64{
		"GET /flat": {{9}, {90, 10}}, "GET /cheap": {{1}, {5}}, "GET /triple": {{2}, {6}}, "GET /slow": {{2}, {8}}, "GET /users.csv": {{2}, {20}},
	} {
		results.small[name], results.large[name] = &sweepCost{millis: millis[0]}, &sweepCost{millis: millis[1]}
	}
	results.small["GET /gone"], results.large["GET /gone"] = &sweepCost{millis: []float64{1}}, &sweepCost{problem: "status 404"}
	beside := sweepResults{map[string]*sweepCost{"GET /slow": {millis: []float64{1}}}, map[string]*sweepCost{"GET /slow": {millis: []float64{2}}}}
	var report strings.Builder
	if err := printSweep(&report, []sweepResults{results, beside}); err != nil {
		t.Fatal(err)
	}
	want := `growth small large beside: growth small large KiB request
		10.0 2.00 20.00 – – – 0; 0 GET /users.csv [export]
		5.0 1.00 5.00 – – – 0; 0 GET /cheap
		4.0 2.00 8.00 2.0 1.00 2.00 0; 0 GET /slow [GROWS]
		3.0 2.00 6.00 – – – 0; 0 GET /triple
		1.1 9.00 10.00 – – – 0; 0 GET /flat
		not measured: GET /gone: status 404
		not measured: GET /lonely: only one region offers it
		1 of 5 measured requests cost over 3 times as much and more than 5 ms, apart from 1 that may stay linear; wanted none, MISSED;
		1 more failed only in the large region
		beside: 0 of 1 measured requests cost over 3 times as much and more than 5 ms, apart from 0 that may stay linear; wanted none, met`
	if !slices.Equal(strings.Fields(report.String()), strings.Fields(want)) {
		t.Errorf("the report is:\n%s", &report)
	}
}

func TestSweep_excusesNoRequestThatShouldBeFlat(t *testing.T) {
	for _, name := range []string{
		"GET /api/v1/organizations/{id}/audit?user={email}",
		"GET /api/v1/organizations/{id}/users?team={team}",
		"GET /api/v1/suspect-links",
		"GET /console/{slug}/sign-ins",
		"GET /region",
		`GET /scim/v2/{id}/Users?filter=userName eq "{email}"`,
		"GET /scim/v2/{id}/Groups/{group of everybody}?excludedAttributes=members",
		"PUT /api/v1/organizations/{id}/access  (map a group of 50 to a role)",
	} {
		if reason := findReasonToGrow(name); reason != "" {
			t.Errorf("%s may grow: %s", name, reason)
		}
	}
}
