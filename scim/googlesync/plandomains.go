package googlesync

import (
	"maps"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc/match"
)

// findUnverifiedDomains reports the domains of provisioned accounts that the organization lacks, because their users cannot sign in.
func (p *planner) findUnverifiedDomains() {
	domains := make(map[string]bool)
	for id, isProvided := range p.provided {
		account, user := p.accounts[id], p.users[id]
		isActiveAfterRun := p.isSelected(id) || user != nil && user.IsActiveAtSource()
		if isProvided && account != nil && account.IsActive() && isActiveAfterRun {
			domains[directory.EmailDomain(directory.Fold(account.PrimaryEmail))] = true
		}
	}
	for _, domain := range slices.Sorted(maps.Keys(domains)) {
		if domain != "" && !match.IsOrganizationDomain(p.o.Record(), domain) {
			p.findings.add(directory.FoundUnverifiedDomain, domain, noSubject)
		}
	}
}

// describeDomains leaves out the domains that have been verified since the run.
func (s snapshot) describeDomains(found *directory.GoogleFindings) api.GoogleFinding {
	finding := api.GoogleFinding{Kind: directory.FoundUnverifiedDomain.String(), Count: int(found.Count)}
	for _, domain := range found.IDs {
		if match.IsOrganizationDomain(s.o.Record(), domain) {
			finding.Count--
		} else {
			finding.Items = append(finding.Items, api.GoogleFindingItem{ID: domain, Name: domain})
		}
	}
	return finding
}
