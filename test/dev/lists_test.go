package dev

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	testregion "domicile/test/region"
	"domicile/test/wait"
)

// inviteToFirstOrganization invites a user to the first region's first organization for the duration of a test.
func inviteToFirstOrganization(t *testing.T, email, role string) {
	t.Helper()
	region := devEnv.Regions[0]
	users := "/organizations/" + region.Organizations[0].ID + "/users"
	var user struct{ ID string }
	callAsOperator(t, region, http.MethodPost, users, map[string]any{"email": email, "role": role}, &user)
	t.Cleanup(func() {
		if err := testregion.RunBinary(context.WithoutCancel(t.Context()), devEnv.binary, "user", "delete", "--yes",
			region.Organizations[0].Slug, user.ID, "--yes", "--dev", devEnv.dir, "--region", region.ID); err != nil {
			t.Error(err)
		}
	})
}

func evaluateText(t *testing.T, browser context.Context, script string) string {
	t.Helper()
	text, err := chromedp.Run(browser, chromedp.Evaluate[string](script))
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	return text
}

// awaitScript waits until a script returns true.
func awaitScript(t *testing.T, browser context.Context, script string) {
	t.Helper()
	wait.Until(t, script, func() bool {
		ok, err := chromedp.Run(browser, chromedp.Evaluate[bool](script))
		return err == nil && ok
	})
}

func openAsOperator(t *testing.T, browser context.Context) {
	t.Helper()
	var link struct{ URL string }
	callAsOperator(t, devEnv.Regions[0], http.MethodPost, "/console-links", nil, &link)
	runStep(t, browser, "open the link", chromedp.Navigate(link.URL))
	clickAndWait(t, browser, "open the console", "main form button")
}

func TestBrowser_usesReadersTimeZone(t *testing.T) {
	t.Parallel()
	region := devEnv.Regions[0]
	home := homeURL(region)
	console := home + "/console/" + region.Organizations[0].Slug
	email := "reader@" + strings.ToLower(rand.Text()[:8]) + ".example"
	inviteToFirstOrganization(t, email, "owner")
	browser := newBrowser(t)
	var zone string
	moveTo := func(name string) {
		zone = name
		runStep(t, browser, "move to "+zone, chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
			_, err := cdp.Call(ctx, tab, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: zone})
			return err
		}))
	}
	moveTo("Europe/Berlin")
	wantLocalTimes := func(page, selector string) {
		t.Helper()
		runStep(t, browser, "open "+page, chromedp.Navigate(page))
		text := evaluateText(t, browser, `[...document.querySelectorAll("`+selector+`")].map((e) => e.textContent).join()`)
		if text == "" || strings.Contains(text, "UTC") {
			t.Errorf("%s shows the times %q", page, text)
		}
	}
	signInByEmail(t, browser, region, email)
	for _, page := range []string{home + "/", home + "/account", console + "/sign-ins"} {
		wantLocalTimes(page, "time")
	}

	// search submits the period, and checks the bounds in the URL and what the form then shows.
	search := func(wantSince, wantUntil, wantShown string) {
		t.Helper()
		runStep(t, browser, "search", chromedp.Evaluate[chromedp.Void](
			`history.replaceState(null, "", "?"); document.querySelector('main form[role="search"]').requestSubmit()`))
		awaitScript(t, browser, `location.search.includes("since")`)
		runStep(t, browser, "reload", chromedp.Reload())
		query, _ := url.ParseQuery(evaluateText(t, browser, `location.search.slice(1)`))
		for name, want := range map[string]string{"since": wantSince, "until": wantUntil} {
			if at, err := time.Parse(time.RFC3339, query.Get(name)); err != nil || at.Format(time.RFC3339) != want {
				t.Errorf("%s = %q, want %s", name, query.Get(name), want)
			}
		}
		awaitText(t, browser, console, "Time zone: "+zone)
		shown := evaluateText(t, browser, `[...document.querySelectorAll("[data-bound]")].map((e) => e.value).join(" ")`)
		if shown != wantShown {
			t.Errorf("the form shows %q, want %q", shown, wantShown)
		}
	}
	runStep(t, browser, "choose the day on which summer time starts",
		chromedp.SetValue(`[name="since"]`, "2026-03-29"), chromedp.SetValue(`[name="until"]`, "2026-03-29"))
	search("2026-03-28T23:00:00Z", "2026-03-29T22:00:00Z", "2026-03-29 2026-03-29")
	runStep(t, browser, "follow a link to a day in UTC",
		chromedp.Navigate(console+"/sync-log?since=2026-07-01T00:00:00Z&until=2026-07-02T00:00:30Z"))
	search("2026-07-01T00:00:00Z", "2026-07-02T00:00:30Z", "2026-07-01T02:00 2026-07-02T02:00")
	moveTo("America/Santiago")
	runStep(t, browser, "choose a day that has no midnight", chromedp.Navigate(console+"/sync-log"),
		chromedp.SetValue(`[name="since"]`, "2024-09-08"), chromedp.SetValue(`[name="until"]`, "2024-09-08"))
	search("2024-09-08T04:00:00Z", "2024-09-09T03:00:00Z", "2024-09-08T01:00 2024-09-08")

	callAsOperator(t, region, http.MethodPost, "/backups", nil, nil)
	runStep(t, browser, "open the start page", chromedp.Navigate(home+"/"))
	clickAndWait(t, browser, "sign out", `form[action="/logout"] button`)
	openAsOperator(t, browser)
	wantLocalTimes(console+"/recovery", "#backup option")
}

