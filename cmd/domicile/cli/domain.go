package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"domicile/internal/api"

	"github.com/spf13/cobra"
)

func newDomainCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.Domain]{
		target: t, columns: "NAME name, STATE state, LEADS HERE belongs, VERIFIED verified_at, CHECKED checked_at",
		emptyText: "No domains.", firstRows: "name, state, leads people here, verified, checked", extraRows: resolverRows,
	}
	return newCommandGroup("domain", "Manage and verify an organization's email domains", t,
		newListCommand(res, "list", do.ListDomains, "List domains and domain claims",
			"domicile domain list acme"), newDomainClaimCommand(res),
		newShowCommand(res, "get", do.GetDomain, "Show a domain and its DNS verification record"), newDomainVerifyCommand(res),
		newSubdomainsCommand(t), newMoveUsersCommand(t),
		newDomainDeleteCommand(t),
		newShowCommand(resource[api.DomainLookup]{target: t, firstRows: "name, known"}, "lookup", do.LookUpDomain,
			"Show which organization in this region owns a domain"))
}

func newDomainClaimCommand(res resource[api.Domain]) *cobra.Command {
	return &cobra.Command{
		Use:     usageLine("claim", api.Do.GetDomain.Spec),
		Short:   "Claim a domain and show the DNS record needed to verify it",
		Example: "domicile domain claim acme acme.example",
		Args:    ValidateArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return res.runAndPrint(cmd, api.Do.ClaimDomain.Spec, args[:1], api.NewDomain{Name: args[1]})
		},
	}
}

func newDomainDeleteCommand(t *target) *cobra.Command {
	cmd := newActionCommand(t, "delete", api.Do.DeleteDomain, "Delete a domain and the subdomains that were added to it", "Deleted domain %s.",
		"domicile domain delete acme acme.example --dry-run")
	remove, dryRun := cmd.RunE, addDryRunFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *dryRun {
			return printDryRun(t, cmd, api.Do.PreviewSignIn, args[:1], map[string]any{"delete_domain": args[1]})
		}
		return remove(cmd, args)
	}
	return cmd
}

func newSubdomainsCommand(t *target) *cobra.Command {
	res := resource[api.Domains]{target: t, table: func(added *api.Domains) table {
		list := table{headers: []string{"NAME", "STATE", "PARENT"}}
		for _, domain := range added.Domains {
			list.rows = append(list.rows, []string{domain.Name, domain.State, orDash(domain.Parent)})
		}
		return list
	}}
	var connection string
	cmd := &cobra.Command{
		Use:     usageLine("add-subdomains", api.Do.AddSubdomains.Spec) + " SUBDOMAIN...",
		Short:   "Add subdomains of a verified domain, without DNS records",
		Example: "domicile domain add-subdomains acme acme.example uk.acme.example de.acme.example",
		Args:    ValidateArgs(cobra.MinimumNArgs(3)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return res.runAndPrint(cmd, api.Do.AddSubdomains.Spec, args[:2], api.NewSubdomains{Names: args[2:], Connection: connection})
		},
	}
	cmd.Flags().StringVar(&connection, "connection", "",
		"`ID` of the connection for the subdomains' users; required if one of several connections lists the domain")
	return cmd
}

func newMoveUsersCommand(t *target) *cobra.Command {
	res := resource[api.DomainChangeResult]{target: t, table: newDomainChangeTable}
	return newOperationCommand("move-users", api.Do.MoveUsersToDomain.Spec, "", func(cmd *cobra.Command, args []string, in any) error {
		return res.runAndPrint(cmd, api.Do.MoveUsersToDomain.Spec, args, in)
	}, "domicile domain move-users acme acme.example --to apex.example --dry-run")
}

func newDomainChangeTable(r *api.DomainChangeResult) table {
	t, moved := table{headers: []string{"USER", "FROM", "TO", "RESULT"}}, "moved"
	if r.DryRun {
		moved = "would be moved"
	}
	for _, user := range r.Moved {
		t.rows = append(t.rows, []string{user.ID, user.From, user.To, moved})
	}
	for _, user := range r.Skipped {
		t.rows = append(t.rows, []string{user.ID, user.From, user.To, "skipped: " + user.Reason})
	}
	total := fmt.Sprintf("%d %s, %d skipped, %d left to directory sync", r.Count, moved, r.SkippedCount, r.Provisioned)
	t.rows = append(t.rows, []string{"total", "", "", total})
	if r.Remaining > 0 {
		t.rows = append(t.rows, []string{"note", "", "", fmt.Sprintf("%d users remain; repeat the command for them", r.Remaining)})
	}
	if r.ChangesConnection {
		t.rows = append(t.rows, []string{"note", "", "", "another connection serves the new domain"})
	}
	return t
}

func newDomainVerifyCommand(res resource[api.Domain]) *cobra.Command {
	cmd := newOperationCommand("verify", api.Do.VerifyDomain.Spec, "Check a domain's DNS verification record now",
		func(cmd *cobra.Command, args []string, _ any) error {
			checked, err := callOperation(res.target, cmd, api.Do.VerifyDomain, args, nil)
			if err != nil {
				return err
			}
			return cmp.Or(res.print(cmd, &checked), domainVerificationError(&checked))
		}, "domicile domain verify acme acme.example")
	cmd.Long = "Checks a domain's DNS verification record now. The exit status is 0 if the record was found, and 1 otherwise."
	return cmd
}

// domainVerificationError returns an error that describes the expected and actual DNS records, or nil if the domain is
// verified.
func domainVerificationError(d *api.Domain) error {
	if d.CheckResult == nil || d.Record == nil || d.CheckResult.Outcome == "found" {
		return nil
	}
	if d.CheckResult.FoundAt != "" {
		return fmt.Errorf("%s is not verified (%s) because the DNS record is named %s instead of %s. Many DNS providers append the domain automatically. Enter only %s as the record name",
			d.Name, d.CheckResult.Outcome, d.CheckResult.FoundAt, d.Record.Name, d.CheckResult.RelativeName)
	}
	var found []string
	for _, result := range describeResolverResults(d.CheckResult) {
		if !slices.Contains(found, result) {
			found = append(found, result)
		}
	}
	return fmt.Errorf("%s is not verified (%s). Expected a %s record named %s with the value %s, but found: %s",
		d.Name, d.CheckResult.Outcome, d.Record.Type, d.Record.Name, d.Record.Value, strings.Join(found, "; "))
}

// describeResolverResults describes what each DNS resolver returned.
func describeResolverResults(lookup *api.DomainLook) []string {
	var all []string
	for _, resolver := range lookup.Resolvers {
		switch {
		case resolver.Problem != "":
			all = append(all, resolver.Problem)
		case resolver.Found:
			all = append(all, "the record")
		case len(resolver.Records) == 0:
			all = append(all, "no record")
		default:
			all = append(all, strings.Join(resolver.Records, " | "))
		}
	}
	return all
}

func resolverRows(d *api.Domain) [][]string {
	var rows [][]string
	if d.CheckResult != nil {
		for i, result := range describeResolverResults(d.CheckResult) {
			rows = append(rows, []string{fmt.Sprintf("resolver %d", i+1), result})
		}
	}
	return rows
}
