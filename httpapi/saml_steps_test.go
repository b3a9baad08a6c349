package httpapi_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// This file has helpers that take a SAML sign-in one step at a time.

// run runs a subtest, to which the organization's helpers report in the meantime.
func run(o *SAMLOrg, name string, test func(t *testing.T)) {
	parent := o.T.(*testing.T)
	defer func() { o.T = parent }()
	parent.Run(name, func(t *testing.T) {
		o.T = t
		test(t)
	})
}

// StartSAML starts a sign-in, and returns the request without delivering it.
func (o *SAMLOrg) StartSAML(b *oidctest.Browser) samltest.Request {
	o.T.Helper()
	return o.ParseSAMLRedirect(o.Get(b, o.Connection.InitiateURI))
}

func (o *SAMLOrg) ParseSAMLRedirect(a Reply) samltest.Request {
	o.T.Helper()
	location := MustParseURL(o.T, a.Header.Get("Location"))
	request, err := samltest.ParseRequest(location.Query(), false)
	if err != nil {
		o.T.Fatalf("%d to %q is not a SAML request: %v\n%s", a.Status, location, err, a.Body)
	}
	return request
}

// PostSAML posts a response to the connection's ACS URL with all of the browser's cookies, and submits our own page if that
// posts the response again.
func (o *SAMLOrg) PostSAML(b *oidctest.Browser, response string, pairs ...string) Reply {
	o.T.Helper()
	form := WithOverrides(url.Values{oidc.SAMLResponseField: {response}}, pairs...)
	return o.submitSAMLPage(b,
		o.Env.Do(b, http.MethodPost, o.Connection.SAMLSetup.ACSURL, form, "Sec-Fetch-Site", "cross-site"))
}

var (
	samlFormAction = regexp.MustCompile(`<form id="response" method="post" action="([^"]*)"`)
	samlFormField  = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)"`)
)

// submitSAMLPage submits a page of ours that posts a form automatically. It returns any other page as it is.
func (o *SAMLOrg) submitSAMLPage(b *oidctest.Browser, page Reply) Reply {
	o.T.Helper()
	action := samlFormAction.FindStringSubmatch(page.Body)
	if action == nil {
		return page
	}
	form := url.Values{}
	for _, field := range samlFormField.FindAllStringSubmatch(page.Body, -1) {
		form.Add(field[1], html.UnescapeString(field[2]))
	}
	return o.Env.Do(b, http.MethodPost, html.UnescapeString(action[1]), form)
}

// AnswerSAML posts the identity provider's response to a request, after the given changes.
func (o *SAMLOrg) AnswerSAML(b *oidctest.Browser, request samltest.Request, changes ...func(*samltest.Response)) Reply {
	o.T.Helper()
	response := o.IdP.NewResponse(request)
	for _, change := range changes {
		change(response)
	}
	return o.PostSAML(b, response.Encode())
}

// portalRequest stands for a click on the tile in the identity provider's portal.
func portalRequest(o *SAMLOrg) samltest.Request {
	return samltest.Request{ACSURL: o.Connection.SAMLSetup.ACSURL, Issuer: o.Connection.SAMLSetup.EntityID}
}

// signInAs signs in with a new browser. It returns the browser, and the user's ID or the reason for the refusal.
func signInAs(o *SAMLOrg, nameID string, attributes ...string) (*oidctest.Browser, string) {
	o.T.Helper()
	b := o.NewBrowser()
	o.AnswerSAML(b, o.StartSAML(b), func(r *samltest.Response) {
		r.NameID, r.NameIDFormat = nameID, ""
		for i := 0; i < len(attributes); i += 2 {
			r.Attributes = append(r.Attributes, samltest.Attribute{Name: attributes[i], Values: attributes[i+1 : i+2]})
		}
	})
	if user := o.SessionUserID(b); user != "" {
		return b, string(user)
	}
	return b, o.LastSAMLReason()
}

// wantSignInAs checks the user's ID, or the reason for the refusal.
func wantSignInAs(o *SAMLOrg, want, nameID string, attributes ...string) *oidctest.Browser {
	o.T.Helper()
	b, got := signInAs(o, nameID, attributes...)
	if got != want {
		o.T.Errorf("the sign-in of %q %q gave %s, want %s", nameID, attributes, got, want)
	}
	return b
}

func (o *SAMLOrg) LastSAMLReason() string {
	reason, _ := o.Logs.LastEntry("sign-in refused")["reason"].(string)
	return reason
}

// PutSCIMUser creates a user if id is empty, and otherwise replaces one. It returns the user's ID.
func (o *SAMLOrg) PutSCIMUser(id string, active bool, name string, emails ...string) string {
	o.T.Helper()
	fields := NewUserFields(name, active, emails...)
	var payload command.Payload
	if user, ok := o.State().User(directory.ResourceID(id)); ok {
		payload = &command.ReplaceUser{ID: user.ID, ExpectVersion: user.Version, UserFields: fields}
	} else {
		id = seal.NewID()
		payload = &command.CreateUser{ID: directory.ResourceID(id), Source: directory.SourceSCIM, UserFields: fields}
	}
	o.Ledger.MustApply(o.ID, payload)
	return id
}

// cookieFilter is a transport that removes request cookies as a strict browser would. It also counts the SAML requests.
type cookieFilter struct {
	next     http.RoundTripper
	keep     cookieRule
	requests int
}

func (f *cookieFilter) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == samltest.PathSSO {
		f.requests++
	}
	filtered := r.Clone(r.Context())
	filtered.Header.Del("Cookie")
	for _, cookie := range r.Cookies() {
		if f.keep(r, cookie) {
			filtered.AddCookie(cookie)
		}
	}
	return f.next.RoundTrip(filtered)
}

func newFilteringBrowser(o *SAMLOrg, keep cookieRule) (*oidctest.Browser, *cookieFilter) {
	filter := &cookieFilter{next: o.Server.Client().Transport, keep: keep}
	return oidctest.NewBrowser(filter), filter
}

// cookieRule reports whether a browser sends a cookie with a request.
type cookieRule func(*http.Request, *http.Cookie) bool

// sameSiteOnly returns a rule that sends cookies with every request, except with a form that another site has posted.
func sameSiteOnly(o *SAMLOrg) cookieRule {
	return func(r *http.Request, _ *http.Cookie) bool {
		return r.Method != http.MethodPost || r.Header.Get("Origin") == o.Server.URL ||
			r.Header.Get("Sec-Fetch-Site") == "same-origin"
	}
}

// withCrossSiteCookies is like sameSiteOnly, but also sends the cookies that have SameSite=None.
func withCrossSiteCookies(o *SAMLOrg) cookieRule {
	return func(r *http.Request, c *http.Cookie) bool {
		return sameSiteOnly(o)(r, c) || strings.Contains(c.Name, "domicile_tx_") || strings.Contains(c.Name, "domicile_trial_")
	}
}
