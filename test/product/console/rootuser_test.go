package console_test

import (
	"net/http"
	"net/url"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/test/product/regiontest"
)

const acmeRoot = "root@acme.example"

// newRootWithCredentials returns an organization whose root user has a recovery code and a session.
func newRootWithCredentials(t *testing.T) *regiontest.OrgFixture {
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	f.Propose(&command.PutRecovery{Email: acmeRoot, Handle: "root", Hashes: []directory.Hash{seal.HashToken("code")}})
	return f
}

func wantRoot(t *testing.T, f *regiontest.OrgFixture, address string, keepsAccess bool) {
	t.Helper()
	o, _ := f.ReadView().Organization(f.ID)
	credentials, ok := o.Credentials(acmeRoot)
	hasCode := ok && len(credentials.Recovery) > 0
	hasSession := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path, Session: f.Owner}).Status == http.StatusOK
	if o.Record().RootEmail != address || hasCode != keepsAccess || hasSession != keepsAccess {
		t.Errorf("the root user is %q, with a recovery code: %t, with a session: %t", o.Record().RootEmail, hasCode, hasSession)
	}
}

func TestSettings_operatorTakesTheRootAccountFromItsHolder(t *testing.T) {
	t.Parallel()
	for action, want := range map[string]string{"root-address": "it@acme.example", "root-credentials": acmeRoot} {
		f := newRootWithCredentials(t)
		operator := f.Env.SignInAsOperator()
		page := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/settings", LinkCookie: operator})
		form := regiontest.WithFormValues(regiontest.DefaultFormValues(t, page, action), "root.email", "it@acme.example")
		regiontest.WantMainText(t, f.Env.PostFormWithLinkCookie("/console/acme/settings", operator, form.Encode()), want+"?")
		wantRoot(t, f, acmeRoot, true)
		form.Set("sure", "true")
		f.Env.PostFormWithLinkCookie("/console/acme/settings", operator, form.Encode())
		wantRoot(t, f, want, false)
	}
}

func TestSettings_rejectAnUnusableRootAddress(t *testing.T) {
	t.Parallel()
	f := newRootWithCredentials(t)
	for _, address := range []string{"", " ", "nobody"} {
		form := url.Values{"do": {"root-address"}, "root.email": {address}, "sure": {"true"}}
		if got := f.Env.PostFormWithLinkCookie("/console/acme/settings", f.Env.SignInAsOperator(), form.Encode()); got.Status != http.StatusBadRequest {
			t.Errorf("%q: status %d", address, got.Status)
		}
	}
	wantRoot(t, f, acmeRoot, true)
}

func TestSettings_offerOwnersNoActionOnTheRootAccount(t *testing.T) {
	t.Parallel()
	f := newRootWithCredentials(t)
	page := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/settings", Session: f.Owner})
	regiontest.WantMainText(t, page, acmeRoot, "!Change address", "!Delete passkeys")
	for _, action := range []string{"root-address", "root-credentials"} {
		form := url.Values{"do": {action}, "email": {acmeRoot}, "root.email": {"it@acme.example"}, "sure": {"true"}}
		if got := f.SubmitAsOwner("/settings", form); got.Status != http.StatusForbidden {
			t.Errorf("%s: status %d", action, got.Status)
		}
	}
	wantRoot(t, f, acmeRoot, true)
}
