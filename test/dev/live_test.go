package dev

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestBrowser_livePanelBlamesRegionOnlyIfItFails(t *testing.T) {
	t.Parallel()
	organization, console := createOrganization(t)
	browser := newBrowser(t)
	openAsOperator(t, browser)
	setSCIM := func(state string) {
		t.Helper()
		callAsOperator(t, devEnv.Regions[0], http.MethodPatch, organization, map[string]any{"scim": state}, nil)
	}
	awaitWarnings := func(ids string) {
		t.Helper()
		awaitScript(t, browser, fmt.Sprintf(`[...document.querySelectorAll(".warning:not([hidden])")].map((p) => p.id).join() == %q`, ids))
	}
	setSCIM("active")
	runStep(t, browser, "open the page", chromedp.Navigate(console+"/directory-sync"))
	awaitText(t, browser, console, "Waiting for the first request")

	runStep(t, browser, "fail all requests",
		chromedp.Evaluate[chromedp.Void](`window.realFetch = fetch; void (fetch = async () => new Response("", { status: 503 }))`))
	awaitWarnings("stale")

	setSCIM("off")
	runStep(t, browser, "let requests pass", chromedp.Evaluate[chromedp.Void](`void (fetch = realFetch)`))
	awaitWarnings("outdated")
	takeScreenshots(t, browser, "console-outdated")
	clickAndWait(t, browser, "reload", "#outdated a")
	awaitText(t, browser, console, "Request directory sync")
	awaitWarnings("")
}
