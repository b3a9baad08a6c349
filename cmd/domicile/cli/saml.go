package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/saml"
)

// namesProvider reports whether the flags describe an identity provider for either protocol.
func namesProvider(cmd *cobra.Command) bool {
	isSet := func(flag string) bool { return cmd.Flag(flag).Value.String() != "" }
	return isSet("issuer") && isSet("client-id") || isSet("saml-metadata-file") || isSet("saml-metadata-url") ||
		isSet("saml-entity-id")
}

// readDocument reads metadata or certificates from a file, or from stdin if the file name is "-".
func readDocument(file string, stdin io.Reader) (string, error) {
	if file != "-" {
		opened, err := os.Open(file)
		if err != nil {
			return "", err
		}
		defer opened.Close()
		stdin = opened
	}
	raw, err := io.ReadAll(io.LimitReader(stdin, saml.MaxDocument+1))
	if err != nil {
		return "", err
	}
	text, err := saml.FileToText(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	if text == "" { // the API would take it for an omitted field, and keep the current certificates
		return "", fmt.Errorf("%s is empty. Download it from your identity provider again", file)
	}
	return text, nil
}

func matchesSAMLProvider(existing *api.SAMLRegistration, wanted map[string]any) bool {
	if metadata, ok := wanted["metadata"].(string); ok {
		provider, err := saml.ParseMetadata([]byte(metadata))
		return err == nil && provider.EntityID == existing.EntityID
	}
	return existing.MetadataURL != "" && wanted["metadata_url"] == existing.MetadataURL || wanted["entity_id"] == existing.EntityID
}

// dropReplacedSAMLProvider clears the prefilled values that would take precedence over the identity provider that the flags
// describe.
func dropReplacedSAMLProvider(cmd *cobra.Command, r *api.Registration) {
	switch changed := cmd.Flags().Changed; {
	case r.SAML == nil:
	case changed("issuer"):
		r.Protocol, r.SAML = "", nil
	case changed("saml-entity-id") || changed("saml-sso-url") || changed("saml-certificate-file"):
		r.SAML.MetadataURL = ""
	}
}

func issuerOrEntityID(r *api.Registration) string {
	if r.SAML != nil {
		return r.SAML.EntityID
	}
	return r.Issuer
}

// rowsOfOtherProtocol returns the labels of the rows that mean nothing for a SAML connection. An OpenID Connect connection has
// no SAML rows to begin with.
func rowsOfOtherProtocol(r *api.Registration) []string {
	if r.SAML == nil {
		return nil
	}
	return []string{
		"issuer", "client id", "client secret", "auth method", "secret expires", "scopes", "response mode", "shared redirect",
		"vouches for domains", "algorithm", "algorithm offered", "redirect uri", "post-logout redirect uri", "initiate login uri",
		"back-channel logout uri", "front-channel logout uri", "revocation uri", "found token endpoint", "found jwks uri",
		"found userinfo endpoint", "found end session endpoint", "found algorithms", "found auth methods", "found response modes",
		"found challenge methods", "names itself", "back-channel logout",
	}
}
