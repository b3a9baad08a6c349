package api_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// wantReplaced checks that a request cannot be enabled, and that the attempt leaves its connection as it is.
func (o *lifecycleOrg) wantReplaced(r api.ConnectionRequest) {
	o.T.Helper()
	before := o.stored(r.Connection).Version
	got := o.Do(regiontest.AdminRequest{Method: "POST", Path: o.Path + "/connection-requests/" + r.ID + "/enable", Body: "{}"})
	if got.Status != http.StatusConflict || !strings.Contains(got.Body, "has replaced this one") || o.stored(r.Connection).Version != before {
		o.T.Fatalf("%d\n%s", got.Status, got.Body)
	}
}

func TestConnectionRequest_enablingNeverBringsBackEarlierSettings(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	march := o.request("", o.samlProvider("urn:first"), "submit", "approve", "activate")
	june := o.request(march.Connection, `"just_in_time":false`, "submit", "approve", "activate")
	o.wantReplaced(march)

	o.advance(june, "disable")
	o.advance(march, "enable")
	if c := o.stored(march.Connection); !c.Enabled || c.JustInTime {
		t.Errorf("enabling the disabled connection gives %+v", c)
	}
}

func TestConnectionRequest_pageOffersToEnableOnlyWhatCanBeEnabled(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	wantButton := func(r api.ConnectionRequest, want bool, text string) {
		t.Helper()
		page := o.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/requests/" + r.ID})
		if regiontest.WantMainText(t, page, text); strings.Contains(page.Body, `name="do" value="enable"`) != want {
			t.Errorf("want the button: %t, but the page says %s", want, regiontest.MainText(page))
		}
	}
	march := o.request("", o.samlProvider("urn:first"), "submit", "approve", "activate")
	june := o.request(march.Connection, `"just_in_time":false`, "submit", "approve", "activate")
	wantButton(march, false, "Another request has replaced this one")
	wantButton(june, false, "Disable connection")

	o.advance(june, "disable")
	wantButton(june, true, "Enable connection again")

	o.advance(june, "enable")
	o.request(march.Connection, o.samlProvider("urn:second"), "submit", "approve", "activate")
	wantButton(march, false, "This request can no longer be enabled")
}
