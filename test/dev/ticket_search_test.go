package dev

import (
	"context"
	"crypto/rand"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// accessTicket is an owner of the demo organization, and a provisioned user whom a ticket is about.
type accessTicket struct {
	t             *testing.T
	owner         context.Context
	console       string
	user, address string
	name          string
}

func newAccessTicket(t *testing.T) *accessTicket {
	t.Helper()
	region, unique := devEnv.Regions[0], strings.ToLower(rand.Text()[:8])
	organization := region.Organizations[0]
	ticket := &accessTicket{
		t: t, owner: newBrowser(t), console: homeURL(region) + "/console/" + organization.Slug,
		address: "bob-" + unique + "@acme.example", name: "Bob " + unique,
	}
	var user struct{ ID string }
	callSCIM(t, organization, http.MethodPost, "/Users", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": ticket.address, "displayName": ticket.name, "active": true,
	}, &user)
	ticket.user = user.ID
	inviteToFirstOrganization(t, "owner@"+unique+".example", "owner")
	signInByEmail(t, ticket.owner, region, "owner@"+unique+".example")
	return ticket
}

// search starts at the overview, and opens the first result.
func (ticket *accessTicket) search(text, path, wantText string) {
	ticket.t.Helper()
	runStep(ticket.t, ticket.owner, "search for "+text, chromedp.Navigate(ticket.console), chromedp.Click("#search-control"), chromedp.KeyEvent(text+kb.Enter))
	awaitText(ticket.t, ticket.owner, ticket.console+path, wantText)
}

func TestTicket_whyDoesBobHaveAdmin(t *testing.T) {
	t.Parallel()
	ticket := newAccessTicket(t)
	page := "/people/" + ticket.user
	ticket.search(ticket.name, page, "default role")
	runStep(t, ticket.owner, "open the dialog", chromedp.Click(`.section-head:has(#access) summary`))
	submitForm(t, ticket.owner, "give", "#role", "administrator")
	awaitText(t, ticket.owner, ticket.console+page, "The role was assigned.")

	ticket.search(ticket.name, page, "assigned manually, since")
	awaitScript(t, ticket.owner, `[...document.querySelectorAll("tr")].some((row) => /Administrator.*assigned manually.*, by owner@/s.test(row.textContent))`)
	takeScreenshots(t, ticket.owner, "ticket-why-admin")
}

func TestTicket_leaverStillHasAccess(t *testing.T) {
	t.Parallel()
	ticket, region := newAccessTicket(t), devEnv.Regions[0]
	addDemoCustomer(t, ticket.address, strings.ReplaceAll(ticket.name, " ", "-"))
	leaver := newSignedInBrowser(t, region, ticket.address, ticket.name)

	page := "/people/" + ticket.user
	ticket.search(ticket.address, page, "Your identity provider manages this user.")
	submitForm(t, ticket.owner, "block")
	clickAndWait(t, ticket.owner, "confirm", "dialog button.danger")
	awaitText(t, ticket.owner, ticket.console+page, "An owner has blocked the user.")
	runStep(t, leaver, "reload", chromedp.Navigate(homeURL(region)+"/"))
	awaitText(t, leaver, region.LoginURL, "Sign in")

	// The identity provider still manages the user, so its deactivation succeeds once the sync works again.
	setUserActive(t, region.Organizations[0], ticket.address, false)
	ticket.search(ticket.address, page, "Deactivated")
}

func TestTicket_findsTaskAndReferenceBySearch(t *testing.T) {
	t.Parallel()
	ticket, region := newAccessTicket(t), devEnv.Regions[0]
	ticket.search("certificate", "/sign-in", "Single sign-on")

	stranger, address := newBrowser(t), "not-"+ticket.address
	addDemoCustomer(t, address, strings.ReplaceAll(ticket.name, " ", "-"))
	signInWithSSO(t, stranger, region, demoUser(t, address))
	awaitText(t, stranger, homeURL(region), "ask your administrator for access")
	pasted := evaluateText(t, stranger, `document.querySelector(".reference").textContent`)

	// A refusal reaches the log a few seconds late.
	awaitScript(t, ticket.owner, `void fetch("`+ticket.console+`/search?search=`+pasted+`").then((r) => r.text()).then((page) => window.page = page), `+
		`window.page?.includes("could not sign in") ?? false`)
	ticket.search(pasted, "/sign-ins", "No one in your organization matches this account.")
	awaitText(t, ticket.owner, ticket.console, address)
}
