package httpapi_test

import (
	"bytes"
	"mime/multipart"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/idp"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
)

// samlConsole is a browser in the console of an organization with a SAML identity provider.
type samlConsole struct {
	*samlOrg
	tenant  *tenant // the same organization, for the helpers of the other console tests
	browser *oidctest.Browser
}

// openSAMLConsole opens an organization's console as the operator.
func openSAMLConsole(o *samlOrg) *samlConsole {
	tn := &tenant{env: o.testEnv, id: o.id, slug: o.slug}
	return &samlConsole{o, tn, tn.openAsOperator()}
}

// newUnconnectedSAMLConsole opens the console of an organization that has no connection yet.
func newUnconnectedSAMLConsole(t *testing.T) *samlConsole {
	return openSAMLConsole((&adminEnv{newTestEnv(t, false)}).addSAMLOrg("acme"))
}

func (c *samlConsole) open(path string) reply {
	c.t.Helper()
	page := c.get(c.browser, "/console/acme"+path)
	if page.status != http.StatusOK {
		c.t.Fatalf("%s: status %d\n%s", path, page.status, page.body)
	}
	return page
}

func (c *samlConsole) want(path string, texts ...string) {
	c.t.Helper()
	wantTexts(c.t, c.open(path).body, texts...)
}

func (c *samlConsole) fillIn(path, action string, fields ...string) reply {
	c.t.Helper()
	return c.tenant.fillIn(c.browser, path, action, fields...)
}

// upload submits a form with a file. As in the connection's form, the other fields follow the file.
func (c *samlConsole) upload(path string, form url.Values, field string, content []byte, header ...string) reply {
	c.t.Helper()
	var body bytes.Buffer
	parts := multipart.NewWriter(&body)
	file, _ := parts.CreateFormFile(field, "metadata.xml") // writing to a buffer cannot fail
	_, _ = file.Write(content)
	for name, values := range form {
		for _, value := range values {
			if name != field {
				_ = parts.WriteField(name, value)
			}
		}
	}
	_ = parts.Close()
	got := c.roundTrip(c.browser.Do, c.newRequest(http.MethodPost, "/console/acme"+path, body.String(),
		append(header, "Content-Type", parts.FormDataContentType(), "Sec-Fetch-Site", "same-origin")...))
	if got.status == http.StatusSeeOther {
		return c.get(c.browser, got.header.Get("Location"))
	}
	return got
}

// testSignIn runs a test sign-in from a page, and returns the page with its result.
func (c *samlConsole) testSignIn(path string) reply {
	c.t.Helper()
	started := c.testEnv.do(c.browser, http.MethodPost, "/console/acme"+path, defaultFormValues(c.t, c.open(path), "test"))
	if started.status != http.StatusSeeOther {
		c.t.Fatalf("status %d\n%s", started.status, started.body)
	}
	return c.follow(c.browser, started.header.Get("Location"))
}

func (c *samlConsole) metadataURL() string { return c.idp.Settings().URL + samltest.PathMetadata }

// pendingRequest returns the organization's only request that is not active.
func (c *samlConsole) pendingRequest() api.ConnectionRequest {
	c.t.Helper()
	var all api.ConnectionRequests
	c.call("GET", "/connection-requests", "", &all)
	pending := slices.DeleteFunc(all.Requests, func(r api.ConnectionRequest) bool {
		return r.State == "active" || r.State == "disabled"
	})
	if len(pending) != 1 {
		c.t.Fatalf("got the pending requests %+v", pending)
	}
	return pending[0]
}

// activateRequest submits, approves and enables the pending request.
func (c *samlConsole) activateRequest() {
	c.t.Helper()
	request := c.pendingRequest()
	for _, action := range []string{"submit", "approve", "activate"} {
		if got := c.fillIn("/requests/"+request.ID, action); got.status != http.StatusOK {
			c.t.Fatalf("%s: status %d\n%s", action, got.status, got.body)
		}
	}
	c.connection.ID = request.Connection
	c.reloadConnection()
}

func (c *samlConsole) reloadConnection() {
	c.t.Helper()
	id := c.connection.ID
	c.connection = api.Connection{}
	c.call("GET", "/connections/"+id, "", &c.connection)
}

func (c *samlConsole) editPath() string { return "/connect/generic-saml?connection=" + c.connection.ID }

func wantInvalidFields(t testing.TB, page reply, want ...string) {
	t.Helper()
	if got := listInvalidFields(page); !slices.Equal(got, want) {
		t.Errorf("status %d, errors at %v, want %v", page.status, got, want)
	}
}

