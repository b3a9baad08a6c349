package console_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

const googlePlanStep = "/setup/google-plan"

// addNamesake adds a user and a Google account that only their address connects.
func (c *googleConsole) addNamesake(name string) {
	c.addUser(name)
	c.Customer.PutUser(googletest.User{ID: name, Email: name + "@acme.example", GivenName: name, FamilyName: "Lee"})
}

func (c *googleConsole) suspend(id string) {
	c.Customer.UpdateUser(id, func(u *googletest.User) { u.Suspended = true })
}

func (c *googleConsole) user(name string) *directory.User {
	c.t.Helper()
	user, ok := c.State().UserByName(name + "@acme.example")
	if !ok {
		c.t.Fatalf("%s has no user", name)
	}
	return user
}

func (c *googleConsole) wantActive(want bool, names ...string) {
	c.t.Helper()
	for _, name := range names {
		if got := c.user(name).Active; got != want {
			c.t.Errorf("%s is active: %t, want %t", name, got, want)
		}
	}
}

// rowForm returns the form of the row whose hidden field has a value.
func (c *googleConsole) rowForm(path, action, field, value string) url.Values {
	c.t.Helper()
	return regiontest.DefaultFormValues(c.t, c.want(path), action, field, value)
}

func (c *googleConsole) wantStatus(status string) {
	c.t.Helper()
	regiontest.WantTexts(c.t, c.want(googlePage).Body, `id="status">`+status+"<")
}

func (c *googleConsole) wantPatterns(want ...string) {
	c.t.Helper()
	if sync, _ := c.State().GoogleSync(); !slices.Equal(sync.Patterns, want) {
		c.t.Errorf("the patterns are %q, want %q", sync.Patterns, want)
	}
}

func TestGooglePlan_marksAMatchWhoseNameDiffers(t *testing.T) {
	c := newGoogleConsole(t)
	c.addNamesake("ann")
	c.Connect()
	c.Sync()
	user, _ := c.State().UserByName("ann@acme.example")
	for name, want := range map[string]string{"Ann Lee": "!differs", "Annika <Other>": "Annika <Other> · At Google: ann Lee differs"} {
		fields := regiontest.NewUserFields("ann@acme.example", true, "ann@acme.example")
		fields.DisplayName = name
		c.Propose(&command.ReplaceUser{ID: user.ID, UserFields: fields})
		c.want(googlePage, "Users matched by address 1", want)
	}
}

func TestGooglePlan_bindsMatchesAndDeactivatesOnlySelectedUsers(t *testing.T) {
	for name, path := range map[string]string{"page": googlePage, "setup": googlePlanStep} {
		t.Run(name, func(t *testing.T) {
			c := newGoogleConsole(t)
			c.addNamesake("ann")
			c.addUser("guest")
			c.Propose(&command.CreateUser{
				ID: "user-bob", Source: directory.SourceSCIM, UserFields: regiontest.NewUserFields("bob@acme.example", true, "bob@acme.example"),
			})
			c.Connect()
			c.Sync()
			c.want(path, "Users matched by address 1", "ann@acme.example", "Users whom Google does not know 2", "bob@acme.example")
			form := c.form(path, "deactivate")
			regiontest.WantMainText(t, c.post(path, form), "Select at least one user")

			asked := c.post(path, regiontest.WithFormValues(form, "ids", "user-bob"))
			regiontest.WantMainText(t, asked, "Deactivate 1 user?", "bob@acme.example", "!guest@")
			c.wantActive(true, "bob")
			regiontest.WantMainText(t, c.post(path, regiontest.DefaultFormValues(t, asked, "deactivate")), "1 user is now deactivated.")
			c.Sync()
			c.confirm(path, c.form(path, "approve"),
				"1 user will follow the Google account that has their address.", "1 user whom Google does not know stays active.")
			c.Sync()
			c.wantActive(true, "ann", "guest")
			c.wantActive(false, "bob")
			c.wantStatus("Active, with findings")
			c.want(path, "Users whom Google does not know 1", "!matched by address")

			c.suspend("ann")
			c.Sync()
			c.wantActive(false, "ann")
		})
	}
}

func TestGooglePlan_listsMoreMatchesThanAReportStores(t *testing.T) {
	c := newGoogleConsole(t)
	names := numberedNames("u", directory.MaxGoogleFindings+5)
	for _, name := range names {
		c.addUser(name)
		c.Customer.PutUsers(googletest.User{ID: name, Email: name + "@acme.example"})
	}
	c.Connect()
	c.Sync()
	c.want(googlePage, append(names, "!Only the first")...)
	c.Customer.SetFault(func(*googletest.Request) googletest.Fault { return googletest.Down })
	c.want(googlePage, "Only the first 100 are shown. An approval also covers the others.")
}

func TestGoogleFindings_suspendedUserCanBeBlocked(t *testing.T) {
	for name, path := range map[string]string{"page": googlePage, "setup": googlePlanStep} {
		t.Run(name, func(t *testing.T) {
			c := newGoogleConsole(t)
			c.Start(true)
			c.wantStatus("Active")
			c.addNamesake("cy")
			c.suspend("cy")
			c.Sync()
			c.wantStatus("Needs attention")
			c.confirm(path, c.rowForm(path, "block", "user", "user-cy"), "cy@acme.example", "Block access")
			c.wantActive(false, "cy")
			c.want(path, "Reading Google’s directory")
			c.Sync()
			c.want(path, "!Suspended at Google")
		})
	}
}

