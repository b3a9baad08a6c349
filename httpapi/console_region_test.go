package httpapi_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/httpapi/pages"
)

// operator opens the console as the operator does, and returns the browser's cookie.
func (o *office) operator() string {
	o.t.Helper()
	return o.follow(http.MethodPost, pathOf(o.t, o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/console-links"})), "/region")
}

// The region's pages are for whoever came in by the operator's link, who sees those of every organization, too.
func TestConsole_region(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	e.group("Sales", e.provisioned("sam"))
	e.group("Sales") // which takes something away
	application := o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/applications", body: `{"name":"<b>Shop","redirect_uris":["https://shop.example/"]}`})
	o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/roles", body: `{"id":"billing","name":"<b>Billing"}`})
	webhook := o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/webhooks", body: `{"name":"<b>Shop","url":"https://shop.example/"}`})
	o.do(ask{method: "GET", path: "/api/v1/backup"}) // which the region's page tells of
	operator := o.operator()
	for i := range pages.OfRegion {
		about := application
		if strings.HasPrefix(pages.OfRegion[i].Path, "/webhooks") {
			about = webhook
		}
		address := strings.Replace(pages.Root("")+pages.OfRegion[i].Path, ":id", about["id"].(string), 1)
		for who, c := range map[string]struct {
			ask  ask
			want int
		}{
			"the operator":           {ask{visit: operator}, http.StatusOK},
			"an owner":               {ask{session: e.owner}, http.StatusForbidden},
			"somebody not signed in": {ask{token: "-"}, http.StatusUnauthorized},
		} {
			c.ask.method, c.ask.path = "GET", address
			if got := o.do(c.ask); got.status != c.want || strings.Contains(got.body, "ZgotmplZ") || strings.Contains(got.body, "<b>") {
				t.Errorf("%s opens %s: %d, want %d\n%s", who, address, got.status, c.want, got.body)
			}
		}
	}
	for i := range pages.OfOrganization {
		if got := o.do(ask{method: "GET", path: e.addressOf(&pages.OfOrganization[i]), visit: operator}); got.status != http.StatusOK {
			t.Errorf("the operator opens %s: %d\n%s", e.addressOf(&pages.OfOrganization[i]), got.status, got.body)
		}
	}
}

// The operator reads the changes of a request in the words of the owner's form.
func TestConsole_reviewsInWords(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	got := o.do(ask{method: "GET", path: "/console/acme/requests/" + e.names["request"], visit: o.operator()}).body
	changes := regexp.MustCompile(`(?s)<table>.*?</table>`).FindString(got)
	for _, want := range []string{"<td>Client ID</td>", ">next-acme<", "<td>Client secret</td>", ">claimed.acme.example<", ">yes<"} {
		if !strings.Contains(changes, want) {
			t.Errorf("the review has no %s\n%s", want, got)
		}
	}
	if strings.Contains(changes, "client_id") || strings.Contains(changes, "[") {
		t.Errorf("the review speaks as the API does\n%s", changes)
	}
}

// send sends a form of a page.
func (o *office) send(path, visit string, fields ...string) reply {
	o.t.Helper()
	return o.do(ask{
		method: "POST", path: path, body: strings.Join(fields, "&"), contentType: form, visit: visit, site: "same-origin",
	})
}

// What the operator's forms do is done, and what cannot be is told where it can be mended.
func TestConsole_regionForms(t *testing.T) {
	o := newOffice(t)
	operator := o.operator()
	for _, c := range []struct {
		path   string
		fields []string
		status int
		tells  string
	}{
		{"/region/organizations", []string{"do=create", "name=Acme", "slug=acme", "root.email=root%40acme.example", "domains=acme.example%0D%0Aacme.org"}, http.StatusOK, "acme.example, acme.org"},
		{"/region/organizations", []string{"do=create", "name=Other", "slug=acme", "root.email=root%40other.example"}, http.StatusConflict, `value="Other"`},
		{"/region/applications", []string{"do=create", "name=Shop", "redirect_uris=https%3A%2F%2Fshop.example%2F"}, http.StatusOK, "shown only once"},
		{"/region/applications", []string{"do=create", "name=Shop", "redirect_uris=ftp%3A%2F%2Fshop.example%2F"}, http.StatusBadRequest, `role="alert"`},
		{"/region/roles", []string{"do=create", "id=billing", "name=Billing"}, http.StatusOK, "Billing"},
		{"/region/roles", []string{"do=delete", "id=nothing"}, http.StatusNotFound, `role="alert"`},
		{"/region/keys", []string{"do=create", "name=Robot", "rights=", "rights=people%3Aread"}, http.StatusOK, "dom_us_key_"},
		{"/region/keys", []string{"do=create", "name=Robot", "rights="}, http.StatusBadRequest, `role="alert"`},
		{"/region/settings", []string{"do=save", "request_rate=50"}, http.StatusOK, `value="50"`},
		{"/console/acme/keys", []string{"do=link", "steps=sign-in", "steps=domains", "name=Consultant"}, http.StatusOK, "/enter/"},
	} {
		if got := o.send(c.path, operator, c.fields...); got.status != c.status || !strings.Contains(got.body, c.tells) {
			t.Errorf("%s %q: %d, want %d with %q\n%s", c.path, c.fields, got.status, c.status, c.tells, got.body)
		}
	}
}

func TestConsole_regionMarksNodesThatDiffer(t *testing.T) {
	o := newOffice(t)
	operator := o.operator()
	for divergence, want := range map[directory.Divergence][]string{
		directory.DivergenceNone:       nil,
		directory.DivergenceExcluded:   {">excluded<", "move its data directory aside"},
		directory.DivergenceDisputed:   {">data differs<", "domicile member keep", "Writes are stopped"},
		directory.DivergenceMismatched: {">data differs<", "domicile member keep"},
	} {
		o.crew.Diverge("us-2", divergence)
		page := o.do(ask{method: "GET", path: "/region", visit: operator}).body
		for _, text := range []string{">excluded<", "move its data directory aside", ">data differs<", "domicile member keep", "Writes are stopped"} {
			if strings.Contains(page, text) != slices.Contains(want, text) {
				t.Errorf("with divergence %q, the page is wrong about %q", divergence, text)
			}
		}
	}
}
