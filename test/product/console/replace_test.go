package console_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// migration is an organization that moves from Okta to Entra ID. Ann is its owner. Both identity providers are stand-ins.
type migration struct {
	*regiontest.Tenant
	t       *testing.T
	entra   *regiontest.Tenant // has the new identity provider
	browser *oidctest.Browser  // Ann's
	token   string
	ids     map[string]string // of users and groups, by their names at Okta
}

func newMigration(t *testing.T) *migration {
	tn := regiontest.NewEnv(t, false).AddTenant("acme", "acme.example")
	m := &migration{Tenant: tn, t: t, entra: new(*tn), ids: map[string]string{}}
	m.entra.StartProvider()
	m.Settings.Name, m.Settings.Scopes = "Okta", []string{"groups"}
	m.PutConnection(true)
	return m
}

// newSyncedMigration returns a migration whose users and groups Okta has provisioned. Dan and the group Interns exist only there,
// Eve has left, Bob is not in IT at Entra ID, and the group Admins has another name.
func newSyncedMigration(t *testing.T) *migration {
	m := newMigration(t)
	m.UpdateOrg(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMActive })
	m.token = m.Env.CreateSCIMToken(m.ID)
	for _, name := range []string{"ann", "bob", "cara", "dan", "eve"} {
		m.ids[name] = m.scim("POST", "/Users", `{"userName":"%s@acme.example","externalId":"00u%[1]s","displayName":"%s","active":%t,
			"emails":[{"primary":true,"type":"work","value":"%[1]s@acme.example"}]}`, name, strings.ToUpper(name), name != "eve")["id"].(string)
		m.addAccounts(name)
	}
	for _, g := range [][]string{{"IT", "ann", "bob", "cara", "dan"}, {"Admins", "bob"}, {"Interns", "dan"}} {
		m.ids[g[0]] = m.scim("POST", "/Groups", `{"displayName":"%s","members":[]}`, g[0])["id"].(string)
		m.addMembers(m.ids[g[0]], g[1:]...)
	}
	m.Propose(&command.PutAccess{KeepTeams: true, Settings: directory.AccessSettings{
		Mode:   directory.AccessManual,
		Manual: directory.AccessRules{Roles: []directory.GroupRole{{Group: directory.ResourceID(m.ids["Admins"]), Role: directory.RoleAdministrator}}},
	}})
	m.signIn("bob")
	m.signInAsOwner()
	return m
}

func entraID(name string) string { return fmt.Sprintf("7a9b1c1e-0000-4000-8000-%012x", name) }

func (m *migration) addAccounts(name string) {
	m.AddIdPUser("00u"+name, name+"@acme.example", nil)
	m.entra.AddIdPUser(entraID(name), name+"@acme.example", nil)
}

func (m *migration) signInAsOwner() {
	m.Propose(&command.ChangeGrants{Put: []command.Grant{{User: directory.ResourceID(m.ids["ann"]), Role: directory.RoleOwner}}})
	m.browser = m.signIn("ann")
}

// signIn checks that somebody signs in as the user whom Okta has provisioned.
func (m *migration) signIn(name string) *oidctest.Browser {
	m.t.Helper()
	b := m.Env.NewBrowser()
	page := m.Env.SignIn(b, name+"@acme.example")
	if got := m.Env.SessionUserID(b); string(got) != m.ids[name] {
		m.t.Fatalf("%s is signed in as %q: %s", name, got, regiontest.MainText(page))
	}
	return b
}

func (m *migration) trySCIM(method, path, body string) regiontest.Reply {
	return m.Env.Send(method, "/scim/v2/"+string(m.ID)+path, "application/scim+json", body, "Authorization", "Bearer "+m.token)
}

func (m *migration) scim(method, path, format string, args ...any) (body map[string]any) {
	m.t.Helper()
	got := m.trySCIM(method, path, fmt.Sprintf(format, args...))
	if err := json.Unmarshal([]byte(got.Body), &body); err != nil || got.Status >= http.StatusMultipleChoices {
		m.t.Fatalf("%s %s: %d %s", method, path, got.Status, got.Body)
	}
	return body
}

func (m *migration) patch(path, operation string, args ...any) {
	m.t.Helper()
	m.scim("PATCH", path, `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[`+operation+`]}`, args...)
}

