package importfile

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// describeImportOutcome parses a table with a single row and describes the result.
func describeImportOutcome(options Options, table string) string {
	p, err := tryRead(options, table)
	switch {
	case err != nil:
		return "stops"
	case slices.ContainsFunc(p.Findings, func(f Finding) bool { return f.Refused }):
		return "refused"
	case len(p.Organizations) == 0:
		return "skipped"
	case strings.Contains(marshalRequests(p), `"active":false`):
		return "inactive"
	case p.Organizations[0].People[0].isUnverified():
		return "unverified"
	}
	return "active"
}

// checkOutcomes checks the outcome of each test case. A case has the form "headers=cells" and specifies the columns to
// append to a table that already has an email column.
func checkOutcomes(t *testing.T, options Options, want map[string][]string) {
	t.Helper()
	for outcome, cases := range want {
		for _, c := range cases {
			headers, cells, _ := strings.Cut(c, "=")
			if got := describeImportOutcome(options, "email,"+headers+"\nann@acme.example,"+cells+"\n"); got != outcome {
				t.Errorf("%s: %s, want %s", c, got, outcome)
			}
		}
	}
}

func optionsWithColumns(t *testing.T, flags ...string) Options {
	t.Helper()
	options := acme
	for _, flag := range flags {
		name, header, _ := strings.Cut(flag, "=")
		if err := options.SetColumn(name, header); err != nil {
			t.Fatal(err)
		}
	}
	return options
}

func TestTable_readsExportedAccountStates(t *testing.T) {
	for _, table := range []string{
		"displayName,mail,id,accountEnabled,state,onPremisesSyncEnabled\nAnn,ann@acme.example,1,False,NO,False\n",
		"First Name [Required],Email Address [Required],Status [READ ONLY],2sv Enrolled [READ ONLY],New Status [UPLOAD ONLY]\nAnn,ann@acme.example,Suspended,False,\n",
		"Block credential,DirSyncEnabled,User principal name,Soft deletion time stamp,Password never expires\nTrue,False,ann@acme.example,,True\n",
	} {
		if got := describeImportOutcome(acme, table); got != "inactive" {
			t.Errorf("%s: %s", table, got)
		}
		enabled := strings.NewReplacer("1,False", "1,True", "Suspended", "Active", "\nTrue", "\nFalse").Replace(table)
		if got := describeImportOutcome(acme, enabled); got != "active" {
			t.Errorf("%s: %s", enabled, got)
		}
	}
}

func TestTable_rejectsUnmappedStateColumn(t *testing.T) {
	checkOutcomes(t, acme, map[string][]string{
		"stops": {
			"is_banned=1", "Account Status=on hold", "canLogin=false", "terminated_on=2024-01-05",
			"valid_until=2020-01-01", "state=suspended",
			"account_non_locked=false", "Zustand=gesperrt", "is_verified=no", "active,lifecycle=true,DEPROVISIONED",
		},
		"active": {
			"is_banned=0", "banned_at=", "Account Status=Active", "state=CA", "mfa_enabled=false", "mfa=disabled",
			"last_active_at=", "marital_status=single",
			"account_non_locked=true", "created_at=2024-01-05",
		},
		"inactive": {"disabled,disabled_reason=true,left", "active,status=true,suspended", "blocked,locked=0,1"},
	})
	_, err := tryRead(acme, "email,is_banned\na@a.example,0\nb@a.example,1\n")
	if text := fmt.Sprint(err); !strings.Contains(text, `line 3 has "1"`) || !strings.Contains(text, `--column "is_banned="`) {
		t.Error(err)
	}
	checkOutcomes(t, optionsWithColumns(t, "is_banned="), map[string][]string{"active": {"is_banned=1"}})
	checkOutcomes(t, optionsWithColumns(t, "active="), map[string][]string{"active": {"status=suspended"}})
	checkOutcomes(t, optionsWithColumns(t, "disabled=is_banned"), map[string][]string{
		"inactive": {"is_banned=1"}, "stops": {"is_banned,locked=0,1"},
	})
	checkOutcomes(t, optionsWithColumns(t, "disabled=is_banned", "disabled=locked"), map[string][]string{
		"inactive": {"is_banned,locked=0,1", "is_banned,locked=1,0"},
	})
}

