package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newOrgAttributesCommand(t *target) *cobra.Command {
	res := resource[api.Attribute]{
		target:   t,
		columns:  "ATTRIBUTE name, WITHHELD withheld, LISTED FOR",
		computed: map[string]func(*api.Attribute) string{"LISTED FOR": formatRecipients},
	}
	cmd := newListCommand(res, "attributes", api.Do.ListAttributes, "")
	cmd.Example = "domicile org attributes acme\ndomicile org update acme --withhold manager,employee_number"
	return cmd
}

func formatRecipients(a *api.Attribute) string {
	var all []string
	if a.Profile {
		all = append(all, "all applications")
	}
	for _, r := range a.Recipients {
		all = append(all, r.Kind+" "+r.Name)
	}
	return orDash(strings.Join(all, ", "))
}

func newUserAttributesCommand(t *target) *cobra.Command {
	res := resource[api.UserAttribute]{
		target: t, columns: "ATTRIBUTE name, VALUE", emptyText: "The user has no attributes, or all of them are withheld.",
		computed: map[string]func(*api.UserAttribute) string{"VALUE": (*api.UserAttribute).Text},
	}
	return newListCommand(res, "attributes", api.Do.ListUserAttributes, "")
}
