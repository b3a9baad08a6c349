package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"domicile/cmd/domicile/node/config"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/region"
	"domicile/test/wait"
)

// A tab is a page in a headless Chromium that can reach only loopback.
type tab struct {
	t   *testing.T
	ctx context.Context
}

// openTab returns a tab that trusts the given certificate.
func openTab(t *testing.T) tab {
	path, err := exec.LookPath("chromium-headless-shell")
	if err != nil {
		t.Fatalf("this test needs Debian's chromium-headless-shell (make test installs it): %v", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewExecAllocator(ctx, append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WindowSize(1360, 850),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("force-prefers-reduced-motion", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"))...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	return tab{t, ctx}
}

// text returns the page's text with single spaces, or "" while the page is loading.
func (b tab) text() string {
	text, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string](`document.readyState == "complete" ? document.body.innerText : ""`))
	return strings.Join(strings.Fields(text), " ")
}

// step runs the actions, and then waits for a text that the page did not have before. It never reloads the page.
func (b tab) step(want string, actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	if _, err := chromedp.Run(b.ctx, chromedp.Steps(actions...)); err != nil {
		b.t.Fatalf("on the way to %q: %v; the page says: %s", want, err, b.text())
	}
	for deadline := time.Now().Add(wait.Timeout); !strings.Contains(b.text(), want); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			b.t.Fatalf("no %q; the page says: %s", want, b.text())
		}
	}
}

// capture saves screenshots for a phone and a desktop in the directory that the variable SCREENSHOTS names, if it is set.
func (b tab) capture(name string) {
	dir := os.Getenv("SCREENSHOTS")
	if dir == "" {
		return
	}
	for _, width := range []int64{390, 1360} {
		if _, err := chromedp.Run(b.ctx, chromedp.EmulateViewport(width, 850)); err != nil {
			b.t.Fatal(err)
		}
		png, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
		mustSucceed(b.t, err)
		mustSucceed(b.t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("google-%s-%d.png", name, width)), png, 0o644))
	}
}

func clickButton(action string) chromedp.Action[chromedp.Void] {
	return chromedp.Click(`main button[value="` + action + `"]`)
}

func signInAtGoogle(email string) chromedp.Action[chromedp.Void] {
	return chromedp.Steps(clickButton("connect"), chromedp.WaitVisible("#password"), chromedp.SetValue("#email", email),
		chromedp.SendKeys("#password", googletest.Password), chromedp.Click("form button[type=submit]"))
}

// startGoogle returns a stand-in whose customer has an administrator, and 30 users who are in the group Sales.
func startGoogle(t *testing.T) (*googletest.Server, *googletest.Customer) {
	server, err := googletest.New(googletest.Config{})
	mustSucceed(t, err)
	t.Cleanup(server.Close)
	server.SetClient("acme", clientSecret)
	customer := server.AddCustomer("C0acme")
	customer.PutUser(googletest.User{ID: "admin", Email: "admin@acme.example", GivenName: "Ada", FamilyName: "Admin", Admin: true})
	customer.PutUser(googletest.User{ID: "ann", Email: "ann@acme.example", GivenName: "Ann", FamilyName: "Lee"})
	sales := googletest.Group{ID: "sales", Name: "Sales", Email: "sales@acme.example"}
	for i := range 30 {
		id := fmt.Sprintf("seller%02d", i)
		customer.PutUsers(googletest.User{ID: id, Email: id + "@acme.example", GivenName: "Sam", FamilyName: id})
		sales.Members = append(sales.Members, id)
	}
	customer.PutGroup(sales)
	customer.PutGroup(googletest.Group{ID: "legal", Name: "Legal", Email: "legal@acme.example", Members: []string{"ann"}})
	customer.PutGroup(googletest.Group{ID: "it", Name: "IT", Email: "it@acme.example", Members: []string{"admin"}})
	return server, customer
}

// The leader makes the runs, and their results appear without a reload.
func TestBrowser_connectsGoogleWorkspace(t *testing.T) {
	t.Parallel()
	google, customer := startGoogle(t)
	r := startRegion(t, func(o *region.Options) {
		o.Size, o.Configure = 1, func(_ int, c *config.Config) { c.IdP.GoogleURL = google.URL() }
	})
	post := func(path string, body map[string]any, out any) {
		t.Helper()
		mustSucceed(t, r.CallAdmin(t.Context(), r.Nodes[0], http.MethodPost, path, body, out))
	}
	var org api.Organization
	post("/organizations", map[string]any{"slug": "acme", "name": "Acme", "domains": []string{"acme.example"}, "scim": "active"}, &org)
	post("/organizations/"+org.ID+"/connections", map[string]any{
		"issuer": directory.GoogleIssuer, "client_id": "acme", "client_secret": clientSecret, "auth_method": "client_secret_post",
	}, nil)
	post("/organizations/"+org.ID+"/users", map[string]any{"email": "contractor@acme.example"}, nil)
	var link struct{ URL string }
	post("/console-links", map[string]any{}, &link)
	origin, _, _ := strings.Cut(link.URL, "/enter/")
	b, console := openTab(t), origin+"/console/acme"
	b.step("Organizations", chromedp.Navigate(link.URL), chromedp.Click("main form button"), chromedp.WaitReady(".menu"))

	b.step("Google sends no SCIM requests", chromedp.Navigate(console+"/directory-sync"))
	b.capture("offer")
	b.step("Enable the Admin SDK API", chromedp.Click(".state a.primary"))
	b.capture("unconnected")
	b.step("Skip for now", chromedp.Navigate(console+"/setup/google"))
	b.capture("setup")
	b.step("Google denied access", signInAtGoogle("ann@acme.example"))
	b.capture("denied")
	b.step("Skip for now", chromedp.Click("main a.primary"))
	b.step("legal@acme.example", signInAtGoogle("admin@acme.example"))

	b.step("Selected groups 1", chromedp.Click(`[name="everybody"][value="false"]`), chromedp.Click(`[name="ids"][value="it"]`),
		chromedp.SendKeys(`main [name="search"]`, "sal\r"))
	b.capture("groups")
	b.step("Create users 31", chromedp.Click("[data-select-all]"), clickButton("save"))
	b.capture("plan")
	b.step("Start the sync?", clickButton("approve"))
	b.step("Changes of the last run", chromedp.Click("dialog .danger"))
	b.capture("started")
	b.step("seller00@acme.example", chromedp.Navigate(console+"/people"))
	if text := b.text(); !strings.Contains(text, "32 users") { // The groups have 31 members, and one user was invited.
		t.Errorf("other users than the selected ones were provisioned: %s", text)
	}

	customer.DeleteGroup("sales")
	b.step("Next run", chromedp.Navigate(console+"/google-sync"))
	b.capture("connected")
	b.step("Users who lose access 30", clickButton("run"))
	b.capture("held")
	b.step("30 users will be deactivated", clickButton("approve"))
	b.capture("approval")
	b.step("Changes of the last run View sync log Deactivate users", chromedp.Click("dialog .danger"))

	customer.RevokeConsents()
	b.step("Google no longer lets us read your directory.", clickButton("run"))
	b.capture("ended")
	b.step("Google’s groups cannot be listed.", chromedp.Click("#select"))
	b.capture("unlisted")
	b.step("Google Workspace is your directory source", chromedp.Navigate(console+"/directory-sync"))
	b.capture("source")
	b.step("Next run", chromedp.Click(".state a.primary"))
	b.step("We read your directory every 30 minutes.", signInAtGoogle("admin@acme.example"))
}
