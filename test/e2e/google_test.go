package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"domicile/cmd/domicile/node/config"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

// googleFixture is a region whose organization acme signs in at the stand-in for Google. The group "staff" has the users u0 to u19,
// of whom u0 is an administrator, and those from u5 on are in the nested group "sales".
type googleFixture struct {
	*region.Region
	t        *testing.T
	node     *region.Node // receives all requests
	google   *googletest.Server
	customer *googletest.Customer
	inbox    *mailbox
	path     string // of the organization in the API
}

func newGoogleFixture(t *testing.T) *googleFixture {
	google, err := googletest.New(googletest.Config{})
	mustSucceed(t, err)
	t.Cleanup(google.Close)
	google.SetClient("acme", clientSecret)
	f := &googleFixture{t: t, google: google, customer: google.AddCustomer("C0acme"), inbox: newMailbox(t)}
	var ids []string
	for i := range 20 {
		ids = append(ids, fmt.Sprint("u", i))
		f.customer.PutUser(googletest.User{ID: ids[i], Email: ids[i] + "@acme.example", GivenName: ids[i], Admin: i == 0})
	}
	f.customer.PutGroup(googletest.Group{ID: "sales", Name: "Sales", Email: "sales@acme.example", Members: ids[5:]})
	f.customer.PutGroup(googletest.Group{ID: "staff", Name: "Staff", Email: "staff@acme.example", Members: append(ids[:5:5], "sales")})
	f.Region = startRegion(t, func(o *region.Options) {
		o.Configure = func(_ int, c *config.Config) {
			c.IdP.GoogleURL = google.URL()
			c.Mail = config.Mail{SMTP: f.inbox.address, TLS: "none", From: "no-reply@domicile.example"}
		}
	})
	f.node = f.Nodes[0]
	mustSucceed(t, f.AdminAPI(f.node).ApplyDevSettings(t.Context()))
	var org api.Organization
	f.call(http.MethodPost, "/organizations", map[string]any{"slug": "acme", "name": "Acme", "domains": []string{"acme.example"}}, &org)
	f.path = "/organizations/" + org.ID
	f.call(http.MethodPost, f.path+"/connections",
		map[string]any{"issuer": directory.GoogleIssuer, "client_id": "acme", "client_secret": clientSecret}, nil)
	return f
}

func (f *googleFixture) call(method, path string, body, out any) {
	f.t.Helper()
	mustSucceed(f.t, f.CallAdmin(f.t.Context(), f.node, method, path, body, out))
}

// consent opens the console as the operator, and lets the Google administrator consent.
func (f *googleFixture) consent() {
	browser := oidctest.NewBrowser(nil)
	post := func(address, form string) (location string) {
		req, err := http.NewRequestWithContext(f.t.Context(), http.MethodPost, address, strings.NewReader(form))
		mustSucceed(f.t, err)
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		req.Header.Set("Sec-Fetch-Site", "same-origin")
		resp, err := browser.Do(req)
		mustSucceed(f.t, err)
		defer resp.Body.Close()
		if body, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusSeeOther {
			f.t.Fatalf("POST %s: status %d: %s", address, resp.StatusCode, body)
		}
		return resp.Header.Get("Location")
	}
	var link struct{ URL string }
	f.call(http.MethodPost, "/console-links", nil, &link)
	post(link.URL, "")
	page := f.node.URL + "/console/acme/google-sync"
	start := post(page, "do=connect")
	if !strings.HasPrefix(start, f.google.URL()+"/") {
		f.t.Fatalf("the consent starts at %s", start)
	}
	resp, trail, err := browser.SignIn(f.t.Context(), start, "u0@acme.example", googletest.Password)
	mustSucceed(f.t, err)
	defer resp.Body.Close()
	if body, _ := io.ReadAll(resp.Body); trail[len(trail)-1] != page+"/groups" {
		f.t.Fatalf("the consent visited %v: %s", trail, body)
	}
}

// run runs a command of "domicile google", and checks that its output has the given lines. It ignores the width of columns.
func (f *googleFixture) run(command string, want ...string) {
	f.t.Helper()
	args := append(strings.Fields("google "+command), "--url", f.node.URL, "--token-file", f.OperatorTokenFile())
	out, err := exec.CommandContext(f.t.Context(), binary, args...).CombinedOutput()
	var lines []string
	for line := range strings.Lines(string(out)) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	for _, line := range want {
		if !slices.Contains(lines, line) {
			f.t.Fatalf("the output of %q lacks %q: %v\n%s", command, line, err, out)
		}
	}
	if err != nil {
		f.t.Fatalf("%q has failed: %v\n%s", command, err, out)
	}
}

// awaitRun waits until no requested run is left.
func (f *googleFixture) awaitRun() (sync api.GoogleSync) {
	f.t.Helper()
	wait.Until(f.t, "the run has finished", func() bool {
		return f.CallAdmin(f.t.Context(), f.node, http.MethodGet, f.path+"/google-sync", nil, &sync) == nil && !sync.Running
	})
	return sync
}

func (f *googleFixture) findUser(id string) api.User {
	f.t.Helper()
	var page api.Users
	f.call(http.MethodGet, f.path+"/users", nil, &page)
	i := slices.IndexFunc(page.Users, func(u api.User) bool { return u.UserName == id+"@acme.example" })
	if i < 0 {
		f.t.Fatalf("%s is not among %d users", id, len(page.Users))
	}
	return page.Users[i]
}

