package cli

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"domicile/cmd/domicile/node/services"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
)

// realmFixture holds the organization acme and an identity provider with two accounts: one for Ann and one for an
// unrelated user.
type realmFixture struct {
	*shell
	provider *oidctest.Provider
}

func newRealmFixture(t *testing.T) realmFixture {
	s := newShell(t, func(p *services.Parts) { p.Dev = true }) // The identity provider does not use TLS.
	provider, err := oidctest.New(oidctest.Config{
		Users: []oidctest.User{
			{Subject: "sub-mallory", Email: "mallory@acme.example", EmailVerified: true, Password: "pw"},
			{Subject: "sub-ann", Email: "ann@acme.example", EmailVerified: true, Password: "pw"},
		},
		Clients: []oidctest.Client{{ID: "saas", Secret: "s3cret"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(provider.Close)
	s.run("org", "create", "acme", "--domain", "acme.example")
	return realmFixture{s, provider}
}

const (
	// stranger is a Keycloak user who has Ann's email address but has not verified it.
	stranger = `{"id":"` + bobID + `","username":"mallory","email":"ann@acme.example","emailVerified":false,"enabled":true,
		"federatedIdentities":[{"identityProvider":"idp","userId":"sub-mallory"}]}`
	usersOnly = `{"realm":"saas","identityProviders":[{"alias":"idp","providerId":"github"}],"users":[%s]}`
)

// writeRealmExport writes a Keycloak realm export that contains the identity provider and the given users. It returns the
// command-line arguments for importing that export.
func (r realmFixture) writeRealmExport(secret, users string) []string {
	return []string{writeFile(r.t, "realm.json",
		`{"realm":"saas","users":[`+users+`],"identityProviders":[{"alias":"idp","providerId":"oidc",
		"config":{"issuer":"`+r.provider.Issuer()+`","clientId":"saas","clientSecret":"`+secret+
			`","clientAuthMethod":"client_secret_basic"}}]}`), "--organization", "acme"}
}

func (r realmFixture) acmeOrganization() *state.Organization {
	o, _ := r.ledgerView().OrganizationBySlug("acme")
	return o
}

// canSignIn reports whether signing in with the given IdP account creates a session for the user ann@acme.example.
func (r realmFixture) canSignIn(login string) bool {
	r.t.Helper()
	ann, _ := r.acmeOrganization().UserByName("ann@acme.example") // the sign-in may give her the account's address
	sessions := func() int { return len(slices.Collect(r.acmeOrganization().SessionsOf(ann.Number))) }
	before := sessions()
	connection := slices.Collect(r.acmeOrganization().Connections())[0]
	r.provider.SetClient(oidctest.Client{
		ID: "saas", Secret: "s3cret", RedirectURIs: []string{"https://us.example.com/signin-oidc/" + string(connection.ID)},
	})
	start := "https://us.example.com/login/initiate/" + string(connection.ID) + "?iss=" + url.QueryEscape(connection.Issuer)
	page, trail, err := oidctest.NewBrowser(r.shell).SignIn(r.t.Context(), start, login, "pw")
	if err != nil {
		r.t.Fatal(err, trail)
	}
	defer page.Body.Close()
	return sessions() > before
}

func (s *shell) getUser(slug, name string) (user api.User) {
	s.t.Helper()
	s.runJSON(&user, "user", "get", slug, name)
	return user
}

func TestImport_doesNotMatchByUnverifiedEmail(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	r.run("user", "invite", "acme", "ann@acme.example", "--role", "owner")
	r.runImport(1, r.writeRealmExport("s3cret", stranger)...).assertFinding(t, "realm.json:#1", "--trust-emails")
	if r.canSignIn("mallory@acme.example") || r.getUser("acme", "ann@acme.example").ReferenceID != "" {
		t.Error("the stranger is the owner")
	}
	r.runImport(0, append(r.writeRealmExport("s3cret", stranger), "--trust-emails")...)
	if !r.canSignIn("mallory@acme.example") {
		t.Error("--trust-emails has no effect")
	}
	r.runImport(0, append(r.writeRealmExport("s3cret", stranger), "--dry-run")...).assertFinding(t, "realm.json:#1",
		"an account with an unverified email address is linked to ann@acme.example")
}

func TestImport_unlinksUnverifiedAccountOnSCIMTakeover(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	r.runImport(0, r.writeRealmExport("s3cret", stranger)...)
	if !r.canSignIn("mallory@acme.example") || !r.getUser("acme", "ann@acme.example").EmailUnverified {
		t.Fatal("the account cannot sign in, or its address counts as verified")
	}
	if events := r.run("events", "tail", "--once", "--after", "oldest", "-o",
		"json"); !strings.Contains(strings.ReplaceAll(events, " ", ""), `"email_verified":false`) {
		t.Errorf("the events are %s", events)
	}
	r.runImport(1, writeFile(t, "t.csv", "email,role\nann@acme.example,owner\n"), "--organization",
		"acme").assertFinding(t, "t.csv:2", "this unverified email address belongs to a previously imported user")

	var token api.CreatedScimToken
	r.runJSON(&token, "token", "create", "acme")
	identityProvider{r.shell, token.SCIMBase, string(token.Token)}.call(201, "POST", "/Users",
		`{"userName":"ann@acme.example","emails":[{"value":"ann@acme.example"}]}`)
	r.runImport(0, r.writeRealmExport("s3cret", stranger)...).assertFinding(t, "realm.json:#1", "skipped a linked account")
	if r.canSignIn("mallory@acme.example") || !r.canSignIn("ann@acme.example") ||
		r.getUser("acme", "ann@acme.example").EmailUnverified {
		t.Error("the stranger can still sign in, or Ann cannot")
	}
}

func TestImport_signInIgnoresUnverifiedEmail(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	args := r.writeRealmExport("s3cret",
		`{"id":"1","username":"a","email":"ann@acme.example","emailVerified":false,"enabled":true,"credentials":[{}]}`)
	if r.runImport(0, args...); r.canSignIn("ann@acme.example") {
		t.Error("the address matched")
	}
	if r.runImport(0, append(args, "--trust-emails")...); !r.canSignIn("ann@acme.example") {
		t.Error("a second run with --trust-emails has not verified the address")
	}
}

func TestImport_isIdempotentForUnverifiedUser(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	args := []string{writeFile(t, "t.csv", "email,email_verified\nann@acme.example,false\n"), "--organization", "acme"}
	s.runImport(0, args...)
	s.runImport(0, args...).assertCounts(t, "people", map[string]int{"unchanged": 1})
}

func TestImport_createsNoConnectionBesideSAML(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	certificate := writeFile(t, "idp.pem", saml.EncodeCertificate(string(samltest.DefaultKey().Certificate)))
	r.run("connection", "set", "acme", "--saml-entity-id", "urn:example:idp", "--saml-sso-url", "https://idp.example/sso",
		"--saml-certificate-file", certificate)
	r.runImport(1, r.writeRealmExport("s3cret", stranger)...).assertFinding(t, "realm.json", "the organization uses SAML")
	if got := len(slices.Collect(r.acmeOrganization().Connections())); got != 1 {
		t.Errorf("the organization has %d connections", got)
	}
}

func TestImport_doesNotMatchByUserName(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	r.provisionUser("acme", "ann", "ann@acme.example")
	r.runImport(1,
		r.writeRealmExport("s3cret",
			`{"id":"1","username":"ann","enabled":true,"federatedIdentities":[{"identityProvider":"idp","userId":"sub-mallory"}]}`)...).
		assertFinding(t, "realm.json:#1", "may be a different person")
}

func TestImport_matchesAliasOnlyBySlug(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "mallory", "--name", "Globex")
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "organization,team\nGlobex,Sales\n"), "--trust-names").assertFinding(t, "t.csv:2",
		"organization mallory by its name")
	report := s.runImport(0,
		writeFile(t, "realm.json",
			`{"realm":"saas","users":[{"id":"1","username":"hank","email":"hank@globex.example","enabled":true}],
		"organizations":[{"id":"o1","alias":"globex","members":[{"username":"hank"}],"domains":[{"name":"globex.example"},{"name":"gmail.com"}]},{"id":"o2","alias":"acme"}]}`))
	report.assertFinding(t, "realm.json", "organization acme by its slug")
	report.assertFinding(t, "realm.json", "skipped the domain gmail.com")
	if globex, _ := s.importedUser("globex", "1"); !slices.Equal(globex.Record().Domains, []string{"globex.example"}) {
		t.Errorf("the domains are %q", globex.Record().Domains)
	}
}

func TestImport_rejectsMismatchedOrganizationIdentifiers(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.run("org", "create", "beta", "--reference-id", "2")
	const good, bad = "beta,2,bob@beta.example,\n", "acme,2,ann@acme.example,owner\n"
	for _, rows := range []string{bad, good + bad, bad + good} {
		s.runImport(1, writeFile(t, "t.csv", "organization,organization_id,email,role\n"+rows))
		s.assertError(1, "ann@acme.example", "user", "get", "beta", "ann@acme.example")
	}
	s.getUser("beta", "bob@beta.example")
	sameName := writeFile(t, "t.csv", "organization,organization_id\nGlobex,3\nGlobex,4\n")
	s.runImport(0, sameName, "--create-organizations")
	s.runImport(0, sameName, "--create-organizations").assertCounts(t, "organizations", map[string]int{"unchanged": 2})
}

func TestImport_preservesFieldsWhenAssigningSCIMID(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "id,email,name,active,department\n1,ann@acme.example,Ann,false,Sales\n"),
		"--organization", "acme")
	s.runImport(0,
		writeFile(t, "t.csv",
			"id,scim_id,external_id,email,name,active,title\n1,s1,e1,new@acme.example,New,true,Boss\n"),
		"--organization", "acme")
	o, ann := s.importedUser("acme", "1")
	document := ann.Attributes.Text()
	if ann.UserName != "ann@acme.example" || ann.Email() != ann.UserName || ann.DisplayName != "Ann" || ann.Active ||
		strings.Contains(document, "Boss") || !strings.Contains(document, "Sales") {
		t.Errorf("Ann has changed: %s", document)
	}
	if ann.Source != directory.SourceSCIM || o.SCIMID(ann.ID) != "s1" || ann.ExternalID != "e1" {
		t.Errorf("Ann was not converted to a SCIM user: %s", document)
	}
}

