package console_test

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/accessreport"
	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// readAccessReport returns the rows of the organization's report, and its text.
func readAccessReport(f *regiontest.OrgFixture) ([]accessreport.Row, string) {
	f.Env.T.Helper()
	got := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/access-report.csv"})
	report, err := accessreport.Parse([]byte(got.Body), nil)
	if err != nil {
		f.Env.T.Fatalf("%v\n%s", err, got.Body)
	}
	return report.Rows, got.Body
}

// findReportRow returns the only row of an account that has the given reason.
func findReportRow(f *regiontest.OrgFixture, id, reason string) accessreport.Row {
	f.Env.T.Helper()
	rows, text := readAccessReport(f)
	if rows = slices.DeleteFunc(rows, func(row accessreport.Row) bool { return row.ID != id || row.Reason != reason }); len(rows) != 1 {
		f.Env.T.Fatalf("%s has %d rows with the reason %q:\n%s", id, len(rows), reason, text)
	}
	return rows[0]
}

// readCSVColumn returns the cells of a column as a spreadsheet receives them.
func readCSVColumn(t *testing.T, text, name string) (cells []string) {
	t.Helper()
	table, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(text, "\ufeff"))).ReadAll()
	if err != nil || len(table) == 0 || !slices.Contains(table[0], name) {
		t.Fatalf("there is no column %s: %v\n%s", name, err, text)
	}
	for _, row := range table[1:] {
		cells = append(cells, row[slices.Index(table[0], name)])
	}
	return cells
}

// advanceMinute stops the clock a minute later, and returns that time as reports have it.
func advanceMinute(f *regiontest.OrgFixture) string {
	f.Env.Ledger.Stop(f.Env.Ledger.Now().Add(time.Minute))
	return accessreport.FormatTime(f.Env.Ledger.Now())
}

func TestAccessReport_listsEveryKindOfAccountOfOneOrganization(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	env.CreateAPIKeyAuthHeader(`"rights":["people:read"]`)
	leaver := f.MustSendSCIM("POST", "/Users", namedSCIMUser("bob", "Bob Stone", false))["id"].(string)
	now, until := advanceMinute(f), accessreport.FormatTime(env.Ledger.Now().Add(time.Hour))
	ann := f.Params["user"]
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/users/" + ann + "/roles/administrator", Body: `{"expires_at":"` + until + `"}`, Session: f.Owner, Site: "same-origin",
	})
	f.OpenLocalSession("help@acme.example", "")

	rows, text := readAccessReport(f)
	var got, kinds []string
	for _, row := range rows {
		kinds = append(kinds, row.Kind)
		got = append(got, strings.Join([]string{row.Kind, row.Account(), row.Status, row.Role, row.EffectiveRole, row.Permissions}, "|"))
	}
	slices.Sort(got)
	slices.Sort(kinds)
	if want := []string{
		"api_key|x|active|||people:read", "break_glass|help@acme.example|active|||sign-in settings",
		"machine_client|x|active|||https://api.acme.example read",
		"root_user|root@acme.example|active|member|owner|", "root_user|root@acme.example|active|owner|owner|",
		"scim_client|x|active|||all users and groups",
	}; len(got) < 6 || !slices.Equal(got[:6], want) || !slices.Equal(kinds[6:], []string{"scim_token", "scim_token", "setup_link", "user", "user", "user"}) ||
		strings.Contains(text, string(other.ID)) {
		t.Errorf("the rows are %q", got)
	}
	if row := findReportRow(f, ann, "grant"); row.Since != now || row.Until != until || row.GrantedBy != "root@acme.example" {
		t.Errorf("the grant is %+v", row)
	}
	if row := findReportRow(f, leaver, ""); row.Status != "deactivated" || row.Role != "" {
		t.Errorf("the leaver is %+v", row)
	}
	for id, want := range map[string]string{
		leaver: "never", "help@acme.example": now, f.Params["key"]: "never", f.Params["machine"]: "unknown",
		f.Params["token"]: "never", f.Params["client"]: "unknown",
	} {
		if row := findReportRow(f, id, ""); row.LastSignIn != want {
			t.Errorf("%s last signed in at %s, want %s", row.Account(), row.LastSignIn, want)
		}
	}
}

