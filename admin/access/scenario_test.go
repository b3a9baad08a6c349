package access_test

import (
	"strings"
	"testing"

	"domicile/fsm/levels"
)

// scenarios describes in plain language how users get teams and roles. Ada, Bob and Cleo are provisioned by the
// identity provider, Dan was invited, and Rita is the root user. The expected result lists only the users whose access
// differs from the default.
var scenarios = []struct {
	rule  string
	steps string // one sentence per line; see story_test.go for the grammar
	want  string
}{
	{"every group creates a team with the same name", `
		the provider makes group Sales of Ada and Bob
		the provider makes group Design of Ada`,
		"Ada: member of Design, member of Sales; Bob: member of Sales"},
	{"invited users and the root user do not join teams through groups", `
		the provider makes group Sales of Ada and Dan and Rita`,
		"Ada: member of Sales"},
	{"a filter with wildcards selects the groups that create teams", `
		the provider makes group SalesEurope of Ada
		the provider makes group PreSales of Bob
		the provider makes group Staff of Cleo
		only groups called sales* or staff make teams`,
		"Ada: member of SalesEurope; Cleo: member of Staff"},
	{"a team is renamed with its group, and stays the same team", `
		the provider makes group Sales of Ada
		an owner puts Dan into team Sales
		the provider renames group Sales to Revenue
		team Revenue is the one that was Sales`,
		"Ada: member of Revenue; Dan: member of Revenue"},
	{"renaming a group so that the filter excludes it removes its team", `
		the provider makes group Sales of Ada
		only groups called sales make teams
		the provider renames group Sales to Revenue
		there is no team Revenue`,
		""},
	{"deleting a group removes its team", `
		the provider makes group Sales of Ada
		the provider deletes group Sales
		there is no team Sales`,
		""},
	{"deleting a group keeps its team for manually added members", `
		the provider makes group Sales of Ada and Bob
		an owner puts Bob into team Sales as administrator
		the provider renames group Sales to Revenue
		the provider deletes group Revenue
		team Revenue is the one that was Sales`,
		"Bob: administrator of Revenue"},
	{"deleting a group removes its team if the manually added members have left", `
		the provider makes group Sales of Ada
		an owner puts Dan into team Sales
		an owner takes Dan out of team Sales
		the provider deletes group Sales
		there is no team Sales`,
		""},
	{"a recreated group takes over the team and mappings of the deleted one", `
		the provider makes group Sales of Ada
		group Sales makes people billing
		an owner puts Dan into team Sales
		the provider deletes group Sales
		29 days pass
		the provider makes group Sales of Bob
		team Sales is the one that was Sales`,
		"Bob: billing, member of Sales; Dan: member of Sales"},
	{"a group recreated after 30 days is a different group", `
		the provider makes group Sales of Ada
		group Sales makes people billing
		the provider deletes group Sales
		31 days pass
		the provider makes group Sales of Bob`,
		"Bob: member of Sales"},
	{"two groups with the same name create two separate teams", `
		the provider makes group Sales of Ada
		the provider makes another group Sales of Bob
		there are two teams Sales, and a list marks both`,
		"Ada: member of Sales; Bob: member of Sales"},
	{"a group with the name of a manual team creates a separate team", `
		an owner makes team Sales
		an owner puts Dan into team Sales as administrator
		the provider makes group Sales of Ada
		there are two teams Sales, and a list marks both`,
		"Ada: member of Sales; Dan: administrator of Sales"},
	{"only the identity provider can rename or delete derived teams, and team names cannot be reused", `
		the provider makes group Sales of Ada
		an owner makes team Payments
		nobody may rename team Sales: identity provider's group "Sales"; rename the group instead
		nobody may delete team Sales: was created from the identity provider's group "Sales"
		nobody may make another team Sales: a team named "Sales" has already been created from a group
		nobody may make another team Payments: already has the name "Payments"
		groups lead to teams by hand
		group Sales leads to team Payments
		all groups make teams
		nobody may delete team Payments: still used by the group mappings for manual mode`,
		"Ada: member of Sales"},
	{"only direct members of a group count", `
		the provider makes group Berlin of Ada
		the provider makes group Europe of Bob and group Berlin`,
		"Ada: member of Berlin; Bob: member of Europe"},

	{"in manual mode a group maps to any number of teams, with a role in each", `
		the provider makes group Sales of Ada and Bob
		an owner makes team Payments
		an owner makes team Support
		groups lead to teams by hand
		group Sales leads to team Payments as administrator
		group Sales leads to team Support
		the provider takes Bob out of group Sales`,
		"Ada: administrator of Payments, member of Support"},
	{"switching modes removes access from groups but keeps manual grants", `
		the provider makes group Sales of Ada and Bob
		the provider makes group Design of Ada
		an owner puts Bob into team Sales as administrator
		an owner makes team Payments
		an owner puts Dan into team Payments
		groups lead to teams by hand
		there is no team Design`,
		"Bob: administrator of Sales; Dan: member of Payments"},
	{"switching back restores all access, including overrides", `
		the provider makes group Sales of Ada and Bob
		an owner makes Ada, who is in team Sales, its administrator
		groups lead to teams by hand
		the settings before are put back`,
		"Ada: administrator of Sales; Bob: member of Sales"},
	{"a team that is mapped in manual mode survives while auto mode is active", `
		the provider makes group Sales of Ada
		the provider makes group Design of Bob
		an owner puts Dan into team Sales
		groups lead to teams by hand
		group Design leads to team Sales
		all groups make teams
		an owner takes Dan out of team Sales
		groups lead to teams by hand`,
		"Bob: member of Sales"},
	{"groups grant nothing until the first connection is activated", `
		groups give nothing yet
		the provider makes group Sales of Ada
		group Sales makes people administrator
		there is no team Sales`,
		""},

	{"groups can map to roles, and the highest role wins", `
		the provider makes group Staff of Ada and Bob
		the provider makes group Board of Ada
		group Staff makes people administrator
		group Staff makes people billing
		group Board makes people owner
		only groups called none make teams`,
		"Ada: owner, billing; Bob: administrator, billing"},
	{"the default role applies to every user", `
		everybody is administrator
		an owner makes Ada owner`,
		"Ada: owner; Bob: administrator; Cleo: administrator; Dan: administrator"},
	{"a manually assigned role remains when the role from a group ends", `
		the provider makes group Board of Ada
		group Board makes people owner
		an owner makes Ada administrator
		an owner makes Bob administrator
		Bob is administrator by hand no more
		the provider takes Ada out of group Board`,
		"Ada: administrator"},
	{"a manually added member stays in the team after leaving the group", `
		the provider makes group Sales of Ada and Bob
		an owner puts Ada into team Sales
		the provider takes Ada and Bob out of group Sales`,
		"Ada: member of Sales"},
	{"the highest of several team roles wins", `
		the provider makes group Sales of Ada and Bob
		an owner puts Ada into team Sales as administrator
		groups make administrators of their team
		an owner puts Bob into team Sales as member`,
		"Ada: administrator of Sales; Bob: administrator of Sales"},
	{"an override replaces the role in a team, up or down", `
		the provider makes group Sales of Ada
		an owner makes Ada, who is in team Sales, its administrator
		an owner makes team Payments
		an owner puts Bob into team Payments as administrator
		an owner makes Bob, who is in team Payments, its member`,
		"Ada: administrator of Sales; Bob: member of Payments"},
	{"an override remains when another member is removed manually", `
		the provider makes group Sales of Ada
		an owner makes Ada, who is in team Sales, its administrator
		an owner puts Dan into team Sales
		an owner takes Dan out of team Sales`,
		"Ada: administrator of Sales"},
	{"an override ends with the last source of the membership", `
		the provider makes group Sales of Ada and Bob
		an owner puts Bob into team Sales
		an owner makes Ada, who is in team Sales, its administrator
		an owner makes Bob, who is in team Sales, its administrator
		the provider takes Ada and Bob out of group Sales
		the provider adds Ada and Bob to group Sales`,
		"Ada: member of Sales; Bob: administrator of Sales"},
	{"an override ends with its group", `
		the provider makes group Sales of Ada
		an owner makes Ada, who is in team Sales, its administrator
		the provider deletes group Sales
		the provider makes group Sales of Ada`,
		"Ada: member of Sales"},
	{"a dormant override does not apply to a new membership", `
		the provider makes group Sales of Ada
		an owner makes team Payments
		groups lead to teams by hand
		group Sales leads to team Payments
		an owner makes Ada, who is in team Payments, its administrator
		all groups make teams
		an owner puts Ada into team Payments`,
		"Ada: member of Payments, member of Sales"},
	{"manual grants can expire", `
		an owner makes team Payments
		an owner puts Dan into team Payments for an hour
		an owner puts Ada into team Payments
		an owner makes Ada, who is in team Payments, its administrator for an hour
		an owner makes Bob billing for an hour
		an owner makes Cleo administrator for an hour
		an hour passes`,
		"Ada: member of Payments"},
	{"an override ends when the membership expires", `
		an owner makes team Payments
		an owner puts Dan into team Payments for an hour
		an owner makes Dan, who is in team Payments, its administrator
		an hour passes
		an owner puts Dan into team Payments`,
		"Dan: member of Payments"},

	{"a deactivated user has no access until reactivated", `
		the provider makes group Sales of Ada and Bob
		an owner makes Ada administrator
		an owner makes Bob administrator
		the provider deactivates Ada
		the provider deactivates Bob
		the provider activates Bob`,
		"Ada: nothing; Bob: administrator, member of Sales"},
	{"a restored user regains all access", `
		the provider makes group Sales of Ada and Bob
		the provider makes group Design of Ada
		an owner makes Ada, who is in team Sales, its administrator
		an owner makes Ada, who is in team Design, its administrator
		an owner makes Ada billing
		the provider deletes Ada
		the provider deletes group Design
		the provider makes group Design of Bob
		Ada is restored
		the provider adds Ada to group Design`,
		"Ada: billing, member of Design, administrator of Sales; Bob: member of Design, member of Sales"},
	{"an invited user who is then provisioned keeps the invitation's teams", `
		the provider makes group Sales of Ada
		an owner invites Eve to team Sales
		the provider brings Eve, who was invited`,
		"Ada: member of Sales; Eve: member of Sales"},
	{"converting a provisioned user turns access from groups into manual grants", `
		the provider makes group Sales of Ada and Bob
		the provider makes group Board of Ada
		group Board makes people owner
		groups make administrators of their team
		Ada is taken from the provider
		the provider deletes group Board
		the provider takes Ada out of group Sales`,
		"Ada: owner, administrator of Board, administrator of Sales; Bob: administrator of Sales"},
	{"a user converted back has access from groups and the earlier manual grants", `
		the provider makes group Sales of Ada and Bob
		an owner puts Ada into team Sales
		an owner puts Dan into team Sales
		groups make administrators of their team
		Ada is taken from the provider
		Bob is taken from the provider
		Ada is given to the provider
		Bob is given to the provider
		the provider takes Ada and Bob out of group Sales`,
		"Ada: member of Sales; Dan: member of Sales"},
	{"a user converted back while deactivated also follows the groups again", `
		the provider makes group Sales of Ada
		the provider deactivates Ada
		Ada is taken from the provider
		Ada is given to the provider
		the provider takes Ada out of group Sales
		the provider activates Ada`,
		""},
	{"a role assigned by an owner replaces the grant carried over from a group", `
		the provider makes group Sales of Ada
		groups make administrators of their team
		Ada is taken from the provider
		an owner puts Ada into team Sales as member`,
		"Ada: member of Sales"},
}