func (f *googleFixture) wantActive(id string, want bool) {
	f.t.Helper()
	if user := f.findUser(id); user.Active != want {
		f.t.Fatalf("%s has the status active=%t", id, user.Active)
	}
}

// A scheduled run can follow a requested one at any time, so this test checks the users, and not the changes of the last run.
func TestGoogle_syncsFromConsentToDisconnection(t *testing.T) {
	t.Parallel()
	f := newGoogleFixture(t)
	f.consent()
	f.run("groups acme", "NAME EMAIL MEMBERS SELECTED ID", "Sales sales@acme.example 15 no sales", "Staff staff@acme.example 5 no staff")
	f.run("select acme --everybody=false --group staff", "everybody no", "groups staff")
	plan := f.awaitRun().Plan
	f.run("get acme", "customer C0acme", "started no", "plan "+plan, "plan would make create user: 20, create group: 1, add member: 20")
	f.run("approve acme --plan "+plan, "started yes")
	f.awaitRun()
	f.call(http.MethodPut, f.path+"/users/"+f.findUser("u0").ID+"/roles/owner", struct{}{}, nil)

	f.readmitUser()
	f.killLeaderDuringRun()
	f.holdRemovals()
	f.checkResidency()

	f.run("disconnect acme", "Disconnected acme from Google Workspace.")
	mustFail(t, runCLI(t, f.Region, f.node, "google", "get", "acme"), "not connected to Google Workspace")
	f.wantActive("u1", true)
	if count := f.customer.CountConsents(); count != 0 {
		t.Errorf("%d consents are left at Google", count)
	}
}

func (f *googleFixture) readmitUser() {
	user := f.findUser("u1").ID
	f.call(http.MethodPost, f.path+"/users/convert", api.UserConversion{IDs: []string{user}, To: "invited"}, nil)
	f.call(http.MethodPatch, f.path+"/users/"+user, map[string]any{"active": false}, nil)
	f.run("run acme")
	f.awaitRun()
	f.run("get acme", "kept out u1@acme.example")
	f.wantActive("u1", false)
	f.run("readmit acme --email u1@acme.example")
	f.awaitRun()
	f.wantActive("u1", true)
}

// killLeaderDuringRun stops a run after its first write, the suspension, and before it has created the new user.
func (f *googleFixture) killLeaderDuringRun() {
	var hasListedUsers, isWaiting, isReleased atomic.Bool
	release := make(chan struct{})
	defer close(release)
	f.customer.SetFault(func(r *googletest.Request) googletest.Fault {
		switch {
		case r.Method == "users.list" && !hasListedUsers.Swap(true):
			f.customer.PutUser(googletest.User{ID: "u20", Email: "u20@acme.example"})
			f.customer.UpdateUser("u2", func(u *googletest.User) { u.Suspended = true })
			f.customer.PutGroup(googletest.Group{ID: "staff", Name: "Staff", Members: []string{"u0", "u1", "u2", "u3", "u4", "u20", "sales"}})
		case r.Method == "groups.list" && hasListedUsers.Load() && !isReleased.Load():
			isWaiting.Store(true)
			<-release
		}
		return googletest.Fault{}
	})
	f.run("run acme")
	wait.Until(f.t, "the run waits for Google", isWaiting.Load)
	f.wantActive("u2", false)
	leader, followers := findRoles(f.t, f.Region)
	isReleased.Store(true)
	mustSucceed(f.t, leader.Kill())
	f.node = followers[0]
	if sync := f.awaitRun(); sync.Failure != "none" {
		f.t.Fatalf("the next leader's run ended with %+v", sync)
	}
	f.wantActive("u20", true)
	f.wantActive("u2", false)
	mustSucceed(f.t, f.StartNodes(f.t.Context(), leader))
}

func (f *googleFixture) holdRemovals() {
	f.customer.DeleteGroup("sales")
	f.run("run acme")
	plan := f.awaitRun().Plan
	f.run("get acme", "problems removals_held", "plan would make deactivate user: 15, remove member: 15")
	f.wantActive("u19", true)
	f.inbox.awaitEmail(f.t, "u0@acme.example", regexp.MustCompile(`(?s)many\s+users\s+within\s+a\s+day.*(/console/acme/google-sync)`))
	wait.Until(f.t, "the alert's metric counts the organization", func() bool {
		return strings.Contains(fetchBody(f.t.Context(), f.t, f.Region, f.node.Ops+"/metrics"),
			`domicile_google_sync_problems{problem="removals_held"} 1`)
	})
	f.run("approve acme --plan " + plan)
	f.awaitRun()
	f.run("get acme", "problems -")
	f.wantActive("u19", false)
}

func (f *googleFixture) checkResidency() {
	var report api.Residency
	f.call(http.MethodGet, "/residency", nil, &report)
	address, isCalled := strings.TrimPrefix(f.google.URL(), "http://"), false
	for _, node := range report.Nodes {
		isCalled = isCalled || slices.ContainsFunc(node.Called, func(c api.Called) bool { return c.Kind == "google-directory" && c.Address == address })
		if !slices.ContainsFunc(node.Allowed, func(a api.Allowed) bool { return a.Kind == "google-directory" }) {
			f.t.Errorf("%s does not list Google as a destination: %+v", node.Node, node)
		}
	}
	if !isCalled {
		f.t.Errorf("no node has called %s: %+v", address, report.Nodes)
	}
}