func (m *migration) addMembers(group string, names ...string) {
	for _, name := range names {
		m.patch("/Groups/"+group, `{"op":"Add","path":"members","value":[{"$ref":null,"value":"%s"}]}`, m.ids[name])
	}
}

// find looks up a resource as Entra ID does before it creates one, and returns its ID or "".
func (m *migration) find(endpoint, filter string) string {
	found := m.scim("GET", endpoint+"?excludedAttributes=members&filter="+url.QueryEscape(filter), "")["Resources"].([]any)
	if len(found) == 0 {
		return ""
	}
	return found[0].(map[string]any)["id"].(string)
}

func (m *migration) syncEntraUser(name string) {
	m.patch("/Users/"+m.find("/Users", `userName eq "`+name+`@acme.example"`), `{"op":"Replace","path":"externalId","value":"%s"}`, entraID(name))
}

func (m *migration) syncEntraGroup(name string, members ...string) {
	id := m.find("/Groups", `displayName eq "`+name+`"`)
	if id == "" {
		id = m.scim("POST", "/Groups", `{"displayName":"%s","externalId":"%s","members":[]}`, name, entraID(name))["id"].(string)
	} else {
		m.patch("/Groups/"+id, `{"op":"Add","path":"externalId","value":"%s"}`, entraID(name))
	}
	m.addMembers(id, members...)
}

func (m *migration) open(path string, texts ...string) regiontest.Reply {
	m.t.Helper()
	page := m.Env.Get(m.browser, "/console/acme"+path)
	regiontest.WantMainText(m.t, page, texts...)
	return page
}

func (m *migration) post(path string, fields ...string) regiontest.Reply {
	form := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		form.Add(fields[i], fields[i+1])
	}
	return m.SubmitConsoleForm(m.browser, "/console/acme"+path, form)
}

// confirm checks the texts of a confirmation, and submits its form.
func (m *migration) confirm(path, action string, question regiontest.Reply, texts ...string) regiontest.Reply {
	m.t.Helper()
	regiontest.WantMainText(m.t, question, texts...)
	return m.SubmitConsoleForm(m.browser, "/console/acme"+path, regiontest.DefaultFormValues(m.t, question, action))
}

func (m *migration) saveEntra() regiontest.Reply {
	return m.FillIn(m.browser, "/replace/credentials?provider=entra", "save",
		"issuer", m.entra.Provider.Issuer(), "client_id", "client-acme", "client_secret", regiontest.AcmeSecret)
}

// switchSignIn takes the steps up to the switch, which ends Ann's session, and signs her in again.
func (m *migration) switchSignIn() {
	m.t.Helper()
	regiontest.WantMainText(m.t, m.saveEntra(), "Test sign-in")
	regiontest.WantMainText(m.t, m.FillIn(m.browser, "/replace/enable", "submit"), "must pass before you switch")
	started := m.Env.Do(m.browser, http.MethodPost, "/console/acme/replace/test", url.Values{"do": {"test"}})
	result := m.Env.Get(m.browser, m.Env.AuthenticateAtIdP(m.browser, started.Header.Get("Location"), "ann@acme.example"))
	regiontest.WantTexts(m.t, result.Body, "Sign-in works", "You keep your user", `id="continue" href="/console/acme/replace/enable`)
	regiontest.WantMainText(m.t, m.FillIn(m.browser, "/replace/enable", "submit"), "Waiting for the service operator")
	advanceRequest(m.Tenant, directory.ConnectionRequestApproved)
	m.FillIn(m.browser, "/replace/enable", "activate")
	m.Env.WantSignedIn(m.browser, false)
	m.browser = m.signIn("ann")
}

var newTokenPattern = regexp.MustCompile(`<code>(dom_[^<]+)`)

func (m *migration) replaceToken() {
	m.t.Helper()
	regiontest.WantMainText(m.t, m.FillIn(m.browser, "/replace/token", "create-token"), "Stop the old directory sync first")
	m.confirm("/replace/revoke", "revoke", m.FillIn(m.browser, "/replace/revoke", "revoke"), "test (…test) is revoked.")
	if got := m.trySCIM("GET", "/Users", ""); got.Status != http.StatusUnauthorized {
		m.t.Fatalf("Okta's token gets the status %d", got.Status)
	}
	if old := regiontest.MustRunAsOwner(m.Tenant, api.Do.ListScimCredentials, api.None{}, "").Credentials[0]; old.Status != "retired" {
		m.t.Errorf("Okta's token is %s", old.Status)
	}
	created := m.FillIn(m.browser, "/replace/token", "create-token")
	regiontest.WantMainText(m.t, created, "Tenant URL", "Secret Token")
	m.token = newTokenPattern.FindStringSubmatch(created.Body)[1]
}

