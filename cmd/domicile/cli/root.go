package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
)

// New returns the root command, with this package's commands and any others as subcommands.
func New(version string, others ...*cobra.Command) *cobra.Command {
	root := NewParentCommand("domicile", "Directory sync (SCIM 2.0) and enterprise sign-in (OpenID Connect) in regions that never share data",
		newOrgCommand(), newMoveCommand(), newImportCommand(),
		newSettingsCommand(),
		newTokenCommand(),
		newKeyCommand(), newSetupLinkCommand(), newConsoleCommand(),
		newScimClientCommand(),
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
		newAppCommand(), newRoleCommand(), newEventsCommand(), newWebhookCommand(),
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
		newSimulateCommand(),
	)
	root.AddCommand(others...)
	addConfirmation(root)
	root.Long = root.Short + ".\n\n" +
		"Exit status: 0 when it is done; 2 for an invalid command line, such as one with an unknown flag, without\n" +
		"a required one, or with too many arguments: nothing was tried; 1 when it failed for another reason. A node that\n" +
		"must not go on exits with 75 (its disk hangs or fails) or 78 (its log holds what this release must not apply)."
	root.SilenceUsage, root.SilenceErrors, root.Version = true, true, version
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		msg, _, _ := strings.Cut(err.Error(), ": strconv.") // Go's function names mean nothing to users
		return usageError{errors.New(msg)}
	})
	return root
}
