package console_test

import (
	"bytes"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/internal/ui"
	"domicile/test/product/regiontest"
	"domicile/test/sample"
)

const idPattern = `[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}`

var (
	// labeledID matches the elements that may show an ID: a value whose label says so, a value to copy, and a JSON document.
	labeledID = regexp.MustCompile(`(?s)<dt>[^<]*(ID|Reference)</dt><dd.*?</dd>|<tr><td>[^<]*ID</td>.*?</tr>|\bID (<bdi>)?` + idPattern +
		`|<span class="copy">.*?</span>|<pre tabindex="0">.*?</pre>`)
	// bareID does not match a part of a URL.
	bareID             = regexp.MustCompile(`[^/0-9a-f]` + idPattern + `\b`)
	recommendedCommand = regexp.MustCompile(`\bdomicile [a-z]+`)
	// offlineCommand matches what an auditor runs on downloaded files, for which no button can exist.
	offlineCommand = regexp.MustCompile(`domicile access[ a-z-]* (verify|compare|diff)`)
	pageLink       = regexp.MustCompile(`<a [^>]*href="([^"#]+)`)
	variablePart   = regexp.MustCompile(idPattern + `|[0-9.]+|=[^&]*`)
)

// wantNamesAndButtons follows the links below root, and fails on each page that shows a bare ID or a command. It opens a few pages of
// each kind, and returns the kinds.
func wantNamesAndButtons(t *testing.T, env *regiontest.AdminEnv, caller regiontest.AdminRequest, root string) map[string]int {
	t.Helper()
	const pagesPerKind = 4
	seen, kinds := map[string]bool{root: true}, make(map[string]int)
	for queue := []string{root}; len(queue) > 0; queue = queue[1:] {
		caller.Method, caller.Path = "GET", queue[0]
		page := env.Do(caller)
		if !strings.HasPrefix(page.Header.Get("Content-Type"), "text/html") {
			continue
		}
		if found := findWithContext(recommendedCommand, offlineCommand.ReplaceAllString(regiontest.MainText(page), "")); found != "" {
			t.Errorf("%s recommends a command: %s", caller.Path, found)
		}
		if found := findWithContext(bareID, regiontest.MainText(regiontest.Reply{Body: labeledID.ReplaceAllString(page.Body, "")})); found != "" {
			t.Errorf("%s shows a bare ID: %s", caller.Path, found)
		}
		base, _ := url.Parse(caller.Path)
		for _, link := range pageLink.FindAllStringSubmatch(page.Body, -1) {
			to, err := base.Parse(html.UnescapeString(link[1]))
			if err != nil {
				t.Fatal(err)
			}
			path, kind := to.String(), pageKind(to.String())
			isConsolePage := strings.HasPrefix(path, root) && !strings.HasPrefix(path, ui.ManualRoot)
			if isConsolePage && !seen[path] && kinds[kind] < pagesPerKind {
				seen[path], queue = true, append(queue, path)
				kinds[kind]++
			}
		}
	}
	return kinds
}

// findWithContext returns the first match and the text before it. Matching that text with the pattern would be much slower.
func findWithContext(pattern *regexp.Regexp, text string) string {
	match := pattern.FindStringIndex(text)
	if match == nil {
		return ""
	}
	return text[max(0, match[0]-60):match[1]]
}

// newSampleEnv returns a region with the sample data of "domicile dev", and the session of an owner.
func newSampleEnv(t *testing.T) (*regiontest.AdminEnv, regiontest.AdminRequest) {
	ledger := admintest.NewLedger(t)
	env := regiontest.NewAdminEnvWithLedger(t, ledger)
	data, err := sample.Build(sample.Options{
		Identity: regiontest.Identity, Keyring: env.Parts.Keyring, Now: time.Now(), Company: sample.SoftwareCompany,
		Slug: "acme", Name: "Acme", Domain: "acme.example", Strangers: []string{"mallory@acme.example"},
		People: []sample.Person{{Name: "Ada Byron", Email: "ada@acme.example"}, {Name: "Edsger Wybe", Email: "edsger@acme.example", Leaves: true}},
		Issuer: admintest.NewIssuer(t).URL, ClientID: "client", Algorithm: "ES256", ClientSecret: seal.NewSecret("secret"),
		Subject: func(email string) string { return "sub-" + email },
	})
	if err != nil {
		t.Fatal(err)
	}
	var snapshot bytes.Buffer
	if err := data.View.WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := ledger.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
		t.Fatal(err)
	}
	f := &regiontest.OrgFixture{Env: env, ID: data.Organization, Path: regiontest.OrganizationsPath + "/" + string(data.Organization)}
	owner := f.CreateResource("/users", `{"email":"olga@owner.example","role":"owner"}`)
	session, _ := f.OpenLocalSession("olga@owner.example", directory.ResourceID(owner))
	return env, regiontest.AdminRequest{Session: session}
}

func TestPages_showNamesAndButtonsInSampleData(t *testing.T) {
	env, owner := newSampleEnv(t)
	kinds := wantNamesAndButtons(t, env, owner, "/console/acme")
	for _, path := range []string{"people/*", "teams/*", "groups/*", "sync-log/*", "restore/*", "audit", "events"} {
		if kinds["/console/acme/"+path] == 0 {
			t.Errorf("the test did not reach %s", path)
		}
	}
	owner.Method, owner.Path = "GET", "/console/acme"
	regiontest.WantMainText(t, env.Do(owner), "8 users lost access", "On-Call")
}