func TestAccessReport_listsRootUserWhoNeverSignedIn(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	id := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"acme","name":"Acme","root":{"email":"root@acme.example"}}`,
	})["id"].(string)
	f := &regiontest.OrgFixture{Env: env, Path: regiontest.OrganizationsPath + "/" + id}
	if row := findReportRow(f, "root@acme.example", "root"); row.Role != "owner" || row.Since != "unknown" || row.LastSignIn != "never" {
		t.Errorf("the root user is %+v", row)
	}
}

func TestAccessReport_saysUnknownForUsersWhoAreOlderThanTheLog(t *testing.T) {
	env := regiontest.NewAdminEnvWithLedger(t, fsmtest.New(t, state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}, levels.V0_41))
	f := env.NewOrgFixture("acme")
	older := f.ProvisionUser("older")
	env.Ledger.Advance(2 * 366 * 24 * time.Hour)
	env.Ledger.MustApply("", &command.AckMessages{})
	now := advanceMinute(f)
	f.OpenLocalSession("root@acme.example", "")
	advanceMinute(f)
	newer := f.CreateResource("/users", `{"email":"newer@acme.example"}`)
	for _, next := range []command.Payload{&command.RaiseLevel{Level: levels.Max}, &command.AckMessages{}} {
		env.Ledger.MustApply("", next)
		for id, want := range map[string]string{older: "unknown", f.Params["user"]: "unknown", newer: "never", "root@acme.example": now} {
			if row := findReportRow(f, id, "default"); row.LastSignIn != want {
				t.Errorf("%s last signed in at %s, want %s", row.UserName, row.LastSignIn, want)
			}
		}
	}
}

func TestAccessReport_datesAccessFromItsMappingWhileThatIsKnown(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	bob := f.ProvisionUser("bob")
	group := f.MustSendSCIM("POST", "/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"IT","members":[{"value":"`+bob+`"}]}`)
	putMappings := func(i int) string {
		now := advanceMinute(f)
		o, _ := f.ReadView().Organization(f.ID)
		f.Propose(&command.PutAccess{ExpectVersion: o.Rules().Settings().Version, Settings: directory.AccessSettings{Mode: directory.AccessAuto, Auto: directory.AccessRules{
			DefaultRole: directory.RoleAdministrator, Filter: []string{fmt.Sprint("no-team-", i)},
			Roles: []directory.GroupRole{{Group: directory.ResourceID(group["id"].(string)), Role: directory.RoleAdministrator}},
		}}})
		return now
	}
	wantSince := func(want string) {
		t.Helper()
		for _, reason := range []string{"group", "default"} {
			if row := findReportRow(f, bob, reason); row.Since != want || row.Role != "administrator" {
				t.Errorf("the row is %+v, want it since %s", row, want)
			}
		}
	}
	mapped := putMappings(0)
	putMappings(1)
	wantSince(mapped)
	for i := range directory.MaxAccessVersions {
		putMappings(2 + i)
	}
	wantSince("unknown")
}

