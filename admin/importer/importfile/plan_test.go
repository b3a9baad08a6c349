package importfile

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"domicile/internal/api"
)

func mustRead(t *testing.T, options Options, contents ...string) *Plan {
	t.Helper()
	p, err := tryRead(options, contents...)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func tryRead(options Options, contents ...string) (*Plan, error) {
	var files []File
	for _, content := range contents {
		files = append(files, File{"f", []byte(content)})
	}
	return Read(files, options)
}

var acme = Options{Organization: "acme"}

// marshalRequests returns all requests of the plan as JSON.
func marshalRequests(p *Plan) string {
	var parts []api.ImportPart
	for _, o := range p.Organizations {
		for part := range o.SplitIntoParts() {
			parts = append(parts, part.ImportPart)
		}
	}
	text, _ := json.Marshal(parts)
	return string(text)
}

func encodeUTF16(text string) string {
	out := []byte{0xFF, 0xFE}
	for _, unit := range utf16.Encode([]rune(text)) {
		out = append(out, byte(unit), byte(unit>>8))
	}
	return string(out)
}

func TestTable_acceptsSpreadsheetVariants(t *testing.T) {
	const clean = "id,email,name,active,teams\n007,zoe@acme.example,Zoë Müller,true,A|B\n8,bob@acme.example,Bob,false,\n"
	want := marshalRequests(mustRead(t, acme, clean))
	if !strings.Contains(want, `"reference_id":"007"`) || !strings.Contains(want, `"displayName":"Zoë Müller"`) ||
		!strings.Contains(want, `"active":false`) {
		t.Fatal(want)
	}
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }
	for name, variant := range map[string]string{
		"byte order mark": "\ufeff" + with("\n", "\r\n"),
		"UTF-16 and tabs": encodeUTF16(with(",", "\t")),
		"semicolons":      with(",", ";", "true", "WAHR", "false", "FALSCH", "|", ","),
		"sep":             "sep=;\r\n" + with(",", ";"),
		"old Mac":         with("\n", "\r"),
		"title":           "Users of Acme,,,\n,,,\n" + clean + ",,,,\n\n",
		"headers":         with("id,email,name,active,teams", `"User-ID", E-Mail Address ,Full_Name,IS ACTIVE,Groups`),
		"text":            with("007", `"=""007"""`, "8,", "'8,"),
		"PostgreSQL":      with("true", "t", "false,", `f,\N`, "A|B", `"{A,""B""}"`),
		"joined":          with("A|B\n", "A\n007,ZOE@acme.example,Zoë Müller,true,B\n"),
		"two pages":       with("8,", "id,email,name,active,teams\n8,"),
	} {
		if got := marshalRequests(mustRead(t, acme, variant)); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, want)
		}
	}
	options := Options{Organization: "acme", Columns: map[string]string{"email": "Contact", "title": ""}}
	if got := marshalRequests(mustRead(t, options,
		with("email", "contact", "teams", "teams,title", "A|B", "A|B,Dr"))); got != want {
		t.Errorf("with mapped columns:\n%s", got)
	}
}

