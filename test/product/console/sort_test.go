package console_test

import (
	"encoding/base64"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

var (
	firstLinkOfRow = regexp.MustCompile(`(?s)<tr[^>]*>\s*<td>.*?<a [^>]*>([^<]*)</a>`)
	nextPageLink   = regexp.MustCompile(`href="([^"]*page_token=[^"]*)">Next page`)
)

// listRowNames follows the pages of a console list as the operator, and returns the name in each row.
func listRowNames(env *regiontest.AdminEnv, path string) (names []string) {
	env.T.Helper()
	for {
		page := getAsOperator(env, path)
		for _, row := range firstLinkOfRow.FindAllStringSubmatch(page, -1) {
			names = append(names, html.UnescapeString(row[1]))
		}
		next := nextPageLink.FindStringSubmatch(page)
		if next == nil {
			return names
		}
		path = html.UnescapeString(next[1])
	}
}

func wantRowNames(env *regiontest.AdminEnv, path string, want ...string) {
	env.T.Helper()
	if got := listRowNames(env, path); !slices.Equal(got, want) {
		env.T.Errorf("%s lists %q, want %q", path, got, want)
	}
}

func TestLists_sortByShownNameWithFiltersAndPages(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for i, name := range []string{"Zeta Lab", "beta Lab", "Other", "Ärzte Lab"} {
		provisionNamedUser(f, string(rune('a'+i)), name)
		putSCIMGroup(f, name)
	}
	f.ProvisionUser("mlab") // A user without a display name is shown by user name.
	putSCIMGroup(f, "mlab")
	for _, list := range []string{"people", "groups", "teams"} {
		path := "/console/acme/" + list + "?search=lab&page_size=1"
		wantRowNames(env, path, "Ärzte Lab", "beta Lab", "mlab", "Zeta Lab")
		wantRowNames(env, path+"&order=-name", "Zeta Lab", "mlab", "beta Lab", "Ärzte Lab")
		regiontest.WantTexts(t, getAsOperator(env, path),
			`<th aria-sort="ascending"><a class="sort" href="?order=-name&page_size=1&search=lab">Name</a>`)
		second := nextPageLink.FindStringSubmatch(getAsOperator(env, path+"&order=-name"))[1]
		regiontest.WantTexts(t, getAsOperator(env, html.UnescapeString(second)), `name="order" value="-name"`,
			`<th aria-sort="descending"><a class="sort" href="?order=name&page_size=1&search=lab">Name</a>`)
	}
}

func TestLists_keepDefaultOrderAndItsPageTokens(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for _, name := range []string{"Ärzte Lab", "Beta Lab", "Zeta Lab"} {
		putSCIMGroup(f, name)
	}
	for _, list := range []string{"/groups", "/teams"} {
		token := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + list + "?search=lab&page_size=1"})["next_page_token"]
		if position, _ := base64.RawURLEncoding.DecodeString(token.(string)); !strings.HasPrefix(string(position), "beta lab\x00") {
			t.Errorf("the first page of %s ends at %q", list, position)
		}
		wantRowNames(env, "/console/acme"+list+"?search=lab&page_size=1&page_token="+token.(string), "Zeta Lab", "Ärzte Lab")
	}
}

func TestLists_rejectInvalidOrdersAndTokens(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	token := base64.RawURLEncoding.EncodeToString([]byte("a\x00b"))
	for path, order := range map[string]string{
		f.Path + "/users": "-name", f.Path + "/groups": "-name", f.Path + "/teams": "name", regiontest.OrganizationsPath: "-users",
		"/api/v1/failing-organizations": "urgency",
	} {
		for query, field := range map[string]string{
			"size": "order", "--name": "order", strings.Repeat("name", 500): "order", order + "&page_token=" + token: "page_token",
			order + "&page_token=!": "page_token", order + "&page_size=201": "page_size",
		} {
			env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "?order=" + query}, http.StatusBadRequest, field)
		}
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "?order=" + order, Token: "-"}, http.StatusUnauthorized, "")
		status := http.StatusUnauthorized // The region's operations accept no session.
		if strings.HasPrefix(path, f.Path) {
			status = http.StatusForbidden
		}
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "?order=" + order, Session: f.Member}, status, "")
	}
	for _, list := range []string{"/people", "/groups", "/teams"} {
		if got := openPageAs(f, f.Owner, list+"?order=<b>"); got.Status != http.StatusBadRequest ||
			!strings.Contains(got.Body, `name="order" value="name"`) || strings.Contains(got.Body, "<b>") {
			t.Errorf("%s with an unknown order: %d\n%s", list, got.Status, regiontest.MainText(got))
		}
	}
}

func TestLists_rejectPageTokenOfAnotherOrder(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	putSCIMGroup(f, "name", f.ProvisionUser("kim"))
	putSCIMGroup(f, "Sales", f.ProvisionUser("sam"))
	orders := []string{"", "name", "-name"}
	for _, list := range []string{"/users", "/groups", "/teams"} {
		path := f.Path + list + "?page_size=1&order="
		for _, first := range orders {
			token := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path + first})["next_page_token"].(string)
			for _, second := range orders {
				got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path + second + "&page_token=" + token})
				if (got.Status == http.StatusOK) != (first == second) {
					t.Errorf("%s: status %d for a token of order %q with order %q", list, got.Status, first, second)
				}
			}
		}
	}
}
