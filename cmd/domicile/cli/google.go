package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/collections"
)

func newGoogleCommand() *cobra.Command {
	t, do := new(target), api.Do
	sync := resource[api.GoogleSync]{
		target: t, extraRows: describeGoogleRun, omitRows: func(*api.GoogleSync) []string { return []string{"applied", "waiting", "findings"} },
	}
	groups := resource[api.GoogleGroup]{
		target: t, columns: "NAME name, EMAIL email, MEMBERS members, SELECTED selected, ID id", emptyText: "Google has no groups.",
	}
	return newCommandGroup("google", "Manage an organization's directory sync with Google Workspace; connect it in the console", t,
		newShowCommand(sync, "get", do.GetGoogleSync, "Show the last run, and the changes that wait for approval"),
		newListCommand(groups, "groups", do.ListGoogleGroups, ""),
		newShowCommand(sync, "select", do.UpdateGoogleSync, "Select who and which groups are provisioned; --group replaces the list",
			"domicile google select acme --everybody=false --group 03fwokq01vdq2mt --group 01ci93xb2e8wg0x"),
		newShowCommand(sync, "run", do.RunGoogleSync, ""),
		newShowCommand(sync, "approve", do.ApproveGooglePlan, "", "domicile google approve acme --plan e3b0c44298fc"),
		newShowCommand(sync, "readmit", do.ReadmitGoogleUser, "", "domicile google readmit acme --email ada@acme.example"),
		newActionCommand(t, "disconnect", do.DeleteGoogleSync, "", "Disconnected %s from Google Workspace."))
}

// describeGoogleRun returns a row for the changes that were made, one for those that wait, and one for each kind of finding.
func describeGoogleRun(sync *api.GoogleSync) [][]string {
	describe := func(changes []api.GoogleChange) string {
		return cmp.Or(strings.Join(collections.Map(changes, func(c api.GoogleChange) string {
			return fmt.Sprint(strings.ReplaceAll(c.Kind, "_", " "), ": ", c.Count)
		}), ", "), "no changes")
	}
	rows := [][]string{{"last run made", describe(sync.Applied)}}
	if sync.Plan != "" {
		rows = append(rows, []string{"plan would make", describe(sync.Waiting)})
	}
	for _, finding := range sync.Findings {
		names := collections.Map(finding.Items[:min(len(finding.Items), 5)], func(item api.GoogleFindingItem) string {
			return cmp.Or(item.Name, item.ID)
		})
		text := strconv.Itoa(finding.Count)
		if len(names) == finding.Count {
			text = strings.Join(names, ", ")
		} else if len(names) > 0 {
			text = fmt.Sprintf("%s and %d more", strings.Join(names, ", "), finding.Count-len(names))
		}
		rows = append(rows, []string{strings.ReplaceAll(finding.Kind, "_", " "), text})
	}
	return rows
}
