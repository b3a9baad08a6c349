package dev

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestBrowser_showsWhoLosesAccessBeforeDeleting(t *testing.T) {
	t.Parallel()
	region := devEnv.Regions[0]
	var application struct{ ID string }
	callAsOperator(t, region, http.MethodPost, "/applications", map[string]any{
		"name": "Beta", "redirect_uris": []string{"http://127.0.0.1/beta"}, "organizations": []string{region.Organizations[0].ID},
	}, &application)
	browser, page := newBrowser(t), homeURL(region)+"/region/applications"
	openAsOperator(t, browser)
	runStep(t, browser, "open the application", chromedp.Navigate(page+"/"+application.ID))
	clickAndWait(t, browser, "delete it", "button.danger")
	awaitText(t, browser, page, "1 organization will lose access")
	takeScreenshots(t, browser, "confirm-application")
	clickAndWait(t, browser, "confirm", "dialog button.danger")
	awaitText(t, browser, page, "The application was deleted.")
}
