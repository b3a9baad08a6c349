package signin_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

const (
	pathPhone   = "/api/v1/session/phone"
	chosenPhone = "+442079460958"
)

// sendPhoneRequest calls the phone number API with the browser's session. Successive calls alternate between the nodes.
func sendPhoneRequest(
	env *regiontest.AppEnv, b *oidctest.Browser, method, subpath, body string, header ...string,
) regiontest.Reply {
	env.Env.T.Helper()
	env.ActiveNode.Store((env.ActiveNode.Load() + 1) % 2)
	return doJSON(env.Env, b, method, pathPhone+subpath, body, header...)
}

// fetchPhoneClaims returns the phone number that an application receives for the user. It also checks that a reverse proxy
// receives the same number.
func fetchPhoneClaims(env *regiontest.AppEnv, b *oidctest.Browser) (number string, verified bool) {
	env.Env.T.Helper()
	access, _ := env.RedeemCode(env.ObtainCode(b, "scope", "openid phone"))
	a := env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+access)
	var claims struct {
		Number   string `json:"phone_number"`
		Verified bool   `json:"phone_number_verified"`
		Email    string
	}
	if err := json.Unmarshal([]byte(a.Body), &claims); err != nil || claims.Email != "" {
		env.Env.T.Fatalf("%v in %s", err, a.Body)
	}
	h := env.Get(b, apps.PathVerify).Header
	if h.Get(apps.HeaderPhone) != claims.Number || (h.Get(apps.HeaderPhoneVerified) == "true") != claims.Verified {
		env.Env.T.Errorf("the proxy received %q %q, but the application received %+v", h.Get(apps.HeaderPhone),
			h.Get(apps.HeaderPhoneVerified), claims)
	}
	return claims.Number, claims.Verified
}

// Applications receive a user-entered phone number only after it is confirmed. If the user deletes that number,
// applications receive the identity provider's number again. The logs contain no phone numbers or codes.
func TestPhone_usesEnteredNumberOnlyAfterConfirmation(t *testing.T) {
	env := regiontest.NewPhoneEnv(t, directory.PhonePolicy{MayChange: true, MustConfirm: true})
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	expect := func(when, want string, confirmed bool) {
		t.Helper()
		if number, verified := fetchPhoneClaims(env, b); number != want || verified != confirmed {
			t.Errorf("%s: %q %t, want %q %t", when, number, verified, want, confirmed)
		}
	}
	mustSucceed := func(method, subpath, body string) {
		t.Helper()
		if a := sendPhoneRequest(env, b, method, subpath, body); a.Status != http.StatusOK {
			t.Fatalf("%s %s: %d %s", method, subpath, a.Status, a.Body)
		}
	}
	expect("at first", regiontest.IdPPhone, false)
	mustSucceed(http.MethodPut, "", `{"number":"+44 (0)20 7946 0958"}`)
	expect("chosen", regiontest.IdPPhone, false)
	mustSucceed(http.MethodPost, "/code", "")
	sent := env.PhoneSender.Messages[0]
	mustSucceed(http.MethodPost, "/confirmation", `{"code":"`+sent.Code+`"}`)
	expect("confirmed", chosenPhone, true)
	if o, _ := env.Ledger.FSM.View().Organization(env.Tenant.ID); o != nil {
		if user, _ := o.User(env.AppUserID); !strings.Contains(user.Attributes.Text(), "+1 555 0100") {
			t.Errorf("the identity provider sees %s", user.Attributes)
		}
	}
	mustSucceed(http.MethodDelete, "", "")
	expect("deleted", regiontest.IdPPhone, false)
	for what, canary := range map[string]string{
		"code": sent.Code, "number": chosenPhone[1:], "typed number": "20 7946", "provider's number": "5550100",
	} {
		if strings.Contains(env.Logs.String(), canary) {
			t.Errorf("the %s is in the logs", what)
		}
	}
}

func TestPhone_rejectsInvalidRequests(t *testing.T) {
	env := regiontest.NewPhoneEnv(t, directory.PhonePolicy{MayChange: true})
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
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
		if a := sendPhoneRequest(env, b, test.method, test.subpath, test.body, test.header...); a.Status != test.status ||
			!strings.Contains(a.Body, test.part) {
			t.Errorf("%s: %d %s", name, a.Status, a.Body)
		}
	}
	for _, r := range [][3]string{
		{http.MethodGet, "", ""}, {http.MethodPut, "", number}, {http.MethodDelete, "", ""}, {http.MethodPost, "/code", ""},
		{http.MethodPost, "/confirmation", `{"code":"12345678"}`},
	} {
		if a := sendPhoneRequest(env, env.NewBrowser(), r[0], r[1], r[2]); a.Status != http.StatusUnauthorized {
			t.Errorf("%s %s without a session: %d", r[0], r[1], a.Status)
		}
	}
	for range 5 {
		sendPhoneRequest(env, b, http.MethodPost, "/code", "")
	}
	if a := sendPhoneRequest(env, b, http.MethodPost, "/code", ""); a.Status != http.StatusTooManyRequests ||
		a.Header.Get("Retry-After") != "3600" {
		t.Errorf("a sixth code: %d %v", a.Status, a.Header)
	}
	env.SetPhonePolicy(directory.PhonePolicy{})
	if a := sendPhoneRequest(env, b, http.MethodPut, "", number); a.Status != http.StatusForbidden ||
		!strings.Contains(a.Body, "identity provider") {
		t.Errorf("change forbidden by the policy: %d %s", a.Status, a.Body)
	}
	if number, _ := fetchPhoneClaims(env, b); number != regiontest.IdPPhone {
		t.Errorf("after the rejected requests, the number is %q", number)
	}
}

// A break-glass session acts on behalf of the root user, but must not read or change that user's phone number.
func TestPhone_rejectsBreakGlassSession(t *testing.T) {
	env := regiontest.NewPhoneEnv(t, directory.PhonePolicy{})
	b := env.NewBreakGlassBrowser(regiontest.BreakGlassEmail)
	for _, method := range []string{http.MethodGet, http.MethodDelete} {
		if a := sendPhoneRequest(env, b, method, "", ""); a.Status != http.StatusForbidden {
			t.Errorf("%s: %d %s", method, a.Status, a.Body)
		}
	}
}

// doJSON sends a same-origin JSON request from the browser, as a script on one of our pages would.
func doJSON(e *regiontest.Env, b *oidctest.Browser, method, target, body string, header ...string) regiontest.Reply {
	e.T.Helper()
	return e.RoundTrip(b.Do, e.NewRequest(method, target, body, append([]string{
		"Content-Type", "application/json", "Sec-Fetch-Site", "same-origin",
	}, header...)...))
}