func TestTable_stateColumnsAcceptBooleansAndTimestamps(t *testing.T) {
	checkOutcomes(t, acme, map[string][]string{
		"active": {
			"deleted_at=0000-00-00 00:00:00", "deleted_at=null", "deleted_at=0001-01-01T00:00:00Z",
			"deleted_at=0001-01-01 00:00:00 +0000 UTC",
			"deleted_at=1/1/0001 12:00:00 AM", "disabled=ONWAAR", "disabled=None", "disabled=-",
		},
		"skipped": {
			"deleted_at=2024-01-05 10:00:00+01", "deleted_at=1704448800", "deleted_at=1/5/2024 3:02:11 PM",
			`deleted_at="Jan 5, 2024"`, "deleted_at=45296",
		},
		"inactive": {"disabled=WAAR", "disabled_at=05.01.2024", "disabled_at=5-Jan-24", "suspended=suspended"},
		"refused":  {"status=-1", "disabled=-1", "disabled=perhaps", "deleted=2", "disabled=active", "active=null"},
	})
}

func TestTable_readsOktaStates(t *testing.T) {
	checkOutcomes(t, acme, map[string][]string{
		"active": {"status=ACTIVE", "status=PASSWORD_EXPIRED", "status=RECOVERY", "status=Password reset"},
		"inactive": {
			"status=DEPROVISIONED", "status=SUSPENDED", "status=LOCKED_OUT", "status=STAGED", "status=PROVISIONED",
			"status=Pending user action",
		},
	})
}

func TestTable_detectsUnverifiedEmails(t *testing.T) {
	checkOutcomes(t, acme, map[string][]string{
		"unverified": {
			"email_verified=false", "email_verified_at=", "verified_email_addresses=other@acme.example",
			"unverified_email_addresses=x@a.example|ANN@acme.example",
		},
		"active": {
			"email_verified=true", "confirmed_at=2024-01-05", "verified_email_addresses=ann@acme.example",
			"unverified_email_addresses=x@a.example",
		},
		"refused": {"email_verified=perhaps"},
	})
	checkOutcomes(t, Options{Organization: "acme", TrustEmails: true}, map[string][]string{"active": {"email_verified=false"}})
}

func TestTable_stripsApostropheFromEscapedColumns(t *testing.T) {
	const plain = "user_id,email,family_name\nauth0|1,ann@acme.example,Lee\nauth0|2,gerard@acme.example,'t Hooft\n"
	const escaped = "user_id,email,family_name\n\"'auth0|1\",\"'ann@acme.example\",\"'Lee\"\n\"'auth0|2\",\"'gerard@acme.example\",\"''t Hooft\"\n"
	want := marshalRequests(mustRead(t, acme, plain))
	if got := marshalRequests(mustRead(t, acme, escaped)); got != want || !strings.Contains(want, `"'t Hooft"`) {
		t.Errorf("got %s\nwant %s", got, want)
	}
	if single := marshalRequests(mustRead(t, acme,
		"email,family_name\ngerard@acme.example,'t Hooft\n")); !strings.Contains(single, `"'t Hooft"`) {
		t.Error(single)
	}
}