func TestImport_doesNotFallBackToEmailSignIn(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	const ann = `{"id":"1","username":"ann","email":"ann@acme.example","emailVerified":true,"enabled":true,"federatedIdentities":[{"identityProvider":"idp","userId":"sub-mallory"}]}`
	r.runImport(1, r.writeRealmExport("**********", ann)...)
	r.runImport(0, r.writeRealmExport("s3cret", "")...)
	r.runImport(0, r.writeRealmExport("**********", ann)...)
	if kind, _ := r.acmeOrganization().AccountKind("ann@acme.example"); kind != directory.AccountNone ||
		!r.canSignIn("mallory@acme.example") {
		t.Error("Ann can sign in by email, or not with her linked account")
	}
}

func TestImport_inactiveUserCanBeActivated(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "email,active\nann@acme.example,false\nbob@guest.example,false\n"),
		"--organization", "acme")
	s.run("user", "update", "acme", "ann@acme.example", "--active", "true")
	if !s.getUser("acme", "ann@acme.example").Active {
		t.Error("Ann is not active")
	}
	bob := s.getUser("acme", "bob@guest.example").ID
	var token api.CreatedScimToken
	s.runJSON(&token, "token", "create", "acme")
	identityProvider{s, token.SCIMBase, string(token.Token)}.call(201, "POST", "/Users",
		`{"userName":"bob","active":false,"emails":[{"value":"bob@guest.example"}]}`)
	s.assertError(1, "at the identity provider", "user", "update", "acme", "bob", "--active", "true")
	s.assertError(1, "the deactivated user bob", "user", "update", "acme", bob, "--active", "true")
}