func TestGoogleFindings_sayWhatToDoAboutTheRootUser(t *testing.T) {
	c := newGoogleConsole(t, "rosa")
	c.UpdateOrg(func(f *command.OrganizationFields) { f.RootEmail = "rosa@acme.example" })
	c.Start(true)
	c.suspend("rosa")
	c.Sync()
	c.want(googlePage, "Suspended at Google, but active here 1", "rosa@acme.example", "change the root address", "!Block access")
}

// keepOutErasedUser leaves an account whose address only Google knows.
func (c *googleConsole) keepOutErasedUser(name string) {
	id := string(c.user(name).ID)
	regiontest.MustRunAsOwner(c.Tenant, api.Do.ConvertUsers, api.UserConversion{IDs: []string{id}, To: "invited"}, "")
	regiontest.MustRunAsOwner(c.Tenant, api.Do.DeleteUser, api.UserDeletion{Erase: true}, id)
}

func TestGoogleFindings_readmitOneOfTheAccountsThatAreKeptOut(t *testing.T) {
	c := newGoogleConsole(t, "sam", "tom")
	c.Start(true)
	c.keepOutErasedUser("sam")
	c.keepOutErasedUser("tom")
	c.Sync()
	c.wantStatus("Active")
	c.want(googlePage, "Removed here, but active at Google 2", "sam@acme.example", "tom@acme.example", "!Address of the Google account")
	c.post(googlePage, c.rowForm(googlePage, "readmit", "email", "tom@acme.example"))
	c.Sync()
	c.wantActive(true, "tom")
	c.want(googlePage, "Removed here, but active at Google 1", "sam@acme.example", "!tom@acme.example")

	c.Customer.SetFault(func(*googletest.Request) googletest.Fault { return googletest.Down })
	c.want(googlePage, "1 account is not named", "Address of the Google account", "!sam@acme.example")
}

func TestGoogleFindings_repairGroups(t *testing.T) {
	c := newGoogleConsole(t, "ann")
	c.Propose(&command.CreateGroup{
		ID: "old", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "legal", DisplayNameKey: "legal"},
	})
	c.putGroup("legal", "ann")
	c.putGroup("sales", "ann")
	c.Start(true, "id-legal", "id-sales")
	c.Customer.DeleteGroup("id-sales")
	c.Sync()
	c.want(googlePage, "Group names that are taken 1", "Find the other group", "Groups from an earlier identity provider 1")
	c.confirm(googlePage, c.rowForm(googlePage, "delete-group", "group", "old"), "Delete the group legal?")
	c.Sync()
	c.confirm(googlePage, c.rowForm(googlePage, "deselect", "group", "id-sales"), "Deselect sales?")
	c.wantSelection(true, "id-legal")
	c.Sync()
	c.wantStatus("Active")
}

func TestGoogleQuestion_isAnsweredInTheReview(t *testing.T) {
	c := newGoogleConsole(t)
	c.Start(true)
	c.addNamesake("bob")
	question := "/held-sign-ins/" + c.Sync().Findings[0].Items[0].Hold
	c.wantStatus("Needs attention")
	regiontest.WantTexts(t, c.want(googlePage, "At Google: bob@acme.example").Body, `href="/console/acme`+question+`"`)
	c.want("", "1 Google account waits for your answer.", "!held sign-in")
	c.want("/held-sign-ins", "Google account that may belong to a user 1")
	c.want("/people/user-bob", "A Google account may belong to this user")
	c.want(question, "Account at Google", "The next run of the sync creates a user", "!Account that signed in", "!Last attempt")

	answer := regiontest.WithFormValues(c.form(question, "same-person"), "candidate", fmt.Sprint("user-bob ", c.user("bob").Version))
	c.confirm(question, answer, "Is this bob@acme.example?", "The sync then updates this user")
	c.Sync()
	c.wantStatus("Active")
	c.want("/audit", "The operator assigned a Google account to", "!caused the event")
}

func TestGoogleQuestions_canBeAnsweredAtOnce(t *testing.T) {
	c := newGoogleConsole(t)
	c.Start(true)
	c.addNamesake("ann")
	c.addNamesake("bob")
	c.Sync()
	const list = "/held-sign-ins"
	c.confirm(list, c.form(list, "answer-all"), "has passed to another person", "The sync then updates these users")
	c.Sync()
	c.wantStatus("Active")
}

