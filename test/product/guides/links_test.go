package guides_test

import (
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/httpapi/refusals"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/oidc/local"
	"domicile/test/product/regiontest"
)

// listReasons returns the refusal reasons that a source file declares.
func listReasons(t *testing.T, file string) (reasons []string) {
	t.Helper()
	source, err := os.ReadFile("../../../" + file)
	for _, found := range regexp.MustCompile(`\bReason += "(\w+)"`).FindAllSubmatch(source, -1) {
		reasons = append(reasons, string(found[1]))
	}
	if err != nil || len(reasons) < 20 {
		t.Fatalf("%s declares the reasons %v: %v", file, reasons, err)
	}
	return reasons
}

func TestRefusalPages_linkToGuideThatRevealsNoMoreThanTheirText(t *testing.T) {
	t.Parallel()
	providerReasons, localReasons := listReasons(t, "oidc/refusal.go"), listReasons(t, "oidc/local/refusal.go")
	var providerPages, localPages []refusals.Page
	for _, reason := range providerReasons {
		for _, refusal := range []*oidc.Refusal{{}, {IsKeptOut: true}, {Provider: "access_denied"}} {
			refusal.Reason = oidc.Reason(reason)
			providerPages = append(providerPages, refusals.SignInPage(refusal))
		}
	}
	for _, reason := range localReasons {
		localPages = append(localPages, refusals.LocalSignInPage(&local.Refusal{Reason: local.Reason(reason)}))
	}
	guides, reasons := regiontest.NewEnv(t, true).NewGuideCrawler("/guides/"), slices.Concat(providerReasons, localReasons)
	guideByText := make(map[string]ui.Guide)
	for _, page := range slices.Concat(providerPages, localPages) {
		text, guide := page.Message.Text, page.Message.Guide
		guides.Follow(text, ui.Domicile.GuideURL(guide))
		if other, ok := guideByText[text]; ok && other != guide {
			t.Errorf("%q links to both %s and %s", text, other, guide)
		}
		guideByText[text] = guide
		if _, section, _ := strings.Cut(string(guide), "#"); slices.Contains(reasons, section) {
			t.Errorf("%q reveals the reason %s", text, section)
		}
	}
	for _, reason := range reasons { // The console links to these.
		guides.Follow("the reason", "/guides/refusal-reasons.html#"+reason)
	}
}

func TestRefusalPage_hasOneLinkWhetherOrNotTheUserExists(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	acme, branded := addBrandedTenant(e)
	acme.AddIdPUser("stranger", "stranger@acme.example", nil)
	acme.Propose(&command.ReplaceUser{
		ID: acme.AddProvisionedUser("ann", "ann@acme.example"), UserFields: regiontest.NewUserFields("ann@acme.example", false, "ann@acme.example"),
	})
	guides := e.NewGuideCrawler(branded)
	for email, reason := range map[string]oidc.Reason{"stranger@acme.example": oidc.ReasonNotProvisioned, "ann@acme.example": oidc.ReasonInactive} {
		b := e.NewBrowser()
		page := e.SignIn(b, email)
		e.WantRefusal(b, page, reason)
		regiontest.WantMainText(t, page, "Guide for your administrator")
		if got := guides.FollowLinks(email, page); !slices.Equal(got, []string{branded + "refusals.html"}) {
			t.Errorf("the page for %s links to %v", email, got)
		}
	}

	e.SetRegionBrand(ui.BrandSettings{Support: "mailto:help@saas.example"}, false)
	page := e.SignIn(e.NewBrowser(), "stranger@acme.example")
	regiontest.WantTexts(t, page.Body, "You don’t have access", `<a href="mailto:help@saas.example">Help</a>`, "!/guides", "!Guide for")
}

func TestRefusalPage_doesNotRevealOrganizationWithoutBrand(t *testing.T) {
	t.Parallel()
	env := regiontest.NewLocalEnv(t)
	guides := env.NewGuideCrawler("/guides/")
	for _, organization := range []string{"acme", "unknown"} {
		form := url.Values{"organization": {organization}, "credential": {"{}"}}
		page := env.Post(env.NewBrowser(), "/login/local/passkey", form, "Accept-Language", "de")
		regiontest.WantMainText(t, page, "Anleitung für Ihren Administrator (Englisch)")
		if got := guides.FollowLinks(organization, page); page.Status < http.StatusBadRequest || len(got) != 1 || strings.Contains(got[0], "/for/") {
			t.Errorf("%s: status %d with the links %v", organization, page.Status, got)
		}
	}
}

func TestEnrollmentEmails_linkToGuide(t *testing.T) {
	t.Parallel()
	env := regiontest.NewLocalEnv(t)
	guides := env.NewGuideCrawler("/guides/")
	for _, to := range []string{regiontest.RootEmail, regiontest.BreakGlassEmail, regiontest.InvitedEmail} {
		_, err := env.Nodes[0].Services().Local.MailSetup(t.Context(), api.Call{Organization: string(env.ID)}, api.SetupMail{Email: to})
		emails := env.TakeEmails()
		if err != nil || len(emails) != 1 || emails[0].Organization != env.ID {
			t.Fatalf("%s: got %v: %v", to, emails, err)
		}
		guides.Follow("the email to "+to, ui.Domicile.GuideURL(emails[0].Guide))
	}
}
