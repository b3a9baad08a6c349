package httpapi_test

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"testing"

	"domicile/admin/phone"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

// fakePhoneSender records the messages that the nodes send to phone numbers.
type fakePhoneSender struct {
	mu       sync.Mutex
	messages []phone.Message
}

// Send implements phone.Sender.
func (s *fakePhoneSender) Send(_ context.Context, m phone.Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages = append(s.messages, m)
	return nil
}

const (
	pathPhone   = "/api/v1/session/phone"
	idpPhone    = "+15550100"
	chosenPhone = "+442079460958"
)

// newPhoneEnv returns an application test environment whose user has a phone number from the identity provider.
func newPhoneEnv(t *testing.T, policy directory.PhonePolicy) *appEnv {
	t.Helper()
	env := newAppEnv(t, false)
	edited := newUserFields(appUserEmail, true, appUserEmail)
	edited.Attributes = `{"phoneNumbers":[{"value":"+1 555 0100","type":"work"}]}`
	env.propose(&command.ReplaceUser{ID: env.appUserID, UserFields: edited})
	env.setPhonePolicy(policy)
	return env
}

func (env *appEnv) setPhonePolicy(policy directory.PhonePolicy) {
	env.testEnv.t.Helper()
	env.updateOrg(func(f *command.OrganizationFields) { f.Phone, f.BreakGlass = policy, []string{breakGlassEmail} })
}

// sendPhoneRequest calls the phone number API with the browser's session. Successive calls alternate between the nodes.
func (env *appEnv) sendPhoneRequest(b *oidctest.Browser, method, subpath, body string, header ...string) reply {
	env.testEnv.t.Helper()
	env.activeNode.Store((env.activeNode.Load() + 1) % 2)
	return env.doJSON(b, method, pathPhone+subpath, body, header...)
}

// fetchPhoneClaims returns the phone number that an application receives for the user. It also checks that a reverse proxy
// receives the same number.
func (env *appEnv) fetchPhoneClaims(b *oidctest.Browser) (number string, verified bool) {
	env.testEnv.t.Helper()
	access, _ := env.redeemCode(env.obtainCode(b, "scope", "openid phone"))
	a := env.sendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+access)
	var claims struct {
		Number   string `json:"phone_number"`
		Verified bool   `json:"phone_number_verified"`
		Email    string
	}
	if err := json.Unmarshal([]byte(a.body), &claims); err != nil || claims.Email != "" {
		env.testEnv.t.Fatalf("%v in %s", err, a.body)
	}
	h := env.get(b, apps.PathVerify).header
	if h.Get(apps.HeaderPhone) != claims.Number || (h.Get(apps.HeaderPhoneVerified) == "true") != claims.Verified {
		env.testEnv.t.Errorf("the proxy received %q %q, but the application received %+v", h.Get(apps.HeaderPhone),
			h.Get(apps.HeaderPhoneVerified), claims)
	}
	return claims.Number, claims.Verified
}

// Applications receive a user-entered phone number only after it is confirmed. If the user deletes that number,
// applications receive the identity provider's number again. The logs contain no phone numbers or codes.
func TestPhone_usesEnteredNumberOnlyAfterConfirmation(t *testing.T) {
	env := newPhoneEnv(t, directory.PhonePolicy{MayChange: true, MustConfirm: true})
	b := env.newSignedInBrowser(appUserEmail)
	expect := func(when, want string, confirmed bool) {
		t.Helper()
		if number, verified := env.fetchPhoneClaims(b); number != want || verified != confirmed {
			t.Errorf("%s: %q %t, want %q %t", when, number, verified, want, confirmed)
		}
	}
	mustSucceed := func(method, subpath, body string) {
		t.Helper()
		if a := env.sendPhoneRequest(b, method, subpath, body); a.status != http.StatusOK {
			t.Fatalf("%s %s: %d %s", method, subpath, a.status, a.body)
		}
	}
	expect("at first", idpPhone, false)
	mustSucceed(http.MethodPut, "", `{"number":"+44 (0)20 7946 0958"}`)
	expect("chosen", idpPhone, false)
	mustSucceed(http.MethodPost, "/code", "")
	sent := env.phoneSender.messages[0]
	mustSucceed(http.MethodPost, "/confirmation", `{"code":"`+sent.Code+`"}`)
	expect("confirmed", chosenPhone, true)
	if o, _ := env.ledger.FSM.View().Organization(env.tenant.id); o != nil {
		if user, _ := o.User(env.appUserID); !strings.Contains(user.Attributes.Text(), "+1 555 0100") {
			t.Errorf("the identity provider sees %s", user.Attributes)
		}
	}
	mustSucceed(http.MethodDelete, "", "")
	expect("deleted", idpPhone, false)
	for what, canary := range map[string]string{
		"code": sent.Code, "number": chosenPhone[1:], "typed number": "20 7946", "provider's number": "5550100",
	} {
		if strings.Contains(env.logs.String(), canary) {
			t.Errorf("the %s is in the logs", what)
		}
	}
}

