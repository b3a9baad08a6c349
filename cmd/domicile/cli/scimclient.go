package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newScimClientCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.CreatedScimClient]{
		target: t, columns: "NAME name, REDIRECT URIS redirect_uris, TOKENS tokens, CREATED created_at, CLIENT ID id", emptyText: "No clients.",
		firstRows: "client id, client secret, token url, authorize url, redirect uris, name",
	}
	create := withDefaultName(newShowCommand(n, "create", do.CreateScimClient, "Make a client and show its secret, this once"))
	create.Long = "Makes an OAuth 2.0 client for an organization's IdP. Without --redirect-uri it uses client credentials; with one it\n" +
		"uses authorization codes, and somebody approves it with the code of domicile scim-client approve."
	return newCommandGroup("scim-client", "OAuth 2.0 clients of an organization's IdP", t,
		create,
		newListCommand(n, "list", do.ListScimClients, "List an organization's clients"),
		newShowCommand(resource[api.ScimClientApproval]{target: t}, "approve", do.ApproveScimClient, "Make a code that approves a client on the authorization page, once"),
		newActionCommand(t, "delete", do.DeleteScimClient, "Delete a client and refuse its tokens from now on", "Client %s is deleted."))
}