// access returns a user's role and the IDs of their teams.
func (m *migration) access(name string) string {
	access := regiontest.MustRunAsOwner(m.Tenant, api.Do.GetUserAccess, api.None{}, m.ids[name])
	for _, team := range access.Teams {
		access.Role += " " + team.ID
	}
	return access.Role
}

func TestReplacement_fromOktaToEntraKeepsEverybodysAccess(t *testing.T) {
	m := newSyncedMigration(t)
	const leftovers = "/replace/leftovers"
	before := map[string]string{"ann": m.access("ann"), "cara": m.access("cara")}
	admins := regiontest.MustRunAsOwner(m.Tenant, api.Do.GetGroup, api.None{}, m.ids["Admins"])
	before["bob"] = "administrator " + admins.Teams[0].Team

	m.open("/replace/urls?provider=entra", "Copy our URLs to Microsoft Entra ID")
	m.switchSignIn()
	connection := regiontest.MustRunAsOwner(m.Tenant, api.Do.GetConnection, api.None{}, string(m.Connection))
	if connection.Name != "Microsoft Entra ID" || strings.Contains(fmt.Sprint(connection.Scopes), "groups") {
		t.Errorf("the connection has the name %q and the scopes %v", connection.Name, connection.Scopes)
	}
	m.open("", "Finish the replacement.")
	regiontest.WantMainText(t, m.post("/replace", "do", "finish"), "has not been handed over")
	m.find("/Users", `userName eq "dan@acme.example"`) // This is still Okta.
	m.replaceToken()
	m.scim("GET", "/Users", "")
	m.open(leftovers, "first full cycle", "Active users (4)", "Groups (3)", "Group memberships (0)", "Deactivated users (1)")

	// Ann selects too early, and Entra ID claims Cara before Ann confirms.
	question := m.post(leftovers, "do", "remove", "ids", m.ids["cara"], "ids", m.ids["ann"])
	for _, name := range []string{"bob", "cara"} {
		m.Env.ActiveNode.Store(1)
		m.syncEntraUser(name)
		m.Env.ActiveNode.Store(0)
	}
	report := m.confirm(leftovers, "remove", question, "Remove 2 leftovers?", "1 user could no longer sign in.")
	regiontest.WantMainText(t, report, outdatedNotice, "!could no longer sign in")
	report = m.confirm(leftovers, "remove", report, "Remove 2 leftovers?")
	regiontest.WantMainText(t, report, "may have claimed it in the meantime", "You would lose the owner role")

	m.syncEntraUser("ann")
	m.syncEntraGroup("IT", "ann", "cara")
	m.syncEntraGroup("Ops", "bob")
	m.open(leftovers, "Active users (1)", "DAN", "!CARA", "Groups (2)", "Group memberships (1)", "so far: 3.")
	regiontest.WantMainText(t, m.post("/replace", "do", "finish"), "1 active user is left over", "2 groups are left over")
	groups := leftovers + "?kind=group"
	regiontest.WantMainText(t, m.post(groups, "do", "remove", "ids", m.ids["Admins"]), "1 user will lose a team or a role.")
	regiontest.WantMainText(t, m.FillIn(m.browser, groups, "move", "group", "Interns"), "has not sent a group")
	m.confirm(groups, "move", m.FillIn(m.browser, groups, "move", "group", "ops"), "Move the mappings of Admins?",
		"future members get the role Administrator.", "No one is currently affected.")
	for _, kind := range []string{"user", "group", "membership"} {
		path := leftovers + "?kind=" + kind
		all := regexp.MustCompile(`name="all" value="([^"]+)"`).FindStringSubmatch(m.open(path).Body)[1]
		regiontest.WantMainText(t, m.confirm(path, "remove", m.post(path, "do", "remove", "all", all)), "Nothing of this kind is left over.")
	}
	m.confirm(leftovers, "finish", m.post(leftovers, "do", "finish"), "!left over")
	m.open("", "!replacement")
	m.open("/audit", "started to replace the identity provider", "removed BOB from a group", "ended the replacement")

	for name, want := range before {
		if m.signIn(name); m.access(name) != want {
			t.Errorf("%s has the access %q, want %q", name, m.access(name), want)
		}
	}
	for _, leaver := range []string{"dan", "eve"} {
		b := m.Env.NewBrowser()
		m.Env.SignIn(b, leaver+"@acme.example")
		m.Env.WantSignedIn(b, false)
	}
}

