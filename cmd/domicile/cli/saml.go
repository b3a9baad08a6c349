package cli

import (
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/saml"
)

func newUpdateMetadataCommand(res resource[api.Connection]) *cobra.Command {
	update := api.Do.UpdateSAMLMetadata.Spec
	run := func(cmd *cobra.Command, args []string, in any) error {
		if err := res.target.confirmConnectionChange(cmd, args, in, api.ConnectionPreview{}); err != nil {
			return err
		}
		return res.runAndPrint(cmd, update, args, in)
	}
	cmd := newOperationCommand("update-metadata", update, "", run)
	addYesFlag(cmd)
	return cmd
}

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

// findSAMLConnectionID returns the ID of the connection with the metadata URL or entity ID in a request body, or "" if there is
// none. All applications of an Entra ID tenant have the same entity ID, so a doubtful match is an error: replacing the wrong
// connection would lock out its users.
func findSAMLConnectionID(cmd *cobra.Command, all []api.Connection, body map[string]any) (string, error) {
	wanted, _ := body["saml"].(map[string]any)
	provider := parseSAMLProvider(wanted)
	var matches []api.Connection
	for _, c := range all {
		if c.SAML != nil && (c.SAML.EntityID == provider.EntityID ||
			c.SAML.MetadataURL != "" && c.SAML.MetadataURL == wanted["metadata_url"]) {
			matches = append(matches, c)
		}
	}
	domains, _ := body["domains"].([]string)
	switch {
	case len(matches) > 1:
		return "", UsageErrorf("%d connections use this identity provider; specify the one to replace with --id", len(matches))
	case len(matches) == 1 && isOtherApplication(&matches[0], provider.Certificates, domains):
		return "", UsageErrorf("connection %s has this entity ID, but other certificates and domains. "+
			"To replace it, use --id. To add a connection, use --saml-metadata-url or 'domicile request create'", matches[0].ID)
	case len(matches) == 1:
		return matches[0].ID, nil
	case wanted["metadata_url"] != nil && slices.ContainsFunc(all, func(c api.Connection) bool { return c.SAML != nil }):
		cmd.PrintErrln("No connection has this metadata URL, so a new one is created. To replace an existing connection, use --id. " +
			"To change only some of its settings, use 'domicile connection update'.")
	}
	return "", nil
}

// parseSAMLProvider returns the entity ID and the certificates in a request's SAML settings. It leaves errors to the API.
func parseSAMLProvider(settings map[string]any) (p saml.Provider) {
	if metadata, ok := settings["metadata"].(string); ok {
		p, _ = saml.ParseMetadata([]byte(metadata))
		return p
	}
	certificates, _ := settings["certificates"].(string)
	p.EntityID, _ = settings["entity_id"].(string)
	p.Certificates, _ = saml.ParseCertificates([]string{certificates})
	return p
}

// isOtherApplication reports whether certificates and domains are given, and the connection has none of them.
func isOtherApplication(c *api.Connection, certificates, domains []string) bool {
	isDisjoint := func(given, current []string) bool {
		return len(given) > 0 && !slices.ContainsFunc(given, func(value string) bool { return slices.Contains(current, value) })
	}
	trusted, _ := saml.ParseCertificates([]string{string(c.SAML.Certificates)})
	return isDisjoint(certificates, trusted) && isDisjoint(domains, c.Domains)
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