func TestGooglePage_offersTheRepairForGooglesReason(t *testing.T) {
	fail := func(fault googletest.Fault) func(*googleConsole) {
		return func(c *googleConsole) {
			c.Customer.SetFault(func(*googletest.Request) googletest.Fault { return fault })
		}
	}
	const leaver = "admin@acme.example gave the consent"
	for name, test := range map[string]struct {
		cause func(*googleConsole)
		texts []string
	}{
		"disabled API":   {fail(googletest.APIDisabled), []string{"403 accessNotConfigured", "APIs & Services", "!Reconnect", "!" + leaver}},
		"missing rights": {fail(googletest.Forbidden), []string{"403 forbidden", "Give them that role again", "Reconnect", leaver}},
		"quota":          {fail(googletest.QuotaUsedUp), []string{"403 quotaExceeded", "raise the quota", "!" + leaver}},
		"bad request":    {fail(googletest.Invalid), []string{"400 invalid", "subscription is active", "!" + leaver}},
		"revoked consent": {
			func(c *googleConsole) { c.Customer.RevokeConsents() }, []string{"400 invalid_grant", "Reconnect as a Google administrator", leaver},
		},
		"reauthentication": {
			func(c *googleConsole) { c.Customer.SetTokenFault(googletest.ReauthenticationRequired) },
			[]string{"invalid_rapt", "exempt trusted apps", "Reconnect", "!" + leaver},
		},
		"wrong secret": {
			func(c *googleConsole) { c.Google.SetClient("client-acme", "another secret") },
			[]string{"401 invalid_client", "enter its current secret", "Sync now", "!Reconnect", "Give a new consent", "!" + leaver},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newGoogleConsole(t)
			c.Start(true)
			test.cause(c)
			c.Sync()
			c.want(googlePage, test.texts...)
			if slices.Contains(test.texts, "!Reconnect") {
				c.want("/setup/google", test.texts[0], "Sync now", "!Reconnect")
			}
			german := c.Do(c.browser, http.MethodGet, "/console/acme"+googlePage, nil, "Accept-Language", "de")
			regiontest.WantMainText(t, german, "Antwort von Google", "! the ")
		})
	}
}

func TestGooglePage_offersToBlockTheAdministratorWhoLeft(t *testing.T) {
	c := newGoogleConsole(t)
	c.Start(true)
	c.want(googlePage, "Consent given by admin@acme.example", "!Block access")
	c.suspend(regiontest.GoogleAdmin.ID)
	c.Sync()
	c.asSetupLink().want(googlePage, "Reconnect", "!admin@acme.example", "!Block access")
	c.want(googlePage, "admin@acme.example gave the consent, and still has access here.")
	c.confirm(googlePage, c.form(googlePage, "block"), "Block Ada Admin?")
	c.wantActive(false, "admin")
	c.Sync()
	c.want(googlePage, "Reconnect", "!still has access here")
}

func TestGoogleConsent_warnsThatItExpires(t *testing.T) {
	c := newGoogleConsole(t)
	c.Customer.ConsentLifetime = 7 * 24 * time.Hour
	const warning = "Google has limited the lifetime of your consent."
	regiontest.WantMainText(t, c.consent(googlePage, regiontest.GoogleAdmin.Email), warning, "Expires")
	c.Sync()
	c.Approve()
	for _, path := range []string{"", "/directory-sync", googlePage, "/setup/google", googlePlanStep} {
		if page := c.want(path); strings.Count(page.Body, warning) != 1 {
			t.Errorf("%q has the warning %d times", path, strings.Count(page.Body, warning))
		}
	}
	c.wantStatus("Needs attention")
	c.Customer.ConsentLifetime = 0
	regiontest.WantMainText(t, c.consent(googlePage, regiontest.GoogleAdmin.Email), "!"+warning)
}

func TestGoogleGroups_areSelectedByPatterns(t *testing.T) {
	c := newGoogleConsole(t, "ann")
	c.putGroup("app-crm", "ann")
	c.putGroup("sales", "ann")
	c.Connect()
	preview := c.FillIn(c.browser, googleGroupsPage, "search", "everybody", "false", "patterns", " APP-* \r\n\r\nteam, *\r\n")
	regiontest.WantMainText(t, preview, "Groups that match now 1 app-crm")
	c.wantPatterns()
	c.post(googleGroupsPage, regiontest.DefaultFormValues(t, preview, "save"))
	c.wantPatterns("APP-*", "team, *")
	c.Sync()
	c.Approve()
	c.putGroup("app-wiki", "ann")
	c.Sync()
	c.want("/groups", "app-crm", "app-wiki", "!sales")
	c.want(googlePage, "Patterns APP-*")
	c.want("/audit", "Patterns:", "APP-*")

	form := regiontest.WithFormValues(c.form(googleGroupsPage, "save"), "patterns", "")
	regiontest.WantMainText(t, c.post(googleGroupsPage, form), "Select at least one group")
	c.confirm(googleGroupsPage, regiontest.WithFormValues(form, "ids", "id-sales"), "Provision fewer users or groups?")
	c.wantPatterns()
}

func TestGoogleGroups_oldFormKeepsANewPattern(t *testing.T) {
	c := newGoogleConsole(t)
	c.Start(true)
	old := c.form(googleGroupsPage, "save")
	c.FillIn(c.browser, googleGroupsPage, "save", "patterns", "app-*")
	c.post(googleGroupsPage, regiontest.WithFormValues(old, "patterns", "team-*"))
	c.wantPatterns("app-*", "team-*")
}
