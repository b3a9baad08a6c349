package dev

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestBrowser_confirmsInDialogOrOnPage(t *testing.T) {
	t.Parallel()
	organization, console := createOrganization(t)
	for _, withJavaScript := range []bool{true, false} {
		user := inviteUser(t, organization, "Nina Berg", strconv.FormatBool(withJavaScript)+"@lists.example")
		browser, page := newBrowser(t), console+"/people/"+user
		if !withJavaScript {
			disableJavaScript(t, browser)
		}
		openAsOperator(t, browser)
		ask := func() {
			t.Helper()
			runStep(t, browser, "open the menu", chromedp.Click(".head .row-menu summary"))
			submitForm(t, browser, "delete")
			awaitText(t, browser, page, "Remove Nina Berg?")
			awaitScript(t, browser, `Boolean(document.querySelector("dialog:modal [data-cancel]:focus")) == `+strconv.FormatBool(withJavaScript))
		}
		runStep(t, browser, "open the user", chromedp.Navigate(page))
		ask()
		takeScreenshots(t, browser, "confirm-scripts-"+strconv.FormatBool(withJavaScript))
		clickAndWait(t, browser, "cancel", "[data-cancel]")
		if withJavaScript {
			awaitScript(t, browser, `!document.querySelector("dialog.confirm") && document.activeElement.matches(".row-menu summary")`)
		}
		var found struct {
			Deleted any `json:"deleted"`
		}
		if callAsOperator(t, devEnv.Regions[0], http.MethodGet, organization+"/users/"+user, nil, &found); found.Deleted != nil {
			t.Fatal("the user was removed without a confirmation")
		}
		ask()
		clickAndWait(t, browser, "confirm", ".confirmation button.danger")
		awaitText(t, browser, console+"/people", "The user was removed.")
	}
}

// Only some invitations need a confirmation. The others run once, and show their result or their error.
func TestBrowser_showsResultOfActionThatNeedsNoConfirmation(t *testing.T) {
	t.Parallel()
	_, console := createOrganization(t)
	browser := newBrowser(t)
	openAsOperator(t, browser)
	invite := func(email, role string) {
		t.Helper()
		runStep(t, browser, "open the form", chromedp.Navigate(console+"/people"), chromedp.Click(".dialog summary"))
		submitForm(t, browser, "invite", "#email", email, "#role", role)
	}
	runStep(t, browser, "open the form", chromedp.Navigate(console+"/people"), chromedp.Click(".dialog summary"))
	takeScreenshots(t, browser, "form-dialog")
	runStep(t, browser, "cancel", chromedp.SendKeys("#email", "typo"), chromedp.Click(".dialog [data-close]"))
	awaitScript(t, browser, `document.activeElement.matches(".dialog:not([open]) > summary") && !document.querySelector("#email").value`)
	invite("nina@lists.example", "administrator")
	awaitText(t, browser, console+"/people/", "nina@lists.example was invited.")
	invite("nina@lists.example", "administrator")
	awaitScript(t, browser, `document.activeElement.matches('#email[aria-invalid][value="nina@lists.example"]')`)
	invite("omar@lists.example", "owner")
	clickAndWait(t, browser, "confirm", "dialog button.danger")
	awaitText(t, browser, console+"/people/", "omar@lists.example was invited.")
}