func TestTable_rejectsInvalidRows(t *testing.T) {
	for row, want := range map[string]string{
		"1.2E+11,b@a.example,1":           "reformatted by a spreadsheet",
		`"1,23457E+17",b@a.example,1`:     "reformatted by a spreadsheet",
		`"4,711",b@a.example,1`:           "reformatted by a spreadsheet",
		"4711.0,b@a.example,1":            "reformatted by a spreadsheet",
		"#N/A,b@a.example,1":              "id #N/A is a spreadsheet error",
		"#BEZUG!,b@a.example,1":           "a spreadsheet error",
		"2,#NAME?,1":                      "email #NAME? is a spreadsheet error",
		"1,b@a.example,1":                 "f:2 has the same ID but a different email address",
		"2,A@a.example,1":                 "f:2 has the same address but a different ID",
		"1,a@a.example,0":                 "only one of them marks the user as active",
		"2,nobody,1":                      "not an email address",
		"2,b@a.example;c@a.example,1":     "multiple values",
		"2,b@a.example,perhaps":           "true or false",
		"2,b@a.example":                   "true or false",
		"2,Lee, Bob,b@a.example,1":        "more cells",
		`2,b"b@a.example,1`:               "quotation mark",
		strings.Repeat("x", 129) + ",,1,": "at most 128",
	} {
		p := mustRead(t, acme, "id,email,active\n1,a@a.example,1\n"+row+"\n")
		if len(p.Findings) != 1 || !p.Findings[0].Refused || p.Findings[0].Location != "f:3" ||
			!strings.Contains(p.Findings[0].Reason, want) ||
			len(p.Organizations[0].People) != 1 {
			t.Errorf("%s: %+v, want %q", row, p.Findings, want)
		}
	}
}

func TestTable_createsNoTeamsFromSpreadsheetErrors(t *testing.T) {
	p := mustRead(t, acme, "email,team,teams,unread\na@a.example,#N/A,,\nb@a.example,,A;#REF!,\nc@a.example,#general,,#N/A\n")
	if o := p.Organizations[0]; len(o.People) != 1 || len(o.Teams) != 1 || o.Teams[0].Description != "#general" {
		t.Error(marshalRequests(p))
	}
}

func TestTable_reportsMissingMappedColumn(t *testing.T) {
	options := Options{Organization: "acme", Columns: map[string]string{"email": "Contact"}}
	if _, err := tryRead(options, "id,email,team\n1,a@a.example,A\n"); err == nil ||
		!strings.Contains(err.Error(), "--column email=Contact: column not found in any table") {
		t.Error(err)
	}
	mustRead(t, options, "id,contact\n1,a@a.example\n", "id,team\n1,A\n")
}

func TestSCIMLists_acceptsPlainArrays(t *testing.T) {
	const users = `[{"id":"1","userName":"a"},{"id":"2","userName":"b"}]`
	p := mustRead(t, acme, users, `[{"id":"1","displayName":"G"}]`)
	if where := p.Organizations[0].People[1].Location; where != "f:#2" || len(p.Findings) != 1 ||
		!strings.Contains(p.Findings[0].Reason, "imported without members") {
		t.Errorf("the second user is at %s: %+v", where, p.Findings)
	}
	if p = mustRead(t, acme, users, `[{"id":"1","displayName":"G","members":[]}]`); len(p.Findings) != 0 {
		t.Errorf("%+v", p.Findings)
	}
}

func TestRead_rejectsInvalidFiles(t *testing.T) {
	for content, want := range map[string]string{
		"":                                    "no header",
		"a@a.example,Ann\n":                   "no header",
		"id,name\n1,Sales\n":                  "no email, team or organization column",
		"id,user_id,email\n":                  "--column id=HEADER",
		"PK\x03\x04\x00":                      "save the sheet as CSV",
		"email,name\na@a.example,\"Ann\nb@a.": "line 2 has an unclosed quotation mark",
		`{"realm":"a",`:                       "f: ",
		`{"realm":"a","users":7}`:             "must not be a JSON number",
		`[{"realm":"a"},{"realm":"b"}]`:       "--realm",
		`{"users":[]}`:                        "not a Keycloak realm",
		`{"totalResults":2,"Resources":[{"id":"1","userName":"a"}]}`: "only 1 of the users, but totalResults is 2",
	} {
		if _, err := tryRead(acme, content); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", content, err, want)
		}
	}
}

