package dev

import (
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestBrowser_searchesManualWhereverItIsRead(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "my manual")
	if output, err := exec.Command(devEnv.binary, "docs", "--out", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	if !strings.Contains(devEnv.out.String(), devEnv.Manual) {
		t.Errorf("the summary does not name the manual's address %s", devEnv.Manual)
	}
	for root, guide := range map[string]string{
		devEnv.Manual: "customers/", homeURL(devEnv.Regions[0]) + "/guides/": "", (&url.URL{Scheme: "file", Path: dir + "/"}).String(): "customers/",
	} {
		browser := newBrowser(t)
		runStep(t, browser, "open the manual", chromedp.Navigate(root+"index.html"), chromedp.SendKeys("[name=q]", "Renewing SAML certificates\n"))
		awaitText(t, browser, root+"search.html", "The best matches")
		clickAndWait(t, browser, "open the first result", "#results a")
		awaitText(t, browser, root+guide+"renew-credentials.html", "certificate")
	}
}

func TestBrowser_showsSearchQueryAsText(t *testing.T) {
	t.Parallel()
	browser, query := newBrowser(t), `<img src=x> [teams( $& ß`
	runStep(t, browser, "search", chromedp.Navigate(devEnv.Manual+"search.html?q="+url.QueryEscape(query)))
	awaitText(t, browser, devEnv.Manual, query)
	awaitScript(t, browser, `!document.querySelector("main img") && document.querySelectorAll("#results mark").length > 0`)
}

func TestBrowser_keepsManualStillWhileSearchIsTyped(t *testing.T) {
	t.Parallel()
	browser := newBrowser(t)
	runStep(t, browser, "open a long page", chromedp.Navigate(devEnv.Manual+"reference/scim.html"))
	awaitScript(t, browser, `document.querySelector("[name=q]").focus(), scrollTo(0, 2000), scrollY == 2000`)
	runStep(t, browser, "type", chromedp.KeyEvent("teams"))
	awaitScript(t, browser, `document.querySelector("[name=q]").value == "teams" && scrollY == 2000`)
}

func TestBrowser_readsGuidesOnPhoneWithoutScripts(t *testing.T) {
	t.Parallel()
	browser, root := newBrowser(t), homeURL(devEnv.Regions[0])+"/guides/"
	disableJavaScript(t, browser)
	runStep(t, browser, "open the menu", chromedp.EmulateViewport(360, 740), chromedp.Navigate(root), chromedp.Click(".open-menu"))
	clickAndWait(t, browser, "open a guide", `.menu:popover-open a[href="teams.html"]`)
	awaitText(t, browser, root+"teams.html", "teams and roles")
	awaitScript(t, browser, `document.documentElement.scrollWidth <= 360 && [...document.images].every(image => image.naturalWidth > 0)`)
	takeScreenshots(t, browser, "guide-on-phone")
}