func TestParseList_acceptsArrays(t *testing.T) {
	for cell, want := range map[string][]string{
		`{NULL}`: nil, `{}`: nil, `[null]`: nil, `null`: nil, `{"NULL",A}`: {"NULL", "A"},
		`{Sales,EMEA|North}`:              {"Sales", "EMEA|North"},
		`{"The \"A\" team","a,b","c\\d"}`: {`The "A" team`, "a,b", `c\d`}, `{{A,B},{C,NULL}}`: {"A", "B", "C"},
		`["A;B","C \"D\""]`: {"A;B", `C "D"`}, `['A', 'B']`: {"A", "B"}, `A,B;C`: {"A,B", "C"},
	} {
		if got := parseList(cell); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", cell, got, want)
		}
	}
	checkOutcomes(t, acme, map[string][]string{
		"refused": {"groups=System.Object[]", "roles=System.String[]", "team=[object Object]"},
	})
}

// FuzzParseList checks that a name survives a round trip through a PostgreSQL array, and that no cell yields an empty name.
func FuzzParseList(f *testing.F) {
	for _, seed := range []string{`a"b`, `{a,\`, "NULL", `["a",null]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		if slices.Contains(parseList(cell), "") {
			t.Errorf("%q has an empty name", cell)
		}
		cell = strings.ToValidUTF8(cell, "")
		quoted := `{"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(cell) + `"}`
		if got := parsePostgresArray(quoted); !slices.Contains(got, cell) {
			t.Errorf("%s: %q", quoted, got)
		}
	})
}

func TestTable_readsClerkExport(t *testing.T) {
	p := mustRead(t, acme,
		"id,first_name,username,primary_email_address,verified_email_addresses,unverified_email_addresses,unverified_phone_numbers\n"+
			"user_1,Ann,ann,ann@acme.example,ann@acme.example,old@acme.example,+15550100\nuser_2,Bob,bob,bob@acme.example,,bob@acme.example,\n")
	people := p.Organizations[0].People
	if len(people) != 2 || people[0].name != "ann@acme.example" || people[0].isUnverified() || !people[1].isUnverified() {
		t.Error(marshalRequests(p))
	}
	if both := mustRead(t, acme,
		"email,primary_email_address\na@a.example,b@a.example\n"); both.Organizations[0].People[0].name != "a@a.example" {
		t.Error(marshalRequests(both))
	}
}

