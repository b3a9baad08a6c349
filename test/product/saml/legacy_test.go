package saml_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

const legacyEntityID = "urn:earlier:system"

// newLegacyValues returns the values of an earlier system, to which the product itself must never connect.
func newLegacyValues(t *testing.T) api.LegacyChange {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the earlier system received %s %s", r.Method, r.URL)
	}))
	t.Cleanup(server.Close)
	return api.LegacyChange{
		LegacyValues: api.LegacyValues{EntityID: legacyEntityID, ACSURL: server.URL + "/acs", NameIDFormat: samltest.FormatEmail},
	}
}

func withLegacyKey(values api.LegacyChange) api.LegacyChange {
	key := samltest.OtherKey()
	private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key.Private)})
	values.Key = api.Document(saml.EncodeCertificate(string(key.Certificate)) + string(private))
	return values
}

func encryptToLegacyKey(r *samltest.Response) {
	r.EncryptTo, _ = x509.ParseCertificate(samltest.OtherKey().Certificate)
	r.SignResponse = true
}

// toJSON encodes a value, and returns a string as it is.
func toJSON(value any) string {
	if text, ok := value.(string); ok {
		return text
	}
	encoded, _ := json.Marshal(value)
	return string(encoded)
}

func legacyRequest(o *regiontest.SAMLOrg, body any) regiontest.AdminRequest {
	return regiontest.AdminRequest{Method: "PUT", Path: o.Path + "/connections/" + o.Connection.ID + "/legacy", Body: toJSON(body)}
}

func setLegacy(o *regiontest.SAMLOrg, body any) {
	o.T.Helper()
	o.MustDo(http.StatusOK, legacyRequest(o, body))
}

// newLegacyOrg returns an organization with the given legacy values, in a region with backups.
func newLegacyOrg(t *testing.T, values api.LegacyChange) *regiontest.SAMLOrg {
	t.Helper()
	o := regiontest.NewSAMLOrg(t, "")
	o.EnableBackups()
	setLegacy(o, values)
	return o
}

// addNeighbor adds the organization "globex" with a connection to the given identity provider, or to its own for nil.
func addNeighbor(env *regiontest.AdminEnv, idp *samltest.Provider) *regiontest.SAMLOrg {
	o := env.AddSAMLOrg("globex")
	if idp != nil {
		o.IdP = idp
	}
	o.SeedConnection()
	o.Connect("")
	return o
}

// wantLegacy checks the legacy values of all of the organization's connections that have some. Only the presence of a key counts.
func wantLegacy(o *regiontest.SAMLOrg, values ...api.LegacyChange) {
	o.T.Helper()
	var list api.Connections
	var got, want []api.Legacy
	o.Call("GET", "/connections", "", &list)
	for _, c := range list.Connections {
		if c.Legacy != nil {
			got = append(got, *c.Legacy)
		}
	}
	for _, v := range values {
		want = append(want, api.Legacy{LegacyValues: v.LegacyValues, HasKey: v.Key != ""})
	}
	if o.State(); !slices.Equal(got, want) {
		o.T.Errorf("%s has the legacy values %+v, want %+v", o.Slug, got, want)
	}
}

// wantForwardedSignIn posts a response to the connection's own ACS URL, as a browser does after the forwarder's redirect. It checks
// the reason for the refusal, which is empty for a success.
func wantForwardedSignIn(o *regiontest.SAMLOrg, want oidc.Reason, changes ...func(*samltest.Response)) api.SignInRow {
	o.T.Helper()
	b := o.NewBrowser()
	request := o.StartSAML(b)
	response := o.IdP.NewResponse(request)
	for _, change := range changes {
		change(response)
	}
	o.PostSAML(b, response.Encode(), "RelayState", request.Params.Get("RelayState"))
	row := o.LastSignIn()
	if row.Reason != string(want) || (o.SessionUserID(b) != "") != (want == "") {
		o.T.Errorf("the sign-in gave %+v, want the reason %q", row, want)
	}
	return row
}

