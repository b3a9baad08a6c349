package interop

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestNodeMigration_keepsBehaviorOfSAMLConnection(t *testing.T) {
	m := newSAMLNodeMigration(t)
	m.rehearse(t)

	m.setMoved(t, true)
	runStep(t, "the tile works any number of times", func(t *testing.T) {
		m.requirePage(t, m.tileURL, ann, annAtDomicile)
		for range 6 {
			m.chromium.open(t, "about:blank")
			m.chromium.open(t, m.tileURL)
			m.chromium.waitForText(t, annAtDomicile)
		}
	})
	runStep(t, "abandoned sign-ins raise no alarm", func(t *testing.T) {
		m.chromium.clearCookies(t)
		for range 7 {
			m.chromium.open(t, m.loginURL("acme"))
			m.chromium.waitForText(t, m.tileURL)
		}
		m.signInUntil(t, ann, annAtDomicile)
	})

	const unverified = "We could not verify"
	for name, c := range map[string]struct {
		options            samlifyOptions
		test, page, reason string
	}{
		"encryption in an unsigned response": {
			samlifyOptions{Encrypt: true, SignOnlyAssertion: true}, "a signed response", unverified, "saml_encryption",
		},
		"no AuthnStatement": {samlifyOptions{OmitAuthnStatement: true}, "an assertion with AuthnStatement", unverified, "saml_malformed"},
		"no AuthnStatement, with the legacy key": {
			samlifyOptions{Encrypt: true, OmitAuthnStatement: true}, "The cause is not shown", unverified, "saml_encryption",
		},
		"no RelayState": {samlifyOptions{DropRelayState: true}, annAtOldSystem, "does not return the RelayState", "saml_relay_state"},
	} {
		t.Run("passport-saml accepts and Domicile refuses "+name, func(t *testing.T) {
			m.provider.samlifyOptions = c.options
			m.saveProvider(t)
			m.setMoved(t, false)
			m.requirePage(t, m.loginURL("acme"), ann, annAtOldSystem)
			m.testThroughSetupLink(t, c.test)
			m.setMoved(t, true)
			m.requireRefusal(t, ann, c.page, c.reason)
		})
	}
}

func TestNodeMigration_keepsBehaviorOfOpenIDConnection(t *testing.T) {
	newOIDCNodeMigration(t).rehearse(t)
}

// The login names of the accounts, which are also their subjects.
const ann, bob, newHire, laterHire = "00uAnn", "00uBob", "00uCy", "00uDee"

const (
	annAtOldSystem = "User 1 is ann@acme.example in [Finance,Sales], through the old system"
	annAtDomicile  = "User 1 is ann@acme.example in [Finance,Sales], through Domicile"
)

