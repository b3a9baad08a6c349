package cli

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

// newSAMLShell creates a connection with an ID attribute and signed requests. It returns a 'connection set' that omits both.
func newSAMLShell(t *testing.T) (s *shell, set []string) {
	s = newShell(t)
	s.run("org", "create", "acme")
	set = []string{
		"connection", "set", "acme", "--saml-entity-id", "urn:example:idp", "--saml-sso-url", "https://localhost/sso",
		"--saml-certificate-file", writeFile(t, "idp.pem", saml.EncodeCertificate(string(samltest.DefaultKey().Certificate))),
	}
	s.run(append(set, "--saml-id-attribute", "uid", "--saml-sign-requests")...)
	return s, set
}

func TestConnectionUpdate_keepsTheOtherSettingsOfOpenIDConnect(t *testing.T) {
	t.Parallel()
	s, issuer, secret := newShell(t), admintest.NewIssuer(t), writeFile(t, "secret", "first")
	s.run("org", "create", "acme")
	s.assertError(1, "has no connection", "connection", "update", "acme", "--just-in-time")
	s.run("connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "domicile", "--client-secret-file", secret,
		"--auth-method", "client_secret_post", "--scope", "groups", "--response-mode", "form_post", "--vouches-for-domains",
		"--shared-redirect", "--trust-shared-callback")
	id := string(s.onlyConnection("acme").ID)
	s.run("connection", "rotate-secret", "acme", id, "--client-secret-file", writeFile(t, "next", "second"), "--expires-in", "30d")
	s.run("connection", "legacy", "acme", id, "--redirect-uri", strings.Replace(issuer.URL, "127.0.0.1", "old.localhost", 1))
	want := *s.onlyConnection("acme")
	update := func(flags ...string) {
		t.Helper()
		_, stderr := s.runWithSeparateOutputs(append([]string{"connection", "update", "acme"}, flags...)...)
		got := *s.onlyConnection("acme")
		if want.Version, want.Modified = got.Version, got.Modified; !reflect.DeepEqual(got, want) || stderr != "" {
			t.Errorf("%q printed %q, and left\n%+v, want\n%+v", flags, stderr, got, want)
		}
	}
	want.JustInTime = true
	update("--just-in-time")
	want.JustInTime, want.Scopes = false, nil
	update(id, "--just-in-time=false", "--scope", "")
	want.SecretExpires = 0
	update("--clear-secret-expiry")
	want.IdentityAssertions, want.AssertionIssuer = true, issuer.URL
	update("--identity-assertions", "--assertion-issuer", issuer.URL)
	want.IdentityAssertions, want.AssertionIssuer = false, ""
	update("--identity-assertions=false", "--assertion-issuer", "")

	s.assertError(2, "nothing to update", "connection", "update", "acme")
	s.assertError(2, "equals sign", "connection", "update", "acme", "--just-in-time", "false")
	s.assertError(1, "SAML options do not apply", "connection", "update", "acme", "--saml-email-attribute", "mail")
	s.assertError(1, "client secret is required", "connection", "update", "acme", "--client-id", "other")
	if out := s.run("connection", "update", "acme", "--shared-redirect=false"); !strings.Contains(out, "legacy.redirect_uri: http") {
		t.Errorf("the loss of the legacy value is not listed:\n%s", out)
	}
	s.assertError(1, "trust_shared_callback", "connection", "update", "acme", "--shared-redirect")
	s.run("connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "other", "--client-secret-file", secret)
	s.assertError(2, id, "connection", "update", "acme", "--just-in-time")
}

func TestConnectionSet_listsWhatItResetsOnStandardError(t *testing.T) {
	t.Parallel()
	s, set := newSAMLShell(t)
	set = append(set, "--just-in-time", "--yes", "-o", "json")
	stdout, stderr := s.runWithSeparateOutputs(set...)
	var got api.Connection
	if err := json.Unmarshal([]byte(stdout), &got); err != nil || got.SAML.SignRequests {
		t.Errorf("%v: %s", err, stdout)
	}
	const list = ":\n  saml.sign_requests: true -> false\n  saml.attributes.id: uid -> -\nTo change only some"
	if !strings.Contains(stderr, list) || !strings.Contains(stderr, "matched again") {
		t.Errorf("the warning is:\n%s", stderr)
	}
	if _, stderr := s.runWithSeparateOutputs(set...); stderr != "" {
		t.Errorf("a repetition warns:\n%s", stderr)
	}
}

func TestConnectionCommands_askBeforeUsersAreMatchedAgain(t *testing.T) {
	t.Parallel()
	s, set := newSAMLShell(t)
	id := string(s.onlyConnection("acme").ID)
	for _, args := range [][]string{append(set, "--id", id), {"connection", "update", "--saml-id-attribute", "oid", "acme", id}} {
		for _, reply := range []string{"no", "yes"} {
			before := s.onlyConnection("acme").SAML.Attributes
			_, err := s.runInteractive(reply, args...)
			if changed := s.onlyConnection("acme").SAML.Attributes != before; changed != (reply == "yes") || changed != (err == nil) {
				t.Errorf("%s, %s: changed is %t, and the error is %v", args[1], reply, changed, err)
			}
		}
	}
	if _, stderr := s.runWithSeparateOutputs("connection", "update", "acme", "--saml-id-attribute", "", "--yes"); !strings.Contains(stderr, "matched again") {
		t.Errorf("with --yes, the warning is %q", stderr)
	}
}

func TestConnectionUpdate_warnsIfADomainLosesItsConnection(t *testing.T) {
	t.Parallel()
	s, _ := newSAMLShell(t)
	s.run("org", "update", "acme", "--domain", "acme.example")
	if _, stderr := s.runWithSeparateOutputs("connection", "update", "acme", "--domain", "acme.example"); stderr != "" {
		t.Errorf("naming the only domain warns: %s", stderr)
	}
	_, stderr := s.runWithSeparateOutputs("connection", "update", "acme", "--domain", "acne.example", "--yes")
	if !strings.Contains(stderr, "no connection will be trusted for acme.example") {
		t.Errorf("a mistyped domain gives the warning %q", stderr)
	}
}

func TestImport_acceptsALegacyURLOnLocalhostInDevelopment(t *testing.T) {
	t.Parallel()
	s, issuer := newShell(t), admintest.NewIssuer(t)
	uri := strings.Replace(issuer.URL, "127.0.0.1", "old.localhost", 1) + "/callback"
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "connections.csv",
		"organization,issuer,client_id,client_secret,legacy_redirect_uri\nacme,"+issuer.URL+",domicile,secret,"+uri+"\n"))
	if got := s.onlyConnection("acme").Legacy.RedirectURI; got != uri || !strings.HasPrefix(got, "http://old.localhost:") {
		t.Errorf("the legacy redirect URI is %q", got)
	}
}
