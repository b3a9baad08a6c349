package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newSCIMCredentialsCommand(t *target) *cobra.Command {
	res := resource[api.ScimCredential]{
		target: t, emptyText: "No SCIM credentials.",
		columns: "NAME name, KIND kind, STATUS status, LAST USED last_used_at, FAILURES failures, ENDED ended_at, " +
			"LAST REJECTED last_rejected_at, ID id",
	}
	return newListCommand(res, "credentials", api.Do.ListScimCredentials, "Show the health of each SCIM token and OAuth client",
		"domicile directory-sync credentials acme")
}

func newRetireCredentialCommand(t *target) *cobra.Command {
	return newActionCommand(t, "retire", api.Do.RetireScimCredential, "Stop the warnings about a former SCIM token or OAuth client",
		"Marked %s as retired.", "domicile directory-sync retire acme TOKEN-ID")
}
