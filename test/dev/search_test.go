package dev

import (
	"context"
	"crypto/rand"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// pressSlash sends the key and its text in one event, as a keyboard does. chromedp.KeyEvent sends the text separately, so that a page
// cannot prevent it from being typed.
var pressSlash = chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
	_, err := cdp.Call(ctx, tab, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: "/", Text: "/"})
	return err
})

func TestBrowser_searchesWithKeyboard(t *testing.T) {
	t.Parallel()
	region := devEnv.Regions[0]
	domain := strings.ToLower(rand.Text()[:8]) + ".example"
	for _, name := range []string{"a", "b"} {
		inviteToFirstOrganization(t, name+"@"+domain, "administrator")
	}
	teams := homeURL(region) + "/console/" + region.Organizations[0].Slug + "/teams"
	browser := newBrowser(t)
	openAsOperator(t, browser)
	const isClosed = `!document.querySelector(".search-dialog[open]")`
	awaitSelected := func(name string) {
		t.Helper()
		awaitScript(t, browser, `document.getElementById(document.activeElement.getAttribute("aria-activedescendant")).textContent == "`+name+`"`)
	}

	runStep(t, browser, "type a slash into a field", chromedp.Navigate(teams), chromedp.Focus(`main [name="search"]`), chromedp.KeyEvent("/"))
	awaitScript(t, browser, isClosed+` && document.activeElement.value == "/"`)

	runStep(t, browser, "press the shortcut", chromedp.Navigate(teams), pressSlash)
	awaitSelected("Overview")
	runStep(t, browser, "type", chromedp.KeyEvent(domain))
	awaitSelected("a@" + domain)
	takeScreenshots(t, browser, "search")
	runStep(t, browser, "move up", chromedp.KeyEvent(kb.ArrowUp))
	awaitSelected("b@" + domain)
	runStep(t, browser, "close", chromedp.KeyEvent(kb.Escape))
	awaitScript(t, browser, isClosed)

	runStep(t, browser, "click the control", chromedp.Click("#search-control"))
	awaitSelected("a@" + domain)
	runStep(t, browser, "open the second result", chromedp.KeyEvent(kb.ArrowDown), chromedp.KeyEvent(kb.Enter))
	awaitScript(t, browser, `document.readyState == "complete" && document.querySelector("h1").textContent.includes("b@`+domain+`")`)

	runStep(t, browser, "press Enter before the results arrive", pressSlash, chromedp.KeyEvent("audit log"+kb.Enter))
	awaitScript(t, browser, `location.pathname.endsWith("/audit")`)
}

func TestBrowser_searchesWithoutJavaScript(t *testing.T) {
	t.Parallel()
	browser := newBrowser(t)
	disableJavaScript(t, browser)
	openAsOperator(t, browser)
	slug := devEnv.Regions[0].Organizations[0].Slug
	clickAndWait(t, browser, "open the search", "#search-control")
	runStep(t, browser, "type", chromedp.SendKeys(`main [name="search"]`, slug))
	clickAndWait(t, browser, "search", ".search-form button")
	clickAndWait(t, browser, "open the result", `#search-results a[href="/console/`+slug+`"]`)
}
