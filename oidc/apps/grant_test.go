package apps_test

import (
	"cmp"
	"errors"
	"slices"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
)

// refreshWith refreshes the billing application's tokens. The name-value pairs are added to the request.
func (h *harness) refreshWith(tokens apps.Tokens, pairs ...string) (apps.Tokens, error) {
	request := codeGrantRequest("", "grant_type", "refresh_token", "refresh_token", tokens.Refresh.Reveal())
	request.Form = overrideParams(request.Form, pairs...)
	return h.IssueTokens(h.t.Context(), request)
}

// describeResult returns the audience and scopes of an access token, or the code of the error.
func (h *harness) describeResult(tokens apps.Tokens, err error) string {
	if authErr, ok := errors.AsType[*authserver.Error](err); ok {
		return string(authErr.Code)
	} else if err != nil {
		h.t.Fatal(err)
	}
	return h.audienceOf(tokens)
}

func (h *harness) bindBilling() {
	h.updateApplication(billing, func(a *directory.ApplicationFields) { a.BindAPIs = true })
}

func TestGrant_withoutOpenIDHasNoIDTokenOrUserinfo(t *testing.T) {
	for scope, want := range map[string]string{"read": "read", "": "", "email profile read export": "read"} {
		h := newAPIHarness(t)
		first := h.obtainTokensWith(h.signIn(rosa, time.Time{}), "resource", invoicesURI, "scope", scope)
		second, err := h.refreshWith(first, "scope", scope)
		if err != nil {
			t.Fatalf("refresh with the scope %q: %v", scope, err)
		}
		for _, tokens := range []apps.Tokens{first, second} {
			_, err := h.UserInfo(t.Context(), tokens.Access.Reveal())
			if got := h.audienceOf(tokens); got != invoicesURI+" "+want || tokens.ID.Reveal() != "" ||
				slices.Contains(tokens.Scopes, "email") || h.describeResult(tokens, err) != "insufficient_scope" {
				t.Errorf("scope %q: token for %q with %v, userinfo error %v", scope, got, tokens.Scopes, err)
			}
			h.assertActive(invoices, tokens.Access, true)
		}
		if got := h.describeResult(h.refreshWith(first, "scope", "openid read")); got != "invalid_scope" {
			t.Errorf("a refresh that adds openid gave %s", got)
		}
		h.deactivateUser(rosa)
		h.assertActive(invoices, second.Access, false)
	}
}

func TestGrant_withoutOpenIDNeedsCallableAPI(t *testing.T) {
	h := newAPIHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	for resource, want := range map[string]string{"": "invalid_scope", "https://other.example": "invalid_target"} {
		_, err := h.Authorize(t.Context(), cookie, authorizeParams("scope", "read", "resource", resource))
		if err == nil || h.describeResult(apps.Tokens{}, err) != want {
			t.Errorf("resource %q: error %v, want %s", resource, err, want)
		}
	}
	h.updateAPI(reports, func(a *directory.APIFields) { a.DefaultFor = []directory.ApplicationID{billing} })
	if got := h.audienceOf(h.obtainTokensWith(cookie, "scope", "export")); got != reportsURI+" export" {
		t.Errorf("with a default API, the token is for %q", got)
	}
}

func TestGrant_worksOnlyForNamedAPIsIfBound(t *testing.T) {
	const refused = "invalid_target"
	for name, test := range map[string]struct {
		bind, bindLater bool
		scope           string
		resources       []string
		want            string // the result of a token request for reports
	}{
		"not bound":            {resources: []string{invoicesURI}, want: reportsURI + " read"},
		"bound":                {bind: true, resources: []string{invoicesURI}, want: refused},
		"bound after sign-in":  {bindLater: true, resources: []string{invoicesURI}, want: refused},
		"bound to both":        {bind: true, resources: []string{invoicesURI, reportsURI}, want: reportsURI + " read"},
		"bound to none":        {bind: true, want: refused},
		"without openid":       {scope: "read", resources: []string{invoicesURI}, want: refused},
		"both, without openid": {scope: "read", resources: []string{invoicesURI, reportsURI}, want: reportsURI + " read"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newAPIHarness(t)
			if test.bind {
				h.bindBilling()
			}
			cookie := h.signIn(rosa, time.Time{})
			authorize := func() string {
				params := authorizeParams("scope", cmp.Or(test.scope, "openid read"))
				params["resource"] = test.resources
				result, err := h.Authorize(t.Context(), cookie, params)
				if err != nil {
					t.Fatal(err)
				}
				return parseQuery(t, result.Location).Get("code")
			}
			code := authorize()
			tokens, err := h.IssueTokens(t.Context(), codeGrantRequest(authorize()))
			if err != nil {
				t.Fatal(err)
			}
			if test.bindLater {
				h.bindBilling()
			}
			byCode := h.describeResult(h.IssueTokens(t.Context(), codeGrantRequest(code, "resource", reportsURI)))
			if byRefresh := h.describeResult(h.refreshWith(tokens, "resource", reportsURI)); byCode != test.want || byRefresh != test.want {
				t.Errorf("the code gave %q and the refresh %q, want %q", byCode, byRefresh, test.want)
			}
			if len(test.resources) == 0 {
				h.assertActive(reports, tokens.Access, false)
			} else if got := h.describeResult(h.refreshWith(tokens, "resource", invoicesURI)); got != invoicesURI+" read" {
				t.Errorf("a refresh for the first API gave %q", got)
			}
		})
	}
}

