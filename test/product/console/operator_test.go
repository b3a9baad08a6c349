package console_test

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/export"
	"domicile/test/product/regiontest"
)

func getAsOperator(env *regiontest.AdminEnv, path string) string {
	env.T.Helper()
	return env.Do(regiontest.AdminRequest{Method: "GET", Path: path, LinkCookie: env.SignInAsOperator()}).Body
}

func TestRegionOverview_showsToleranceAndAdviceForAbsentNode(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	regiontest.WantTexts(t, getAsOperator(env, "/region"), "can still fail</span> <strong>1<", "!not responding.</p>",
		"!Remove permanently")
	env.Cluster.SetDown("us-3")
	page := getAsOperator(env, "/region")
	regiontest.WantTexts(t, page, "can still fail</span> <strong>0<", "us-3 is not responding.", "it rejoins automatically",
		"Check again")
	if visible, folded, _ := strings.Cut(page, "<summary>If the node is lost"); strings.Contains(visible, "Remove permanently") ||
		!strings.Contains(folded, "Remove permanently") {
		t.Error("removal is not the last resort")
	}
}

func TestRegionOverview_listsFailingOrganizationsAndReviews(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	signIn, sync, healthy := env.NewOrgFixture("acme"), env.NewOrgFixture("umbrella"), env.NewOrgFixture("initech")
	logRefusals(signIn, "client_secret_expired", 1)
	for _, name := range []string{"a", "b", "c"} {
		logSyncFailure(sync, "", name, "no")
	}
	logSyncFailure(healthy, "", "a", "no")
	for _, page := range []string{"/region", "/region/failing"} {
		regiontest.WantTexts(t, getAsOperator(env, page), "/acme/sign-ins?outcome=refused", "/umbrella/sync-log?outcome=failed",
			"!/acme/sync-log", "!/umbrella/sign-ins", "!initech")
	}
	regiontest.WantTexts(t, getAsOperator(env, "/region"), "3 requests are waiting", "Failing organizations</span> <strong>2<")
	first := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/failing-organizations?page_size=1"})
	second := env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "GET", Path: "/api/v1/failing-organizations?page_size=1&page_token=" + first["next_page_token"].(string),
	})
	if len(second["organizations"].([]any)) != 1 || regiontest.EqualJSON(first["organizations"], second["organizations"]) {
		t.Errorf("the pages are %v and %v", first, second)
	}
}

func TestBackupsPage_takesAndListsBackups(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	regiontest.WantTexts(t, getAsOperator(env, "/region/backups"), "Backups are not configured", "!Take a backup")
	dir := env.EnableBackups()
	operator := env.SignInAsOperator()
	regiontest.WantTexts(t, env.PostFormWithLinkCookie("/region/backups", operator, "do=create").Body, ".backup</code>")
	regiontest.WantTexts(t, getAsOperator(env, "/region"), "Recent backups", ".backup</code>", "!There is no backup yet")
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	regiontest.WantTexts(t, env.PostFormWithLinkCookie("/region/backups", operator, "do=create").Body, `role="alert"`,
		"is not available")
	regiontest.WantTexts(t, getAsOperator(env, "/region"), "can still fail", "!.backup</code>")
}

func TestRegionOverview_countsOrganizationsWhosePlanStopsSignIn(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.CreateOrganization("unconnected")
	tenants := make([]*regiontest.Tenant, 12)
	for i := range tenants {
		tenants[i] = env.AddTenant(fmt.Sprint("org", i), fmt.Sprint("org", i, ".example"))
	}
	regiontest.WantTexts(t, getAsOperator(env, "/region"), "!cannot use single sign-on")
	env.PostFormWithLinkCookie("/region/plans", env.SignInAsOperator(), "do=create&name=Free&sign_in=false&scim=false&sure=true")
	regiontest.WantTexts(t, getAsOperator(env, "/region"), "12 organizations cannot use single sign-on", "and 2 more", "!Nothing needs")

	env.PostFormWithLinkCookie("/region/plans", env.SignInAsOperator(), "do=create&name=Pro&sign_in=true&scim=true")
	tenants[1].PutConnection(false)
	for _, tn := range tenants[2:] {
		tn.UpdateOrg(func(o *command.OrganizationFields) { o.Plan = "Pro" })
	}
	regiontest.WantTexts(t, getAsOperator(env, "/region"), "1 organization cannot use single sign-on", "Org org0")
}

