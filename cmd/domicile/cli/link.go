package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newLinkCommand() *cobra.Command {
	t := new(target)
	res := resource[api.Link]{
		target:    t,
		columns:   "USER user_name, SUBJECT subject, ISSUER issuer, SINCE created_at, USER ID user, ID id, EVIDENCE evidence",
		emptyText: "No links.",
	}
	return newCommandGroup("link", "Manage the links between users and their accounts at identity providers", t,
		newLinkListCommand(res), newLinkCreateCommand(t), newLinkCheckCommand(t), newLinkDeleteCommand(t), newLinkResetCommand(t))
}

func newLinkListCommand(res resource[api.Link]) *cobra.Command {
	cmd := newListCommand(res, "list", api.Do.ListLinks, "List links")
	user := cmd.Flags().String("user", "", "list only links for the user with this ID, user name or email address")
	listAllLinks := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *user == "" {
			return listAllLinks(cmd, args)
		}
		return res.printList(cmd, api.Do.ListUserLinks.Spec, append(args, *user), nil, 0)
	}
	return cmd
}

func newLinkDeleteCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use:   "delete ORGANIZATION ID|NAME|EMAIL [LINK-ID]",
		Short: "Unlink one or all of a user's identities so that the next sign-in can link a new identity",
		Args:  ValidateArgs(cobra.RangeArgs(2, 3)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 2 {
				return t.runOperationAndReport(cmd, api.Do.DeleteLinks.Spec, args, nil,
					"User %s no longer has any linked identities. The user's next sign-in will be treated as a first sign-in.", args[1])
			}
			return t.runOperationAndReport(cmd, api.Do.DeleteLink.Spec, args, nil, "Deleted link %s.", args[2])
		},
	}
}

func newLinkCheckCommand(t *target) *cobra.Command {
	res := resource[api.SuspectLink]{
		target: t, emptyText: "No links look wrong.",
		columns: "USER user_name, SUBJECT subject, REASON reason, OTHER USER other_user_name, NEXT SIGN-IN next_sign_in, REPAIR repair",
	}
	var all bool
	cmd := &cobra.Command{
		Use:     "check [ORGANIZATION]",
		Short:   "List the links that look wrong, each with a reason and a repair",
		Long:    "Lists the links that contradict other stored data, and may let someone sign in as another person's user. It also lists\nthe links whose next sign-in would be held, and the just-in-time users who duplicate a SCIM user. It changes nothing.\nConfirm each link at the identity provider before you repair it.",
		Example: "domicile link check acme\ndomicile link check --all",
		Args:    ValidateArgs(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if all == (len(args) == 1) {
				return UsageErrorf("specify either an organization or --all")
			}
			if !all {
				return res.printList(cmd, api.Do.ListSuspectLinks.Spec, args, nil, 0)
			}
			region := res
			region.columns = "ORGANIZATION organization_slug, " + res.columns
			return region.printList(cmd, api.Do.ListAllSuspectLinks.Spec, nil, nil, 0)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "check all organizations of the region")
	return cmd
}

func newLinkResetCommand(t *target) *cobra.Command {
	var dryRun, yes bool
	cmd := &cobra.Command{
		Use:   usageLine("reset", api.Do.ResetLinks.Spec),
		Short: "Unlink the accounts of all active users at a connection",
		Long:  "Unlinks the accounts of all active users at a connection, and ends their sessions through it. Use this command if the\nidentity provider has given all accounts new IDs. Whoever then has a user's name or address gets that user, even an owner.",
		Args:  ValidateArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if dryRun && yes {
				return UsageErrorf("--dry-run and --yes cannot be used together")
			}
			if !dryRun && !yes {
				if err := confirmLinkReset(t, cmd, args); err != nil {
					return err
				}
			}
			done, err := callOperation(t, cmd, api.Do.ResetLinks, args, api.LinkReset{DryRun: dryRun})
			if err != nil {
				return err
			}
			label := "users unlinked"
			if dryRun {
				label = "users to unlink"
			}
			return t.print(cmd.OutOrStdout(), done, table{rows: [][]string{{label, fmt.Sprint(done.Users)}}})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "count the users without unlinking them")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

func confirmLinkReset(t *target, cmd *cobra.Command, args []string) error {
	preview, err := callOperation(t, cmd, api.Do.ResetLinks, args, api.LinkReset{DryRun: true})
	if err != nil {
		return err
	}
	if !isInteractive(cmd) {
		return UsageErrorf("nothing was changed; add --yes to unlink and sign out the connection's users (%d)", preview.Users)
	}
	return promptYesNo(cmd, fmt.Sprintf("Unlink and sign out the connection's users (%d)? They are matched again, possibly by name or address.",
		preview.Users))
}
