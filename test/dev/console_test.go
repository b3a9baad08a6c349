package dev

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"domicile/cmd/domicile/dev"
	"domicile/test/region"
)

// submitForm fills in a form and clicks the button for the given action. The remaining arguments alternate between CSS
// selectors and the values to enter.
func submitForm(t *testing.T, browser context.Context, action string, fields ...string) {
	t.Helper()
	button := fmt.Sprintf(`button[name="do"][value=%q]:not(.default)`, action)
	hidden := fmt.Sprintf(`form:has(input[name="do"][value=%q]) button[type="submit"]`, action)
	for i := 0; i < len(fields); i += 2 {
		runStep(t, browser, action+": "+fields[i], chromedp.WaitReady(fields[i]), chromedp.SetValue(fields[i], fields[i+1]))
	}
	clickAndWait(t, browser, action, button+", "+hidden)
}

// A new customer can be onboarded entirely in the browser. The operator creates an organization. Its owner adds a
// passkey, verifies a domain, and then connects and tests the identity provider. The operator approves the connection.
// Finally, groups are provisioned and mapped. A provisioned user can sign in, and loses access when deactivated by the
// identity provider.
func TestBrowser_onboardsCustomerInConsole(t *testing.T) {
	t.Parallel()
	onboardCustomer(t, true)
}

// Onboarding also works without JavaScript. The owner is invited and signs in with an emailed code. If a form is
// submitted after the session has ended, the entered values are preserved.
func TestBrowser_onboardsCustomerWithoutJavaScript(t *testing.T) {
	t.Parallel()
	owner, console, email := onboardCustomer(t, false)
	runStep(t, owner, "open the people page", chromedp.Navigate(console+"/people"),
		chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
			_, err := cdp.Call(ctx, tab, network.ClearBrowserCookies, cdp.Empty{})
			return err
		}))
	runStep(t, owner, "open the dialog", chromedp.Click("details.dialog > summary"))
	submitForm(t, owner, "invite", "#email", "late@late.example")
	awaitText(t, owner, console+"/people", "Your session has ended")
	takeScreenshots(t, owner, "session-ended")
	tab, closeTab := chromedp.NewContext(owner)
	defer closeTab()
	signInByEmail(t, tab, devEnv.Regions[1], email)
	awaitText(t, tab, console, "Hopper")
	clickAndWait(t, owner, "resubmit the form", "main form button")
	awaitText(t, owner, console+"/people", "late@late.example")
}

// onboardCustomer onboards a new customer, with or without JavaScript. It returns the owner's browser, the URL of the
// console, and the owner's email address.
func onboardCustomer(t *testing.T, withJavaScript bool) (owner context.Context, console, email string) {
	t.Helper()
	eu := devEnv.Regions[1]
	home := homeURL(eu)
	slug := "hopper-" + strings.ToLower(rand.Text()[:8]) // unique, so that the test can be repeated
	rootEmail := "root@" + slug + ".example"
	console = home + "/console/" + slug
	domain := slug + "-staff.example"
	grace := "grace@" + domain
	addDemoCustomer(t, grace, slug)

	operator, owner := newBrowser(t), newBrowser(t)
	if !withJavaScript {
		disableJavaScript(t, operator)
		disableJavaScript(t, owner)
	}
	var link struct {
		URL string `json:"url"`
	}
	callAsOperator(t, eu, http.MethodPost, "/console-links", nil, &link)
	runStep(t, operator, "open the console", chromedp.Navigate(link.URL))
	clickAndWait(t, operator, "open the console", "main form button")
	awaitText(t, operator, home+"/region", "Nodes")
	takeScreenshots(t, operator, "console-region")
	runStep(t, operator, "open the organizations page", chromedp.Navigate(home+"/region/organizations"),
		chromedp.Click(".dialog > summary"))
	submitForm(t, operator, "create", "#name", "Hopper", "#slug", slug, `input[name="root.email"]`, rootEmail)
	awaitText(t, operator, home+"/region/organizations", "Hopper was created. Its root user has the address")
	t.Cleanup(func() {
		if err := region.RunBinary(context.WithoutCancel(t.Context()), devEnv.binary, "org", "delete", slug, "--yes", "--dev",
			devEnv.dir, "--region", eu.ID); err != nil {
			t.Error(err)
		}
	})

	if email = "owner@" + slug + ".example"; withJavaScript {
		addAuthenticator(t, owner)
		enrollPasskey(t, owner, awaitEmail(t, rootEmail, enrollmentLink))
		signInWithPasskey(t, owner, eu.LoginURL+"/local?return_to=/console", rootEmail)
	} else {
		runStep(t, operator, "open the people page", chromedp.Navigate(console+"/people"))
		runStep(t, operator, "open the dialog", chromedp.Click("details.dialog > summary"))
		submitForm(t, operator, "invite", "#email", email, "#role", "owner")
		submitForm(t, operator, "invite") // inviting an owner requires confirmation
		signInByEmail(t, owner, eu, email)
	}
	awaitText(t, owner, console, "Finish your setup")
	takeScreenshots(t, owner, "console-overview")
	connectIdentityProvider(t, operator, owner, home, slug, domain)
	organization := provisionGroup(t, owner, console, grace, withJavaScript)

	runStep(t, owner, "open the group mappings", chromedp.Navigate(console+"/rules"))
	submitForm(t, owner, "review", `tr:has(input[name="auto.roles.group"]) select`, "administrator")
	awaitText(t, owner, console+"/rules", "Apply changes")
	takeScreenshots(t, owner, "console-preview")
	submitForm(t, owner, "apply")
	awaitText(t, owner, console+"/rules", "Compilers")

	person := newBrowser(t)
	signInWithSSO(t, person, eu, demoUser(t, grace))
	awaitText(t, person, home+"/", "Grace Brewster")
	setUserActive(t, organization, grace, false)
	runStep(t, person, "open the console", chromedp.Navigate(home+"/console"))
	awaitText(t, person, eu.LoginURL, "Sign in")
	return owner, console, email
}

