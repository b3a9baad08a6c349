package google

import (
	"bytes"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

func (w *workspace) startConsent() (callback string, finish func() regiontest.Reply) {
	b := w.OpenAsOperator()
	start := w.Do(b, http.MethodPost, "/console/acme/google-sync", url.Values{"do": {"connect"}})
	callback = start.Header.Get("Location")
	return callback, func() regiontest.Reply { return w.CompleteSignIn(b, callback, regiontest.GoogleAdmin.Email) }
}

func (w *workspace) wantConnected(want bool) {
	w.t.Helper()
	if _, got := w.State().GoogleSync(); got != want {
		w.t.Errorf("connected: %t, want %t", got, want)
	}
}

func TestConsent_asksOnlyToReadAndSignsNobodyIn(t *testing.T) {
	w := newWorkspace(t)
	location, finish := w.startConsent()
	if got, want := regiontest.MustParseURL(t, location).Query().Get("scope"), "openid profile email "+strings.Join(google.Scopes, " "); got != want {
		t.Errorf("scope %q, want %q", got, want)
	}
	finish()
	sync, ok := w.State().GoogleSync()
	if !ok || sync.Customer != "C0acme" || bytes.Contains(sync.Token, []byte("1//")) {
		t.Fatalf("stored: %+v", sync)
	}
	if users := w.State().UserCount(directory.SourceJIT); users != 0 {
		t.Errorf("the consent created %d users", users)
	}
}

func TestConsent_isRefusedUnlessItCanReadThisOrganizationsDirectory(t *testing.T) {
	for name, test := range map[string]struct {
		prepare     func(*workspace)
		email, want string
	}{
		"not an administrator": {func(w *workspace) { w.hire("ann") }, address("ann"), "Google denied access"},
		"a declined scope":     {func(w *workspace) { w.Customer.DeclinedScope = google.Scopes[1] }, address("admin"), "Google denied access"},
		"a disabled API":       {func(w *workspace) { w.failAt("", googletest.APIDisabled) }, address("admin"), "Enable the Admin SDK"},
		"an outage":            {func(w *workspace) { w.failAt("", googletest.Down) }, address("admin"), "try again"},
		"another domain": {func(w *workspace) {
			w.Google.AddCustomer("C0other").PutUser(googletest.User{ID: "900", Email: "boss@other.example", Admin: true})
		}, "boss@other.example", "verified domains"},
		"a SCIM token": {func(w *workspace) {
			regiontest.MustRunAsOwner(w.Tenant, do.CreateScimToken, api.NewScimToken{Name: "Okta"}, "")
		}, address("admin"), "only one directory source"},
		"directory sync is off": {func(w *workspace) {
			w.UpdateOrg(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMOff })
		}, address("admin"), "nable directory sync first"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			test.prepare(w)
			regiontest.WantTexts(t, w.Consent(w.OpenAsOperator(), test.email).Body, test.want)
			w.wantConnected(false)
		})
	}
}

func TestConsent_countsOnlyInTheBrowserThatStartedIt(t *testing.T) {
	w := newWorkspace(t)
	location, _ := w.startConsent()
	other := w.OpenAsOperator()
	w.CompleteSignIn(other, location, regiontest.GoogleAdmin.Email)
	w.wantConnected(false)
}

func TestConsent_staysWithItsCustomer(t *testing.T) {
	w := newWorkspace(t)
	w.Start(true)
	w.Google.AddCustomer("C0other").PutUser(googletest.User{ID: "900", Email: "boss@labs.example", Admin: true})
	regiontest.WantTexts(t, w.Consent(w.OpenAsOperator(), "boss@labs.example").Body, "another Google Workspace customer")
}

func TestConsent_excludesSCIMCredentialsUntilItIsRevoked(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	_, err := regiontest.RunAs(w.Tenant, api.Owner, do.CreateScimToken, api.NewScimToken{Name: "Okta"}, "")
	wantError(t, err, "disconnect Google Workspace first")
	_, err = regiontest.RunAs(w.Tenant, api.Owner, do.CreateScimClient, api.NewScimClient{Name: "Okta"}, "")
	wantError(t, err, "disconnect Google Workspace first")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
	if count := w.Customer.CountConsents(); count != 0 {
		t.Errorf("%d consents are left at Google", count)
	}
	regiontest.MustRunAsOwner(w.Tenant, do.CreateScimToken, api.NewScimToken{Name: "Okta"}, "")
	w.wantState("active", "ann")
}

func TestConsent_itsEndIsReportedOnceAndRepairedByANewOne(t *testing.T) {
	for name, end := range map[string]func(*workspace){
		"revoked":                   func(w *workspace) { w.Customer.RevokeConsents() },
		"the administrator left":    func(w *workspace) { w.Customer.UpdateUser("100", remove) },
		"the role was taken":        func(w *workspace) { w.Customer.UpdateUser("100", func(u *googletest.User) { u.Admin = false }) },
		"the API was disabled":      func(w *workspace) { w.failAt("", googletest.APIDisabled) },
		"the client was replaced":   func(w *workspace) { w.PutGoogleConnection("client-new", "new secret") },
		"the secret was reset":      func(w *workspace) { w.Google.SetClient("client-acme", "reset") },
		"the connection is deleted": func(w *workspace) { w.Propose(&command.DeleteConnection{ID: w.Connection}) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			w.Start(true)
			end(w)
			w.change(suspend, "ann")
			w.Sync()
			w.wantOutcome(w.wantOnlyReport(), "denied", "consent_ended")
			w.wantEmails("consent_ended")
			if health := regiontest.MustRunAsOwner(w.Tenant, do.GetHealth, api.None{}, ""); len(health.GoogleProblems) != 1 {
				t.Errorf("health: %+v", health)
			}
			w.Customer.SetFault(nil)
			w.Customer.PutUser(regiontest.GoogleAdmin)
			w.PutGoogleConnection("client-new", "new secret")
			w.Connect()
			w.wantOutcome(w.Sync(), "none")
			w.wantState("inactive", "ann")
		})
	}
}
