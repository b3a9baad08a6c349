package dev

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"domicile/cmd/domicile/dev"
	"domicile/internal/api"
	"domicile/test/region"
)

// newOrganization is an organization that has nothing but a root user. The demo identity provider has a client and an
// account for it.
type newOrganization struct {
	t                  *testing.T
	region             dev.RegionManifest
	path               string // below /api/v1
	slug, domain, user string
	setup              string          // URL of the guided setup
	owner              context.Context // the root user's browser
}

func startGuidedSetup(t *testing.T) *newOrganization {
	slug := "guided-" + strings.ToLower(rand.Text()[:8]) // unique, so that the test can be repeated
	o := &newOrganization{t: t, region: devEnv.Regions[1], slug: slug, domain: slug + ".example", owner: newBrowser(t)}
	o.user, o.setup = "nina@"+o.domain, homeURL(o.region)+"/console/"+slug+"/setup"
	addDemoCustomer(t, o.user, slug)
	var created api.Organization
	callAsOperator(t, o.region, http.MethodPost, "/organizations", map[string]any{
		"slug": slug, "name": "Kestrel", "scim": "off", "root": map[string]any{"email": "root@" + o.domain},
	}, &created)
	o.path = "/organizations/" + created.ID
	t.Cleanup(func() {
		operator := region.API{Client: client, Base: o.region.URL + "/api/v1", Token: o.region.OperatorToken}
		if err := operator.Do(context.WithoutCancel(t.Context()), http.MethodDelete, o.path, nil, nil); err != nil {
			t.Error(err)
		}
	})
	addAuthenticator(t, o.owner)
	enrollPasskey(t, o.owner, awaitEmail(t, "root@"+o.domain, enrollmentLink))
	signInWithPasskey(t, o.owner, o.region.LoginURL+"/emergency?return_to=/console/"+slug+"/setup", "root@"+o.domain)
	awaitText(t, o.owner, o.setup, "0 of 10 steps done")
	return o
}

// expect waits for a text at a step, and checks that the page reports no problem.
func (o *newOrganization) expect(step, text string) {
	o.t.Helper()
	awaitText(o.t, o.owner, o.setup+step, text)
	o.checkNoProblem()
}

func (o *newOrganization) checkNoProblem() {
	o.t.Helper()
	if problem := o.read(".problem, .fault, .chip.bad"); problem != "" {
		location, _ := currentPage(o.owner)
		o.t.Fatalf("%s reports a problem: %s", location, problem)
	}
}

// read returns the text of the first element that matches, or "" if there is none.
func (o *newOrganization) read(selector string) string {
	o.t.Helper()
	text, err := chromedp.Run(o.owner, chromedp.Evaluate[string](
		fmt.Sprintf(`document.querySelector(%q)?.textContent ?? ""`, selector)))
	if err != nil {
		o.t.Fatal(err)
	}
	return text
}

// next takes screenshots of the current step, and continues with the following one.
func (o *newOrganization) next(name string) {
	o.t.Helper()
	takeScreenshots(o.t, o.owner, "guided-"+name)
	clickAndWait(o.t, o.owner, "continue after "+name, "#continue")
}

func (o *newOrganization) saveCredentials(issuer, secret, domain string) {
	o.t.Helper()
	submitForm(o.t, o.owner, "save", "#issuer", issuer, "#client_id", o.slug, "#client_secret", secret, "#domains", domain)
}

func (o *newOrganization) testSignIn() {
	o.t.Helper()
	submitForm(o.t, o.owner, "test")
	awaitText(o.t, o.owner, devEnv.IdP.Issuer, "Demo identity provider")
	submitIdPCredentials(o.t, o.owner, demoUser(o.t, o.user))
	awaitText(o.t, o.owner, homeURL(o.region), "This was only a test")
}

