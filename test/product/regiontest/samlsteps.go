package regiontest

import (
	"html"
	"net/http"
	"net/url"
	"regexp"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// This file has helpers that take a SAML sign-in one step at a time.

// StartSAML starts a sign-in, and returns the request without delivering it.
func (o *SAMLOrg) StartSAML(b *oidctest.Browser) samltest.Request {
	o.T.Helper()
	return o.ParseSAMLRedirect(o.Get(b, o.Connection.InitiateURI))
}

// ParseSAMLRedirect returns the SAML request that a response redirects with.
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

// LastSAMLReason returns the reason for the last refused sign-in in the log output.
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
