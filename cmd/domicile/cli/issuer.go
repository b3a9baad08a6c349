package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// IssuerCheck checks which CA issued the node certificates in a running region.
type IssuerCheck struct {
	target
	enabled bool
}

// NewIssuerCheck returns an IssuerCheck and adds its flags to cmd: --check-nodes and the flags that select a region.
func NewIssuerCheck(cmd *cobra.Command) *IssuerCheck {
	c := new(IssuerCheck)
	c.addFlags(cmd)
	cmd.Flags().BoolVar(&c.enabled, "check-nodes", false,
		"make --finish fail unless every running node has a certificate from the newest CA (implied by --url, --dev and --context)")
	return c
}

// IsRequested reports whether a flag enabled the check. Environment variables and the selected context are ignored: a script that
// only edits files may be offline, or its environment may point to another region.
func (c *IssuerCheck) IsRequested() bool {
	return c.enabled || cmp.Or(c.url, c.tokenFile, c.dev, c.region, c.context) != ""
}

// Run returns an error unless every node presents a certificate from the CA with the given ID. If the check was not
// requested, Run only prints a warning.
func (c *IssuerCheck) Run(cmd *cobra.Command, issuer string) error {
	if !c.IsRequested() {
		cmd.PrintErrln("The running nodes were not checked because --check-nodes was not given. Any node that still has its old certificate will be disconnected.")
		return nil
	}
	region, err := callOperation(&c.target, cmd, api.Do.ListMembers, nil, nil)
	if err != nil {
		return fmt.Errorf("cannot check the running nodes: %w", err)
	}
	return checkIssuers(region.Members, issuer)
}

func checkIssuers(members []api.Member, issuer string) error {
	if len(members) == 0 {
		return errors.New("the node that responded has not joined the region yet; try another node")
	}
	var problems []string
	for _, m := range members {
		switch {
		case m.Issuer == issuer:
		case m.Issuer != "":
			problems = append(problems,
				fmt.Sprintf("%s has a certificate from CA %s (copy the new certificate and key to that node)", m.Node,
					m.Issuer))
		case m.State == "down":
			problems = append(problems, m.Node+" is not responding (start or remove that node)")
		default:
			problems = append(problems,
				"the certificate of "+m.Node+" is unknown (try again)")
		}
	}
	if len(problems) > 0 {
		return fmt.Errorf("cannot remove a CA until every node has a certificate from the newest CA (%s): %s",
			issuer, sanitize(strings.Join(problems, "; ")))
	}
	return nil
}