func disableJavaScript(t *testing.T, browser context.Context) {
	t.Helper()
	runStep(t, browser, "disable JavaScript", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, emulation.SetScriptExecutionDisabled,
			emulation.SetScriptExecutionDisabledParams{Value: true})
		return err
	}))
}

// connectIdentityProvider sets up single sign-on. The owner verifies a domain, and then connects and tests
// the demo identity provider. The operator approves the connection, and the owner activates it.
func connectIdentityProvider(t *testing.T, operator, owner context.Context, home, slug, domain string) {
	t.Helper()
	console := home + "/console/" + slug
	runStep(t, owner, "open the domains page", chromedp.Navigate(console+"/domains"), chromedp.Click(".dialog summary"))
	takeScreenshots(t, owner, "console-domains")
	submitForm(t, owner, "claim", `input[name="name"]`, domain)
	awaitText(t, owner, console+"/domains", "Not verified")
	value, err := chromedp.Run(owner,
		chromedp.Evaluate[string](`document.querySelectorAll(".values [data-copy]")[1].dataset.copy`))
	if err != nil {
		t.Fatal(err)
	}
	publishTXTRecord(t, "_domicile-challenge."+domain, value)
	submitForm(t, owner, "verify")
	awaitText(t, owner, console+"/domains", "Verified")

	runStep(t, owner, "choose the provider", chromedp.Navigate(console+"/sign-in"))
	clickAndWait(t, owner, "start the guided setup", ".head a.primary")
	clickAndWait(t, owner, "choose the provider", `.tiles a[href*="product=generic"]`)
	clickAndWait(t, owner, "choose the protocol", `.tiles a[href*="/urls?provider=generic"]`)
	clickAndWait(t, owner, "go to the credentials", "#continue")
	submitForm(t, owner, "save", "#issuer", devEnv.IdP.Issuer, "#client_id", slug, "#client_secret",
		devEnv.IdP.Spare.ClientSecret, "#domains", domain)
	clickAndWait(t, owner, "go to the test", "#continue")
	submitForm(t, owner, "test")
	awaitText(t, owner, devEnv.IdP.Issuer, "Demo identity provider")
	submitIdPCredentials(t, owner, demoUser(t, "grace@"+domain))
	awaitText(t, owner, home, "Data from the identity provider")
	takeScreenshots(t, owner, "console-test")
	clickAndWait(t, owner, "go to the review", "#continue")
	submitForm(t, owner, "submit")
	awaitText(t, owner, console+"/setup/enable", "The service operator is reviewing your request.")

	runStep(t, operator, "open the pending reviews", chromedp.Navigate(home+"/region/reviews"))
	clickAndWait(t, operator, "open the request", fmt.Sprintf(`a[href*=%q]`, slug))
	awaitText(t, operator, console+"/requests/", "Note to the owner")
	takeScreenshots(t, operator, "console-review")
	submitForm(t, operator, "approve")
	awaitText(t, operator, console+"/requests/", "The request was approved.")
	runStep(t, owner, "reload", chromedp.Reload())
	submitForm(t, owner, "activate")
	awaitText(t, owner, console+"/setup/enable", "Single sign-on is enabled")
	runStep(t, owner, "open the single sign-on page", chromedp.Navigate(console+"/sign-in"))
	takeScreenshots(t, owner, "console-sign-in")
}

// provisionGroup creates a SCIM token in the console and uses it to provision a user and a group.
func provisionGroup(
	t *testing.T, owner context.Context, console, grace string, withJavaScript bool,
) (organization dev.OrganizationManifest) {
	t.Helper()
	runStep(t, owner, "open the directory sync page", chromedp.Navigate(console+"/directory-sync"),
		chromedp.Click(".dialog summary"))
	takeScreenshots(t, owner, "console-directory-sync")
	submitForm(t, owner, "create-token", "#name", "Hopper’s provider")
	awaitText(t, owner, console+"/directory-sync", "This is shown only once.")
	var err error
	if organization.SCIM.Token, err = chromedp.Run(owner, chromedp.Evaluate[string](
		`[...document.querySelectorAll("[data-copy]")].map((b) => b.dataset.copy).find((v) => v.startsWith("dom_"))`)); err != nil {
		t.Fatal(err)
	}
	if organization.SCIM.Base, err = chromedp.Run(owner, chromedp.Evaluate[string](
		`[...document.querySelectorAll("[data-copy]")].map((b) => b.dataset.copy).find((v) => v.includes("/scim/v2/"))`)); err != nil {
		t.Fatal(err)
	}
	runStep(t, owner, "wait for the provider", chromedp.Navigate(console+"/directory-sync"))
	awaitText(t, owner, console+"/directory-sync", "Waiting for the first request")
	var created struct {
		ID string `json:"id"`
	}
	callSCIM(t, organization, http.MethodPost, "/Users", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": grace,
		"displayName": "Grace Brewster", "active": true,
		"emails": []map[string]any{{"value": grace, "primary": true}},
	}, &created)
	callSCIM(t, organization, http.MethodPost, "/Groups", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": "Compilers",
		"members": []map[string]any{{"value": created.ID}},
	}, nil)
	if !withJavaScript {
		runStep(t, owner, "reload", chromedp.Reload())
	}
	// With JavaScript, the page updates without a reload.
	awaitText(t, owner, console+"/directory-sync", "Your identity provider is connected")
	return organization
}