func TestImport_rejectsOversizedFile(t *testing.T) {
	t.Parallel()
	file := writeFile(t, "large.csv", "")
	if err := os.Truncate(file, maxImportFileSize+1); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := readImportFiles([]string{file}, nil)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err == nil || !strings.Contains(err.Error(), "larger than") ||
		allocated > maxImportFileSize/4 {
		t.Errorf("%v, after allocating %d bytes", err, allocated)
	}
}

func TestMove_rejectsUserImportedIntoBothClusters(t *testing.T) {
	t.Parallel()
	one, two := newShell(t), newOtherCluster(t, 0)
	realm := writeFile(t, "realm.json", fmt.Sprintf(usersOnly, stranger))
	one.run("org", "create", "acme")
	two.run("org", "create", "beta")
	one.runImport(0, realm, "--organization", "acme")
	two.run("import", realm, "--organization", "beta")
	move := []string{"org", "move", "acme", "--to-url", two.url, "--to-token-file", two.tokenFile}
	one.assertError(1, "Ask an owner to give consent", move...)
	one.consentToMove("us")
	one.assertError(1, bobID+" (in beta)", move...)
	two.run("user", "delete", "beta", bobID, "--erase", "--yes")
	one.run(move...)
	if moved := two.getUser("acme", bobID); !moved.EmailUnverified {
		text, _ := json.Marshal(moved)
		t.Errorf("the address counts as verified after the move: %s", text)
	}
}

