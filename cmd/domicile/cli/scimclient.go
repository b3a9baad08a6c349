package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newSCIMClientCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.CreatedScimClient]{
		target: t,
		columns: "NAME name, REDIRECT URIS redirect_uris, TOKENS tokens, CREATED created_at, CLIENT ID id, " +
			"SECRET EXPIRES secret_expires_at, ROTATING rotating, PREVIOUS EXPIRES previous_secret_expires_at",
		emptyText: "No SCIM clients.",
		firstRows: "client id, client secret, token url, authorize url, redirect uris, name",
	}
	create := withDefaultName(newShowCommand(res, "create", do.CreateScimClient,
		"Create a client and print its secret, which is shown only once"))
	create.Long = "Creates an OAuth 2.0 client for an organization's identity provider. Without --redirect-uri, the client uses the\nclient credentials grant. With --redirect-uri, the client uses the authorization code grant and must be approved\nwith a code from 'domicile scim-client approve'."
	rotate := newRotateSecretCommand(res, "OAuth client", do.RotateScimClientSecret, do.FinishScimClientRotation.Spec)
	rotate.MarkFlagsMutuallyExclusive("finish", "expires-in")
	rotate.MarkFlagsMutuallyExclusive("finish", "replace-newest")
	return newCommandGroup("scim-client", "Manage the OAuth 2.0 clients of an organization's identity provider", t,
		create,
		newListCommand(res, "list", do.ListScimClients, "List an organization's clients"),
		newShowCommand(resource[api.ScimClientApproval]{target: t}, "approve", do.ApproveScimClient,
			"Create a single-use code to approve a client on the authorization page"),
		rotate,
		newActionCommand(t, "delete", do.DeleteScimClient, "Delete a client and revoke its tokens", "Deleted client %s."))
}