func TestRead_rejectsNonSCIMJSON(t *testing.T) {
	for _, content := range []string{
		`[{"id":"1","username":"ann@acme.example","enabled":false}]`, `[{"id":"1","username":"ann@acme.example"}]`,
		`[{"id":"1","displayName":"Ann","mail":"ann@acme.example","accountEnabled":false}]`,
		`{"totalResults":1,"users":[{"id":"1"}]}`,
	} {
		if _, err := tryRead(acme, content); err == nil || !strings.Contains(err.Error(), "not a Keycloak realm") {
			t.Errorf("%s: %v", content, err)
		}
	}
	p := mustRead(t, acme, `{"Resources":[{"id":"1","username":"a","enabled":false},{"id":"2","username":"b","enabled":true}]}`,
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"id":"3","UserName":"c","shoe":4}`, `{"totalResults":0}`)
	if findings, _ := json.Marshal(p.Findings); len(p.Organizations[0].People) != 2 ||
		!strings.Contains(string(findings), "enabled") {
		t.Errorf("%s\n%s", marshalRequests(p), findings)
	}
}

func TestTable_suggestsFieldThatMatchesColumnMeaning(t *testing.T) {
	for column, field := range map[string]string{
		"is_banned": "disabled", "account_non_locked": "active", "canLogin": "active", "is_verified": "email_verified",
	} {
		_, err := tryRead(acme, "email,"+column+"\na@a.example,0\nb@a.example,1\n")
		if want := fmt.Sprintf(`Map it with --column "%s=%s"`, field, column); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestTable_rejectsAmbiguousRoleInMemberships(t *testing.T) {
	const table = "user_id,team_id,role\n1,7,admin\n"
	if _, err := tryRead(acme, table); err == nil || !strings.Contains(err.Error(), "team_role") {
		t.Errorf("got %v, want an error that suggests team_role", err)
	}
	if _, err := tryRead(acme, "user_id,team_id,role\n1,7,'Member\n2,7,\n"); err != nil {
		t.Errorf("a column that grants nothing was rejected: %v", err)
	}
	for flag, want := range map[string]string{"role=role": `"roles":["administrator"]`, "team_role=role": `"role":"administrator"`} {
		if got := marshalRequests(mustRead(t, optionsWithColumns(t, flag), table)); !strings.Contains(got, want) {
			t.Errorf("--column %s: %s, want %s", flag, got, want)
		}
	}
}

func TestTable_acceptsEverySpellingOfMemberInMemberships(t *testing.T) {
	const table = "user_id,team_id,role\n1,7,user\n2,7,member\n3,7,MEMBER\n4,7,NULL\n5,7,{member}\n"
	if _, err := tryRead(acme, table); err != nil {
		t.Errorf("a column that grants nothing was rejected: %v", err)
	}
	if _, err := tryRead(acme, table+"6,7,member;owner\n7,7,member\n"); err == nil {
		t.Error("an ambiguous owner role was accepted")
	}
}

func TestTable_inactiveMembershipNeitherGrantsTeamNorDeactivatesUser(t *testing.T) {
	const users, memberships = "id,email\n1,a@a.example\n", "user_id,team,status\n1,Sales,inactive\n1,Legal,active\n"
	for _, files := range [][]string{{users, memberships}, {memberships, users}} {
		p := mustRead(t, acme, files...)
		checkFinding(t, p, "1", "inactive memberships")
		if got := marshalRequests(p); strings.Contains(got, `"active":false`) || strings.Contains(got, "Sales") ||
			len(p.Organizations[0].People[0].In) != 1 {
			t.Errorf("got %s, want an active user in one team", got)
		}
	}
}

func TestTable_inactiveMembershipKeepsSignInRestrictions(t *testing.T) {
	const users = "id,email\n1,a@a.example\n"
	for want, memberships := range map[string]string{
		`"email_unverified":true`: "user_id,team,team_role,role,status,email_verified\n1,Sales,,owner,inactive,no\n",
		`"provider_only":true`:    "user_id,team,status,email_verified,issuer,client_id,subject\n1,Sales,inactive,true,https://idp.example,app,ann\n",
	} {
		for _, files := range [][]string{{users, memberships}, {memberships, users}} {
			got := marshalRequests(mustRead(t, acme, files...))
			if !strings.Contains(got, want) || strings.Contains(got, `"active":false`) ||
				strings.Contains(got, "Sales") || strings.Contains(got, "owner") {
				t.Errorf("got %s, want an active user with %s, and no team or role", got, want)
			}
		}
	}
}

func TestTable_disabledFlagInMembershipsAppliesToUser(t *testing.T) {
	const users = "id,email\n1,a@a.example\n"
	for _, c := range []struct {
		memberships      string
		options          Options
		inactive, inTeam bool
	}{
		{"user_id,team,locked\n1,Sales,yes\n", acme, true, false},
		{"user_id,team,locked\n1,Sales,no\n", acme, false, true},
		{"user_id,team,status,locked\n1,Sales,inactive,yes\n", acme, true, false},
		{"user_id,team,frozen\n1,Sales,yes\n", optionsWithColumns(t, "disabled=frozen"), true, false},
		{"user_id,team,deactivated_at\n1,Sales,2026-01-02\n", optionsWithColumns(t, "deleted=deactivated_at"), false, false},
	} {
		for _, files := range [][]string{{users, c.memberships}, {c.memberships, users}} {
			got := marshalRequests(mustRead(t, c.options, files...))
			if strings.Contains(got, `"active":false`) != c.inactive || strings.Contains(got, "Sales") != c.inTeam {
				t.Errorf("%q: got %s, want inactive: %t, in the team: %t", files, got, c.inactive, c.inTeam)
			}
		}
	}
}
