package cli

import (
	"fmt"
	"reflect"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newOrgCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := organizationNoun(t)
	get := show(n, "get", do.GetOrganization, "Show an organization")
	remove := say(t, "delete", do.DeleteOrganization, "", "Organization %s is deleted.")
	get.Use, remove.Use = "get SLUG|ID", "delete SLUG|ID"
	return group("org", "Organizations of a region", t,
		newOrgCreateCommand(n), list(n, "list", do.ListOrganizations, "List all organizations"), get, newOrgUpdateCommand(n), remove,
		newOrgRestoreCommand(t), newOrgExportCommand(t), newOrgMoveCommand(t), newOrgCopyCommand(t), newOrgAttributesCommand(t))
}

func organizationNoun(t *target) noun[api.Organization] {
	return noun[api.Organization]{
		target: t, columns: "SLUG slug, NAME name, DOMAINS domains, SCIM, SCIM PROFILE scim_profile, CREATED created_at, ID id",
		none: "No organizations.", first: "id, slug, name, suspended, domains, root, plan, login, scim, scim note, scim paused, scim base",
		computed: map[string]func(*api.Organization) string{"SCIM": scimOf},
	}
}

func scimOf(o *api.Organization) string {
	if o.SCIMPaused {
		return o.SCIM + ", paused"
	}
	return o.SCIM
}

func newOrgCreateCommand(n noun[api.Organization]) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create SLUG", Short: "Make an organization", Args: Arguments(cobra.ExactArgs(1)),
		Example: "domicile org create acme --name 'Acme Inc.' --domain acme.example --root-email root@acme.example",
	}
	fields := fieldsOf(cmd, reflect.TypeFor[api.OrganizationFields]())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		body, err := fields.body(cmd)
		if err != nil {
			return err
		}
		body["slug"] = args[0]
		if name, _ := body["name"].(string); name == "" {
			body["name"] = args[0]
		}
		return n.show(cmd, api.Do.CreateOrganization.Row, nil, body)
	}
	return cmd
}

func newOrgUpdateCommand(n noun[api.Organization]) *cobra.Command {
	cmd := &cobra.Command{Use: "update SLUG|ID", Short: "Change what the flags name; the rest stays", Args: Arguments(cobra.ExactArgs(1))}
	fields := fieldsOf(cmd, reflect.TypeFor[api.OrganizationFields]())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		body, err := fields.body(cmd)
		if err != nil {
			return err
		}
		if len(body) == 0 {
			return Usagef("say what to change: --name, --domain, --scim, …; see domicile org update --help")
		}
		if body["suspended"] == true && atTerminal(cmd) {
			if err := confirmSuspension(cmd, n, args[0]); err != nil {
				return err
			}
		}
		return n.show(cmd, api.Do.UpdateOrganization.Row, args, body)
	}
	return cmd
}

// confirmSuspension shows how many people a suspension affects, and asks for confirmation.
func confirmSuspension(cmd *cobra.Command, n noun[api.Organization], name string) error {
	preview, err := call(n.target, cmd, api.Do.PreviewSignIn, []string{name}, map[string]any{"suspended": true})
	if err != nil {
		return err
	}
	return ask(cmd, fmt.Sprintf("Suspend %s: %d people could no longer sign in, %d sessions would end at once?", name, preview.LockedOut, preview.Sessions))
}
