package importfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// realmFlow is the subset of Keycloak's AuthenticationFlowRepresentation that the import uses.
type realmFlow struct {
	Alias                    string
	AuthenticationExecutions []realmStep
}

// realmStep is an authenticator or a subflow.
type realmStep struct {
	Authenticator, FlowAlias, Requirement string
	Priority                              int
}

const createUserStep = "idp-create-user-if-unique"

// passiveSteps are the authenticators that never reject a new user.
var passiveSteps = []string{"idp-review-profile", "conditional-user-configured", "idp-add-organization-member"}

// describeSignInCheck names a check that Keycloak made at each sign-in, and that Domicile does not make. It returns "" if there is none.
func (p *realmProvider) describeSignInCheck() string {
	switch {
	case strings.EqualFold(p.setting("filteredByClaim"), "true"):
		return "Domicile does not check the claim that Keycloak required"
	case p.PostBrokerLoginFlowAlias != "":
		return fmt.Sprintf("Domicile does not run Keycloak's post-login flow %q", p.PostBrokerLoginFlowAlias)
	}
	return ""
}

// explainWhyNewUsersMayBeRejected explains why Keycloak may have rejected some of an identity provider's new users. It
// returns "" if the export shows that Keycloak admitted all new users.
func (r *realm) explainWhyNewUsersMayBeRejected(p *realmProvider) string {
	flow := cmp.Or(p.FirstBrokerLoginFlowAlias, r.FirstBrokerLoginFlow, "first broker login")
	if creates, passes := r.simulateFlow(flow, make(map[string]bool)); !creates || !passes {
		return fmt.Sprintf("Keycloak's flow %q may reject some new users", flow)
	}
	return p.describeSignInCheck()
}

// simulateFlow traces a new user's path through a Keycloak authentication flow. It reports whether the flow creates the
// user, and whether every user is guaranteed to pass all steps.
func (r *realm) simulateFlow(alias string, seen map[string]bool) (creates, passes bool) {
	i := slices.IndexFunc(r.AuthenticationFlows, func(f realmFlow) bool { return f.Alias == alias })
	if i < 0 || seen[alias] {
		return false, false
	}
	seen[alias] = true
	for _, step := range r.AuthenticationFlows[i].effectiveSteps() {
		created, passed := step.Authenticator == createUserStep, step.Authenticator == createUserStep ||
			slices.Contains(passiveSteps, step.Authenticator)
		if step.FlowAlias != "" {
			created, passed = r.simulateFlow(step.FlowAlias, seen)
		}
		if !passed {
			return false, false
		}
		creates = creates || created && step.Requirement != "CONDITIONAL"
	}
	return creates, true
}

// effectiveSteps returns the steps that Keycloak runs. If the flow has a required step, Keycloak ignores the
// alternatives. Otherwise it starts with the alternative that has the lowest priority value.
func (f *realmFlow) effectiveSteps() []realmStep {
	var required, alternatives []realmStep
	for _, step := range f.AuthenticationExecutions {
		switch step.Requirement {
		case "DISABLED":
		case "ALTERNATIVE":
			alternatives = append(alternatives, step)
		default:
			required = append(required, step)
		}
	}
	if len(required) > 0 || len(alternatives) == 0 {
		return required
	}
	return []realmStep{slices.MinFunc(alternatives, func(a, b realmStep) int { return cmp.Compare(a.Priority, b.Priority) })}
}