func TestPlansPage_definesAndAssignsPlansWithoutLockingAnyoneOut(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	acme, operator := env.CreateOrganization("acme"), env.SignInAsOperator()
	post := func(page, form string, texts ...string) {
		t.Helper()
		regiontest.WantTexts(t, env.PostFormWithLinkCookie("/region/"+page, operator, form).Body, texts...)
	}
	wantField := func(path, field string, want any) {
		t.Helper()
		if got := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path})[field]; !regiontest.EqualJSON(got,
			want) {
			t.Errorf("%s is %v, want %v", field, got, want)
		}
	}
	const settings = "/api/v1/settings"
	post("plans", "do=create&name=Free&sign_in=false&scim=false", "Turn off features?")
	wantField(settings, "plans", []any{})
	post("plans", "do=create&name=Pro&sign_in=true&scim=true", "!Turn off features?")
	wantField(settings, "default_plan", "Pro")
	post("plans", "do=create&name=Free&sign_in=true&scim=false", "!Turn off features?")
	if buttons := strings.Count(getAsOperator(env, "/region/plans"), `value="delete"`); buttons != 1 {
		t.Errorf("%d plans offer deletion, but the default cannot be deleted", buttons)
	}
	post("plans", "do=create&name=Free&sign_in=true&scim=true", "already has this name")
	post("plans", "do=save&name=Free&sign_in=false&scim=false", "Turn off features?")
	post("plans", "do=save&name=Free&sign_in=false&scim=false&sure=true")
	post("plans", "do=default&name=Free", "Turn off features?")
	post("settings", "do=save&default_plan=Free", "Turn off features?")
	post("settings", "do=save&default_plan=", "Turn off features?")
	post("settings", "do=save&default_plan=Pro&audit_days=", "!Turn off features?")
	wantField(settings, "default_plan", "Pro")
	wantField(settings, "plans", []map[string]any{
		{"name": "Pro", "sign_in": true, "scim": true}, {"name": "Free", "sign_in": false, "scim": false},
	})

	assign := "do=plan&id=" + path.Base(acme) + "&plan="
	post("organizations", assign+"Free", "Turn off features for ")
	post("organizations", assign+"Free&sure=true", "<bdi>Free</bdi>")
	wantField(acme, "plan", "Free")
	post("plans", "do=delete&name=Free&sure=true", "still assigned")
	post("plans", "do=delete&name=Pro&sure=true", "another plan the default first")
	post("organizations", assign, "!Turn off features")
	post("plans", "do=delete&name=Free&sure=true")
	post("plans", "do=delete&name=Pro&sure=true", "There are no plans")
	post("plans", "do=default&name=Pro", "no longer exists")
}

func TestExportPage_downloadsAllDataAsZip(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	env.NewOrgFixture("umbrella")
	var members []string
	for i := range 210 { // more than one page
		members = append(members, f.ProvisionUser(fmt.Sprint("user", i)))
	}
	putSCIMGroup(f, "Sales", members...)
	regiontest.WantTexts(t, getAsOwner(f, "/console/acme/export"), `href="/console/acme/export.zip"`)
	for _, who := range setUpConsoleUsers(f)[1:] {
		if got := env.Do(regiontest.AdminRequest{
			Method: "GET", Path: "/console/acme/export.zip", Session: who.session,
		}); got.Status != 403 {
			t.Errorf("the %s gets status %d", who.role, got.Status)
		}
	}
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: "/console/umbrella/export.zip", Session: f.Owner,
	}); got.Status != 404 {
		t.Errorf("another organization's export has status %d", got.Status)
	}
	for _, body := range []string{getAsOwner(f, "/console/acme/export.zip"), getAsOperator(env, "/console/acme/export.zip")} {
		files := unzip(t, body)
		var index export.Index
		if err := json.Unmarshal([]byte(files["index.json"]), &index); err != nil || len(index.Files) != len(files)-1 ||
			len(index.Omitted) > 0 {
			t.Errorf("%v: %s", err, files["index.json"])
		}
		for name, text := range files {
			if !json.Valid([]byte(text)) || strings.Contains(text, "hush") || strings.Contains(text, "umbrella") {
				t.Errorf("%s is invalid, or has a secret or another organization's data", name)
			}
		}
		for _, name := range []string{"users.json", "groups.json", "scim-users.json"} {
			if !strings.Contains(files[name], members[0]) || !strings.Contains(files[name], members[209]) {
				t.Errorf("%s is incomplete", name)
			}
		}
	}
}

