package dev

import (
	"context"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	browserlog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"domicile/cmd/domicile/dev"
	"domicile/internal/ui"
)

// pageInfo is the result of running pageInfoScript on a page.
type pageInfo struct {
	Status int      `json:"status"`
	Width  int      `json:"wide"`  // scroll width in pixels
	Texts  []string `json:"texts"` // all text except code and the names of users and applications
	Loaded []string `json:"loaded"`
	Bytes  int      `json:"bytes"`
	Menu   []string `json:"menu"` // links in the menu; if the user has no menu, the links on the page
}

// pageInfoScript is JavaScript code that returns a pageInfo for the current page. When it adds up the downloaded bytes,
// it counts each URL only once, because a page with live updates fetches its own URL repeatedly. It ignores the
// favicon, which the browser loads at unpredictable times.
const pageInfoScript = `(() => {
	const texts = [...document.querySelectorAll("[aria-label], [placeholder]")].flatMap((e) => [e.ariaLabel, e.placeholder]);
	const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	while (walker.nextNode()) if (!walker.currentNode.parentElement.closest("bdi, code, pre, [dir], body [lang]")) texts.push(walker.currentNode.data);
	const [page] = performance.getEntriesByType("navigation");
	const resources = performance.getEntriesByType("resource").filter((entry) => !entry.name.includes("/favicon."));
	const loaded = new Map([page, ...resources].map((entry) => [entry.name, entry.encodedBodySize]));
	return {
		status: page.responseStatus, wide: document.documentElement.scrollWidth, texts: texts.filter((text) => text).map((text) => text.trim()),
		loaded: [...loaded.keys()], bytes: [...loaded.values()].reduce((sum, size) => sum + size), menu: [...document.querySelectorAll(".menu a, .places a")].map((a) => a.href),
	};
})()`

// setLanguage sets the browser's Accept-Language header.
func setLanguage(language string) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, emulation.SetUserAgentOverride, emulation.SetUserAgentOverrideParams{
			UserAgent: "Mozilla/5.0 (X11; Linux x86_64) Chromium", AcceptLanguage: language,
		})
		return err
	})
}

