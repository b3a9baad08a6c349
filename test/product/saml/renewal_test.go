package saml_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/test/product/regiontest"
)

const askToRemove = "now signs with its new certificate"

// openRenewal opens the console of a connection that trusts only the given key, and has no metadata URL.
func openRenewal(t *testing.T, current *samltest.Key, settings string) *regiontest.SAMLConsole {
	c := newUnconnectedSAMLConsole(t)
	publishKeys(c.SAMLOrg, current)
	c.SeedConnection()
	c.Connect(uploadedMetadata(c.SAMLOrg, settings))
	return c
}

func encodeKeys(keys ...*samltest.Key) (text string) {
	for _, key := range keys {
		text += saml.EncodeCertificate(string(key.Certificate))
	}
	return text
}

// uploadNext uploads metadata that has only the given key, while the identity provider goes on signing with its current one.
func uploadNext(c *regiontest.SAMLConsole, path, action string, next *samltest.Key, fields ...string) regiontest.Reply {
	c.T.Helper()
	current := c.IdP.Settings().Keys
	publishKeys(c.SAMLOrg, next)
	defer publishKeys(c.SAMLOrg, current...)
	form, field := regiontest.DefaultFormValues(c.T, c.Open(path), action), "metadata"
	if form.Set("saml_source", "file"); action != "update-certificates" {
		field = "saml.metadata"
	}
	return upload(c, path, regiontest.WithFormValues(form, fields...), field, c.IdP.Metadata())
}

// wantCertificates checks which certificates are listed, and which of them are kept.
func wantCertificates(t testing.TB, listed []api.SAMLCertificate, current *samltest.Key, kept ...*samltest.Key) {
	t.Helper()
	want := []string{fmt.Sprint(directory.CertificateFingerprint(string(current.Certificate)), " ", false)}
	for _, key := range kept {
		want = append(want, fmt.Sprint(directory.CertificateFingerprint(string(key.Certificate)), " ", true))
	}
	var got []string
	for _, certificate := range listed {
		got = append(got, fmt.Sprint(certificate.Fingerprint, " ", certificate.Kept))
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("got the certificates %q, want %q", got, want)
	}
}

func wantTrusted(c *regiontest.SAMLConsole, current *samltest.Key, kept ...*samltest.Key) {
	c.T.Helper()
	c.ReloadConnection()
	wantCertificates(c.T, c.Connection.SAMLCertificates, current, kept...)
}

func warningCodes(d *api.Discovery) (codes string) {
	for _, warning := range d.Warnings {
		codes += warning.Code + " "
	}
	return strings.TrimSpace(codes)
}

func TestRenewal_keepsAnExpiredCertificateUntilTheProviderHasSwitched(t *testing.T) {
	t.Parallel()
	old, next := samltest.DefaultKey().Certify("Old", time.Now().AddDate(0, 0, -3), nil), samltest.OtherKey()
	c := openRenewal(t, old, "")
	regiontest.WantTexts(t, uploadNext(c, "/sign-in", "update-certificates", next).Body, "the old one is kept", "Old signing certificate",
		"!have expired", `!chip warn">Expired`)
	wantTrusted(c, next, old)
	c.MustSignIn()
	c.Want("", "!"+askToRemove, "!certificate of")
	wantOnRegionPage(c, "/organizations", "No failures")

	publishKeys(c.SAMLOrg, next)
	regiontest.WantTexts(t, c.TestSignIn("/sign-in").Body, "Sign-in works")
	c.Want("", "!"+askToRemove)
	c.MustSignIn()
	stale := regiontest.WithFormValues(regiontest.DefaultFormValues(t, c.Open(""), "remove-kept-certificates"), "sure", "true")

	publishKeys(c.SAMLOrg, old)
	c.MustSignIn()
	c.Want("", "!"+askToRemove)
	regiontest.WantTexts(t, c.Tenant.SubmitConsoleForm(c.Browser, "/console/acme", stale).Body, "may still use the old certificate")

	publishKeys(c.SAMLOrg, next)
	c.MustSignIn()
	c.Call("POST", "/connections/"+c.Connection.ID+"/disable", "", nil)
	c.Call("POST", "/connections/"+c.Connection.ID+"/enable", "", nil)
	c.Want("", askToRemove)
	regiontest.WantTexts(t, c.Tenant.SubmitConsoleForm(c.Browser, "/console/acme", stale).Body, "The old certificate was removed.",
		"!"+askToRemove)
	wantTrusted(c, next)
	c.MustSignIn()
}