func TestSAMLSetup_leadsFromTheProviderToAWorkingConnection(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	c.want("/setup/provider", "Recommended", `setup/urls?provider=okta"`, `setup/saml-urls?provider=adfs-saml"`)
	var setup api.SAMLSetup
	c.call("GET", "/saml-setup", "", &setup)
	for _, provider := range idp.SAML {
		page := c.open("/setup/saml-urls?provider=" + provider.ID).body
		wantTexts(t, page, "<code>"+setup.EntityID+"</code>", "<code>"+setup.ACSURL+"</code>", "!<dd></dd>", "!signin-oidc")
		if strings.Contains(page, "through SCIM, so you need no second one") != provider.Sync.SameApplication {
			t.Errorf("%s: the guide is wrong about SCIM", provider.ID)
		}
	}
	const step = "/setup/saml-metadata?provider=okta-saml&request=new"
	form := withFormValues(defaultFormValues(t, c.open(step), "save"), "saml.metadata_url", c.metadataURL(), "just_in_time", "true")
	for range 2 { // a second request would have another entity ID
		wantTexts(t, c.tenant.submitConsoleForm(c.browser, "/console/acme"+step, form).body, "The metadata was saved.", "Step 4 of")
	}
	if request := c.pendingRequest(); request.Name != "Okta" || *request.SAMLSetup != setup {
		t.Errorf("the request is %+v", request)
	}
	c.tenant.wantProgress("+provider +saml-urls +saml-metadata +domain test enable token first-user groups break-glass")
	c.want("/setup/test", setup.ACSURL, "!redirect URI")
	wantTexts(t, c.testSignIn("/setup/test").body, "Sign-in works", "The SAML response is valid", "!ID token", "!client ID")
	c.want("/setup/enable", "https://idp.acme.example/saml", "Signing certificate", "!Client ID", "!Issuer")
	c.activateRequest()
	c.mustSignIn()
	c.want("/sign-in", c.connection.SAMLCertificates[0].Fingerprint, setup.ACSURL, "!secret", "!Client ID", "!Redirect URI")
	c.want("/directory-sync", "Okta calls this “SCIM connector base URL”")
	c.want("/audit", "Protocol", "Signing certificates", "!Client ID", "!Client secret", "!Secret expires", "!saml.")
}

func TestSAMLSetup_keepsAnUploadedFileAfterAnError(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	const step = "/setup/saml-metadata?provider=google-saml&request=new"
	form := defaultFormValues(t, c.open(step), "save")
	if form.Get("saml_source") != "file" {
		t.Errorf("Google has no metadata URL, but the form starts with %q", form.Get("saml_source"))
	}
	// Windows tools save XML as UTF-16. The comment makes the file larger than a logo may be.
	content := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(string(c.idp.Metadata()) + "<!--" + strings.Repeat("x", 200<<10) + "-->")) {
		content = append(content, byte(unit), byte(unit>>8))
	}
	rejected := c.upload(step, withFormValues(form, "domains", "not a domain"), "saml.metadata", content)
	wantInvalidFields(t, rejected, "domains")
	wantTexts(t, rejected.body, "The file that you chose is still attached.")
	corrected := withFormValues(defaultFormValues(t, rejected, "save"), "domains", "acme.example")
	wantTexts(t, c.tenant.submitConsoleForm(c.browser, "/console/acme"+step, corrected).body, "The metadata was saved.")
	wantTexts(t, c.upload(step, form, "saml.metadata", content).body, "The metadata was saved.")
	if got := c.pendingRequest().SAML; got.EntityID != "https://idp.acme.example/saml" || got.MetadataURL != "" {
		t.Errorf("the request has %+v", got)
	}
	if !c.pendingRequest().JustInTime {
		t.Error("Google cannot provision users, but the form does not offer to create them by default")
	}
}