// rehearse takes the steps of docs/apps/migration.md, and no others.
func (m *nodeMigration) rehearse(t *testing.T) {
	login := m.loginURL("acme")
	runStep(t, "people sign in at the old system", func(t *testing.T) {
		m.setAccount(t, ann, "ann@acme.example", "Sales", "Finance")
		m.setAccount(t, bob, "bob@acme.example", "Sales", "Finance")
		m.requirePage(t, login, ann, annAtOldSystem)
		m.requirePage(t, login, bob, "User 2 is bob@acme.example in [Finance,Sales], through the old system")
	})
	runStep(t, "the import creates users and the connection", m.importTables)
	runStep(t, "the administrator tests through a setup link", func(t *testing.T) {
		if m.fetchConnection(t, "acme").Tested != nil {
			t.Error("the connection counts as tested before the test")
		}
		m.testThroughSetupLink(t, "The connection is now marked as tested")
		if m.fetchConnection(t, "acme").Tested == nil {
			t.Error("the test was not recorded")
		}
		m.requirePage(t, login, ann, annAtOldSystem)
	})
	runStep(t, "the current tables are imported again", m.importTables)
	m.setMoved(t, true)
	runStep(t, "an existing user keeps the account and its teams", func(t *testing.T) { m.requirePage(t, login, ann, annAtDomicile) })
	runStep(t, "a user who has left a group loses its team", func(t *testing.T) {
		if access := string(m.runCLI(t, "explain", "acme", "bob@acme.example")); !strings.Contains(access, "Finance") {
			t.Errorf("the team was not imported:\n%s", access)
		}
		m.setAccount(t, bob, "bob@acme.example", "Sales")
		m.requirePage(t, login, bob, "User 2 is bob@acme.example in [Sales], through Domicile")
	})
	var newID string
	runStep(t, "a new hire gets an account and its teams", func(t *testing.T) {
		m.setAccount(t, newHire, "cy@acme.example", "Finance")
		m.requirePage(t, login, newHire, "is cy@acme.example in [Finance], through Domicile")
		newID = strings.Fields(m.chromium.evaluate(t, "document.body.innerText"))[1]
	})
	runStep(t, "an update changes one setting", func(t *testing.T) {
		m.runCLI(t, "connection", "update", "acme", m.fetchConnection(t, "acme").ID, "--just-in-time=false")
		m.setAccount(t, laterHire, "dee@acme.example", "Sales")
		m.requireRefusal(t, laterHire, "You don’t have access", "not_provisioned")
		m.requirePage(t, login, ann, annAtDomicile)
	})
	runStep(t, "the new hire keeps the account after a rollback", func(t *testing.T) {
		database := m.loadDatabase(t)
		for _, row := range m.runRollbackCommands(t, "Sign-in") {
			if !slices.ContainsFunc(database.Users, func(u nodeUser) bool { return u.Subject == row[2] }) {
				database.Users = append(database.Users, nodeUser{ID: row[0], Email: row[1], Subject: row[2]})
			}
		}
		database.Moved = false
		m.writeJSON(t, databaseFile, database)
		m.requirePage(t, login, newHire, "User "+newID+" is cy@acme.example in [Finance], through the old system")
		m.requirePage(t, login, ann, annAtOldSystem)
	})
}

func (m *nodeMigration) importTables(t *testing.T) {
	var users []map[string]string
	for _, u := range m.loadDatabase(t).Users {
		row := map[string]string{
			"id": u.ID, "email": u.Email, "email_verified": "true", "subject": u.Subject, "teams": strings.Join(u.Teams, ";"),
			"organization": "acme", "organization_domain": "acme.example",
		}
		maps.Copy(row, m.nameColumns)
		users = append(users, row)
	}
	connection := map[string]string{"organization": "acme", "just_in_time": "true"}
	maps.Copy(connection, m.nameColumns)
	maps.Copy(connection, m.settingColumns)
	args := append([]string{
		"import", m.writeTable(t, "users.csv", users), m.writeTable(t, "connections.csv", []map[string]string{connection}),
		"--create-organizations",
	}, m.importFlags...)
	report := string(m.runCLI(t, append(args, "--dry-run")...))
	for _, want := range m.announced {
		if !strings.Contains(report, want) {
			t.Errorf("the report does not mention %q:\n%s", want, report)
		}
	}
	m.runCLI(t, args...)
}

// testThroughSetupLink runs a test sign-in as Ann, and waits for a page with the given text.
func (m *nodeMigration) testThroughSetupLink(t *testing.T, want string) {
	t.Helper()
	var link struct{ URL string }
	m.decodeCLI(t, &link, "setup-link", "create", "acme", "--name", "it@acme.example", "--step", "sign-in")
	m.chromium.clearCookies(t)
	m.chromium.open(t, link.URL)
	m.chromium.click(t, `button[value="test"]`)
	m.signInUntil(t, ann, want)
}

// requireRefusal requires a sign-in to end on a page with the given text, whose reference has the reason in the sign-in log.
func (m *nodeMigration) requireRefusal(t *testing.T, login, text, reason string) {
	t.Helper()
	m.requirePage(t, m.loginURL("acme"), login, text)
	var rows []api.SignInRow
	waitUntil(t, "the refusal is in the sign-in log", func() bool {
		if reference := referenceCode.FindStringSubmatch(m.chromium.text()); reference != nil {
			m.decodeCLI(t, &rows, "sign-in", "list", "acme", "--outcome", "refused", "--reference", reference[1])
		}
		return len(rows) > 0
	})
	if rows[0].Exact != reason {
		t.Errorf("the sign-in log has %+v, want %s", rows[0], reason)
	}
}
