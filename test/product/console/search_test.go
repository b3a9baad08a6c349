package console_test

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

var searchResultLink = regexp.MustCompile(`<li><a href="([^"]*)"><bdi>([^<]*)</bdi>`)

// searchAs returns the names of the results on a search page. It checks that the caller can open each of them.
func searchAs(env *regiontest.AdminEnv, caller regiontest.AdminRequest, path string) (names []string) {
	env.T.Helper()
	caller.Method, caller.Path = "GET", path
	page := env.Do(caller)
	if page.Status != http.StatusOK || strings.Contains(page.Body, "<li><span>") { // A forbidden link would become a span.
		env.T.Fatalf("%s: %d\n%s", path, page.Status, regiontest.MainText(page))
	}
	for _, link := range searchResultLink.FindAllStringSubmatch(page.Body, -1) {
		names = append(names, html.UnescapeString(link[2]))
		if caller.Path = link[1]; env.Do(caller).Status != http.StatusOK {
			env.T.Errorf("%s finds %s, which the caller cannot open", path, link[1])
		}
	}
	return names
}

func openSetupLink(f *regiontest.OrgFixture, steps string) regiontest.AdminRequest {
	link := f.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: f.Path + "/setup-links", Body: `{"steps":` + steps + `}`})
	opened := f.Env.Do(regiontest.AdminRequest{
		Method: "POST", Path: regiontest.LinkPath(f.Env.T, link), Token: "-", Site: "same-origin", ContentType: regiontest.FormType, NoRedirect: true,
	})
	cookie, err := http.ParseSetCookie(opened.Header.Get("Set-Cookie"))
	if err != nil {
		f.Env.T.Fatalf("the setup link set no cookie: status %d", opened.Status)
	}
	return regiontest.AdminRequest{LinkCookie: cookie.Value}
}

func TestSearch_findsOnlyWhatCallerMaySee(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, other := env.NewOrgFixture("acme"), newNamedOrganization(env, "globex", "Kestrel Inc.")
	provisionNamedUser(f, "kim", "Kim Kestrel")
	putSCIMGroup(f, "Kestrel Group")
	team := f.CreateResource("/teams", `{"name":"Kestrel Team"}`)
	provisionNamedUser(other, "otto", "Otto Kestrel")
	putSCIMGroup(other, "Other Kestrels")
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/roles", Body: `{"id":"billing","name":"Billing"}`})
	signIn := func(name, fields string) regiontest.AdminRequest {
		id := f.CreateResource("/users", `{"email":"`+name+`@acme.example",`+fields+`}`)
		session, _ := f.OpenLocalSession(name+"@acme.example", directory.ResourceID(id))
		return regiontest.AdminRequest{Session: session}
	}
	everything := []string{"Kim Kestrel", "Kestrel Group", "Kestrel Team", "Kestrel Group"} // The group is also a team.
	for role, c := range map[string]struct {
		caller       regiontest.AdminRequest
		found        []string
		page, denied string
	}{
		"operator":           {regiontest.AdminRequest{LinkCookie: env.SignInAsOperator()}, append(everything, "Kestrel Inc."), "Brand", ""},
		"owner":              {regiontest.AdminRequest{Session: f.Owner}, everything, "Audit log", "Brand"},
		"administrator":      {signIn("admin", `"role":"administrator"`), everything, "Groups", "Audit log"},
		"team administrator": {signIn("lead", `"teams":[{"team":"`+team+`","role":"administrator"}]`), []string{"Kestrel Team"}, "", "Teams"},
		"team member":        {signIn("max", `"teams":[{"team":"`+team+`"}]`), nil, "", "Teams"},
		"custom role":        {signIn("bill", `"role":"billing"`), nil, "", "Users"},
		"member":             {regiontest.AdminRequest{Session: f.Member}, nil, "", "Overview"},
		"break-glass":        {regiontest.AdminRequest{Session: f.BreakGlass}, nil, "Single sign-on", "Users"},
		"setup link":         {openSetupLink(f, `["domains"]`), nil, "Domains", "Users"},
	} {
		if got := searchAs(env, c.caller, "/console/acme/search?search=kestrel"); !slices.Equal(got, c.found) {
			t.Errorf("%s finds %q, want %q", role, got, c.found)
		}
		if pages := searchAs(env, c.caller, "/console/acme/search"); slices.Contains(pages, c.denied) ||
			(c.page == "") != (len(pages) == 0) || c.page != "" && !slices.Contains(pages, c.page) {
			t.Errorf("%s finds the pages %q", role, pages)
		}
		for _, path := range []string{"/console/globex", "/region"} {
			c.caller.Method, c.caller.Path = "GET", path+"/search?search=kestrel"
			if got := env.Do(c.caller); role != "operator" && (strings.Contains(got.Body, "search-results") || strings.Contains(got.Body, "Kestrel")) {
				t.Errorf("%s opens %s: %d", role, c.caller.Path, got.Status)
			}
		}
	}
	operator := regiontest.AdminRequest{LinkCookie: env.SignInAsOperator()}
	if got := searchAs(env, operator, "/region/search?search=kestrel"); !slices.Equal(got, []string{"Kestrel Inc."}) {
		t.Errorf("the region's search finds %q", got)
	}
	anonymous := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/search?search=kestrel", Token: "-", NoRedirect: true})
	if !strings.HasPrefix(anonymous.Header.Get("Location"), "/login?") {
		t.Errorf("without a session: %d", anonymous.Status)
	}
}

func TestSearch_findsPagesInReadersLanguageAndInEnglish(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	for _, search := range []string{"gruppen", "GROUPS"} {
		got := searchAs(f.Env, regiontest.AdminRequest{Session: f.Owner, Language: "de"}, "/console/acme/search?search="+search)
		if !slices.Contains(got, "Gruppen") || slices.Contains(got, "Benutzer") {
			t.Errorf("%s finds %q", search, got)
		}
	}
}

func TestSearch_linksToListIfThereAreMoreResults(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	for i := range 6 {
		regiontest.WantMainText(t, f.OpenPage("/search?search=mueller+a"), "!Show all results")
		provisionNamedUser(f, fmt.Sprint("user", i), fmt.Sprint("Anna Müller ", i))
	}
	regiontest.WantTexts(t, f.OpenPage("/search?search=mueller+a").Body, "Anna Müller 4", "!Anna Müller 5",
		`href="/console/acme/people?search=mueller+a">Show all results`)
	regiontest.WantTexts(t, f.OpenPage("/people").Body, `id="search-control" href="/console/acme/search"`)
}

func TestSearch_escapesNamesAndRejectsInvalidText(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	provisionNamedUser(f, "eve", "<img src=x>")
	for search, status := range map[string]int{
		"<img": http.StatusOK, strings.Repeat("a ", 99): http.StatusOK, strings.Repeat("a", 201): http.StatusBadRequest,
		"a\x00b": http.StatusOK,
	} {
		for _, session := range []string{f.Owner, f.Member} {
			if got := openPageAs(f, session, "/search?search="+url.QueryEscape(search)); got.Status != status || strings.Contains(got.Body, "<img") {
				t.Errorf("%q: %d, want %d\n%s", search, got.Status, status, regiontest.MainText(got))
			}
		}
	}
	regiontest.WantMainText(t, f.OpenPage("/search?search=%3Cimg"), "<img src=x> eve")
	regiontest.WantMainText(t, f.OpenPage("/search?search=nobody%FF"), "Nothing was found.")
}
