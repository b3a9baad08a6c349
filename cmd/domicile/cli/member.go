package cli

import (
	"cmp"
	"fmt"
	"net/url"

	"domicile/internal/api"

	"github.com/spf13/cobra"
)

func newMemberCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.Member]{
		target: t, columns: "NODE node, ROLE, STATE state, ADDRESS address, ID id, VERSION version, DISK, ISSUER issuer, DATA",
		emptyText: "The node that answered is no member yet.",
		computed:  map[string]func(*api.Member) string{"ROLE": formatMemberRole, "DISK": formatMemberDisk, "DATA": formatMemberData},
	}
	remove := newActionCommand(t, "remove", do.RemoveMember, "", "Node %s is no member any more.")
	remove.Long = "Removes a node, by name or id, from the region permanently. It is refused while the voters that would remain could\n" +
		"not go on without it. The node goes on answering for half a minute at most, so that balancers notice: stop it then. Nobody\n" +
		"joins under its name any more, also with an empty data directory, until domicile member allow."
	allow := newActionCommand(t, "allow", do.AllowMember, "", "Node %s may join again, with an empty data directory.")
	allow.Long = "Lets a node, by name, join again that was removed. Start it with an empty data directory."
	keep := newActionCommand(t, "keep", do.KeepMember, "", "The region goes on with the data of %s. Replace the nodes that domicile member list shows as excluded.")
	keep.Long = "Decides for one node's data when nodes differ and no version has a majority. That node becomes the leader, and writes\n" +
		"resume. The nodes that differ are excluded: they serve nothing and keep their data directory until you replace them."
	return newCommandGroup("member", "The nodes of a region", t,
		newListCommand(n, "list", do.ListMembers, "List the nodes, as the one that answers knows them"), remove, newMemberRemovedCommand(t), allow, newMemberTransferCommand(t),
		keep, newMemberScaleCommand(t))
}

// formatMemberRole returns a node's Raft role: leader, voter, or learner if it has no vote yet.
func formatMemberRole(m *api.Member) string {
	switch {
	case m.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	}
	return "learner"
}

// formatMemberData returns a node's divergence status, "ok" if no divergence is known, or "-" if the node is down.
func formatMemberData(m *api.Member) string {
	if m.State == "down" {
		return "-"
	}
	return cmp.Or(m.Divergence, "ok")
}

// formatMemberDisk returns a node's disk usage as a percentage, "full", or "-" if the usage is unknown.
func formatMemberDisk(m *api.Member) string {
	switch {
	case m.DiskFull:
		return "full"
	case m.DiskSize == 0:
		return "-"
	}
	return fmt.Sprintf("%d%%", 100*(m.DiskSize-m.DiskFree)/m.DiskSize)
}

func newMemberRemovedCommand(t *target) *cobra.Command {
	o := api.Do.ListMembers
	return newOperationCommand("removed", o.Spec, "List the nodes that may not join, because they were removed", func(cmd *cobra.Command, args []string, _ any) error {
		resp, err := callOperation(t, cmd, o, args, nil)
		if err != nil {
			return err
		}
		removed := append([]api.RemovedMember{}, resp.Removed...)
		return t.print(cmd.OutOrStdout(), removed, listTable(removed, "NODE node, REMOVED removed, BY by", nil, "No node was removed."))
	})
}

func newMemberTransferCommand(t *target) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use: "transfer", Short: "Make another node the leader", Args: ValidateArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, args []string) error {
			query, next := make(url.Values), "Another node"
			if cmd.Flags().Changed("to") {
				if to == "" {
					return Usagef("the node's name or id is empty")
				}
				query.Set("to", to)
				next = "Node " + to
			}
			return t.sendAndReport(cmd, api.Do.TransferLeader.Spec, args, query, "%s leads now.", next)
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "name or id of the node that is to lead (default: any voter that answers)")
	return cmd
}