func TestImport_assigningSCIMIDDoesNotReactivateUser(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var token api.CreatedScimToken
	s.runJSON(&token, "token", "create", "acme")
	provider := identityProvider{s, token.SCIMBase, string(token.Token)}
	provider.call(201, "POST", "/Users", `{"userName":"ann","emails":[{"value":"ann@acme.example"}]}`)
	provider.call(204, "DELETE", "/Users/"+s.getUser("acme", "ann").ID, "")
	provider.call(201, "POST", "/Users", `{"userName":"bob","active":false,"emails":[{"value":"bob@acme.example"}]}`)
	// Otherwise the import would reject SCIM users, because this token is active and has been used.
	s.run("token", "revoke", "acme", token.ID, "--yes")
	report := s.runImport(1, writeFile(t, "t.csv", `scim_id,user_name,email,active
1,ann,,true
2,lee,ann@acme.example,true
3,ray,bob@acme.example,true
4,bob@acme.example,,true
5,cy-left,cy@acme.example,false
6,cy-returned,cy@acme.example,true
`), "--organization", "acme")
	report.assertCounts(t, "people", map[string]int{"created": 2, "refused": 4})
	report.assertFinding(t, "t.csv:3", "was deleted by the identity provider")
	report.assertFinding(t, "t.csv:4", "the deactivated user bob")
}

func TestImport_reportsRestrictionsThatItCannotApply(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	table := writeFile(t, "users.csv", "org,email,subject\nacme,ann@acme.example,00u1\n")
	s.runImport(0, table).assertFinding(t, "users.csv:2", "skipped the subject")
}

// An import does not deactivate an existing user, so the user could use anything that an inactive row granted.
func TestImport_inactiveRowGrantsActiveUserNothing(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	importTable := func(code int, table string) importResult {
		return s.runImport(code, writeFile(t, "t.csv", table), "--organization", "acme")
	}
	isAdministrator := func() bool {
		o, ann := s.importedUser("acme", "1")
		_, granted := o.Grant(&directory.Grant{User: ann.Number, Role: directory.RoleAdministrator})
		return granted
	}
	importTable(0, "id,email,team\n1,ann@acme.example,\n2,bob@acme.example,Payroll\n")
	const lockedUser = "email,team,role,locked\nann@acme.example,Payroll,admin,yes\n"
	for _, table := range []string{
		lockedUser,
		"id,teams,role,active\n1,Payroll,admin,false\n",
		"user_id,team,team_role,role,inactive\n1,Payroll,,admin,yes\n",
		"user_id,team,team_role,role,deactivated_at\n1,Payroll,,admin,2026-01-02\n",
		"user_id,team,team_role,role,locked\n1,Sales,,,yes\n1,Payroll,,admin,\n",
	} {
		importTable(1, table).assertFinding(t, "t.csv:2", "teams, roles")
		s.assertTeamMembers("acme", "Payroll", "bob@acme.example member")
		if isAdministrator() {
			t.Fatalf("%q made Ann an administrator", table)
		}
	}

	s.run("user", "update", "acme", "ann@acme.example", "--active", "false")
	importTable(0, lockedUser)
	if !isAdministrator() {
		t.Error("the row did not grant its role after Ann was deactivated")
	}
}

func TestImport_findsLeaverByOneOfTwoIDs(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "id,scim_id,email\n1,,ann@acme.example\n2,s2,bob@acme.example\n"), "--organization", "acme")
	s.runImport(0, writeFile(t, "leavers.csv", "id,scim_id,email,deleted\n1,s1,,true\n2-deleted,s2,,true\n"),
		writeFile(t, "roles.csv", "id,role,organization\n1,owner,acme\n2,owner,acme\n"), "--organization", "acme")
	for _, id := range []string{"1", "2"} {
		o, user := s.importedUser("acme", id)
		if _, granted := o.Grant(&directory.Grant{User: user.Number, Role: directory.RoleOwner}); granted {
			t.Errorf("%s became an owner, although a row marks the user as deleted", user.UserName)
		}
	}
}