func TestSAMLSetup_showsErrorsAtTheirFields(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	const step = "/setup/saml-metadata"
	certificate := saml.EncodeCertificate(string(samltest.DefaultKey().Certificate))
	manual := []string{
		"saml_source", "fields", "saml.entity_id", "JumpCloud", "saml.sso_url", c.idp.Settings().URL + samltest.PathSSO,
		"saml.certificates", certificate, "saml.metadata_url", "ignored, because another source is chosen",
	}
	for want, fields := range map[string][]string{
		"saml.metadata_url domains":                     {"domains", "gmail.com"},
		"saml.metadata_url":                             {"saml.metadata_url", c.idp.Settings().URL + "/missing"},
		"saml.metadata":                                 {"saml_source", "file"},
		"saml.entity_id saml.sso_url saml.certificates": {"saml_source", "fields"},
		"saml.certificates":                             slices.Concat(manual, []string{"saml.certificates", "not a certificate"}),
	} {
		wantInvalidFields(t, c.fillIn(step, "save", fields...), strings.Fields(want)...)
	}
	form := withFormValues(defaultFormValues(t, c.open(step), "save"), "saml_source", "file", "name", "Kept")
	for text, content := range map[string]string{
		"This is a certificate": certificate, "larger than 512 KiB": strings.Repeat("x", 600<<10), "Choose the metadata file": "",
	} {
		page := c.upload(step, form, "saml.metadata", []byte(content))
		wantInvalidFields(t, page, "saml.metadata")
		wantTexts(t, page.body, text, `value="Kept"`, "!still attached")
	}
	wantTexts(t, c.fillIn(step, "save", manual...).body, "The metadata was saved.")
	if got := c.pendingRequest().SAML; got.EntityID != "JumpCloud" || got.MetadataURL != "" {
		t.Errorf("the request has %+v", got)
	}
}

func TestSAMLSetup_switchesADraftToTheOtherProtocol(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	c.fillIn("/setup/saml-metadata", "save", "saml.metadata_url", c.metadataURL())
	draft := c.pendingRequest()
	c.tenant.connection = directory.ConnectionID(draft.Connection)
	c.tenant.startProvider()
	guide := c.open("/setup/urls?provider=keycloak")
	c.tenant.saveCredentials(c.browser, "?provider=keycloak")
	switched := c.pendingRequest()
	if switched.ID != draft.ID || switched.SAML != nil || switched.ClientID != "client-acme" {
		t.Fatalf("the request is %+v", switched)
	}
	wantTexts(t, guide.body, "<code>"+switched.RedirectURI+"</code>", "!/acs")
	c.want("/setup/saml-urls?provider=okta-saml", draft.SAMLSetup.ACSURL)
	c.fillIn("/setup/saml-metadata?provider=okta-saml", "save", "saml.metadata_url", c.metadataURL())
	if again := c.pendingRequest(); again.ID != draft.ID || again.SAML == nil {
		t.Errorf("the request is %+v", again)
	}
}

func TestSAMLForm_keepsEverySetting(t *testing.T) {
	t.Parallel()
	c := openSAMLConsole(newSAMLOrg(t, `"max_age":600,"acr_values":["urn:mfa"],"groups":{"claim":"teams","ttl":5400},`+
		`"saml":{"sign_requests":true,"encrypt_assertions":true,"refuse_expired":true,`+
		`"attributes":{"id":"uid","email":"mail","name":"cn"}}`))
	before := c.connection.Registration
	c.fillIn(c.editPath(), "create")
	path := "/requests/" + c.pendingRequest().ID
	c.fillIn(path, "edit")
	if request := c.pendingRequest(); len(request.Changes) > 0 || !reflect.DeepEqual(request.Registration, before) {
		t.Errorf("an unedited form changes %+v", request.Changes)
	}
	// A second edit must not bring back what the first one removed.
	c.fillIn(path, "edit", "groups.claim", "", "acr_values", "", "saml_source", "fields", "saml.attributes.id", "",
		"saml.sign_requests", "false")
	c.fillIn(path, "edit", "name", "Renamed")
	c.want(path, "all sessions from this connection end", "90 minutes", "ID attribute")
	c.activateRequest()
	want := *before.SAML
	want.MetadataURL, want.Attributes.ID, want.SignRequests = "", "", false
	if got := c.connection; *got.SAML != want || got.Groups != nil || len(got.ACRValues) > 0 || got.MaxAge != 600 {
		t.Errorf("the connection is %+v with %+v", got.Registration, got.SAML)
	}
}

