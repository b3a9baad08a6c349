package saml_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

const (
	legacyEntityID, legacyACSURL = "urn:earlier:system", "http://127.0.0.1:1/acs"

	legacyValues = `{"entity_id":"` + legacyEntityID + `","acs_url":"` + legacyACSURL + `","name_id_format":"` + samltest.FormatEmail + `"}`
)

func putLegacy(o *regiontest.SAMLOrg, body string) regiontest.Reply {
	return o.Do(regiontest.AdminRequest{Method: "PUT", Path: o.Path + "/connections/" + o.Connection.ID + "/legacy", Body: body})
}

// signInAsForwarded posts a response to the connection's own ACS URL, as a browser does after the forwarder's redirect.
func signInAsForwarded(o *regiontest.SAMLOrg, changes ...func(*samltest.Response)) api.SignInRow {
	b := oidctest.NewBrowser(nil)
	o.AnswerSAML(b, o.StartSAML(b), changes...)
	return o.LastSignIn()
}

func TestLegacy_changesWhatIsSentAndExpected(t *testing.T) {
	o := regiontest.NewSAMLOrg(t, "")
	if got := putLegacy(o, legacyValues); got.Status != http.StatusOK {
		t.Fatal(got.Body)
	}
	o.Connect(`"just_in_time":true,"name":"Renamed"`)
	request := o.StartSAML(oidctest.NewBrowser(nil))
	if request.Issuer != legacyEntityID || request.ACSURL != legacyACSURL || !strings.Contains(string(request.XML), samltest.FormatEmail) ||
		request.Params.Get("RelayState") != "dom.us."+o.Connection.ID {
		t.Errorf("request %s with %v", request.XML, request.Params["RelayState"])
	}
	if row := signInAsForwarded(o); row.Reason != "" {
		t.Errorf("the sign-in was refused: %+v", row)
	}
	row := signInAsForwarded(o, func(r *samltest.Response) { r.Audiences = []string{o.Connection.SAMLSetup.EntityID} })
	if row.Reason != "saml_audience" {
		t.Errorf("an assertion for the connection's own entity ID gave %+v", row)
	}
	o.IdP.Change(func(s *samltest.Settings) { s.EntityID += "/other" })
	if o.Connect(""); o.Connection.Legacy != nil {
		t.Errorf("another identity provider kept %+v", o.Connection.Legacy)
	}
}

func TestLegacy_isSharedOnlyByDifferentIdentityProviders(t *testing.T) {
	acme := regiontest.NewSAMLOrg(t, "")
	globex := acme.AddSAMLOrg("globex")
	globex.Connect("")
	for _, o := range []*regiontest.SAMLOrg{acme, globex} {
		if got := putLegacy(o, legacyValues); got.Status != http.StatusOK {
			t.Fatal(got.Body)
		}
	}
	b := oidctest.NewBrowser(nil)
	if globex.PostSAML(b, acme.IdP.NewResponse(globex.StartSAML(b)).Encode()); globex.LastSAMLReason() != "saml_issuer" {
		t.Errorf("the other organization's response gave %q", globex.LastSAMLReason())
	}
	globex.IdP = acme.IdP
	globex.Connect("")
	for body, want := range map[string]int{
		legacyValues: http.StatusConflict,
		`{"entity_id":"` + acme.Connection.SAMLSetup.EntityID + `"}`: http.StatusBadRequest,
		`{"redirect_uri":"` + legacyACSURL + `"}`:                    http.StatusBadRequest,
		`{"acs_url":"http://app.example/acs"}`:                       http.StatusBadRequest,
		`{"key":"not a key"}`:                                        http.StatusBadRequest,
	} {
		if got := putLegacy(globex, body); got.Status != want {
			t.Errorf("%s: status %d, want %d: %s", body, got.Status, want, got.Body)
		}
	}
}

func TestLegacy_keyGivesOneRefusalWithoutDetailsUntilRetired(t *testing.T) {
	o, key := regiontest.NewSAMLOrg(t, ""), samltest.OtherKey()
	private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key.Private)})
	body, _ := json.Marshal(map[string]string{"key": saml.EncodeCertificate(string(key.Certificate)) + string(private)})
	if got := putLegacy(o, string(body)); got.Status != http.StatusOK || strings.Contains(got.Body, "PRIVATE") {
		t.Fatal(got.Body)
	}
	certificate, err := x509.ParseCertificate(key.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	encrypt := func(r *samltest.Response) { r.EncryptTo, r.SignResponse = certificate, true }
	if row := signInAsForwarded(o, encrypt); row.Reason != "" {
		t.Errorf("the sign-in was refused: %+v", row)
	}
	row := signInAsForwarded(o, encrypt, func(r *samltest.Response) { r.Audiences = []string{"urn:someone:else"} })
	if text, _ := json.Marshal(row); row.Reason != "saml_encryption" || strings.Contains(string(text), "someone") {
		t.Errorf("an assertion for another audience gave %s", text)
	}
	putLegacy(o, `{"retire_key":true}`)
	if row := signInAsForwarded(o, encrypt); row.Reason != "saml_encryption" {
		t.Errorf("after the key was retired: %+v", row)
	}
}