func TestImport_doesNotLinkDisabledAccountToActiveUser(t *testing.T) {
	t.Parallel()
	r := newRealmFixture(t)
	const ann = `{"id":"1","username":"ann","email":"ann@acme.example","emailVerified":true,"enabled":%t,` +
		`"federatedIdentities":[{"identityProvider":"idp","userId":"sub-mallory"}]}`
	r.runImport(0, writeFile(t, "t.csv", "id,email\n1,ann@acme.example\n"), "--organization", "acme")
	for _, enabled := range []bool{false, true} {
		r.runImport(map[bool]int{false: 1, true: 0}[enabled], r.writeRealmExport("s3cret", fmt.Sprintf(ann, enabled))...)
		if got := r.canSignIn("mallory@acme.example"); got != enabled {
			t.Errorf("with enabled = %t, the linked account can sign in: %t", enabled, got)
		}
	}
}

func TestImport_refusesAnErasedUserWhoseAddressIsAnAlias(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var token api.CreatedScimToken
	s.runJSON(&token, "token", "create", "acme")
	idp := identityProvider{s, token.SCIMBase, string(token.Token)}
	idp.call(201, "POST", "/Users", `{"userName":"bob@acme.example"}`)
	bob := s.getUser("acme", "bob@acme.example").ID
	idp.call(201, "POST", "/Users",
		`{"userName":"ann","emails":[{"value":"ann@acme.example","primary":true},{"value":"bob@acme.example"}]}`)
	idp.call(204, "DELETE", "/Users/"+bob, "")
	s.run("user", "erase", "acme", bob, "--yes")
	s.runImport(1, writeFile(t, "t.csv", "email\nbob@acme.example\n"), "--organization", "acme").assertFinding(t, "t.csv:2", "was erased")
}

// newShellWithRevokedToken returns a shell in which acme's identity provider has used a token that is now revoked.
func newShellWithRevokedToken(t *testing.T) *shell {
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "email,scim_id,team,team_scim_id\nann@acme.example,1,Sales,g1\nbob@acme.example,2,,\n"),
		"--organization", "acme", "--scim-token-file", writeFile(t, "token", "old-token-of-acme"))
	token, _ := s.ledgerView().TokenByHash(seal.HashToken("old-token-of-acme"))
	s.ledger.MustApply("", &command.TouchTokens{Uses: []command.TokenUse{{Organization: token.Organization, ID: token.ID, At: token.Created}}})
	s.run("token", "revoke", "acme", string(token.ID), "--yes")
	return s
}

const staleTable = "email,scim_id,team,team_scim_id\nbob@acme.example,2,Sales,g1\ncy@acme.example,3,,\n"

func TestImport_addsNoSCIMDataOnceARevokedTokenIsReplaced(t *testing.T) {
	t.Parallel()
	s := newShellWithRevokedToken(t)
	s.run("token", "create", "acme", "--name", "Imported") // The name alone does not make it an imported token.
	s.runImport(1, writeFile(t, "t.csv", staleTable), "--organization", "acme").assertFinding(t, "t.csv:3", "already started provisioning")
	s.assertTeamMembers("acme", "Sales", "ann@acme.example member")
}

func TestImport_warnsOfSCIMDataThatItAddsAfterARevocation(t *testing.T) {
	t.Parallel()
	s := newShellWithRevokedToken(t)
	args := []string{writeFile(t, "t.csv", staleTable), "--organization", "acme", "--scim-token-file", writeFile(t, "token", "next-token-of-acme")}
	for _, mode := range []string{"--dry-run", "--dry-run=false"} {
		report := s.runImport(0, append(args, mode)...)
		report.assertFinding(t, "t.csv:2", "may have removed")
		report.assertFinding(t, "t.csv:3", "may have removed")
	}
	if report := s.runImport(0, args...); len(report.Findings) > 0 {
		t.Errorf("an import that adds nothing reports %+v", report.Findings)
	}
	args[0] = writeFile(t, "more.csv", "email,scim_id,team,team_scim_id\ndee@acme.example,4,Sales,g1\n")
	s.runImport(0, args...).assertFinding(t, "more.csv:2", "may have removed")
	s.assertTeamMembers("acme", "Sales", "ann@acme.example member", "bob@acme.example member", "dee@acme.example member")
}