func TestConsole_switchesProtocolAfterATest(t *testing.T) {
	t.Parallel()
	c := openSAMLConsole(newSAMLOrg(t, `"groups":{"claim":"groups"}`))
	ada, id := c.mustSignIn(), c.connection.ID
	c.tenant.connection = directory.ConnectionID(id)
	c.tenant.startProvider()
	c.tenant.addIdPUser("sub-ada", "ada@acme.example", map[string]any{"groups": []string{"Sales"}})
	staleForm := defaultFormValues(t, c.open(c.editPath()), "create")

	toOIDC := "/connect/generic?connection=" + id + "&protocol=oidc"
	c.want("/sign-in", toOIDC[1:], "Switch to OpenID Connect")
	guide := c.open(toOIDC)
	c.fillIn(toOIDC, "create", "issuer", c.tenant.provider.Issuer(), "client_id", "client-acme", "client_secret", acmeSecret)
	request := c.pendingRequest()
	wantTexts(t, guide.body, "all sessions from this connection end. Users keep their IDs", "<code>"+request.RedirectURI+"</code>")
	path := "/requests/" + request.ID
	c.fillIn(path, "edit", "name", "Renamed") // an edit must not fall back to the active protocol
	c.want(path, "A test sign-in must pass", `!value="submit"`, "OpenID Connect")
	for _, action := range []string{"submit", "activate"} {
		refused := c.tenant.submitConsoleForm(c.browser, "/console/acme"+path, url.Values{"do": {action}})
		wantTexts(t, refused.body, `role="alert"`, "!is in the draft state")
	}
	started := c.testEnv.do(c.browser, http.MethodPost, "/console/acme"+path, url.Values{"do": {"test"}})
	result := c.get(c.browser, c.authenticateAtIdP(c.browser, started.header.Get("Location"), "ada@acme.example"))
	wantTexts(t, result.body, "Sign-in works", "The ID token is valid", "!SAML response", "<bdi>Sales</bdi>")
	c.activateRequest()
	c.signIn(c.newBrowser(), "ada@acme.example")
	if row := c.lastSignIn(); row.User != ada || row.Session == "" || c.connection.SAML != nil || c.connection.Groups == nil {
		t.Errorf("after the switch: %+v, %+v", row, c.connection.Registration)
	}
	wantTexts(t, c.tenant.submitConsoleForm(c.browser, "/console/acme"+c.editPath(), staleForm).body, "switched the protocol")

	toSAML := "/connect/generic-saml?connection=" + id + "&protocol=saml"
	c.want("/sign-in", toSAML[1:], "Switch to SAML")
	c.fillIn(toSAML, "create", "saml.metadata_url", c.metadataURL())
	c.testSignIn("/requests/" + c.pendingRequest().ID)
	if c.activateRequest(); c.mustSignIn() != ada || c.connection.ID != id {
		t.Error("the user or the connection has a new ID")
	}
}

func TestConsole_warnsAboutCertificatesAndUpdatesThem(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	useKeys := func(keys ...*samltest.Key) { c.idp.Change(func(s *samltest.Settings) { s.Keys = keys }) }
	expiring := samltest.NewKey(time.Now().AddDate(0, 0, 10))
	useKeys(expiring)
	c.connect("")
	c.want("", "The last certificate of", "Update the certificates", "!client secret")
	c.want("/sign-in", "last certificate expires soon")

	useKeys(expiring, samltest.DefaultKey())
	wantTexts(t, c.fillIn("/sign-in", "refresh-metadata").body, "The certificates were updated.", "!expires soon")
	c.want("", "!The last certificate of")

	form := defaultFormValues(t, c.open("/sign-in"), "upload-metadata")
	other := samltest.NewProvider("https://other.example")
	other.Change(func(s *samltest.Settings) { s.URL = c.idp.Settings().URL })
	wantInvalidFields(t, c.upload("/sign-in", form, "metadata", other.Metadata()), "metadata-"+c.connection.ID)
	useKeys(samltest.OtherKey())
	wantTexts(t, c.upload("/sign-in", form, "metadata", c.idp.Metadata()).body, "updated manually", `!value="refresh-metadata"`)
	c.mustSignIn()

	for _, text := range []string{"", "not a certificate"} {
		wantInvalidFields(t, c.fillIn("/sign-in", "save-certificates", "certificates", text), "certificates-"+c.connection.ID)
	}
	expired := samltest.NewKey(time.Now().Add(-time.Minute))
	c.fillIn("/sign-in", "save-certificates", "certificates", saml.EncodeCertificate(string(expired.Certificate)))
	c.want("/sign-in", "certificates have expired", "update the certificates here before you activate it")
	c.want("", "expired on")
}

func TestConsole_replacesOurSAMLKey(t *testing.T) {
	t.Parallel()
	c := openSAMLConsole(newSAMLOrg(t, `"saml":{"encrypt_assertions":true}`))
	previous := c.certificate()
	c.respond(func(r *samltest.Response) { r.SignResponse, r.EncryptTo = true, previous })
	wantTexts(t, c.fillIn("/sign-in", "replace-key").body, "Finish the replacement", c.connection.SAMLSetup.CertificateURL, "!secret")
	question := c.fillIn("/sign-in", "finish-key")
	c.mustSignIn()
	confirmed := c.tenant.submitConsoleForm(c.browser, "/console/acme/sign-in", withFormValues(
		defaultFormValues(t, question, "finish-key"), "sure", "true"))
	wantTexts(t, confirmed.body, "The previous key was removed.")
	if row := c.trySignIn(); row.Exact != "saml_encryption" || c.certificate().Equal(previous) {
		t.Errorf("the previous key is still in use: %+v", row)
	}
	c.want("/audit", "Our SAML key", "!Client secret")
}