// The sample data has no keys, webhooks or machine clients, and nothing in it was deleted.
func TestPages_showNamesAndButtonsAfterDeletions(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/teams/" + f.Params["team"] + "/members/" + f.Params["user"], Body: `{}`,
	})
	putSCIMGroup(f, "Sales", provisionNamedUser(f, "kim", "Kim Kestrel"))
	for _, kind := range []string{"team:teams", "user:users", "token:scim-tokens", "client:scim-clients", "key:keys", "webhook:webhooks",
		"machine:machine-clients", "request:connection-requests", "connection:connections"} {
		param, list, _ := strings.Cut(kind, ":")
		if got := env.Do(regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/" + list + "/" + f.Params[param]}); got.Status >= 300 {
			t.Errorf("%s: %d %s", list, got.Status, got.Body)
		}
	}
	f.CreateResource("/machine-clients", `{"name":"y","api":"https://api.acme.example","scopes":["read"]}`)
	wantNamesAndButtons(t, env, regiontest.AdminRequest{Session: f.Owner}, "/console/acme")
	wantNamesAndButtons(t, env, regiontest.AdminRequest{LinkCookie: env.SignInAsOperator()}, "/region")
}

func TestSyncFailure_namesManuallyManagedUserAndOffersConversion(t *testing.T) {
	for name, c := range map[string]struct {
		method, path string
		status       int
		text         string
	}{
		"create": {"POST", "/Users", http.StatusConflict, "choose “Convert to SCIM” for them"},
		"update": {"PUT", "/Users/ID", http.StatusNotFound, "This user is managed manually"},
	} {
		t.Run(name, func(t *testing.T) {
			f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
			if c.method == "POST" { // SCIM would take over an active user.
				f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path + "/users/" + f.Params["user"], Body: `{"active":false}`})
			}
			_, token := createToken(f, "")
			response := sendAndRecord(f, c.status, regiontest.AdminRequest{
				Method: c.method, Path: "/scim/v2/" + string(f.ID) + strings.Replace(c.path, "ID", f.Params["user"], 1), Token: "Bearer " + token,
				ContentType: "application/scim+json", Body: namedSCIMUser("ann@acme.example", "Ann", false),
			})
			if detail := response["detail"].(string); c.status == http.StatusNotFound && !strings.HasSuffix(detail, "does not exist") {
				t.Errorf("the identity provider learns %q", detail)
			}
			regiontest.WantMainText(t, f.OpenPage(""), "ann@acme.example could not be synced", c.text, "!domicile", "!"+f.Params["user"])
			log := regiontest.FetchJSON[api.SyncLog](f.Env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sync-log?outcome=failed"})
			entry := "/sync-log/" + log.Rows[0].ID
			regiontest.WantMainText(t, openGermanPage(f, "/console/acme"+entry), "Auf SCIM umstellen", "!"+c.text)
			form := regiontest.FindHiddenFormFields(t, f.OpenPage(entry).Body, "ids")
			f.SubmitAsOwner("/people", regiontest.WithFormValues(form, "do", "hand-over", "sure", "true"))
			f.MustSendSCIM("PUT", "/Users/"+f.Params["user"], namedSCIMUser("ann@acme.example", "Ann", false))
			regiontest.WantTexts(t, f.OpenPage(entry).Body, `!value="hand-over"`)
		})
	}
}

func TestConflict_namesOtherUser(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	f.Env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/users/" + f.Params["user"]})
	other := provisionNamedUser(f, "ann@acme.example", "Ann Newcomer")
	page := f.SubmitAsOwner("/restore", url.Values{"do": {"restore"}, "user": {f.Params["user"]}})
	regiontest.WantMainText(t, page, "belongs to user Ann Newcomer", "!"+other)
}

func TestOverview_remindsOfLossFromFiveUsers(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	var members []string
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		members = append(members, f.ProvisionUser(name))
	}
	putSCIMGroup(f, "Sales", members...)
	putSCIMGroup(f, "Sales", members[0])
	regiontest.WantMainText(t, f.OpenPage(""), "!lost access")
	putSCIMGroup(f, "Sales")
	regiontest.WantMainText(t, f.OpenPage(""), "To do 5 users lost access", "Sales")
	regiontest.WantTexts(t, dismiss(f, "users lost access on"), "!users lost access on")
}

func TestExplain_namesWhoAssignedRole(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	user := f.Path + "/users/" + f.Params["user"]
	operator, owner := regiontest.AdminRequest{}, regiontest.AdminRequest{Session: f.Owner, Site: "same-origin"}
	key := regiontest.AdminRequest{Token: env.CreateAPIKeyAuthHeader(`"rights":["teams:write"]`)}
	for _, c := range []struct {
		actor, reader regiontest.AdminRequest
		kind, name    string
	}{
		{owner, owner, "user:", "Root user"},
		{key, operator, "key:", "Mirror"},
		{key, owner, "key:", ""},
	} {
		c.actor.Method, c.actor.Path, c.actor.Body = "PUT", user+"/roles/administrator", `{}`
		env.MustDo(http.StatusOK, c.actor)
		c.reader.Method, c.reader.Path = "GET", user+"/access"
		reasons := regiontest.FetchJSON[api.UserAccess](env, c.reader).Reasons
		reason := reasons[slices.IndexFunc(reasons, func(r api.Reason) bool { return r.Kind == "grant" })]
		if !strings.HasPrefix(reason.Actor, c.kind) || reason.ActorName != c.name {
			t.Errorf("the actor is %q with the name %q, want %q", reason.Actor, reason.ActorName, c.name)
		}
		env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: c.actor.Path})
	}
}
