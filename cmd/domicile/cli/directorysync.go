package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newDirectorySyncCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := newOrganizationResource(t)
	return newCommandGroup("directory-sync", "Manage requests for directory sync (SCIM), and check its credentials", t,
		newShowCommand(res, "request", do.RequestDirectorySync, ""),
		newShowCommand(res, "withdraw", do.WithdrawDirectorySync, "Withdraw a directory sync request"),
		newShowCommand(res, "return", do.ReturnDirectorySync,
			"Return a directory sync request to its author with a note (operator only)"),
		newShowCommand(res, "approve", do.ApproveDirectorySync, "Approve a directory sync request (operator only)"),
		newShowCommand(res, "activate", do.ActivateDirectorySync, ""),
		newSCIMCredentialsCommand(t), newRetireCredentialCommand(t))
}

func newReviewCommand(t *target) *cobra.Command {
	res := resource[api.Review]{
		target: t, emptyText: "No requests are waiting for review.",
		columns: "ORGANIZATION organization.slug, ASKS FOR, ISSUER issuer, SINCE since, VERSION version, REQUEST id",
		computed: map[string]func(*api.Review) string{"ASKS FOR": func(r *api.Review) string {
			switch {
			case r.ID == "":
				return "directory sync"
			case r.DirectorySync:
				return "connection, directory sync"
			}
			return "connection"
		}},
	}
	return newListCommand(res, "review", api.Do.ReviewRequests,
		"List all connection and directory sync requests awaiting operator review")
}