func TestScenarios(t *testing.T) {
	for _, scenario := range scenarios {
		t.Run(scenario.rule, func(t *testing.T) {
			newScenarioRunner(t, levels.Max).runScenario(scenario.steps, scenario.want)
		})
	}
}

// Upgrading a ledger from before teams does not change any user's access.
func TestScenarios_upgradePreservesAccess(t *testing.T) {
	const steps = `
		the provider makes group Sales of Ada and Bob and Dan
		the provider makes group Design of Ada
		Ada is taken from the provider
		the provider takes Ada out of group Design`
	const want = "Ada: member of Sales; Bob: member of Sales; Dan: member of Sales"
	s := newScenarioRunner(t, levels.V0_2)
	s.runScenario(steps, want)
	s.runScenario("the region is upgraded", want)
	s.runScenario("the provider takes Ada and Bob and Dan out of group Sales", "Ada: member of Sales; Dan: member of Sales")
}

func (s *scenarioRunner) runScenario(steps, want string) {
	s.Helper()
	for sentence := range strings.Lines(strings.TrimSpace(steps)) {
		s.runSentence(strings.TrimSpace(sentence))
		if err := s.FSM.View().Check(); err != nil {
			s.Fatalf("after %q: %v", strings.TrimSpace(sentence), err)
		}
	}
	if got := s.describeAccess(); got != want {
		s.Errorf("access is\n\t%s\nwant\n\t%s", got, want)
	}
}