func TestReplacement_asksAboutAUserWhomOktaHadDeactivated(t *testing.T) {
	m := newSyncedMigration(t)
	m.switchSignIn()
	m.replaceToken()
	m.syncEntraUser("eve")
	m.patch("/Users/"+m.ids["eve"], `{"op":"Replace","path":"active","value":"True"}`)
	m.open("/replace/leftovers", "until an owner has said who they are", "Deactivated users (0)")
}

func TestLeftovers_membershipCanBeRemovedThroughTheAPI(t *testing.T) {
	m := newSyncedMigration(t)
	m.switchSignIn()
	m.replaceToken()
	m.syncEntraUser("ann")
	m.syncEntraGroup("IT")
	list := func() []api.Leftover {
		return regiontest.MustRunAsOwner(m.Tenant, api.Do.ListLeftovers, api.LeftoverQuery{Kind: api.LeftoverMembership}, "").Leftovers
	}
	method, path, _ := strings.Cut(api.Do.RemoveLeftover.Spec.Endpoint(string(m.Tenant.ID), list()[0].ID), " ")
	env := regiontest.AdminEnv{Env: m.Tenant.Env}
	env.MustDo(http.StatusNotFound, regiontest.AdminRequest{Method: method, Path: path + ":x"})
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: method, Path: path})
	if left := list(); len(left) > 0 {
		t.Errorf("the leftovers are still %+v", left)
	}
}

func TestLeftovers_arePagedAndKeepTheCallersOwnerRole(t *testing.T) {
	m := newSyncedMigration(t)
	m.switchSignIn()
	m.replaceToken()
	for _, name := range []string{"ann", "bob", "cara"} {
		m.syncEntraUser(name)
	}
	m.syncEntraGroup("IT")
	m.syncEntraGroup("Ops", "bob")
	var got []string
	for query := (api.LeftoverQuery{Kind: api.LeftoverMembership, Paging: api.Paging{PageSize: 2}}); ; {
		page := regiontest.MustRunAsOwner(m.Tenant, api.Do.ListLeftovers, query, "")
		for _, l := range page.Leftovers {
			got = append(got, l.User.DisplayName)
		}
		if query.PageToken = page.NextPageToken; query.PageToken == "" {
			break
		}
	}
	if strings.Join(got, " ") != "ANN BOB CARA" {
		t.Errorf("the leftover members are %v", got)
	}

	ann, interns := directory.ResourceID(m.ids["ann"]), directory.ResourceID(m.ids["Interns"])
	m.Propose(&command.UpdateGroup{ID: interns, Mode: command.MembersDelta, Add: []directory.ResourceID{ann}})
	m.Propose(&command.PutAccess{
		ExpectVersion: regiontest.MustRunAsOwner(m.Tenant, api.Do.GetAccess, api.None{}, "").Version,
		Settings: directory.AccessSettings{
			OwnerByGroup: true, Auto: directory.AccessRules{Roles: []directory.GroupRole{{Group: interns, Role: directory.RoleOwner}}},
		},
	})
	m.Propose(&command.ChangeGrants{Drop: []command.Grant{{User: ann, Role: directory.RoleOwner}}})
	const groups = "/replace/leftovers?kind=group"
	m.open(groups, "The new group has a new team.")
	regiontest.WantMainText(t, m.FillIn(m.browser, groups, "move", "group", "Ops"), "You would lose the owner role")
	m.syncEntraGroup("Ops", "ann")
	regiontest.WantMainText(t, m.FillIn(m.browser, groups, "move", "group", "Ops"), "1 user will gain a team or a role.", "1 user will lose",
		"1 user will become an owner.", "future members get the role Owner.")
}