const (
	sampleRealm = `{"realm":"a","groups":[{"id":"g","name":"A/B","path":"/A~/B"}],
		"identityProviders":[{"alias":"k","providerId":"keycloak-oidc","config":{"tokenUrl":"https://k.example/realms/k/protocol/openid-connect/token",
			"clientId":"c","clientSecret":"${vault.k}","defaultScope":"openid groups"}},{"alias":"hub","providerId":"github"}],
		"organizations":[{"id":"o","alias":"Büro_1","members":[{"username":"Ann","groups":["own"]}],"groups":[{"id":"own","name":"Board"}],
			"identityProviders":[{"alias":"k"}]}],
		"users":[{"id":"1","username":"ann","enabled":true,"groups":["/A~/B"],"attributes":{"locale":["de"]},"credentials":[{"secretData":"hush"}],
			"federatedIdentities":[{"identityProvider":"k","userId":"s"}]},{"id":"2","username":"bob"}]}`
	sampleSCIMList = `{"totalResults":2,"Resources":[{"id":1,"userName":"a","Password":"hush","groups":[{"value":"1"}]}]}
		{"totalResults":2,"startIndex":2,"Resources":[{"id":"a/b","userName":"b"}]} [{"id":"1","displayName":"G"}]`
)

func TestKeycloak_importsRealm(t *testing.T) {
	p := mustRead(t, Options{}, sampleRealm)
	o, sent := p.Organizations[0], marshalRequests(p)
	if c := o.Connections[0]; o.New.Slug != "buro-1" || c.Issuer != "https://k.example/realms/k" ||
		c.ClientSecret != "" || fmt.Sprint(c.Scopes) != "[groups]" {
		t.Errorf("%+v with %+v", o.New, c)
	}
	if len(o.People) != 1 || len(o.People[0].In) != 2 || !o.People[0].ProviderOnly ||
		!strings.Contains(sent, `"locale":"de"`) || strings.Contains(sent, "hush") {
		t.Error(sent)
	}
	if findings := fmt.Sprint(p.Findings); !strings.Contains(findings, "github") ||
		!strings.Contains(findings, "bob} true false this item has no organization") {
		t.Error(findings)
	}
}

func TestSCIMLists_importsConcatenatedPages(t *testing.T) {
	p := mustRead(t, Options{Organization: "acme", SCIMReferences: true}, sampleSCIMList)
	if sent := marshalRequests(p); !strings.Contains(sent,
		`{"reference_id":"1","scim_id":"1","resource":{"userName":"a"},"in":[{"team":0}]}`) {
		t.Error(sent)
	}
	if len(p.Findings) != 1 || p.Findings[0].Location != "f:#2" {
		t.Errorf("%+v", p.Findings)
	}
}

func TestSplitIntoParts_respectsSizeLimits(t *testing.T) {
	table := new(strings.Builder)
	table.WriteString("id,email,team\n")
	for i := range 3000 {
		fmt.Fprintf(table, "0,u0@a.example,T%d\n%d,u%[2]d@a.example,T%[1]d\n", i, i+1)
	}
	memberships := 0
	for part := range mustRead(t, acme, table.String()).Organizations[0].SplitIntoParts() {
		if body, _ := json.Marshal(part.ImportPart); len(body) > 1<<20 || len(part.People) > 500 || len(part.Teams) > 2000 {
			t.Fatalf("%d bytes, %d people, %d teams", len(body), len(part.People), len(part.Teams))
		}
		for _, person := range part.People {
			memberships += len(person.In)
		}
	}
	if memberships != 6000 {
		t.Errorf("%d memberships", memberships)
	}
}

