package regiontest

import (
	"net/http"
	"slices"

	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
)

// SAMLConsole is a browser in the console of an organization with a SAML identity provider.
type SAMLConsole struct {
	*SAMLOrg
	Tenant  *Tenant // the same organization, for the helpers of the other console tests
	Browser *oidctest.Browser
}

// OpenSAMLConsole opens an organization's console as the operator.
func OpenSAMLConsole(o *SAMLOrg) *SAMLConsole {
	tn := &Tenant{Env: o.Env, ID: o.ID, Slug: o.Slug}
	return &SAMLConsole{o, tn, tn.OpenAsOperator()}
}

// Open opens a page of the organization's console, which must return status 200.
func (c *SAMLConsole) Open(path string) Reply {
	c.T.Helper()
	page := c.Get(c.Browser, "/console/acme"+path)
	if page.Status != http.StatusOK {
		c.T.Fatalf("%s: status %d\n%s", path, page.Status, page.Body)
	}
	return page
}

// Want opens a page and checks its texts; see WantTexts.
func (c *SAMLConsole) Want(path string, texts ...string) {
	c.T.Helper()
	WantTexts(c.T, c.Open(path).Body, texts...)
}

// FillIn opens a page, and submits one of its forms with the given names and values.
func (c *SAMLConsole) FillIn(path, action string, fields ...string) Reply {
	c.T.Helper()
	return c.Tenant.FillIn(c.Browser, path, action, fields...)
}

// TestSignIn runs a test sign-in from a page, and returns the page with its result.
func (c *SAMLConsole) TestSignIn(path string) Reply {
	c.T.Helper()
	started := c.Env.Do(c.Browser, http.MethodPost, "/console/acme"+path, DefaultFormValues(c.T, c.Open(path), "test"))
	if started.Status != http.StatusSeeOther {
		c.T.Fatalf("status %d\n%s", started.Status, started.Body)
	}
	return c.Follow(c.Browser, started.Header.Get("Location"))
}

// MetadataURL returns the URL of the identity provider's metadata.
func (c *SAMLConsole) MetadataURL() string { return c.IdP.Settings().URL + samltest.PathMetadata }

// PendingRequest returns the organization's only request that is not active.
func (c *SAMLConsole) PendingRequest() api.ConnectionRequest {
	c.T.Helper()
	var all api.ConnectionRequests
	c.Call("GET", "/connection-requests", "", &all)
	pending := slices.DeleteFunc(all.Requests, func(r api.ConnectionRequest) bool {
		return r.State == "active" || r.State == "disabled"
	})
	if len(pending) != 1 {
		c.T.Fatalf("got the pending requests %+v", pending)
	}
	return pending[0]
}

// ActivateRequest submits, approves and enables the pending request.
func (c *SAMLConsole) ActivateRequest() {
	c.T.Helper()
	request := c.PendingRequest()
	for _, action := range []string{"submit", "approve", "activate"} {
		if got := c.FillIn("/requests/"+request.ID, action); got.Status != http.StatusOK {
			c.T.Fatalf("%s: status %d\n%s", action, got.Status, got.Body)
		}
	}
	c.Connection.ID = request.Connection
	c.ReloadConnection()
}

// ReloadConnection updates c.Connection from the API.
func (c *SAMLConsole) ReloadConnection() {
	c.T.Helper()
	id := c.Connection.ID
	c.Connection = api.Connection{}
	c.Call("GET", "/connections/"+id, "", &c.Connection)
}

// EditPath returns the console path of the form that edits the connection.
func (c *SAMLConsole) EditPath() string { return "/connect/generic-saml?connection=" + c.Connection.ID }