// The owner only follows the buttons of the guided setup. Whatever others do appears without a reload.
func TestBrowser_guidedSetupLeadsToUserWithTeam(t *testing.T) {
	t.Parallel()
	o := startGuidedSetup(t)
	o.next("start")
	takeScreenshots(t, o.owner, "guided-provider")
	clickAndWait(t, o.owner, "choose the provider", `.tiles a[href*="keycloak"]`)
	o.expect("/urls", "Valid redirect URIs")
	o.next("urls")
	takeScreenshots(t, o.owner, "guided-credentials")
	o.saveCredentials(devEnv.IdP.Issuer, devEnv.IdP.Spare.ClientSecret, o.domain)

	o.expect("/domain", "Waiting for your DNS administrator")
	takeScreenshots(t, o.owner, "guided-domain-waiting")
	publishTXTRecord(t, o.read(".values div:first-child code"), o.read(".values div:last-child code"))
	o.expect("/domain", "Your domain is verified")
	o.next("domain")

	takeScreenshots(t, o.owner, "guided-test")
	o.testSignIn()
	awaitText(t, o.owner, homeURL(o.region), "The connection works")
	o.checkNoProblem()
	o.next("tested")

	submitForm(t, o.owner, "submit")
	o.expect("/enable", "Waiting for the service operator")
	takeScreenshots(t, o.owner, "guided-enable-waiting")
	var pending api.ConnectionRequests
	callAsOperator(t, o.region, http.MethodGet, o.path+"/connection-requests", nil, &pending)
	callAsOperator(t, o.region, http.MethodPost, o.path+"/connection-requests/"+pending.Requests[0].ID+"/approve",
		map[string]any{"version": pending.Requests[0].Version}, nil)
	submitForm(t, o.owner, "activate")
	o.expect("/enable", "Users can sign in once directory sync has added them.")
	o.next("enabled")

	submitForm(t, o.owner, "activate")
	submitForm(t, o.owner, "create-token")
	o.expect("/token", "SCIM 2.0 endpoint")
	var provider dev.OrganizationManifest
	provider.SCIM.Base, provider.SCIM.Token = o.read("#scim-url code"), o.read("#scim-token code")
	o.next("token")

	o.expect("/first-user", "Waiting for your identity provider")
	takeScreenshots(t, o.owner, "guided-first-user-waiting")
	var user struct{ ID string }
	callSCIM(t, provider, http.MethodPost, "/Users", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": o.user, "displayName": "Nina Berg",
		"active": true, "emails": []map[string]any{{"value": o.user, "primary": true}},
	}, &user)
	callSCIM(t, provider, http.MethodPost, "/Groups", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": "Finance",
		"members": []map[string]any{{"value": user.ID}},
	}, nil)
	o.expect("/first-user", o.user)
	o.next("first-user")

	submitForm(t, o.owner, "map", "#role", "administrator")
	submitForm(t, o.owner, "apply")
	o.expect("/groups", "The mappings were updated.")
	o.next("groups")

	submitForm(t, o.owner, "save", "#break_glass", "help@"+o.domain)
	o.expect("/break-glass", "Waiting for the account’s holder")
	takeScreenshots(t, o.owner, "guided-break-glass-waiting")
	other := newBrowser(t)
	runStep(t, other, "follow the link", chromedp.Navigate(awaitEmail(t, "help@"+o.domain, enrollmentLink)))
	clickAndWait(t, other, "create recovery codes", `form[action$="/codes"] button`)
	o.expect("/break-glass", "A break-glass account is ready")
	o.next("break-glass")
	o.expect("", "10 of 10 steps done")
	o.expect("", "Try signing in")
	takeScreenshots(t, o.owner, "guided-complete")

	signInWithSSO(t, other, o.region, demoUser(t, o.user))
	awaitText(t, other, homeURL(o.region)+"/", "Nina Berg")
	var access api.UserAccess
	callAsOperator(t, o.region, http.MethodGet, o.path+"/users/"+user.ID+"/access", nil, &access)
	if len(access.Teams) != 1 || access.Teams[0].Name != "Finance" || access.Role != "administrator" {
		t.Errorf("the user has the access %+v", access)
	}
}

func TestBrowser_guidedSetupNamesTheFixForCommonMistakes(t *testing.T) {
	t.Parallel()
	o := startGuidedSetup(t)
	issuer, secret := devEnv.IdP.Issuer, devEnv.IdP.Spare.ClientSecret
	wantFix := func(mistake, selector, fix string) {
		t.Helper()
		if got := o.read(selector); !strings.Contains(got, fix) {
			_, text := currentPage(o.owner)
			t.Fatalf("%s: the message is %q, want %q. The page is:\n%s", mistake, got, fix, text)
		}
		takeScreenshots(t, o.owner, "mistake-"+mistake)
	}
	runStep(t, o.owner, "open the credentials", chromedp.Navigate(o.setup+"/credentials"))

	o.saveCredentials(issuer+"/authorize", secret, o.domain)
	wantFix("issuer", "#issuer + .fault", "Copy the issuer from your identity provider again")

	o.saveCredentials(issuer, "the ID of the secret", o.domain)
	wantFix("secret", "#client_secret ~ .fault", "use the value of the secret rather than its ID")

	o.saveCredentials(issuer, secret, "gmail.com")
	wantFix("domain", "#domains + .fault", "enter a domain that your organization owns")

	runStep(t, o.owner, "decline directory sync", chromedp.Click(`[type="checkbox"][name="directory_sync"]`))
	o.saveCredentials(issuer, secret, o.domain)
	name, value := o.read(".values div:first-child code"), o.read(".values div:last-child code")
	publishTXTRecord(t, name+"."+o.domain, value) // the DNS service has appended the zone to the full name
	submitForm(t, o.owner, "verify")
	wantFix("record", "#live .problem", "enter only this name: _domicile-challenge")
	publishTXTRecord(t, name, value)
	submitForm(t, o.owner, "verify")
	clickAndWait(t, o.owner, "continue", "#continue")

	o.testSignIn()
	wantFix("no-users", ".steps li:has(.dot.bad) p", "request directory sync or let users be created when they first sign in")
	clickAndWait(t, o.owner, "edit the connection", "#edit")
	runStep(t, o.owner, "choose just-in-time users", chromedp.Click(`[type="checkbox"][name="just_in_time"]`))
	submitForm(t, o.owner, "save")
	o.expect("/domain", "Your domain is verified")
}
