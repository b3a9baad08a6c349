package cli

import (
	"fmt"
	"net/url"

	"domicile/internal/api"

	"github.com/spf13/cobra"
)

func newProviderCommand() *cobra.Command {
	t := new(target)
	res := resource[api.Provider]{
		target: t, columns: "ISSUER issuer, CONNECTIONS connection_count, DISCOVERY fetched_at, KEYS keys_fetched_at, LAST MOVE", emptyText: "No identity providers.",
		computed: map[string]func(*api.Provider) string{"LAST MOVE": formatLastEndpointChange}, extraRows: providerRows,
	}
	return newCommandGroup("provider", "Inspect the region's identity providers and their endpoint changes", t,
		newListCommand(res, "list", api.Do.ListProviders, "List identity providers"), newProviderShowCommand(res))
}

func newProviderShowCommand(res resource[api.Provider]) *cobra.Command {
	return &cobra.Command{
		Use:   "show ISSUER",
		Short: "Show an identity provider with its connections and endpoint changes",
		Args:  ValidateArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, err := callOperation(res.target, cmd, api.Do.ListProviders, nil, url.Values{"issuer": args})
			if err != nil {
				return err
			}
			if len(found.Providers) == 0 {
				return fmt.Errorf("identity provider %s not found; run 'domicile provider list' to see the exact issuer URLs", args[0])
			}
			return res.print(cmd, &found.Providers[0])
		},
	}
}

func providerRows(p *api.Provider) [][]string {
	var rows [][]string
	for _, c := range p.Connections {
		state := "disabled"
		if c.Enabled {
			state = "enabled"
		}
		rows = append(rows, []string{"connection", c.ID + " of " + c.Organization + ", " + state})
	}
	for i := range p.Moves {
		rows = append(rows, []string{"moved", formatEndpointChange(&p.Moves[i])})
	}
	return rows
}

func formatLastEndpointChange(p *api.Provider) string {
	if len(p.Moves) == 0 {
		return "-"
	}
	return formatEndpointChange(&p.Moves[0])
}

func formatEndpointChange(m *api.Move) string {
	return fmt.Sprintf("%s  %s: %s to %s", formatTime(m.At), m.Endpoint, orDash(m.From), orDash(m.To))
}
