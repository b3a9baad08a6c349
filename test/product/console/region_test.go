package console_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/console"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// The region's pages require the operator's console link, which also gives access to the pages of every organization.
func TestConsole_regionPagesRequireOperator(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	putSCIMGroup(f, "Sales", f.ProvisionUser("sam"))
	putSCIMGroup(f, "Sales") // removing the member records a loss
	application := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/applications", Body: `{"name":"<b>Shop","redirect_uris":["https://shop.example/"]}`,
	})
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/roles", Body: `{"id":"billing","name":"<b>Billing"}`,
	})
	webhook := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/webhooks", Body: `{"name":"<b>Shop","url":"https://shop.example/"}`,
	})
	invoices := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/apis",
		Body: `{"name":"<b>Invoices","identifier":"urn:invoices","scopes":["read"],"machine_scopes":["read"]}`,
	})
	env.Do(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/backup"}) // the region's page reports this backup
	operator := env.SignInAsOperator()
	for i := range console.RegionPages {
		resource := application
		if strings.HasPrefix(console.RegionPages[i].Path, "/webhooks") {
			resource = webhook
		} else if strings.HasPrefix(console.RegionPages[i].Path, "/apis") {
			resource = invoices
		}
		address := strings.Replace(console.RootURL("")+console.RegionPages[i].Path, ":id", resource["id"].(string), 1)
		for who, c := range map[string]struct {
			ask  regiontest.AdminRequest
			want int
		}{
			"the operator":      {regiontest.AdminRequest{LinkCookie: operator}, http.StatusOK},
			"an owner":          {regiontest.AdminRequest{Session: f.Owner}, http.StatusForbidden},
			"an anonymous user": {regiontest.AdminRequest{Token: "-"}, http.StatusUnauthorized},
		} {
			c.ask.Method, c.ask.Path = "GET", address
			if got := env.Do(c.ask); got.Status != c.want || strings.Contains(got.Body, "ZgotmplZ") ||
				strings.Contains(got.Body, "<b>") {
				t.Errorf("%s opens %s: %d, want %d\n%s", who, address, got.Status, c.want, got.Body)
			}
		}
	}
	for i := range console.OrganizationPages {
		if got := env.Do(regiontest.AdminRequest{
			Method: "GET", Path: consolePagePath(f, &console.OrganizationPages[i]), LinkCookie: operator,
		}); got.Status != http.StatusOK {
			t.Errorf("the operator opens %s: %d\n%s", consolePagePath(f, &console.OrganizationPages[i]), got.Status, got.Body)
		}
	}
}

// When the operator reviews a connection request, the changed fields have the same labels as in the owner's form. API
// field names are not shown.
func TestReviewPage_usesSameLabelsAsForm(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: "/console/acme/requests/" + f.Params["request"], LinkCookie: env.SignInAsOperator(),
	}).Body
	changes := regexp.MustCompile(`(?s)<table class="changes">.*?</table>`).FindString(got)
	for _, want := range []string{
		"<td>Client ID</td>", ">next-acme<", "<td>Client secret</td>", ">claimed.acme.example<", ">yes<",
	} {
		if !strings.Contains(changes, want) {
			t.Errorf("the review has no %s\n%s", want, got)
		}
	}
	if strings.Contains(changes, "client_id") || strings.Contains(changes, "[") {
		t.Errorf("the review shows raw API names or values\n%s", changes)
	}
}

// The operator's forms apply valid input. For invalid input, they show the error on the form so that it can be
// corrected.
func TestRegionForms_saveOnlyValidInput(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	operator := env.SignInAsOperator()
	for _, c := range []struct {
		path     string
		fields   []string
		status   int
		wantText string
	}{
		{
			"/region/organizations",
			[]string{
				"do=create", "name=Acme", "slug=acme", "root.email=root%40acme.example", "domains=acme.example%0D%0Aacme.org",
			}, http.StatusOK, "acme.example, acme.org",
		},
		{
			"/region/organizations",
			[]string{"do=create", "name=Other", "slug=acme", "root.email=root%40other.example"}, http.StatusConflict,
			`value="Other"`,
		},
		{
			"/region/applications", []string{"do=create", "kind=web", "name=Shop", "redirect_uris=https%3A%2F%2Fshop.example%2F"},
			http.StatusOK, "shown only once",
		},
		{
			"/region/applications", []string{"do=create", "kind=web", "name=Shop", "redirect_uris=ftp%3A%2F%2Fshop.example%2F"},
			http.StatusBadRequest, `role="alert"`,
		},
		{
			"/region/applications",
			[]string{
				"do=create", "kind=single-page", "name=App", "redirect_uris=https%3A%2F%2Fapp.example%2F", "pkce_optional=true",
			},
			http.StatusBadRequest, "only for an application that has a client secret",
		},
		{"/region/roles", []string{"do=create", "id=billing", "name=Billing"}, http.StatusOK, "Billing"},
		{"/region/roles", []string{"do=delete", "id=nothing", "sure=true"}, http.StatusNotFound, `role="alert"`},
		{"/region/keys", []string{"do=create", "name=Robot", "rights=", "rights=people%3Aread"}, http.StatusOK, "dom_us_key_"},
		{"/region/keys", []string{"do=create", "name=Robot", "rights="}, http.StatusBadRequest, `role="alert"`},
		{"/region/settings", []string{"do=save", "request_rate=50"}, http.StatusOK, `value="50"`},
		{"/region/settings", []string{"do=save", "request_rate="}, http.StatusOK, `value="" placeholder="Default: 100"`},
		{
			"/console/acme/keys", []string{"do=link", "steps=sign-in", "steps=domains", "name=Consultant"},
			http.StatusOK, "/enter/",
		},
	} {
		if got := env.PostFormWithLinkCookie(c.path, operator, c.fields...); got.Status != c.status ||
			!strings.Contains(got.Body, c.wantText) {
			t.Errorf("%s %q: %d, want %d with %q\n%s", c.path, c.fields, got.Status, c.status, c.wantText, got.Body)
		}
	}
}

func TestRegionPage_flagsDivergedNodes(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	operator := env.SignInAsOperator()
	for divergence, want := range map[directory.Divergence][]string{
		directory.DivergenceNone:       nil,
		directory.DivergenceExcluded:   {">excluded<", "move its data directory aside"},
		directory.DivergenceDisputed:   {">data differs<", "domicile member keep", "Writes are stopped"},
		directory.DivergenceMismatched: {">data differs<", "domicile member keep"},
	} {
		env.Cluster.SetDivergence("us-2", divergence)
		page := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/region", LinkCookie: operator}).Body
		for _, text := range []string{
			">excluded<", "move its data directory aside", ">data differs<", "domicile member keep", "Writes are stopped",
		} {
			if strings.Contains(page, text) != slices.Contains(want, text) {
				t.Errorf("with divergence %q, the page is wrong about %q", divergence, text)
			}
		}
	}
}