func TestGrant_boundToNoAPIRefreshesWithSameScopeAndIgnoresLaterDefault(t *testing.T) {
	h := newAPIHarness(t)
	h.bindBilling()
	tokens := h.obtainTokensWith(h.signIn(rosa, time.Time{}), "scope", "openid read")
	if got := h.describeResult(h.refreshWith(tokens, "scope", "openid read")); got != "opaque" {
		t.Errorf("a refresh with the same scope gave %q", got)
	}
	h.updateAPI(reports, func(a *directory.APIFields) { a.DefaultFor = []directory.ApplicationID{billing} })
	for resource, want := range map[string]string{"": "opaque", reportsURI: "invalid_target"} {
		if got := h.describeResult(h.refreshWith(tokens, "resource", resource)); got != want {
			t.Errorf("with a new default API, the resource %q gave %q, want %s", resource, got, want)
		}
	}
}

func TestGrant_staysBoundAfterTheSettingIsTurnedOff(t *testing.T) {
	h := newAPIHarness(t)
	h.bindBilling()
	tokens := h.obtainTokensWith(h.signIn(rosa, time.Time{}), "resource", invoicesURI, "scope", "openid read")
	opaque := h.obtainTokensWith(h.signIn(rosa, time.Time{}), "scope", "openid")
	h.updateApplication(billing, func(a *directory.ApplicationFields) { a.BindAPIs = false })
	h.assertActive(invoices, opaque.Access, false)
	if got := h.describeResult(h.refreshWith(tokens, "resource", reportsURI)); got != "invalid_target" {
		t.Errorf("a refresh for another API gave %q", got)
	}
}

func TestResource_matchesEquivalentURL(t *testing.T) {
	h := newAPIHarness(t)
	tokens := h.obtainTokensWith(h.signIn(rosa, time.Time{}), "resource", invoicesURI+"/", "scope", "openid read")
	for resource, matches := range map[string]bool{
		"https://invoices.example/": true, "HTTPS://Invoices.Example": true, "https://invoices.example:443/": true,
		"http://invoices.example": false, "https://invoices.example:80": false, "https://invoices.example//": false,
		"https://invoices.example/v1": false, "https://invoices.example?": false, "https://a@invoices.example": false,
		"https://invoices.example#": false, "https": false,
	} {
		if got := h.describeResult(h.refreshWith(tokens, "resource", resource)); (got == invoicesURI+" read") != matches {
			t.Errorf("%s gave %q", resource, got)
		}
	}
}

func TestToken_needsNoRedirectURIWithPKCE(t *testing.T) {
	h := newHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	if got := h.describeResult(h.IssueTokens(t.Context(), codeGrantRequest(h.mustAuthorize(cookie), "redirect_uri", ""))); got != "opaque" {
		t.Errorf("with PKCE: %s", got)
	}
	h.updateApplication(billing, func(a *directory.ApplicationFields) { a.PKCEOptional = true })
	code := h.mustAuthorize(cookie, "code_challenge", "", "code_challenge_method", "")
	for sent, want := range map[string]string{"": "invalid_request", verifier: "invalid_grant"} {
		if got := h.describeResult(h.IssueTokens(t.Context(), codeGrantRequest(code, "redirect_uri", "", "code_verifier", sent))); got != want {
			t.Errorf("without a challenge, the verifier %q gave %s, want %s", sent, got, want)
		}
	}
}