func TestBrowser_selectsAllUsersWithAndWithoutJavaScript(t *testing.T) {
	t.Parallel()
	region := devEnv.Regions[0]
	domain := strings.ToLower(rand.Text()[:8]) + ".example"
	for _, name := range []string{"a", "b", "c"} {
		inviteToFirstOrganization(t, name+"@"+domain, "member")
	}
	list := homeURL(region) + "/console/" + region.Organizations[0].Slug + "/people"
	for _, withJavaScript := range []bool{true, false} {
		browser, count := newBrowser(t), "3 users"
		if !withJavaScript {
			disableJavaScript(t, browser)
		}
		openAsOperator(t, browser)
		runStep(t, browser, "select all", chromedp.Navigate(list+"?search="+domain), chromedp.Click("[data-select-all]"))
		if withJavaScript {
			count = "2 users"
			runStep(t, browser, "deselect one", chromedp.Click(`[aria-label="b@`+domain+`"]`))
		}
		takeScreenshots(t, browser, "selected-"+count[:1])
		submitForm(t, browser, "deactivate")
		awaitText(t, browser, list, "Deactivate "+count+"?")
		takeScreenshots(t, browser, "confirm-"+count[:1])
		clickAndWait(t, browser, "confirm", ".confirmation button.danger")
		awaitText(t, browser, list, count+" are now deactivated.")
	}
}

// createOrganization creates an organization in the first region, and returns its path in the API and the URL of its console.
func createOrganization(t *testing.T) (path, console string) {
	t.Helper()
	region, slug := devEnv.Regions[0], "list-"+strings.ToLower(rand.Text()[:8])
	var created struct{ ID string }
	callAsOperator(t, region, http.MethodPost, "/organizations", map[string]any{"name": "Lists", "slug": slug}, &created)
	t.Cleanup(func() {
		if err := testregion.RunBinary(context.WithoutCancel(t.Context()), devEnv.binary, "org", "delete", slug, "--yes", "--dev",
			devEnv.dir, "--region", region.ID); err != nil {
			t.Error(err)
		}
	})
	return "/organizations/" + created.ID, homeURL(region) + "/console/" + slug
}

func inviteUser(t *testing.T, organization, name, email string) (id string) {
	t.Helper()
	var user struct{ ID string }
	callAsOperator(t, devEnv.Regions[0], http.MethodPost, organization+"/users", map[string]any{"email": email, "display_name": name}, &user)
	return user.ID
}

func TestBrowser_usersPageShowsFourteenRowsAndTruncatesAddresses(t *testing.T) {
	t.Parallel()
	organization, console := createOrganization(t)
	for i := range 15 {
		inviteUser(t, organization, fmt.Sprint("User ", i), fmt.Sprintf("%s%d@lists.example", strings.Repeat("long", 15), i))
	}
	browser := newBrowser(t)
	openAsOperator(t, browser)
	const addressesFit = `document.documentElement.scrollWidth <= innerWidth &&
		[...document.querySelectorAll(".named .quiet")].every((e) => e.clientHeight < 25 && e.scrollWidth > e.clientWidth)`
	runStep(t, browser, "open the list", chromedp.EmulateViewport(1440, 900), chromedp.Navigate(console+"/people"))
	awaitScript(t, browser, `document.querySelectorAll("tbody tr")[13].getBoundingClientRect().bottom <= innerHeight`)
	awaitScript(t, browser, addressesFit)
	runStep(t, browser, "use a large screen", chromedp.EmulateViewport(1920, 1080))
	awaitScript(t, browser, `document.querySelector("table").clientWidth > 1550`)
	runStep(t, browser, "use a phone", chromedp.EmulateViewport(390, 844))
	awaitScript(t, browser, `innerWidth == 390 && !document.querySelector('[name="status"]').checkVisibility() && `+addressesFit)
	runStep(t, browser, "unfold the filters", chromedp.Click(".open-filters"), chromedp.WaitVisible(`[name="status"]`))
}

func TestBrowser_filtersApplyAtOnceOrWithButton(t *testing.T) {
	t.Parallel()
	organization, console := createOrganization(t)
	inviteUser(t, organization, "Nina Berg", "nina@lists.example")
	inviteUser(t, organization, "Omar Stone", "omar@lists.example")
	const search, button = `main [name="search"]`, `main [role="search"] [type="submit"]`

	browser := newBrowser(t)
	openAsOperator(t, browser)
	runStep(t, browser, "type a name", chromedp.Navigate(console+"/people"), chromedp.SendKeys(search, "nina"))
	awaitText(t, browser, console+"/people?order=name&search=nina", "1 user")
	awaitScript(t, browser, `document.activeElement.value == "nina" && !document.body.innerText.includes("Omar") &&
		document.querySelector('`+button+`').hidden`)
	runStep(t, browser, "select the new rows", chromedp.Click("[data-select-all]"))
	awaitScript(t, browser, `document.querySelectorAll('[name="ids"]:checked').length == 1`)
	runStep(t, browser, "choose a status", chromedp.SendKeys(`[name="status"]`, "D"))
	awaitText(t, browser, console+"/people?order=name&search=nina&status=deactivated", "No users found.")

	browser = newBrowser(t)
	disableJavaScript(t, browser)
	openAsOperator(t, browser)
	runStep(t, browser, "type a name", chromedp.Navigate(console+"/people"), chromedp.SendKeys(search, "omar"))
	clickAndWait(t, browser, "search", button)
	awaitText(t, browser, console+"/people?order=name&search=omar", "1 user")
}