func TestReplacement_withoutDirectorySyncCanBeCanceledAndEndsWithTheSwitch(t *testing.T) {
	m := newMigration(t)
	m.ids["ann"] = string(m.AddUser(directory.SourceJIT, "ann@acme.example", "ann@acme.example"))
	m.addAccounts("ann")
	m.signInAsOwner()
	m.open("/replace", "0 of 5 steps done.", "only sign-in is replaced", "!Cancel the replacement")
	same := m.FillIn(m.browser, "/replace/credentials?provider=okta", "save", "issuer", m.Provider.Issuer(), "client_id", "client-acme")
	regiontest.WantMainText(t, same, "describe the current identity provider")
	m.saveEntra()
	m.browser = m.signIn("ann")
	m.open("", "You have started to replace")
	m.open("/replace", "3 of 5 steps done.")
	m.open("/replace/urls", "Microsoft Entra ID")
	m.confirm("/replace", "cancel", m.post("/replace", "do", "cancel"))
	m.open("/sign-in", "Okta", "!Continue the change")
	m.open("/replace", "0 of 5 steps done.")

	m.switchSignIn()
	regiontest.WantMainText(t, m.post("/replace", "do", "cancel", "sure", "true"), "has already been switched")
	m.open("/replace", "5 of 5 steps done.")
	m.confirm("/replace", "finish", m.post("/replace", "do", "finish"))
	m.open("", "!replacement")
}

func TestReplacement_forgetsTheOldProvidersSAMLAttributes(t *testing.T) {
	c := regiontest.OpenSAMLConsole(regiontest.NewSAMLOrg(t, `"saml":{"attributes":{"id":"okta-id"},"refuse_expired":true}`))
	c.Want("/replace/saml-urls?provider=entra-saml", "Microsoft Entra ID", c.Connection.SAMLSetup.ACSURL)
	saved := c.FillIn("/replace/saml-metadata?provider=entra-saml", "save", "saml_source", "fields",
		"saml.entity_id", "https://new.example", "saml.sso_url", c.IdP.Settings().URL+samltest.PathMetadata,
		"saml.certificates", string(c.Connection.SAML.Certificates))
	regiontest.WantMainText(t, saved, "Test sign-in", "Step 4")
	if got := c.PendingRequest().SAML; got.EntityID != "https://new.example" || got.MetadataURL != "" || got.Attributes.ID != "" || !got.RefuseExpired {
		t.Errorf("the request has the settings %+v", got)
	}
}

func TestReplacement_switchesTheProtocol(t *testing.T) {
	c := regiontest.OpenSAMLConsole(regiontest.NewSAMLOrg(t, ""))
	c.Tenant.Connection = directory.ConnectionID(c.Connection.ID)
	c.Tenant.StartProvider()
	c.Want("/replace/urls?provider=keycloak", "/signin-oidc/"+c.Connection.ID)
	c.FillIn("/replace/credentials?provider=keycloak", "save",
		"issuer", c.Tenant.Provider.Issuer(), "client_id", "client-acme", "client_secret", regiontest.AcmeSecret)
	if got := c.PendingRequest(); got.SAML != nil || got.Name != "Keycloak" || got.Connection != c.Connection.ID {
		t.Errorf("the request is %+v", got)
	}
	c.Want("/replace/test", "!credentials first")
}

func TestReplacement_disconnectsGoogleAndLetsItsFirstPlanListTheRest(t *testing.T) {
	g := regiontest.NewGoogleEnv(t)
	g.Connect()
	g.Start(true)
	m := &migration{Tenant: g.Tenant, t: t, browser: g.OpenAsOperator()}
	regiontest.MustRunAsOwner(g.Tenant, api.Do.StartReplacement, api.NewReplacement{Connection: "google", Provider: "entra"}, "")
	g.PutGoogleConnection("another client", "secret")
	m.confirm("/replace/revoke", "revoke", m.post("/replace/revoke", "do", "revoke"), "Google Workspace is disconnected.")
	m.open("/replace/leftovers", "Active users (1)", regiontest.GoogleAdmin.Email)

	regiontest.MustRunAsOwner(g.Tenant, api.Do.StartReplacement, api.NewReplacement{Connection: "google", Provider: "google"}, "")
	m.open("/replace", "Connect Google Workspace", "!Review the leftovers")
	g.Connect()
	m.post("/replace/revoke", "do", "revoke", "sure", "true")
	m.open("/replace/leftovers", "!Active users")
	if _, err := regiontest.RunAs(g.Tenant, api.Owner, api.Do.ListLeftovers, api.LeftoverQuery{}, ""); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("the leftovers of a sync with Google: got %v", err)
	}
}