// recordConsoleErrors starts recording errors from the browser's JavaScript console. Each call to the returned function
// lists the errors since the previous call.
func recordConsoleErrors(t *testing.T, browser context.Context) func() []string {
	t.Helper()
	var mu sync.Mutex
	var messages []string
	err := chromedp.Listen(browser, func(event any) {
		mu.Lock()
		defer mu.Unlock()
		switch event := event.(type) {
		case *runtime.EventExceptionThrown:
			messages = append(messages, event.ExceptionDetails.Text)
		case *browserlog.EventEntryAdded:
			messages = append(messages, event.Entry.Text)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		recent := messages
		messages = nil
		return recent
	}
}

// signInByEmail signs a user in with an emailed code and opens the console.
func signInByEmail(t *testing.T, browser context.Context, r dev.RegionManifest, email string) {
	t.Helper()
	runStep(t, browser, "open the sign-in page", chromedp.Navigate(r.LoginURL+"/local?return_to=/console"),
		chromedp.SetValue(inputEmail, email))
	clickAndWait(t, browser, "request a code", `form[action$="/mail"] button`)
	runStep(t, browser, "type the code", chromedp.SetValue("#code", awaitEmail(t, email, emailCode)))
	clickAndWait(t, browser, "type the code", "main form button")
}

// For each role, a user opens every page in the menu. The browser emulates a phone in dark mode, with German as its
// language. Every page must load, fit the screen and be translated. Pages must also be small and make no requests to
// other hosts.
func TestBrowser_rendersEveryMenuPage(t *testing.T) {
	t.Parallel()
	us := devEnv.Regions[0]
	acme := "/organizations/" + us.Organizations[0].ID
	suffix := "@" + strings.ToLower(rand.Text()[:8]) + ".example" // unique, so that the test can be repeated
	var created []string
	defer func() {
		for _, path := range created {
			callAsOperator(t, us, http.MethodDelete, path, nil, nil)
		}
	}()
	invite := func(name, role string) (id string) {
		var user struct {
			ID string `json:"id"`
		}
		callAsOperator(t, us, http.MethodPost, acme+"/users", map[string]any{"email": name + suffix, "role": role}, &user)
		created = append(created, acme+"/users/"+user.ID)
		return user.ID
	}
	invite("owner", "owner")
	invite("administrator", "administrator")
	invite("member", "member")
	var team, guest, operator struct {
		ID  string `json:"id"`
		URL string `json:"url"`
	}
	callAsOperator(t, us, http.MethodPost, acme+"/teams", map[string]any{"name": "Walkers" + suffix}, &team)
	created = append(created, acme+"/teams/"+team.ID)
	callAsOperator(t, us, http.MethodPut, acme+"/teams/"+team.ID+"/members/"+invite("leader", "member"),
		map[string]any{"role": "administrator"}, nil)
	callAsOperator(t, us, http.MethodPost, acme+"/setup-links", map[string]any{
		"steps": []string{"sign-in", "domains", "directory-sync"},
	}, &guest)
	callAsOperator(t, us, http.MethodPost, "/console-links", nil, &operator)

	for _, viewer := range []struct {
		role, link string // if link is empty, the user signs in by email
		minPages   int
	}{
		{"owner", "", 15}, {"administrator", "", 5}, {"leader", "", 3}, {"member", "", 2}, {"guest", guest.URL, 3},
		{"operator", operator.URL, 7},
	} {
		browser := newBrowser(t)
		if viewer.link == "" {
			signInByEmail(t, browser, us, viewer.role+suffix)
		} else {
			runStep(t, browser, "open the link", chromedp.Navigate(viewer.link))
			if viewer.role == "operator" { // only the operator's link needs confirmation; a setup link does not
				clickAndWait(t, browser, "open the console", "main form button")
			}
		}
		checkMenuPages(t, browser, viewer.role, homeURL(us), viewer.minPages)
	}
}

// checkMenuPages opens and checks every page in the current menu, as well as the user's personal pages.
func checkMenuPages(t *testing.T, browser context.Context, role, home string, minPages int) {
	t.Helper()
	german := ui.New().LanguageFor("de", "")
	consoleErrors := recordConsoleErrors(t, browser)
	runStep(t, browser, "emulate a German phone in dark mode", setLanguage("de"), emulateColorScheme("dark"),
		chromedp.EmulateViewport(390, 844))
	start, err := chromedp.Run(browser, chromedp.Evaluate[pageInfo](pageInfoScript))
	if err != nil {
		t.Fatal(err)
	}
	pages := start.Menu
	if role != "guest" && role != "operator" {
		pages = append(pages, home+"/", home+"/account")
	}
	visited := make(map[string]bool)
	for ; len(pages) > 0; pages = pages[1:] {
		page := pages[0]
		if visited[page] || !strings.HasPrefix(page, home+"/") { // skip links to applications
			continue
		}
		visited[page] = true
		label := role + " at " + strings.TrimPrefix(page, home)
		runStep(t, browser, label, chromedp.Navigate(page))
		got, err := chromedp.Run(browser, chromedp.Evaluate[pageInfo](pageInfoScript))
		if err != nil {
			t.Fatalf("%s: %v", label, err)
		}
		pages = append(pages, got.Menu...) // each section lists its own pages
		if got.Status != http.StatusOK || got.Width > 390 || len(got.Loaded) > 3 || got.Bytes > 100_000 {
			t.Errorf("%s: status %d, %d pixels wide, %d bytes in %v", label, got.Status, got.Width, got.Bytes, got.Loaded)
		}
		if slices.ContainsFunc(got.Loaded, func(address string) bool { return !strings.HasPrefix(address, home+"/") }) {
			t.Errorf("%s loads resources from another host: %v", label, got.Loaded)
		}
		for _, text := range got.Texts {
			if german.Has(text) && german.Text(text) != text {
				t.Errorf("%s has the untranslated text %q", label, text)
			}
		}
		if messages := consoleErrors(); len(messages) > 0 {
			t.Errorf("%s: console errors: %v", label, messages)
		}
	}
	if len(visited) < minPages {
		t.Errorf("%s has only the pages %v", role, visited)
	}
}