func unzip(t *testing.T, body string) map[string]string {
	t.Helper()
	archive, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		t.Fatalf("%v: %.2000s", err, body)
	}
	files := make(map[string]string)
	for _, file := range archive.File {
		r, err := file.Open()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files[file.Name] = string(text)
	}
	return files
}

func TestRestorePage_explainsOldBackupRecalculatesAndLabelsUndo(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.EnableBackups()
	tooOld := regiontest.ParseBackupName(t, env.Do(regiontest.CreateBackupRequest))
	acme := env.CreateOrganization("acme")
	id := directory.OrganizationID(path.Base(acme))
	env.Ledger.MustApply(id, &command.CreateUser{
		ID: "ann", Source: directory.SourceInvited,
		UserFields: command.UserFields{
			Active: true, UserName: "ann@acme.example", UserNameKey: "ann@acme.example", Attributes: "{}",
		},
	})
	name := regiontest.ParseBackupName(t, env.Do(regiontest.CreateBackupRequest))
	env.Ledger.MustApply(id, &command.DeleteUser{ID: "ann"})
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: acme, Body: `{"name":"Emca"}`})

	const page = "/console/acme/recovery"
	regiontest.WantTexts(t, getAsOperator(env, page+"?backup="+tooOld), "the organization did not exist", `<select id="backup"`)
	regiontest.WantTexts(t, getAsOperator(env, page+"?backup=deleted.backup"), "no longer exists")
	regiontest.WantTexts(t, getAsOperator(env, page+"?backup="+name), "1 user gains access", "Update the preview",
		"!Taken before a restore")
	operator := env.SignInAsOperator()
	regiontest.WantTexts(t, env.PostFormWithLinkCookie(page, operator, "do=preview", "backup="+name, "exactly=false",
		"parts=settings",
		"offered=settings", "offered=people").Body,
		"0 users gain access", `value="people">`, `value="settings" checked`, "<bdi>Emca</bdi>", "!ann@acme.example")

	env.PostFormWithLinkCookie(page, operator, "do=recover", "backup="+name, "parts=settings")
	for _, list := range []string{page, "/region/backups"} {
		if labels := strings.Count(getAsOperator(env, list), "Taken before a restore"); labels != 1 {
			t.Errorf("%s labels %d backups", list, labels)
		}
	}
}

// The overview refreshes every few seconds, and each listing of a bucket is a paid request.
func TestRegionOverview_refreshesWithoutListingBackups(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.EnableBackups()
	name := regiontest.ParseBackupName(t, env.Do(regiontest.CreateBackupRequest))
	regiontest.WantTexts(t, getAsOperator(env, "/region"), name, `data-live-url="/region?refresh=true"`)
	regiontest.WantTexts(t, getAsOperator(env, "/region?refresh=true"), `id="nodes" data-live=`, "can still fail", "!"+name)
}

// The page stops waiting for a slow backup, so only the log can say why that backup failed.
func TestBackupsPage_logsFailedBackup(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.EnableBackups()
	env.Cluster.SetError(errors.New("the disk is full"))
	env.PostFormWithLinkCookie("/region/backups", env.SignInAsOperator(), "do=create")
	if entry := env.Logs.LastEntry("cannot create the requested backup"); !strings.Contains(fmt.Sprint(entry), "the disk is full") {
		t.Errorf("the log has %v", entry)
	}
}
