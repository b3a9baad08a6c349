package interop

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// chromium is a headless browser with one tab, for programs that need JavaScript.
type chromium struct{ tab context.Context }

// startChromium starts a browser without cookies. It can reach only this machine.
func startChromium(t *testing.T, extra ...chromedp.ExecAllocatorOption) chromium {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath("chromium"), chromedp.NoSandbox, chromedp.DisableGPU,
		chromedp.Flag("disable-component-update", true), chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("host-resolver-rules",
			"MAP localhost 127.0.0.1, MAP *.localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE "+samlHost))
	allocator, stop := chromedp.NewExecAllocator(context.Background(), append(options, extra...)...)
	t.Cleanup(stop)
	tab, closeTab := chromedp.NewContext(allocator)
	t.Cleanup(closeTab)
	if _, err := chromedp.Run(tab, chromedp.Navigate("about:blank")); err != nil {
		t.Fatalf("start Chromium (make browser installs it): %v", err)
	}
	return chromium{tab}
}

// clearCookies ends all sessions, which is faster than starting another browser.
func (c chromium) clearCookies(t *testing.T) {
	t.Helper()
	c.run(t, chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, network.ClearBrowserCookies, cdp.Empty{})
		return err
	}))
}

// run runs the actions. If one fails, the test fails with the text of the current page.
func (c chromium) run(t *testing.T, actions ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	ctx, cancel := context.WithTimeout(c.tab, time.Minute)
	defer cancel()
	if _, err := chromedp.Run(ctx, chromedp.Steps(actions...)); err != nil {
		t.Fatalf("%v; the page is %s", err, c.text())
	}
}

// text returns the URL and the text of the current page, or "" during a navigation.
func (c chromium) text() string {
	text, _ := chromedp.Run(c.tab, chromedp.Evaluate[string]("location.href + '\\n' + document.body.innerText"))
	return text
}

// evaluate runs JavaScript in the current page, and returns its value, which must be a string.
func (c chromium) evaluate(t *testing.T, script string) string {
	t.Helper()
	value, err := chromedp.Run(c.tab, chromedp.Evaluate[string](script))
	requireNoError(t, err)
	return value
}

func (c chromium) open(t *testing.T, address string) {
	t.Helper()
	c.run(t, chromedp.Navigate(address))
}

func (c chromium) click(t *testing.T, selector string) {
	t.Helper()
	c.run(t, chromedp.Click(selector))
}

// leaveBy clicks an element that opens another page. It sets window.left, so that scripts can recognize the old page.
func (c chromium) leaveBy(t *testing.T, selector string) {
	t.Helper()
	c.run(t, chromedp.Evaluate[chromedp.Void]("void (window.left = true)"), chromedp.Click(selector))
}

// waitForScript waits until a JavaScript expression is true.
func (c chromium) waitForScript(t *testing.T, condition string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if holds, err := chromedp.Run(c.tab, chromedp.Evaluate[bool](condition)); err == nil && holds {
			return
		}
	}
	t.Fatalf("timed out waiting for %s at %s", condition, c.text())
}

func (c chromium) waitForText(t *testing.T, text string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !strings.Contains(c.text(), text); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no %q at %s", text, c.text())
		}
	}
}

// signIn waits for the region's sign-in page, and signs in through the demo identity provider.
func (c chromium) signIn(t *testing.T, email, password string) {
	t.Helper()
	const submit = `form[action="/login/start"] button.primary`
	c.waitForText(t, "/login?")
	c.run(t, chromedp.WaitVisible(submit), chromedp.SetValue("#email", email), chromedp.Click(submit))
	c.waitForText(t, "Demo identity provider")
	c.run(t, chromedp.SetValue("#email", email), chromedp.SendKeys("#password", password),
		chromedp.Click("form button[type=submit]"))
}