func TestPhone_rejectsInvalidRequests(t *testing.T) {
	env := newPhoneEnv(t, directory.PhonePolicy{MayChange: true})
	b := env.newSignedInBrowser(appUserEmail)
	const number = `{"number":"+442079460958"}`
	for name, test := range map[string]struct {
		method, subpath, body string
		header                []string
		status                int
		part                  string
	}{
		"no country code": {http.MethodPut, "", `{"number":"020 7946 0958"}`, nil, 400, "country code is missing"},
		"no number":       {http.MethodPut, "", `{}`, nil, 400, "number"},
		"unknown field":   {http.MethodPut, "", `{"number":"+442079460958","confirmed":true}`, nil, 400, "confirmed"},
		"no JSON":         {http.MethodPut, "", `number=1`, nil, 400, ""},
		"a form": {
			http.MethodPut, "", `number=1`, []string{"Content-Type", "application/x-www-form-urlencoded"}, 415, "JSON",
		},
		"too long": {http.MethodPut, "", `{"number":"` + strings.Repeat("1", 65) + `"}`, nil, 400, "number"},
		"too large": {
			http.MethodPut, "", `{"number":"` + strings.Repeat("1", 70_000) + `"}`, nil, 413, "at most",
		},
		"cross-site": {http.MethodPut, "", number, []string{"Sec-Fetch-Site", "cross-site"}, 403, "cross-origin requests"},
		"cross-site code request": {
			http.MethodPost, "/code", "", []string{"Sec-Fetch-Site", "cross-site"}, 403, "cross-origin requests",
		},
		"no code yet":      {http.MethodPost, "/confirmation", `{"code":"12345678"}`, nil, 409, "code has expired"},
		"half a code":      {http.MethodPost, "/confirmation", `{"code":"1234"}`, nil, 400, "8 digits"},
		"another endpoint": {http.MethodPost, "", number, nil, 405, ""},
	} {
		if a := env.sendPhoneRequest(b, test.method, test.subpath, test.body, test.header...); a.status != test.status ||
			!strings.Contains(a.body, test.part) {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	for _, r := range [][3]string{
		{http.MethodGet, "", ""}, {http.MethodPut, "", number}, {http.MethodDelete, "", ""}, {http.MethodPost, "/code", ""},
		{http.MethodPost, "/confirmation", `{"code":"12345678"}`},
	} {
		if a := env.sendPhoneRequest(env.newBrowser(), r[0], r[1], r[2]); a.status != http.StatusUnauthorized {
			t.Errorf("%s %s without a session: %d", r[0], r[1], a.status)
		}
	}
	for range 5 {
		env.sendPhoneRequest(b, http.MethodPost, "/code", "")
	}
	if a := env.sendPhoneRequest(b, http.MethodPost, "/code", ""); a.status != http.StatusTooManyRequests ||
		a.header.Get("Retry-After") != "3600" {
		t.Errorf("a sixth code: %d %v", a.status, a.header)
	}
	env.setPhonePolicy(directory.PhonePolicy{})
	if a := env.sendPhoneRequest(b, http.MethodPut, "", number); a.status != http.StatusForbidden ||
		!strings.Contains(a.body, "identity provider") {
		t.Errorf("change forbidden by the policy: %d %s", a.status, a.body)
	}
	if number, _ := env.fetchPhoneClaims(b); number != idpPhone {
		t.Errorf("after the rejected requests, the number is %q", number)
	}
}

// A break-glass session acts on behalf of the root user, but must not read or change that user's phone number.
func TestPhone_rejectsBreakGlassSession(t *testing.T) {
	env := newPhoneEnv(t, directory.PhonePolicy{})
	b := env.newBreakGlassBrowser(breakGlassEmail)
	for _, method := range []string{http.MethodGet, http.MethodDelete} {
		if a := env.sendPhoneRequest(b, method, "", ""); a.status != http.StatusForbidden {
			t.Errorf("%s: %d %s", method, a.status, a.body)
		}
	}
}
