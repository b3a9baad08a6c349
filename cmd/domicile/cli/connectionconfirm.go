package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/saml"
)

// This file asks for confirmation before a change of a connection that can lock users out or change their access.

func addYesFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("yes", false, "do not ask for confirmation of a change that can lock users out or change their access")
}

// confirmConnectionChange prints the risks of a change, and asks for confirmation if there are any. Without a terminal, it requires
// --yes. The arguments name the organization and the connection, and samlSettings is that part of the request body, or nil.
func (t *target) confirmConnectionChange(cmd *cobra.Command, args []string, samlSettings any, preview api.ConnectionPreview) error {
	risks := listConnectionRisks(&preview)
	settings, _ := samlSettings.(map[string]any)
	switch replaces, err := t.replacesAllSigners(cmd, args, settings); {
	case err != nil:
		return err
	case replaces:
		keep := "--keep-certificates"
		if cmd.Flag("saml-keep-certificates") != nil {
			keep = "--saml-keep-certificates"
		}
		risks = append(risks, "this change removes all current signing certificates, so nobody can sign in until the identity provider "+
			"uses a new one. To keep them until then, add "+keep)
	}
	for _, risk := range risks {
		cmd.PrintErrln("Warning:", sanitize(risk)+".")
	}
	if yes, _ := cmd.Flags().GetBool("yes"); yes || len(risks) == 0 {
		return nil
	}
	if !isInteractive(cmd) {
		return UsageErrorf("nothing was changed; add --yes to confirm")
	}
	return promptYesNo(cmd, "Change connection "+args[1]+"?")
}

func listConnectionRisks(preview *api.ConnectionPreview) []string {
	const rematch = "Users are matched again at their next sign-in, and those who cannot be matched are refused or held"
	risks := describeSCIMUsersPreview(preview.SCIMUsers)
	switch {
	case preview.UnlinksAccounts:
		risks = append(risks, "this change ends the connection's sessions and unlinks its accounts. "+rematch)
	case preview.MovesUsers:
		risks = append(risks, "this change moves a domain from one connection to another. "+rematch)
	}
	if len(preview.DroppedDomains) > 0 {
		risks = append(risks, "no connection will be trusted for "+strings.Join(preview.DroppedDomains, ", ")+
			", so users there can be refused. --domain replaces the whole list")
	}
	return risks
}

// replacesAllSigners reports whether uploaded SAML settings for the same identity provider have none of the connection's signing keys.
func (t *target) replacesAllSigners(cmd *cobra.Command, args []string, settings map[string]any) (bool, error) {
	upload := parseSAMLProvider(settings)
	if len(upload.Certificates) == 0 || settings["keep_certificates"] == true {
		return false, nil
	}
	c, err := callOperation(t, cmd, api.Do.GetConnection, args, nil)
	if err != nil || c.SAML == nil || upload.EntityID != "" && upload.EntityID != c.SAML.EntityID {
		return false, err
	}
	current, _ := saml.ParseCertificates([]string{string(c.SAML.Certificates)})
	isUploaded := func(signer string) bool {
		return slices.ContainsFunc(upload.Certificates, func(der string) bool { return saml.HaveSameKey(signer, der) })
	}
	return !slices.ContainsFunc(saml.Signers(current), isUploaded), nil
}
