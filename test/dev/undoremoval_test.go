package dev

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"domicile/internal/api"
)

func TestLeftovers_removalOfAFullPageIsUndoneInOneAction(t *testing.T) {
	t.Parallel()
	const count = 198
	o := newSyncingOrganization(t)
	for i := range count {
		o.provision(fmt.Sprintf("user%d@%s", i, o.domain), fmt.Sprint("User ", i))
	}
	var connections api.Connections
	callAsOperator(t, o.region, http.MethodGet, o.path+"/connections", nil, &connections)
	id := connections.Connections[0].ID
	callAsOperator(t, o.region, http.MethodPut, o.path+"/provider-replacement", map[string]any{"connection": id, "provider": "entra"}, nil)
	callAsOperator(t, o.region, http.MethodPatch, o.path+"/connections/"+id,
		map[string]any{"client_id": "next-" + o.slug, "client_secret": devEnv.IdP.Spare.ClientSecret}, nil)
	callAsOperator(t, o.region, http.MethodPost, o.path+"/provider-replacement/handover", api.Handover{KeepCredentials: true}, nil)
	countActiveUsers := func() int {
		var counts api.Counts
		callAsOperator(t, o.region, http.MethodGet, o.path+"/counts", nil, &counts)
		return counts.ActiveUsers
	}
	before := countActiveUsers()

	runStep(t, o.owner, "open the leftovers", chromedp.EmulateViewport(1280, 900), chromedp.Navigate(o.console+"/replace/leftovers"))
	awaitText(t, o.owner, o.console, "Active users (198)")
	runStep(t, o.owner, "select all", chromedp.Click("[data-select-all]"))
	submitForm(t, o.owner, "remove")
	clickAndWait(t, o.owner, "confirm", "dialog button.danger")
	awaitText(t, o.owner, o.console, "198 leftovers were removed.")
	if got := countActiveUsers(); got != before-count {
		t.Fatalf("%d of %d users are left", got, before)
	}
	clickAndWait(t, o.owner, "undo", ".banner.done a")
	awaitText(t, o.owner, o.console, "Restore 198 users")
	takeScreenshots(t, o.owner, "undo-removal")
	submitForm(t, o.owner, "restore")
	awaitText(t, o.owner, o.console+"/people", "198 users were restored.")
	if got := countActiveUsers(); got != before {
		t.Errorf("%d of %d users are back", got, before)
	}
}