func TestSAMLTestSignIn_showsWhatArrivedAndWhatToChange(t *testing.T) {
	t.Parallel()
	c := openSAMLConsole(newSAMLOrg(t, `"groups":{"claim":"teams"}`))
	c.respond(func(r *samltest.Response) {
		r.Attributes = []samltest.Attribute{{Name: "displayName", Values: []string{"Ada <King>"}}, {Name: "groups"}}
	})
	page := c.testSignIn("/sign-in").body
	wantTexts(t, page, "Sign-in works", "NameID Format", "did not send the group claim", "!chip bad")
	_, readings, _ := strings.Cut(page, `id="readings"`)
	readings, _, _ = strings.Cut(readings, "</table>")
	wantTexts(t, readings, "<bdi>Ada <King></bdi>", "<code>displayName</code>", "<code>NameID</code>", "not sent")

	c.respond(func(r *samltest.Response) { r.Audiences = []string{"{audience}"} })
	mismatch := []string{
		"set the audience", "Expected: <code>" + c.connection.SAMLSetup.EntityID + "</code>", "Received: <code>{audience}</code>",
		"Confirm it at your identity provider",
	}
	page = c.testSignIn("/sign-in").body
	wantTexts(t, page, mismatch...)
	wantTexts(t, page, `The SAML response is valid <span class="chip bad">`, `identifies the user <span class="chip">not reached`)
	c.trySignIn()
	c.want("/sign-ins", mismatch...)

	c.respond(func(r *samltest.Response) { r.NameIDFormat = samltest.FormatTransient })
	wantTexts(t, c.testSignIn("/sign-in").body, `identifies the user <span class="chip bad">`, "add a claim rule")
}

func TestConsole_offersTheGroupClaimOnlyToOwners(t *testing.T) {
	t.Parallel()
	c := openSAMLConsole(newSAMLOrg(t, ""))
	c.want(c.editPath(), "their memberships end only when they expire", "We recommend directory sync")
	c.fillIn(c.editPath(), "create", "groups.claim", "teams", "groups.ttl", "604800")
	path := "/requests/" + c.pendingRequest().ID

	guest := &samlConsole{c.samlOrg, c.tenant, c.tenant.openSetupLink(api.NewSetupLink{Steps: []string{"sign-in"}})}
	guest.want(path, `!name="groups.claim"`)
	guest.want("/sign-in", `!value="upload-metadata"`, `!value="replace-key"`, "!No one has signed in")
	guest.fillIn(path, "edit", "name", "Renamed")
	if r := c.pendingRequest(); r.Name != "Renamed" || r.Groups == nil || r.Groups.Claim != "teams" || r.Groups.TTL != 604800 {
		t.Errorf("after a guest's edit, the request is %+v", r.Registration)
	}
	if got := guest.fillIn(path, "edit", "groups.claim", "other"); got.status != http.StatusForbidden {
		t.Errorf("a guest changes the claim: status %d", got.status)
	}
}

func TestConsole_saysWhereGroupsFromSignInsComeFrom(t *testing.T) {
	t.Parallel()
	c := openSAMLConsole(newSAMLOrg(t, `"name":"Google Workspace","groups":{"claim":"groups","ttl":604800}`))
	c.want("/setup", "Map groups", "Waiting for a sign-in with groups", "!Create the SCIM token") // Google cannot provision
	ada := c.mustSignIn()
	c.want("/people/"+ada, "!gets groups from sign-ins")
	c.want("", "The groups of a sign-in through Google Workspace could not be applied", "did not send the group claim")
	c.want("/sign-in", "did not send the group claim", "7 days", "We recommend directory sync")

	c.respond(func(r *samltest.Response) {
		r.Attributes = []samltest.Attribute{{Name: "groups", Values: []string{"Sales"}}}
	})
	c.mustSignIn()
	var groups api.Groups
	c.call("GET", "/groups", "", &groups)
	c.want("/setup/groups", "Sales")
	c.want("/groups", "From sign-ins")
	c.want("/groups/"+groups.Groups[0].ID, "comes from sign-ins through Google Workspace", "7 days", "!sync-log?group", "!SCIM")
	c.want("/people/"+ada, "gets groups from sign-ins")
}
