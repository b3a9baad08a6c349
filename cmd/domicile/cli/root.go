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
		newLinkCommand(),
		newCredentialsCommand(),
		newAuditCommand(), newResidencyCommand(),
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
		newDoctorCommand(),
		newSimulateCommand(),
	)
	root.AddCommand(others...)
	addConfirmationPrompts(root)
	root.Long = root.Short + ".\n\n" +
		"Exit status: 0 on success, 2 for an invalid command line, and 1 for any other failure. Nothing is attempted if the\n" +
		"command line is invalid, for example because of an unknown flag, a missing required flag or too many arguments.\nA node that cannot safely continue exits with 75 if its disk hangs or fails, or with 78 if its log contains entries\n" +
		"that this release must not apply."
	root.SilenceUsage = true
	root.SilenceErrors = true
	root.Version = version
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		msg, _, _ := strings.Cut(err.Error(), ": strconv.") // strip the strconv details, which mean nothing to users
		return usageError{errors.New(msg)}
	})
	return root
}
