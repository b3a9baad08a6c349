package saml_test

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

func publishKeys(o *regiontest.SAMLOrg, keys ...*samltest.Key) {
	o.IdP.Change(func(s *samltest.Settings) { s.Keys = keys })
}

func wantTrustedKeys(o *regiontest.SAMLOrg, want int) {
	o.T.Helper()
	if c, _ := o.State().Connection(directory.ConnectionID(o.Connection.ID)); len(c.SAML.Certificates) != want {
		o.T.Errorf("%d certificates are trusted, want %d", len(c.SAML.Certificates), want)
	}
}

func TestSAML_unknownKeyRefreshesTheMetadata(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	session, user := signInAs(o, "ada@acme.example")
	b := o.NewBrowser()
	pending := o.StartSAML(b)

	publishKeys(o, samltest.OtherKey())
	if _, created := signInAs(o, "new@acme.example"); o.LastSignIn().User != created || o.LastSignIn().Session == "" {
		t.Errorf("the first sign-in with the new key gave %s", created)
	}
	o.WantSignedIn(session, true)
	o.ActiveNode.Store(1)
	o.AnswerSAML(b, pending)
	o.WantSignedIn(b, true)

	b = o.NewBrowser()
	o.WantRefusal(b, o.AnswerSAML(b, o.StartSAML(b), func(r *samltest.Response) { r.Key = samltest.DefaultKey() }),
		oidc.ReasonSAMLCertificate)

	o.Ledger.Clock.Advance(time.Minute)
	publishKeys(o, samltest.DefaultKey())
	o.Respond(func(r *samltest.Response) { r.NoKeyInfo = true })
	wantSignInAs(o, user, "ada@acme.example")
}

func TestSAML_scheduledRefreshKeepsTheLastGoodCopy(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	refresh := func() error {
		o.Ledger.Clock.Advance(time.Hour)
		return o.Nodes[0].Services().SignIn.RefreshProviders(t.Context())
	}
	if before := o.LedgerSeq(); refresh() != nil || o.LedgerSeq() != before {
		t.Error("a refresh without changes failed or wrote to the ledger")
	}
	publishKeys(o, samltest.DefaultKey(), samltest.OtherKey())
	if err := refresh(); err != nil {
		t.Fatal(err)
	}
	wantTrustedKeys(o, 2)

	publishKeys(o, samltest.OtherKey())
	o.IdP.Change(func(s *samltest.Settings) { s.MetadataDown = true })
	if refresh() == nil {
		t.Error("the failed download was not reported")
	}
	wantTrustedKeys(o, 2)
	o.ReplaceNodes(2)
	o.MustSignIn()

	o.IdP.Change(func(s *samltest.Settings) { s.MetadataDown = false })
	if err := refresh(); err != nil {
		t.Fatal(err)
	}
	wantTrustedKeys(o, 1)
	o.MustSignIn()
}

func TestSAML_uploadedMetadataNeedsAnUpdateAfterRollover(t *testing.T) {
	t.Parallel()
	o := (&regiontest.AdminEnv{Env: regiontest.NewEnv(t, false)}).AddSAMLOrg("acme")
	o.Connect(fmt.Sprintf(`"saml":{"metadata":%q}`, o.IdP.Metadata()))
	session, user := signInAs(o, "ada@acme.example")
	publishKeys(o, samltest.OtherKey())
	wantSignInAs(o, string(oidc.ReasonSAMLCertificate), "ada@acme.example")
	o.Call("POST", "/connections/"+o.Connection.ID+"/saml-metadata", fmt.Sprintf(`{"metadata":%q}`, o.IdP.Metadata()), nil)
	wantSignInAs(o, user, "ada@acme.example")
	o.WantSignedIn(session, true)
}

func TestSAML_ourKeyIsReplacedWithOverlap(t *testing.T) {
	t.Parallel()
	o := (&regiontest.AdminEnv{Env: regiontest.NewEnv(t, false)}).AddSAMLOrg("acme")
	o.Connect(`"saml":{"encrypt_assertions":true,"sign_requests":true}`) // The region generates the first key.
	// check signs in with a request that must be signed by one key, and a response that is encrypted to another.
	check := func(signer, recipient *x509.Certificate, decrypts bool) {
		t.Helper()
		b := o.NewBrowser()
		page := o.Get(b, o.Connection.InitiateURI)
		request, query := o.ParseSAMLRedirect(page), regiontest.MustParseURL(t, page.Header.Get("Location")).RawQuery
		signed, _, _ := strings.Cut(query, "&Signature=")
		signature, _ := base64.StdEncoding.DecodeString(request.Params.Get("Signature"))
		if err := signer.CheckSignature(x509.SHA256WithRSA, []byte(signed), signature); err != nil {
			t.Error(err)
		}
		o.AnswerSAML(b, request, func(r *samltest.Response) { r.SignResponse, r.EncryptTo = true, recipient })
		o.WantSignedIn(b, decrypts)
	}
	countPublished := func(c *x509.Certificate) int {
		return strings.Count(o.Send("GET", o.Connection.SAMLSetup.MetadataURL, "", "").Body,
			base64.StdEncoding.EncodeToString(c.Raw))
	}
	old, path := certificate(o), "/connections/"+o.Connection.ID
	o.Call("POST", path+"/saml-key", "", nil)
	next := certificate(o)
	check(old, old, true)
	check(old, next, true)
	if countPublished(old) != 1 || countPublished(next) != 2 {
		t.Error("the metadata must have both keys for signing, and the new one for encryption")
	}
	o.Call("DELETE", path+"/previous-secret", "", nil)
	check(next, next, true)
	check(next, old, false)
	if countPublished(old) != 0 {
		t.Error("the previous key is still published")
	}
}

func TestSAML_postsSignedRequestsIfTheMetadataAsks(t *testing.T) {
	t.Parallel()
	o := (&regiontest.AdminEnv{Env: regiontest.NewEnv(t, false)}).AddSAMLOrg("acme")
	requests := make(chan samltest.Request, 1)
	o.IdP.Change(func(s *samltest.Settings) {
		s.EntityID, s.PostOnly, s.WantsSigned = "Acme at JumpCloud", true, true
		s.Respond = func(request samltest.Request, r *samltest.Response) {
			r.NameID = "ada@acme.example"
			requests <- request
		}
	})
	o.Connect("")
	page := o.Get(o.NewBrowser(), o.Connection.InitiateURI)
	if page.Status != 200 || page.Header.Get("Cache-Control") != "no-store" {
		t.Errorf("the page that posts the request: %d, %v", page.Status, page.Header)
	}
	o.MustSignIn()
	if request := <-requests; !bytes.Contains(request.XML, []byte("SignatureValue")) {
		t.Errorf("the request is not signed: %s", request.XML)
	}
}
