package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
)

// New returns the root command, with this package's subcommands and any others that the caller passes.
func New(version string, others ...*cobra.Command) *cobra.Command {
	root := NewParentCommand("domicile",
		"Directory sync (SCIM 2.0) and enterprise sign-in (OpenID Connect and SAML), with each region's data kept separate",
		newOrgCommand(), newMoveCommand(), newImportCommand(),
		newSettingsCommand(),
		newTokenCommand(),
		newGoogleCommand(),
		newKeyCommand(), newSetupLinkCommand(), newConsoleCommand(),
		newSCIMClientCommand(),
		newSchemaCommand(), newBrandCommand(),
		newUserCommand(),
		newSyncLogCommand(),
		newConnectionRequestCommand(), newDirectorySyncCommand(),
		newConnectionCommand(),
		newDomainCommand(),
		newProviderCommand(),
		newSessionCommand(),
		newAgentCommand(),
		newLinkCommand(),
		newHoldCommand(),
		newCredentialsCommand(),
		newBreakGlassCommand(),
		newAuditCommand(), newResidencyCommand(), newAccessReportCommand(),
		newSignInCommand(),
		newAppCommand(), newAPICommand(), newMachineClientCommand(),
		newRoleCommand(), newEventsCommand(), newWebhookCommand(),
		newMirrorCommand(),
		newGroupCommand(),
		newTeamCommand(),
		newMappingCommand(),
		newLossCommand(),
		newExplainCommand(),
		newMemberCommand(),
		newBackupCommand(),
		newRestoreCommand(),
		newQuietCommand(),
		newTimeCommand(),
		newDoctorCommand(),
		newSimulateCommand(),
		newContextCommand(), newVersionCommand(), newManPagesCommand(),
	)
	root.AddCommand(others...)
	addConfirmationPrompts(root)
	addAliases(root)
	arrangeHelp(root)
	root.SilenceUsage = true
	root.SilenceErrors = true
	root.Version = version
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		msg, _, _ := strings.Cut(err.Error(), ": strconv.") // strip the strconv details, which mean nothing to users
		return usageError{errors.New(msg + suggestFlag(cmd, err))}
	})
	return root
}

func newVersionCommand() *cobra.Command {
	var out Output
	cmd := &cobra.Command{
		Use: "version", Short: "Show the version of this binary", Args: ValidateArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			version := cmd.Root().Version
			return out.print(cmd.OutOrStdout(), map[string]string{"version": version}, table{rows: [][]string{{"domicile version " + version}}})
		},
	}
	out.AddFlag(cmd)
	return cmd
}