func TestAccessReport_isOnlyForOwnersAndKeysWithItsPermission(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	_, administrator := signInAdministrator(f)
	newKey := func(rights string) string {
		return "Bearer " + env.MustDo(http.StatusCreated, regiontest.AdminRequest{
			Method: "POST", Path: f.Path + "/keys", Body: `{"name":"x","rights":[` + rights + `]}`,
		})["key"].(string)
	}
	earlierKey := newKey(`"organizations:write","people:write","teams:write","logs:read","keys:write","machine-clients:write","events:write"`)
	for _, suffix := range []string{".csv", ".zip"} {
		for _, path := range []string{f.Path + "/access-report" + suffix, "/console/acme/access-report" + suffix} {
			for session, want := range map[string]int{f.Owner: 200, administrator: 403, f.Member: 403, f.BreakGlass: 403, other.Owner: 404} {
				got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path, Session: session})
				if got.Status != want || strings.HasSuffix(got.Header.Get("Content-Disposition"), suffix+`"`) != (want == 200) {
					t.Errorf("%s: %d, want %d: %v", path, got.Status, want, got.Header)
				}
			}
		}
		for token, want := range map[string]int{earlierKey: 403, newKey(`"access-report:read"`): 200, "-": 401} {
			if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/access-report" + suffix, Token: token}); got.Status != want {
				t.Errorf("%s with a key: %d, want %d", suffix, got.Status, want)
			}
		}
	}
}

func TestAccessReport_keepsNamesTextInSpreadsheets(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	escaped := []string{`=HYPERLINK("x")`, "@sum", "+1", "007", "3-4", "May 2030", "12:30 pm", "50%", "TRUE", "'t Hooft"}
	plain := []string{"May", "Team 7", `Stone, "Bob"`, "Zoë"}
	for i, name := range slices.Concat(escaped, plain) {
		id := f.MustSendSCIM("POST", "/Users", fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"u%d","displayName":%q}`, i, name))["id"]
		f.MustSendSCIM("POST", "/Groups", fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":%q,"members":[{"value":%q}]}`, name, id))
	}
	_, report := readAccessReport(f)
	for _, cells := range [][]string{
		readCSVColumn(t, report, "name"), readCSVColumn(t, report, "team"), readCSVColumn(t, report, "group"),
		readCSVColumn(t, f.OpenPage("/people.csv").Body, "display_name"),
	} {
		for _, name := range slices.Concat(escaped, plain) {
			if slices.Contains(cells, "'"+name) == slices.Contains(plain, name) || slices.Contains(cells, name) != slices.Contains(plain, name) {
				t.Errorf("%q is not as expected in %q", name, cells)
			}
		}
	}
}

func TestAccessReport_hasNoFormulaForSpreadsheetsThatSplitAtSemicolons(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	names := map[string]string{"Bob;=1+1;": "Bob;'=1+1;", `Cy; "@sum";+1`: `Cy;' "@sum";'+1`, "Stone; Bob": "Stone; Bob"}
	for name := range names {
		f.MustSendSCIM("POST", "/Users", fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":%q,"displayName":%q}`, name[:2], name))
	}
	_, report := readAccessReport(f)
	for _, cells := range [][]string{readCSVColumn(t, report, "name"), readCSVColumn(t, f.OpenPage("/people.csv").Body, "display_name")} {
		for _, want := range names {
			if !slices.Contains(cells, want) {
				t.Errorf("%q is not in %q", want, cells)
			}
		}
	}
	f.MustSendSCIM("POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"x;=1+1"}`)
	if cells := readCSVColumn(t, f.OpenPage("/sync-log.csv").Body, "name"); !slices.Contains(cells, "x;'=1+1") {
		t.Errorf("the sync log has the names %q", cells)
	}
}

func TestAccessReport_hasNothingOfErasedUsersOrWithheldAttributes(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	f.MustSendSCIM("POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"bob","displayName":"Bob",`+
		`"title":"Secret agent","name":{"familyName":"Secretary"}}`)
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: f.Path, Body: `{"withheld_attributes":["title","family_name"]}`})
	id, session := signInAdministrator(f)
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PUT", Path: f.Path + "/users/" + f.Params["user"] + "/roles/administrator", Body: `{}`, Session: session, Site: "same-origin",
	})
	if row := findReportRow(f, f.Params["user"], "grant"); row.GrantedBy != "admin@acme.example" {
		t.Errorf("the grant is %+v", row)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/users/" + id + "?erase=true"})
	key := env.CreateAPIKeyAuthHeader(`"rights":["access-report:read","people:read"],"attributes":["title","family_name"]`)
	for _, path := range []string{"/access-report.csv", "/users.csv"} {
		regiontest.WantTexts(t, env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + path, Token: key}).Body,
			"Bob", "ann@acme.example", "!admin@", "!"+id, "!Secret")
	}
}