func TestLegacy_changesWhatIsSentAndExpected(t *testing.T) {
	t.Parallel()
	values := newLegacyValues(t)
	o := newLegacyOrg(t, values)
	o.Connect(`"name":"Renamed"`)
	request := o.StartSAML(o.NewBrowser())
	if request.Issuer != legacyEntityID || request.ACSURL != values.ACSURL || !strings.Contains(string(request.XML), samltest.FormatEmail) ||
		request.Params.Get("RelayState") != "dom.us."+o.Connection.ID {
		t.Errorf("request %s with %v", request.XML, request.Params["RelayState"])
	}
	own := o.Connection.SAMLSetup
	wantForwardedSignIn(o, "")
	wantForwardedSignIn(o, oidc.ReasonSAMLAudience, func(r *samltest.Response) { r.Audiences = []string{own.EntityID} })
	wantForwardedSignIn(o, oidc.ReasonSAMLDestination, func(r *samltest.Response) { r.Destination, r.Recipient = own.ACSURL, own.ACSURL })

	b := o.NewBrowser()
	request = o.StartSAML(b)
	setLegacy(o, `{"acs_url":""}`)
	if o.AnswerSAML(b, request); o.LastSAMLReason() != string(oidc.ReasonConnectionChanged) || o.SessionUserID(b) != "" {
		t.Errorf("a sign-in from before the change gave %q", o.LastSAMLReason())
	}
	if request = o.StartSAML(b); request.Issuer != legacyEntityID || request.ACSURL != own.ACSURL || request.Params.Has("RelayState") {
		t.Errorf("without a legacy ACS URL: request %s with %v", request.XML, request.Params["RelayState"])
	}
	o.MustSignIn()

	o.IdP.Change(func(s *samltest.Settings) { s.EntityID += "/other" })
	o.Connect("")
	wantLegacy(o)
}

func TestAttack83_sharedLegacyValuesAdmitOnlyOwnUsers(t *testing.T) {
	t.Parallel()
	values := newLegacyValues(t)
	acme := newLegacyOrg(t, values)
	globex := addNeighbor(acme.AdminEnv, nil)
	setLegacy(globex, values)
	wantForwardedSignIn(acme, "")
	wantForwardedSignIn(globex, "")
	run(globex, "response of the other provider", func(*testing.T) {
		b := globex.NewBrowser()
		globex.WantRefusal(b, globex.PostSAML(b, acme.IdP.NewResponse(globex.StartSAML(b)).Encode()), oidc.ReasonSAMLIssuer)
	})
	run(globex, "marker of the other connection", func(*testing.T) {
		b := globex.NewBrowser()
		response := acme.IdP.NewResponse(acme.StartSAML(b)).Encode()
		globex.WantRefusal(b, globex.PostSAML(b, response, "RelayState", "dom.us."+globex.Connection.ID), oidc.ReasonOtherConnection)
	})
	run(globex, "unsolicited response", func(t *testing.T) {
		b := globex.NewBrowser()
		globex.AnswerSAML(b, samltest.Request{Issuer: legacyEntityID, ACSURL: values.ACSURL})
		globex.WantSignedIn(b, false)
	})
	run(globex, "same provider and ACS URL", func(*testing.T) {
		globex.IdP = acme.IdP
		globex.Connect("")
		setLegacy(globex, `{"acs_url":"`+values.ACSURL+`"}`)
		wantForwardedSignIn(globex, oidc.ReasonSAMLAudience, func(r *samltest.Response) { r.Audiences = []string{legacyEntityID} })
	})
}

func TestAttack83_legacyKeyRevealsNoDetails(t *testing.T) {
	t.Parallel()
	o := newLegacyOrg(t, withLegacyKey(newLegacyValues(t)))
	wantForwardedSignIn(o, "", encryptToLegacyKey)
	for _, change := range []func(*samltest.Response){
		func(r *samltest.Response) { r.Audiences = []string{"urn:someone:else"} },
		func(r *samltest.Response) { r.Recipient = "urn:someone:else" },
		func(r *samltest.Response) { r.Issued = r.Issued.AddDate(0, 0, -1) },
	} {
		if row := wantForwardedSignIn(o, oidc.ReasonSAMLEncryption, encryptToLegacyKey, change); strings.Contains(toJSON(row), "someone") {
			t.Errorf("the sign-in log has details: %s", toJSON(row))
		}
	}
	for _, path := range []string{"/connections", "/audit"} {
		if got := o.Do(regiontest.AdminRequest{Method: "GET", Path: o.Path + path}); got.Status != http.StatusOK ||
			strings.Contains(got.Body, "PRIVATE") {
			t.Errorf("%s: %d %s", path, got.Status, got.Body)
		}
	}
	setLegacy(o, `{"retire_key":true}`)
	wantForwardedSignIn(o, oidc.ReasonSAMLEncryption, encryptToLegacyKey)
	wantForwardedSignIn(o, "")
}