// FuzzRead checks that every part of a parsed plan can be marshaled and refers only to teams in that part. The seeds
// cover all formats.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{
		sampleRealm, sampleSCIMList,
		"issuer,jit,max_age,scopes,client_secret_expires_at,groups_claim,groups_keep_if_absent\nhttps://a.example,1,2h,a b,2030-01-01,g,no\n",
		"email,email_verified,issuer,connection_groups_claim,teams,subject,subject_claim\na@a.example,1,i,g,\"CN=a,DC=b\",s,oid\nb@a.example,1,i,,A;a,,\n",
		"sep=;\nid;email;teams;organization\n1;a@a.example;\"{A,B}\";Ö\n", encodeUTF16("email\ta\n"),
		buildRealmJSON(`"config":{"issuer":"https://idp.example"}`, standardFlows),
		"email,email_verified,locked,frozen\n'a@a.example,0,2024-01-05,no\n",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, content string) {
		p, err := tryRead(Options{Organization: "acme", CreateOrganizations: true}, content)
		if err != nil {
			return
		}
		for _, o := range p.Organizations {
			for part := range o.SplitIntoParts() {
				if _, err := json.Marshal(part.ImportPart); err != nil {
					t.Fatal(err)
				}
				for _, person := range part.People {
					for _, membership := range person.In {
						if membership.Team >= len(part.Teams) {
							t.Fatalf("team %d of %d", membership.Team, len(part.Teams))
						}
					}
				}
			}
		}
	})
}

func TestRead_appliesRestrictionsFromEveryFile(t *testing.T) {
	const users, provisioned = "id,email\n1,a@a.example\n", "scim_id,email\n1,a@a.example\n"
	const inactive = `"active":false`
	list := func(name, active string) string {
		return `{"Resources":[{"id":"1","userName":"` + name + `","title":"Dr","active":` + active + `}]}`
	}
	for name, test := range map[string]struct{ first, second, want string }{
		"inactive in the list":         {provisioned, list("a@a.example", "false"), inactive},
		"inactive with another name":   {provisioned, list("ann", `"False"`), inactive},
		"inactive in one of two lists": {list("ann", "true"), list("ann", "false"), inactive},
		"inactive in the table":        {"email,active\na@a.example,no\n", list("a@a.example", "true"), inactive},
		"inactive by ID":               {users, "id,org,active\n1,acme,no\n", inactive},
		"unverified by ID":             {users, "id,org,email_verified\n1,acme,no\n", `"email_unverified":true`},
		"active, with all attributes":  {provisioned, list("a@a.example", "true"), `"active":true,"title":"Dr"`},
	} {
		for _, files := range [][]string{{test.first, test.second}, {test.second, test.first}} {
			p := mustRead(t, acme, files...)
			if got := marshalRequests(p); len(p.Organizations[0].People) != 1 || !strings.Contains(got, test.want) {
				t.Errorf("%s: %s, want %s", name, got, test.want)
			}
		}
	}
	checkFinding(t, mustRead(t, acme, "id,org,active\n1,acme,no\n"), "1", "does not deactivate")
}

func TestRead_linksAnAccountOnlyIfTheAddressIsKnownToBeVerifiedOrNot(t *testing.T) {
	const links = "id,issuer,client_id,subject\n1,https://idp.example,app,mal\n"
	const table = "email,issuer,client_id,subject\ncfo@acme.example,https://idp.example,app,mal\n"
	for name, c := range map[string]struct {
		files     []string
		isRefused bool
	}{
		"one table":                {[]string{table}, true},
		"two tables":               {[]string{"id,email\n1,cfo@acme.example\n", links}, true},
		"users of an earlier run":  {[]string{links}, true},
		"another user's column":    {[]string{"id,email,email_verified\n2,ann@acme.example,true\n", table}, true},
		"a verified address":       {[]string{"id,email,email_verified\n1,cfo@acme.example,true\n", links}, false},
		"an unverified address":    {[]string{links, "id,email,email_verified\n1,cfo@acme.example,false\n"}, false},
		"no subject in the column": {[]string{strings.TrimSuffix(table, "mal\n") + "\n"}, false},
	} {
		if _, err := tryRead(acme, c.files...); (err != nil) != c.isRefused || err != nil && !strings.Contains(err.Error(), "--trust-emails") {
			t.Errorf("%s: the error is %v", name, err)
		}
		mustRead(t, Options{Organization: "acme", TrustEmails: true}, c.files...)
	}
}
