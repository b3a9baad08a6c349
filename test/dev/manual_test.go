package dev

import (
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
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

// everydayQueries has what administrators type, and the guide that answers it.
var everydayQueries = map[string]string{
	"Azure":                      "idp/entra.html",
	"Azure AD provisioning":      "idp/entra.html",
	"G Suite sync":               "google-sync.html",
	"ADFS":                       "idp/adfs.html",
	"Okta SCIM":                  "idp/okta.html",
	"MFA":                        "connection-settings.html#require-multi-factor-authentication",
	"2FA":                        "connection-settings.html#require-multi-factor-authentication",
	"offboarding":                "when-people-change.html#ann-leaves",
	"employee left":              "when-people-change.html#ann-leaves",
	"rehire":                     "when-people-change.html",
	"SSO is down":                "passkeys.html#sign-in-when-single-sign-on-fails",
	"we are locked out":          "passkeys.html",
	"user cannot log in":         "refusals.html",
	"employee can't sign in":     "refusals.html",
	"set up SSO":                 "connections.html",
	"enforce SSO":                "passkeys.html#require-single-sign-on",
	"certificate expired":        "renew-credentials.html",
	"rotate SCIM token":          "directory-sync.html",
	"verify domain TXT record":   "domains.html",
	"company changes its domain": "change-domain.html",
	"our email domain changes":   "change-domain.html",
	"our only owner has left":    "root-user.html#our-only-owner-has-left",
	"user in two organizations":  "people.html#one-person-belongs-to-two-organizations",
	"switch from Okta to Entra":  "replace-provider.html",
	"map groups to roles":        "teams.html",
	"invite a contractor":        "people.html",
	"log out a user":             "sessions.html",
	"session timeout":            "sessions.html",
	"delete personal data GDPR":  "personal-data.html",
	"undo deleted user":          "restore-access.html",
	"send audit log to Splunk":   "siem.html",
	"quarterly access review":    "access-review.html",
	"revoke AI assistant":        "agents.html",
}

func TestBrowser_findsGuidesByEverydayWords(t *testing.T) {
	t.Parallel()
	checkSearch(t, homeURL(devEnv.Regions[0])+"/guides/", everydayQueries)
}

func TestBrowser_findsPagesForDevelopersAndOperators(t *testing.T) {
	t.Parallel()
	checkSearch(t, devEnv.Manual, map[string]string{
		"How do I set up a staging environment?": "operate/staging.html",
		"staging":                                "operate/staging.html",
		"production checklist":                   "operate/production.html",
		"checklist for developers":               "apps/production.html",
	})
}

// checkSearch checks that each query has its page among the first three results of the site at root.
func checkSearch(t *testing.T, root string, pages map[string]string) {
	t.Helper()
	browser := newBrowser(t)
	for query, page := range pages {
		runStep(t, browser, "search", chromedp.Navigate(root+"search.html?q="+url.QueryEscape(query)))
		found, err := chromedp.Run(browser, chromedp.Evaluate[[]string](
			`[...document.querySelectorAll("#results a")].slice(0, 3).map(link => link.getAttribute("href"))`))
		if err != nil || !slices.ContainsFunc(found, func(link string) bool { return strings.HasPrefix(link, page) }) {
			t.Errorf("%q finds %v, want %s (%v)", query, found, page, err)
		}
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
