package cli

import (
	"slices"
	"testing"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

func TestConnectionCommands_needYesForARiskyChangeWithoutATerminal(t *testing.T) {
	t.Parallel()
	next := writeFile(t, "next.pem", saml.EncodeCertificate(string(samltest.OtherKey().Certificate)))
	for name, c := range map[string]struct {
		verb  string
		flags []string
	}{
		"switch":                   {"update", []string{"--saml-id-attribute", "oid"}},
		"switch by an omission":    {"set", nil},
		"dropped domain":           {"update", []string{"--domain", "acne.example"}},
		"updated certificate":      {"update", []string{"--saml-certificate-file", next}},
		"certificate that was set": {"set", []string{"--saml-id-attribute", "uid", "--saml-certificate-file", next}},
		"uploaded certificate":     {"update-metadata", []string{"--certificate-file", next}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, set := newSAMLShell(t)
			s.run("org", "update", "acme", "--domain", "acme.example")
			before := s.onlyConnection("acme")
			command := []string{"connection", c.verb, "acme", string(before.ID)}
			if c.verb == "set" {
				command = set
			}
			s.assertError(2, "add --yes", slices.Concat(command, c.flags)...)
			if s.onlyConnection("acme").Version != before.Version {
				t.Error("the connection changed without a confirmation")
			}
			if s.run(slices.Concat(command, c.flags, []string{"--yes"})...); s.onlyConnection("acme").Version == before.Version {
				t.Error("the connection did not change with --yes")
			}
		})
	}
}
