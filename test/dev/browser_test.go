package dev

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"domicile/cmd/domicile/dev"
	"domicile/test/region"
	"domicile/test/wait"
)

// chromium returns the headless Chromium that all tests share. The browser starts on first use and is stopped by
// closeBrowser. The headless shell has the same engine as the full browser, but needs far less CPU for each window.
var chromium = sync.OnceValues(func() (context.Context, error) {
	path, err := exec.LookPath("chromium-headless-shell")
	if err != nil {
		return nil, fmt.Errorf("the browser tests need Debian's chromium-headless-shell (make test installs it): %w", err)
	}
	allocator, cancelAllocator := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WindowSize(1000, 800),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE *.localhost, EXCLUDE localhost, EXCLUDE 127.0.0.1"),
		// Without a GPU, animations cost more than the pages do.
		chromedp.Flag("force-prefers-reduced-motion", true), chromedp.Flag("disable-software-rasterizer", true),
		// Navigations reuse a process. That changes nothing that a page can observe.
		chromedp.Flag("disable-site-isolation-trials", true),
		chromedp.Flag("disable-features", "SpareRendererForSitePerProcess,RenderDocument,PaintHolding"))...)
	browser, cancel := chromedp.NewContext(allocator)
	closeBrowser = func() {
		cancel()
		cancelAllocator()
	}
	_, err = chromedp.Run(browser, chromedp.Navigate("about:blank"))
	return browser, err
})

var closeBrowser = func() {}

// newBrowser opens a browser with no cookies or history, as a new context in the shared Chromium process.
func newBrowser(t *testing.T, options ...chromedp.CreateBrowserContextOption) context.Context {
	t.Helper()
	shared, err := chromium()
	if err != nil {
		t.Fatal(err)
	}
	browser, end := chromedp.NewContext(shared, chromedp.WithNewBrowserContext(options...))
	t.Cleanup(end)
	limited, cancelLimit := context.WithTimeout(browser, 10*time.Minute)
	t.Cleanup(cancelLimit)
	return limited
}

// runStep runs the actions in the browser. If one fails, the test fails with the URL and text of the current page.
func runStep(t *testing.T, browser context.Context, what string, actions ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	for _, action := range actions {
		if _, err := chromedp.Run(browser, action); err != nil {
			location, text := currentPage(browser)
			t.Fatalf("%s: %v; the page is %s:\n%s", what, err, location, text)
		}
	}
}

// shownContent is a script that returns the element which a click replaces or covers.
const shownContent = `(document.querySelector("dialog[open]") ?? document.querySelector("main") ?? document)`

// clickAndWait clicks an element and waits until the next page or a confirmation dialog is shown. Waiting for specific text would
// not be enough, because the text may appear on both pages.
func clickAndWait(t *testing.T, browser context.Context, what, selector string) {
	t.Helper()
	runStep(t, browser, what, chromedp.WaitVisible(selector),
		chromedp.Evaluate[chromedp.Void]("void (window.left = "+shownContent+")"), chromedp.Click(selector))
	for deadline := time.Now().Add(wait.Timeout); time.Now().Before(deadline); {
		if loaded, err := chromedp.Run(browser,
			chromedp.Evaluate[bool]("window.left !== "+shownContent+" && document.readyState != 'loading'")); err == nil && loaded {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	location, text := currentPage(browser)
	t.Fatalf("%s: the browser did not navigate away from %s:\n%s", what, location, text)
}

// currentPage returns the URL and the text of the current page.
func currentPage(browser context.Context) (location, text string) {
	page, _ := chromedp.Run(browser, chromedp.Evaluate[[2]string]("[location.href, document.body?.innerText ?? '']"))
	return page[0], page[1]
}

// awaitText waits until the current page has the given URL prefix and contains the given text.
func awaitText(t *testing.T, browser context.Context, prefix, text string) {
	t.Helper()
	deadline := time.Now().Add(wait.Timeout)
	for time.Now().Before(deadline) {
		if location, body := currentPage(browser); strings.HasPrefix(location, prefix) && strings.Contains(body, text) {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	location, body := currentPage(browser)
	t.Fatalf("no %q at %s; the page is %s:\n%s", text, prefix, location, body)
}

// displayModes are the modes in which screenshots are taken: desktop, phone and dark.
var displayModes = []struct {
	suffix string
	set    chromedp.Action[chromedp.Void]
}{
	{"", chromedp.Steps(chromedp.EmulateViewport(1000, 800), emulateColorScheme("light"))},
	{"-phone", chromedp.EmulateViewport(390, 844, chromedp.EmulateMobile, chromedp.EmulatePortrait)},
	{"-dark", chromedp.Steps(chromedp.EmulateViewport(1000, 800), emulateColorScheme("dark"))},
}

// emulateColorScheme sets the preferred color scheme. It also requests reduced motion, because screenshots do not wait
// for animations.
func emulateColorScheme(name string) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{
				{Name: "prefers-color-scheme", Value: name}, {Name: "prefers-reduced-motion", Value: "reduce"},
			},
		})
		return err
	})
}

// takeScreenshots captures the page in each display mode and saves the images in the directory named by the SCREENSHOTS
// environment variable. It does nothing if the variable is not set.
func takeScreenshots(t *testing.T, browser context.Context, name string) {
	t.Helper()
	dir := os.Getenv("SCREENSHOTS")
	if dir == "" {
		return
	}
	for _, mode := range displayModes {
		runStep(t, browser, "set the display mode"+mode.suffix, mode.set)
		png, err := chromedp.Run(browser, chromedp.FullScreenshot(100))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name+mode.suffix+".png"), png, 0o644); err != nil {
			t.Error(err)
		}
	}
	runStep(t, browser, "reset the display mode", displayModes[0].set)
}

