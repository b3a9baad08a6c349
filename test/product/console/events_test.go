package console_test

import (
	"fmt"
	"html"
	"net/http"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

func TestEventsPage_filtersByTypeAndPages(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("globex")
	for i := range 30 {
		f.CreateResource("/teams", fmt.Sprintf(`{"name":"Team %02d"}`, i))
	}
	other.CreateResource("/teams", `{"name":"Foreign"}`)
	first := f.OpenPage("/events?type=team")
	regiontest.WantMainText(t, first, "Team 29", "Team 05", "!Team 04", "!Foreign")
	second := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: html.UnescapeString(nextPageLink.FindStringSubmatch(first.Body)[1]), Session: f.Owner,
	})
	regiontest.WantMainText(t, second, "Team 04", "Payments", "!Team 05", "!user.created", "!Next page")
	regiontest.WantMainText(t, f.OpenPage("/events?type=connection"), "connection.created", "connection_request.submitted", "!team.created")
	regiontest.WantMainText(t, f.OpenPage("/events?type=group"), "No events found.")
	regiontest.WantTexts(t, getAsOperator(env, "/region/events?type=team"), "Foreign", "Team 29", `href="/region/events?page_token=`)
	for _, query := range []string{"type=other", "type=" + strings.Repeat("x", 2000), "page_token=eA", "page_size=201"} {
		if got := openPageAs(f, f.Owner, "/events?"+query); got.Status != http.StatusBadRequest {
			t.Errorf("%.30s: status %d", query, got.Status)
		}
	}
}