func TestUserList_sortsByLastSignInAndExportsItsFilter(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	_, administrator := signInAdministrator(f)
	f.CreateResource("/users", `{"email":"temp-d@acme.example"}`)
	var last string
	for _, name := range []string{"b", "c", "a"} {
		address := "temp-" + name + "@acme.example"
		id := f.CreateResource("/users", `{"email":"`+address+`"}`)
		last = advanceMinute(f)
		f.OpenLocalSession(address, directory.ResourceID(id))
	}
	initials := func(names []string) (letters string) {
		for _, name := range names {
			letters += strings.TrimPrefix(name, "temp-")[:1]
		}
		return letters
	}
	for order, want := range map[string]string{"last_sign_in": "dbca", "-last_sign_in": "acbd", "-name": "dcba", "name": "abcd"} {
		query, names := "?search=temp&page_size=3&order="+order, []string{}
		for token, pages := "", 0; pages == 0 || token != ""; pages++ {
			page := regiontest.FetchJSON[api.Users](env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/users" + query + "&page_token=" + token})
			for _, user := range page.Users {
				names = append(names, user.UserName)
			}
			token = page.NextPageToken
		}
		exported := readCSVColumn(t, f.OpenPage("/people.csv"+query).Body, "user_name")
		if initials(names) != want || initials(exported) != want {
			t.Errorf("order %s lists %q and exports %q, want %s", order, names, exported, want)
		}
	}
	regiontest.WantTexts(t, f.OpenPage("/people?status=invited&page_size=5").Body, `href="people.csv?order=name&status=invited"`)
	for query, want := range map[string]string{"status=invited": "never", "search=temp-a": last} {
		if got := readCSVColumn(t, f.OpenPage("/people.csv?"+query).Body, "last_sign_in_at"); !slices.Equal(got, []string{want}) {
			t.Errorf("%s has the last sign-ins %q, want %s", query, got, want)
		}
	}

	// An administrator may not read the sign-in log, so neither the file nor the order may reveal it.
	if got := readCSVColumn(t, openPageAs(f, administrator, "/people.csv?search=temp-a&last_sign_in=true").Body, "last_sign_in_at"); got[0] != "" {
		t.Errorf("an administrator gets the last sign-ins %q", got)
	}
	for _, path := range []string{"/users?order=last_sign_in", "/users.csv?order=-last_sign_in", "/users.csv?last_sign_in=true"} {
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path + path, Session: administrator}, http.StatusForbidden, "")
	}
}

func TestAccessReport_namesRestoredAccess(t *testing.T) {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	bob := f.ProvisionUser("bob")
	group := f.MustSendSCIM("POST", "/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"IT","members":[{"value":"`+bob+`"}]}`)
	f.MustSendSCIM("PUT", "/Groups/"+group["id"].(string), `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"IT"}`)
	losses := f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/losses"})["losses"].([]any)
	endOfTerm := func() string { return accessreport.FormatTime(f.Env.Ledger.Now().Add(30 * 24 * time.Hour)) }
	earliest := endOfTerm()
	f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/losses/" + losses[0].(map[string]any)["id"].(string) + "/restore", Body: `{}`,
	})
	latest := endOfTerm()
	if row := findReportRow(f, bob, "restored"); row.Group != "IT" || row.GrantedBy != "operator" || row.Until < earliest || row.Until > latest {
		t.Errorf("the restored membership is %+v, and should end between %s and %s", row, earliest, latest)
	}
}
