//go:build slow

package redirect

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// TestOrigin_matchesChromium compares Origin with Chromium for every URL in the corpus. If Chromium cannot parse a URL,
// Origin is allowed to be more cautious and report a foreign origin.
func TestOrigin_matchesChromium(t *testing.T) {
	path, err := exec.LookPath("chromium-headless-shell")
	if err != nil {
		t.Fatalf("this test needs Debian's chromium-headless-shell (make test installs it): %v", err)
	}
	allocator, cancel := chromedp.NewExecAllocator(t.Context(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.DisableGPU)...)
	t.Cleanup(cancel)
	browser, cancel := chromedp.NewContext(allocator)
	t.Cleanup(cancel)
	ctx, cancel := context.WithTimeout(browser, 2*time.Minute)
	t.Cleanup(cancel)

	targets := TargetURLs(ownOrigin)
	for i := range targets {
		targets[i] = strings.ToValidUTF8(targets[i], "\ufffd") // browsers replace invalid UTF-8 in the same way
	}
	list, err := json.Marshal(targets)
	if err != nil {
		t.Fatal(err)
	}
	base := baseURL(t)
	script := fmt.Sprintf(`%s.map(x => { try { return new URL(x, %q).origin } catch { return "" } })`, list, base)
	origins, err := chromedp.Run(ctx, chromedp.Evaluate[[]string](script))
	if err != nil || len(origins) != len(targets) {
		t.Fatalf("got %d results for %d URLs, %v", len(origins), len(targets), err)
	}
	isForeign := func(origin string) bool { return origin != ownOrigin && origin != "" }
	foreign := 0
	for i, want := range origins {
		if isForeign(want) {
			foreign++
		}
		if got := Origin(base, targets[i]); isForeign(got) != isForeign(want) && (want != "" || !isForeign(got)) {
			t.Errorf("%.200q leads to %q; Chromium returns %q", targets[i], got, want)
		}
	}
	t.Logf("%d URLs, of which %d lead to another origin", len(targets), foreign)
	if len(targets) < 1000 || foreign < len(targets)/3 {
		t.Error("the corpus is too small, or too few of its URLs lead to another origin")
	}
}