func TestUpdateLegacy_rejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	values := newLegacyValues(t)
	o := newLegacyOrg(t, values)
	key, own := withLegacyKey(values).Key, o.Connection.SAMLSetup
	certificate, private, _ := strings.Cut(string(key), "-----BEGIN RSA")
	type fields = map[string]any
	for _, body := range []any{
		`{`, `[]`, `{"entity_id":1}`, `{"has_key":true}`,
		fields{"entity_id": own.EntityID}, fields{"acs_url": own.ACSURL}, fields{"redirect_uri": values.ACSURL},
		fields{"acs_url": "/acs"}, fields{"acs_url": values.ACSURL + "#fragment"},
		fields{"acs_url": strings.Replace(values.ACSURL, "http", "ftp", 1)},
		fields{"entity_id": "urn:" + strings.Repeat("x", directory.MaxLegacyValue)},
		fields{"key": "not a key"}, fields{"key": certificate}, fields{"key": "-----BEGIN RSA" + private},
		fields{"key": string(key) + strings.Repeat("x", 1<<15)}, fields{"key": key, "retire_key": true},
	} {
		if got := o.Do(legacyRequest(o, body)); got.Status != http.StatusBadRequest || strings.Contains(got.Body, private[30:60]) {
			t.Errorf("%.80s: %d %s", toJSON(body), got.Status, got.Body)
		}
	}
	o.WantProblem(legacyRequest(o, fields{"key": strings.Repeat("x", 1<<17)}), http.StatusRequestEntityTooLarge, "")
	other := o.AddSAMLOrg("globex")
	other.Connection = o.Connection
	o.WantProblem(legacyRequest(other, `{"entity_id":""}`), http.StatusNotFound, "")
	wantLegacy(o, values)
}

func TestUpdateLegacy_requiresRegionWrite(t *testing.T) {
	t.Parallel()
	o, values := regiontest.NewSAMLOrg(t, ""), newLegacyValues(t)
	b, user := signInAs(o, "ada@acme.example")
	o.Call("PUT", "/users/"+user+"/roles/owner", "{}", nil)
	var key struct{ Key string }
	o.Call("POST", "/keys", `{"name":"Own","rights":["sign-in:write"]}`, &key)
	request := legacyRequest(o, values)
	if got := o.RoundTrip(b.Do, o.NewRequest("PUT", request.Path, request.Body, "Content-Type", "application/json",
		"Sec-Fetch-Site", "same-origin")); got.Status != http.StatusUnauthorized { // The operator's operations ignore sessions.
		t.Errorf("an owner: %d %s", got.Status, got.Body)
	}
	for _, request.Token = range []string{"Bearer " + key.Key, o.CreateAPIKeyAuthHeader(`"rights":["sign-in:write","region:read"]`)} {
		o.WantProblem(request, http.StatusForbidden, "")
	}
	request.Token = "-"
	o.WantProblem(request, http.StatusUnauthorized, "")
	wantLegacy(o)
	request.Token = o.CreateAPIKeyAuthHeader(`"rights":["region:write"]`)
	o.MustDo(http.StatusOK, request)
	wantLegacy(o, values)
}

func TestUpdateLegacy_handlesRepeatedAndConcurrentRequests(t *testing.T) {
	t.Parallel()
	acme, values := regiontest.NewSAMLOrg(t, ""), withLegacyKey(newLegacyValues(t))
	globex := addNeighbor(acme.AdminEnv, acme.IdP)
	sendAll := func(requests ...regiontest.AdminRequest) []int {
		statuses := make([]int, len(requests))
		var running sync.WaitGroup
		for i, request := range requests {
			running.Go(func() { statuses[i] = acme.Do(request).Status })
		}
		running.Wait()
		return statuses
	}
	claim := fmt.Sprintf(`{"entity_id":%q}`, values.EntityID)
	winner, loser := acme, globex
	switch got := sendAll(legacyRequest(acme, claim), legacyRequest(globex, claim)); fmt.Sprint(got) {
	case "[200 409]":
	case "[409 200]":
		winner, loser = globex, acme
	default:
		t.Fatalf("two claims of one entity ID gave %v", got)
	}
	if got := sendAll(
		legacyRequest(winner, map[string]any{"acs_url": values.ACSURL}), legacyRequest(winner, map[string]any{"key": values.Key}),
		legacyRequest(winner, map[string]any{"name_id_format": values.NameIDFormat}),
	); fmt.Sprint(got) != "[200 200 200]" {
		t.Errorf("changes of different fields gave %v", got)
	}
	wantLegacy(winner, values)
	wantLegacy(loser)

	b := winner.NewBrowser()
	request := winner.StartSAML(b)
	setLegacy(winner, values)
	setLegacy(winner, `{}`)
	wantLegacy(winner, values)
	winner.AnswerSAML(b, request, encryptToLegacyKey, func(r *samltest.Response) { r.NameID = "ada@" + winner.Slug + ".example" })
	winner.WantSignedIn(b, true)
}
