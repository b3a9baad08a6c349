package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// IssuerCheck asks a running region which CA signed the certificates that its nodes present.
type IssuerCheck struct {
	target
	enabled bool
}

// NewIssuerCheck adds --check-nodes, and the flags that name a region, to a command.
func NewIssuerCheck(cmd *cobra.Command) *IssuerCheck {
	c := new(IssuerCheck)
	c.addFlags(cmd)
	cmd.Flags().BoolVar(&c.enabled, "check-nodes", false, "with --finish: refuse unless every running node presents a certificate of the newest CA (implied by --url and --dev)")
	return c
}

// Requested reports whether a flag asks for the check. The environment alone does not: scripts that work on files may
// run with the address of another region, or without a network.
func (c *IssuerCheck) Requested() bool {
	return c.enabled || cmp.Or(c.url, c.tokenFile, c.dev, c.region) != ""
}

// Run returns an error unless every member presents a certificate of the CA with this id. If the check was not
// requested, it only says so.
func (c *IssuerCheck) Run(cmd *cobra.Command, issuer string) error {
	if !c.Requested() {
		cmd.PrintErrln("The running nodes were not checked; one that still has its old certificate will be cut off. Add --check-nodes to check them.")
		return nil
	}
	region, err := callOperation(&c.target, cmd, api.Do.ListMembers, nil, nil)
	if err != nil {
		return fmt.Errorf("check the running nodes: %w", err)
	}
	return checkIssuers(region.Members, issuer)
}

func checkIssuers(members []api.Member, issuer string) error {
	if len(members) == 0 {
		return errors.New("the node that responded is not a member yet; ask another one")
	}
	var problems []string
	for _, m := range members {
		switch {
		case m.Issuer == issuer:
		case m.Issuer != "":
			problems = append(problems, fmt.Sprintf("%s presents a certificate of CA %s: copy its new certificate and key to it", m.Node, m.Issuer))
		case m.State == "down":
			problems = append(problems, m.Node+" does not respond: start it, or remove it from the region")
		default:
			problems = append(problems, "the certificate of "+m.Node+" is unknown: try again, or upgrade the node that responded")
		}
	}
	if len(problems) > 0 {
		return fmt.Errorf("nothing was dropped, because not every node has a certificate of the newest CA %s: %s", issuer, sanitize(strings.Join(problems, "; ")))
	}
	return nil
}
