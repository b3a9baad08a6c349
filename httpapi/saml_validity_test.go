package httpapi_test

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
)

// uploadedMetadata returns the settings of a connection with the identity provider's current metadata as a file.
func (o *samlOrg) uploadedMetadata(more string) string {
	return fmt.Sprintf(`"saml":{"metadata":%q%s}`, o.idp.Metadata(), more)
}

func (o *samlOrg) storedConnection() *directory.Connection {
	c, _ := o.state().Connection(directory.ConnectionID(o.connection.ID))
	return c
}

func newSAMLOrgAtLevel14(t *testing.T) *samlOrg {
	return (&adminEnv{newTestEnvWithLedger(t, fsmtest.New(t, testIdentity, command.Level14), false)}).addSAMLOrg("acme")
}

func TestSAML_idAttributeSignsInWithoutNameID(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"saml":{"attributes":{"id":"uid"}}`)
	b, user := o.signInAs("", "uid", "ada", "mail", "ada@acme.example")
	o.wantSignedIn(b, true)
	o.wantSignInAs(user, "ada@acme.example", "uid", "ada")
	b, other := o.signInAs("", "uid", "bob", "mail", "bob@acme.example")
	if o.wantSignedIn(b, true); other == user {
		t.Error("two accounts without a NameID share a user")
	}
}

func TestSAML_renewedCertificateWithTheSameKeyNeedsNoUpdate(t *testing.T) {
	t.Parallel()
	o := (&adminEnv{newTestEnv(t, false)}).addSAMLOrg("acme")
	o.connect(o.uploadedMetadata(""))
	user := o.mustSignIn()
	o.publishKeys(samltest.DefaultKey().Certify("Renewed", time.Now().AddDate(9, 0, 0), nil))
	o.wantSignInAs(user, "ada@acme.example")
}

func TestSAML_storedAuthorityNeitherSignsNorDelaysTheExpiry(t *testing.T) {
	t.Parallel()
	o := newSAMLOrgAtLevel14(t)
	soon := o.ledger.Clock.Now().AddDate(0, 0, 5).Truncate(time.Second)
	late := soon.AddDate(10, 0, 0)
	authority := samltest.OtherKey().Certify("CA", late, nil)
	o.publishKeys(samltest.DefaultKey().Certify("IdP", soon, authority), authority)
	o.connect(o.uploadedMetadata(""))
	if got := o.connection.SAMLCertificates; len(got) != 1 || !got[0].Expires.Equal(soon) || !o.storedConnection().SecretExpires.UTC().Equal(soon) {
		t.Errorf("a new connection has the signers %v, and expires on %s", got, o.storedConnection().SecretExpires.UTC())
	}

	// v0.19 stored the same certificates, with the authority's expiry.
	old := *o.storedConnection()
	old.SAML.Expires = directory.Time(late.UnixMicro())
	o.ledger.MustApply(o.id, command.NewPutConnection(&old))
	session, user := o.signInAs("ada@acme.example")
	refresh := o.nodes[0].services().SignIn.RefreshProviders
	if err := refresh(t.Context()); err != nil || !o.storedConnection().SecretExpires.UTC().Equal(soon) {
		t.Errorf("the connection expires on %s: %v", o.storedConnection().SecretExpires.UTC(), err)
	}
	if before := o.ledgerSeq(); refresh(t.Context()) != nil || o.ledgerSeq() != before {
		t.Error("the expiry was corrected again")
	}
	o.wantSignedIn(session, true)
	o.wantSignInAs(user, "ada@acme.example")
	o.publishKeys(authority)
	o.wantSignInAs(string(oidc.ReasonSAMLCertificate), "ada@acme.example")
}

func TestSAML_negativeSerialNumberWaitsForAllNodes(t *testing.T) {
	t.Parallel()
	o := newSAMLOrgAtLevel14(t)
	o.connect("")
	negative := samltest.OtherKey().Certify("Java", time.Now().AddDate(9, 0, 0), nil).WithNegativeSerial()
	o.publishKeys(negative, samltest.DefaultKey())
	got := o.do(adminRequest{method: "POST", path: o.path + "/connections/" + o.connection.ID + "/saml-metadata", body: "{}"})
	if got.status/100 != 4 || !strings.Contains(got.body, "negative serial number") {
		t.Errorf("status %d: %s", got.status, got.body)
	}
	o.wantSignInAs(string(oidc.ReasonSAMLCertificate), "ada@acme.example")
	o.wantTrustedKeys(1)

	o.ledger.MustApply("", &command.RaiseLevel{Level: command.Level15})
	o.ledger.Clock.Advance(time.Minute)
	o.mustSignIn()
	o.wantTrustedKeys(2)
}

func TestSAML_refusesExpiredCertificatesOnlyIfConfigured(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	expired := samltest.DefaultKey().Certify("IdP", time.Date(2024, 5, 6, 0, 0, 0, 0, time.UTC), nil)
	c.publishKeys(expired)
	c.connect("")
	user := c.mustSignIn()

	wantTexts(t, c.fillIn(c.editPath(), "create", "saml.refuse_expired", "true").body, "have expired, so no one can sign in",
		"Refuse expired certificates")
	c.activateRequest()
	c.want("/sign-in", "have expired, so no one can sign in", "!We still accept them")
	if row := c.trySignIn(); row.Exact != "saml_certificate_expired" || !strings.Contains(row.Received, "expired on 2024-05-06") {
		t.Errorf("%+v", row)
	}

	// The refusal makes the node read the metadata again.
	c.ledger.Clock.Advance(time.Minute)
	c.publishKeys(expired.Certify("IdP", time.Now().AddDate(1, 0, 0), nil))
	c.wantSignInAs(user, "ada@acme.example")
	if c.reloadConnection(); !c.connection.SAML.RefuseExpired {
		t.Error("the new certificate turned the setting off")
	}
}

func TestSAML_refusesUnknownConditions(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	o.respond(func(r *samltest.Response) {
		r.EditAssertion = func(a *etree.Element) { a.SelectElement("Conditions").CreateElement("saml:Condition") }
	})
	if row := o.trySignIn(); row.Exact != "saml_condition" || row.Received != "Condition" {
		t.Errorf("%+v", row)
	}
}

func TestSAML_outdatedMetadataOnlyWarns(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	outdated := bytes.Replace(c.idp.Metadata(), []byte("entityID"), []byte(`validUntil="2020-01-02T00:00:00Z" entityID`), 1)
	outdated = bytes.Replace(outdated, []byte("SAML:2.0:protocol"), []byte("SAML:1.1:protocol"), 1)
	const step = "/setup/saml-metadata?provider=google-saml&request=new"
	page := c.upload(step, defaultFormValues(t, c.open(step), "save"), "saml.metadata", outdated)
	wantTexts(t, page.body, "The metadata was saved.", "The metadata expired on 2020-01-02", "lists only SAML 1.1")
	c.activateRequest()

	page = c.upload("/sign-in", defaultFormValues(t, c.open("/sign-in"), "upload-metadata"), "metadata", outdated)
	wantTexts(t, page.body, "The certificates were updated.", "The metadata expired on 2020-01-02")
	var updated api.Connection
	c.call(http.MethodPost, "/connections/"+c.connection.ID+"/saml-metadata", fmt.Sprintf(`{"metadata":%q}`, outdated), &updated)
	if got := updated.Discovery.Warnings; len(got) != 2 || got[0].Code != "metadata_expired" || got[1].Code != "saml2_not_listed" {
		t.Errorf("the warnings are %+v", got)
	}
	c.mustSignIn()
}

func TestSAMLSetup_describesOktasClaimsEditor(t *testing.T) {
	t.Parallel()
	newUnconnectedSAMLConsole(t).want("/setup/saml-urls?provider=okta-saml",
		"Add expression", "user.profile.email", "Show legacy configuration")
}