func TestRenewal_asksToRemoveACertificateThatTheUploadStillLists(t *testing.T) {
	t.Parallel()
	old, next := samltest.DefaultKey(), samltest.OtherKey()
	c := openRenewal(t, old, "")
	saveBoth := func() {
		c.FillIn("/sign-in", "update-certificates", "saml_source", "fields", "certificates", encodeKeys(old, next))
	}
	saveBoth()
	wantTrusted(c, next, old)
	c.MustSignIn()
	c.Want("", "!"+askToRemove)
	publishKeys(c.SAMLOrg, next)
	c.MustSignIn()
	c.FillIn("", "remove-kept-certificates", "sure", "true")
	wantTrusted(c, next)

	saveBoth()
	c.Want("/sign-in", "!Old signing certificate") // The earlier certificate does not supersede its successor.
}

func TestRenewal_removalNeverTurnsAnAuthorityIntoASigner(t *testing.T) {
	t.Parallel()
	authority := samltest.NewKey(time.Now().AddDate(9, 0, 0)).Certify("CA", time.Now().AddDate(9, 0, 0), nil)
	old := samltest.DefaultKey().Certify("Old", time.Now().AddDate(1, 0, 0), authority)
	c := openRenewal(t, old, "")
	c.FillIn("/sign-in", "update-certificates", "saml_source", "fields", "certificates", encodeKeys(old, authority, samltest.OtherKey()))
	c.Want("/sign-in", directory.CertificateFingerprint(string(samltest.OtherKey().Certificate)), "!Old signing certificate")
}

func TestRenewal_writesTheSwitchOnlyOnce(t *testing.T) {
	t.Parallel()
	c := openRenewal(t, samltest.DefaultKey(), "")
	countCommands := func() uint64 {
		before := c.Ledger.FSM.View().Seq()
		c.MustSignIn()
		return c.Ledger.FSM.View().Seq() - before
	}
	c.MustSignIn()
	usual := countCommands()
	uploadNext(c, "/sign-in", "update-certificates", samltest.OtherKey())
	before := countCommands()
	publishKeys(c.SAMLOrg, samltest.OtherKey())
	if first, second := countCommands(), countCommands(); before != usual || first != usual+1 || second != usual {
		t.Errorf("a sign-in took %d commands, and %d, %d and %d during the renewal", usual, before, first, second)
	}
}

func TestRenewal_anotherUploadWaitsForAnotherSwitch(t *testing.T) {
	t.Parallel()
	first, second := samltest.DefaultKey(), samltest.OtherKey()
	c, third := openRenewal(t, first, ""), samltest.NewKey(time.Now().AddDate(1, 0, 0))
	uploadNext(c, "/sign-in", "update-certificates", second)
	publishKeys(c.SAMLOrg, second)
	c.MustSignIn()
	version := storedSAMLConnection(c.SAMLOrg).Version
	c.FillIn("/sign-in", "update-certificates", "saml_source", "fields", "certificates", encodeKeys(third))
	c.Ledger.MustApply(c.ID, &command.NoteCertificateSwitch{ // from a sign-in that raced with the upload
		Connection: directory.ConnectionID(c.Connection.ID), ConnectionVersion: version, HasSwitched: true,
	})
	wantTrusted(c, third, first, second)
	c.Want("", "!"+askToRemove)
	uploadNext(c, "/sign-in", "update-certificates", first)
	wantTrusted(c, first, second, third)
}

func TestRenewal_removesALeakedCertificateAtOnce(t *testing.T) {
	t.Parallel()
	old, next := samltest.DefaultKey(), samltest.OtherKey()
	c := openRenewal(t, old, "")
	regiontest.WantTexts(t, c.FillIn("/sign-in", "update-certificates", "saml_source", "fields", "keep_certificates", "false").Body, "No certificate was removed")
	renewed := old.Certify("Renewed", time.Now().AddDate(5, 0, 0), nil)
	regiontest.WantTexts(t, uploadNext(c, "/sign-in", "update-certificates", renewed, "keep_certificates", "false").Body, "has the same key")
	uploadNext(c, "/sign-in", "update-certificates", next)
	regiontest.WantTexts(t, c.FillIn("/sign-in", "update-certificates", "saml_source", "fields", "keep_certificates", "false").Body, "removes a signing certificate")
	wantTrusted(c, next)
	wantSignInAs(c.SAMLOrg, "saml_certificate", "ada@acme.example")
}