// homeURL returns the base URL of a region's pages.
func homeURL(r dev.RegionManifest) string { return strings.TrimSuffix(r.LoginURL, "/login") }

const (
	inputEmail    = `#email`
	buttonStart   = `form[action="/login/start"] button.primary`
	buttonSignOut = `form[action="/logout"] button`
)

// startSignIn opens a sign-in page, submits the email address, and waits for the demo identity provider's page.
func startSignIn(t *testing.T, browser context.Context, page, email string) {
	t.Helper()
	runStep(t, browser, "open the sign-in page", chromedp.Navigate(page))
	submitEmail(t, browser, email)
	awaitText(t, browser, devEnv.IdP.Issuer, "Demo identity provider")
}

// submitEmail enters an email address on the current sign-in page and submits the form.
func submitEmail(t *testing.T, browser context.Context, email string) {
	t.Helper()
	runStep(t, browser, "enter the email address", chromedp.WaitVisible(inputEmail), chromedp.SetValue(inputEmail, email))
	clickAndWait(t, browser, "submit the email address", buttonStart)
}

// submitIdPCredentials submits the credentials on the demo identity provider's page.
func submitIdPCredentials(t *testing.T, browser context.Context, login dev.LoginManifest) {
	t.Helper()
	runStep(t, browser, "type the password", chromedp.SetValue(inputEmail, login.Email),
		chromedp.SendKeys("#password", login.Password))
	clickAndWait(t, browser, "sign in at the provider", `form button[type=submit]`)
}

// signInWithSSO signs a user in to a region through the demo identity provider.
func signInWithSSO(t *testing.T, browser context.Context, r dev.RegionManifest, login dev.LoginManifest) {
	t.Helper()
	startSignIn(t, browser, r.LoginURL, login.Email)
	submitIdPCredentials(t, browser, login)
}

// newSignedInBrowser opens a browser, signs a user in, and waits for a page that shows the user's name.
func newSignedInBrowser(t *testing.T, r dev.RegionManifest, email, name string) context.Context {
	t.Helper()
	browser := newBrowser(t)
	signInWithSSO(t, browser, r, demoUser(t, email))
	awaitText(t, browser, homeURL(r)+"/", name)
	return browser
}

// sendCallback simulates a response from the identity provider. It navigates to the callback URL with the given values,
// and adds the "state" and "iss" parameters. The identity provider's page must be open.
func sendCallback(t *testing.T, browser context.Context, values url.Values) {
	t.Helper()
	query := readAuthorizationParams(t, browser)
	values.Set("state", query.Get("state"))
	values.Set("iss", devEnv.IdP.Issuer)
	runStep(t, browser, "open the callback", chromedp.Navigate(query.Get("redirect_uri")+"?"+values.Encode()))
}

// readAuthorizationParams returns the parameters of the authorization request. It reads them from the current URL, so the
// browser must be on the identity provider's page.
func readAuthorizationParams(t *testing.T, browser context.Context) url.Values {
	t.Helper()
	location, _ := currentPage(browser)
	u, err := url.Parse(location)
	if err != nil || u.Query().Get("redirect_uri") == "" {
		t.Fatalf("%s is not an authorization request: %v", location, err)
	}
	return u.Query()
}

// demoUser returns an account at the demo identity provider. It reads the manifest again, because tests add accounts.
func demoUser(t *testing.T, email string) dev.LoginManifest {
	t.Helper()
	manifest, err := dev.ReadManifest(devEnv.dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range manifest.IdP.Users {
		if l.Email == email {
			return l
		}
	}
	t.Fatalf("%s is not a demo user", email)
	return dev.LoginManifest{}
}

// addDemoCustomer adds an account and a client to the demo identity provider.
func addDemoCustomer(t *testing.T, email, clientID string) {
	t.Helper()
	if err := errors.Join(dev.AddUser(t.Context(), devEnv.dir, email), dev.AddClient(t.Context(), devEnv.dir, clientID)); err != nil {
		t.Fatal(err)
	}
}

// setUserActive finds a user by userName and activates or deactivates the user with a SCIM PATCH, as an IdP would.
func setUserActive(t *testing.T, o dev.OrganizationManifest, userName string, active bool) {
	t.Helper()
	var found struct {
		Resources []struct {
			ID string `json:"id"`
		}
	}
	callSCIM(t, o, http.MethodGet, "/Users?filter=userName%20eq%20%22"+userName+"%22", nil, &found)
	if len(found.Resources) != 1 {
		t.Fatalf("found %d users named %s, want 1", len(found.Resources), userName)
	}
	callSCIM(t, o, http.MethodPatch, "/Users/"+found.Resources[0].ID, map[string]any{
		"schemas":    []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"},
		"Operations": []map[string]any{{"op": "replace", "path": "active", "value": active}},
	}, nil)
}

func callSCIM(t *testing.T, o dev.OrganizationManifest, method, path string, body, out any) {
	t.Helper()
	if err := (region.API{Client: client, Base: o.SCIM.Base, Token: o.SCIM.Token}).Do(t.Context(), method, path, body,
		out); err != nil {
		t.Fatal(err)
	}
}
