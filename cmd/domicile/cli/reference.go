package cli

import (
	"net/http"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// newSetReferenceIDCommand returns the set-reference-id command for kind, which is "user" or "team".
func newSetReferenceIDCommand(t *target, kind, example string) *cobra.Command {
	return &cobra.Command{
		Use: "set-reference-id ORGANIZATION " + argPlaceholder(kind) + " REFERENCE-ID", Args: ValidateArgs(cobra.ExactArgs(3)),
		Short:   "Set the reference ID of a " + kind + " (its ID in your own database); an empty value removes it",
		Example: "domicile " + kind + " set-reference-id acme " + example + " 4711",
		RunE: func(cmd *cobra.Command, args []string) error {
			c, path, err := t.clientForOrganization(cmd, args[0])
			if err != nil {
				return err
			}
			id, err := c.resolveID(cmd.Context(), api.Do.PutReferenceIds.Spec, path, path+"/"+kind+"s", kind, args[1])
			if err != nil {
				return err
			}
			body := map[string][]api.Reference{kind + "s": {{ID: id, ReferenceID: args[2]}}}
			if err := c.call(cmd.Context(), http.MethodPut, path+"/reference-ids", body, nil); err != nil {
				return err
			}
			if args[2] == "" {
				return t.PrintResult(cmd.OutOrStdout(), "Removed the reference ID of %s.", args[1])
			}
			return t.PrintResult(cmd.OutOrStdout(), "The reference ID of %s is now %s.", args[1], args[2])
		},
	}
}