func TestRenewal_requestKeepsTheCertificateThroughTestAndReview(t *testing.T) {
	t.Parallel()
	old, next := samltest.DefaultKey(), samltest.OtherKey()
	c := openRenewal(t, old, "")
	uploadNext(c, c.EditPath(), "create", next)
	path := "/requests/" + c.PendingRequest().ID
	c.FillIn(path, "edit", "name", "Renamed")
	c.Want(path, "Old signing certificate", "!removes a certificate")
	regiontest.WantTexts(t, c.TestSignIn(path).Body, "Sign-in works")
	c.ActivateRequest()
	wantTrusted(c, next, old)
	publishKeys(c.SAMLOrg, next)
	c.MustSignIn()

	c.FillIn(c.EditPath(), "create", "name", "Renamed again")
	c.ActivateRequest()
	c.Want("", askToRemove)
}

func TestRenewal_requestNeverBringsBackALeakedCertificate(t *testing.T) {
	t.Parallel()
	old, next := samltest.DefaultKey(), samltest.OtherKey()
	c := openRenewal(t, old, "")
	uploadNext(c, c.EditPath(), "create", next, "saml.keep_certificates", "false")
	path := "/requests/" + c.PendingRequest().ID
	c.FillIn(path, "edit", "name", "Renamed")
	c.Want(path, "This request removes a certificate", "do not wait for the review")
	wantCertificates(t, c.PendingRequest().SAMLCertificates, next)
	c.FillIn(path, "delete", "sure", "true")

	uploadNext(c, c.EditPath(), "create", next)
	uploadNext(c, "/sign-in", "update-certificates", next, "keep_certificates", "false")
	c.ActivateRequest()
	wantTrusted(c, next)
}

func TestRenewal_requestThatListsALeakedCertificateDoesNotBringItBack(t *testing.T) {
	t.Parallel()
	old, next := samltest.DefaultKey(), samltest.OtherKey()
	c := openRenewal(t, old, "")
	c.Call("POST", "/connection-requests",
		fmt.Sprintf(`{"connection":%q,"saml":{"certificates":%q}}`, c.Connection.ID, encodeKeys(old, next)), nil)
	uploadNext(c, "/sign-in", "update-certificates", next, "keep_certificates", "false")
	c.ActivateRequest()
	wantTrusted(c, next)
	wantSignInAs(c.SAMLOrg, "saml_certificate", "ada@acme.example")
}

func TestRenewal_guidedSetupKeepsTheCertificateOfItsDraft(t *testing.T) {
	t.Parallel()
	const path = "/setup/saml-metadata"
	c := newUnconnectedSAMLConsole(t)
	c.Want(path, "!keep_certificates")
	uploadNext(c, path, "save", samltest.DefaultKey())
	uploadNext(c, path, "save", samltest.OtherKey())
	wantCertificates(t, c.PendingRequest().SAMLCertificates, samltest.OtherKey(), samltest.DefaultKey())
}

func TestRenewal_keepsNothingAcrossProvidersOrWithAMetadataURL(t *testing.T) {
	t.Parallel()
	next := samltest.OtherKey()
	c := openRenewal(t, samltest.DefaultKey(), "")
	uploadNext(c, "/sign-in", "update-certificates", next)
	publishKeys(c.SAMLOrg, next)
	for _, fields := range [][]string{
		{"saml_source", "url", "saml.metadata_url", c.MetadataURL()}, {"saml.entity_id", "https://other.example"},
	} {
		c.FillIn(c.EditPath(), "create", fields...)
		request := c.PendingRequest()
		wantCertificates(t, request.SAMLCertificates, next)
		c.Call("DELETE", "/connection-requests/"+request.ID, "", nil)
	}
}

func TestRenewal_refusesToKeepBeyondTheLimitOrAnIssuer(t *testing.T) {
	t.Parallel()
	old := samltest.DefaultKey().Certify("Old", time.Now().AddDate(1, 0, 0), nil)
	c := openRenewal(t, old, "")
	var many []*samltest.Key
	for i := range directory.MaxSAMLCertificates {
		many = append(many, samltest.OtherKey().Certify(fmt.Sprint("Next ", i), time.Now().AddDate(2, 0, 0), nil))
	}
	regiontest.WantTexts(t, c.FillIn("/sign-in", "update-certificates", "saml_source", "fields", "certificates", encodeKeys(many...)).Body, "at most 10 certificates")
	issued := samltest.OtherKey().Certify("Next", time.Now().AddDate(2, 0, 0), old)
	regiontest.WantTexts(t, uploadNext(c, "/sign-in", "update-certificates", issued).Body, "one has issued the other")
	wantTrusted(c, old)
	regiontest.WantTexts(t, c.FillIn("/sign-in", "update-certificates", "saml_source", "fields", "certificates", encodeKeys(many[1:]...)).Body, "the old one is kept")
}

func TestRenewal_warnsIfAKeptCertificateWillBeRefused(t *testing.T) {
	t.Parallel()
	c := openRenewal(t, samltest.DefaultKey().Certify("Old", time.Now().AddDate(0, 0, 5), nil), `,"refuse_expired":true`)
	uploadNext(c, "/sign-in", "update-certificates", samltest.OtherKey())
	c.Want("", "the old one is accepted only until")
	publishKeys(c.SAMLOrg, samltest.OtherKey())
	c.MustSignIn()
	c.Want("", "!accepted only until")
}

func TestRenewal_keptCertificateDoesNotHideTheExpiryOfTheNewOne(t *testing.T) {
	t.Parallel()
	soon := time.Now().AddDate(0, 0, 6).Truncate(time.Second)
	c, next := openRenewal(t, samltest.DefaultKey(), ""), samltest.OtherKey().Certify("Next", soon, nil)
	uploadNext(c, "/sign-in", "update-certificates", next)
	publishKeys(c.SAMLOrg, next)
	c.MustSignIn()
	if err := c.Nodes[0].Services().SignIn.RefreshProviders(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := storedSAMLConnection(c.SAMLOrg).SecretExpires.UTC(); !got.Equal(soon) {
		t.Errorf("reminders are for %s, want %s", got, soon)
	}
	c.Want("", "The last certificate of", askToRemove)
	wantOnRegionPage(c, "", "1 organization has a SAML certificate that expires")
}

func TestRenewal_apiReplacesAndWarns(t *testing.T) {
	t.Parallel()
	old, next := samltest.DefaultKey(), samltest.OtherKey()
	c := openRenewal(t, old, "")
	path := "/connections/" + c.Connection.ID + "/saml-metadata"
	var request api.ConnectionRequest
	c.Call("POST", "/connection-requests", fmt.Sprintf(`{"connection":%q,"saml":{"certificates":%q}}`, c.Connection.ID, encodeKeys(next)), &request)
	var updated api.Connection
	c.Call("POST", path, fmt.Sprintf(`{"certificates":%q}`, encodeKeys(next)), &updated)
	wantTrusted(c, next)
	c.Connect(uploadedMetadata(c.SAMLOrg, ""))
	for _, discovery := range []*api.Discovery{request.Discovery, updated.Discovery, c.Connection.Discovery} {
		if got := warningCodes(discovery); got != "certificate_removed" {
			t.Errorf("got the warnings %q", got)
		}
	}
	wantTrusted(c, old)

	publishKeys(c.SAMLOrg, next)
	if c.Connect(uploadedMetadata(c.SAMLOrg, `,"keep_certificates":true`)); warningCodes(c.Connection.Discovery) != "" {
		t.Errorf("got the warnings %+v", c.Connection.Discovery.Warnings)
	}
	wantTrusted(c, next, old)
	c.WantProblem(regiontest.AdminRequest{Method: "POST", Path: c.Path + path, Body: `{"remove_kept":true,"certificates":"x"}`},
		http.StatusBadRequest, "remove_kept")
}

func TestOperator_seesAnExpiringCertificate(t *testing.T) {
	t.Parallel()
	const item, filtered = "1 organization has a SAML certificate that expires", "/organizations?connection=certificate_expiring"
	c := openRenewal(t, samltest.DefaultKey().Certify("Old", time.Now().AddDate(0, 0, 6), nil), "")
	wantOnRegionPage(c, "", item)
	wantOnRegionPage(c, filtered, `/console/acme/sign-in">Certificate expires`, "!No failures")
	c.Call("POST", "/connections/"+c.Connection.ID+"/disable", "", nil)
	wantOnRegionPage(c, filtered, "No organizations found")
	c.Call("POST", "/connections/"+c.Connection.ID+"/enable", "", nil)
	uploadNext(c, "/sign-in", "update-certificates", samltest.OtherKey())
	wantOnRegionPage(c, "", "!"+item)
	wantOnRegionPage(c, filtered, "No organizations found")
}

func TestRenewal_formHasOneActionForAllSources(t *testing.T) {
	t.Parallel()
	c := newUnconnectedSAMLConsole(t)
	c.Connect("")
	c.Want("/sign-in", `value="update-certificates"`, `!value="save-certificates"`, `!value="upload-metadata"`, `!value="refresh-metadata"`)
}
