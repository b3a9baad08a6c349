package directory

// ProvisioningState says how far an organization is on its way to SCIM. The base URL works only when it is active.
type ProvisioningState uint8

const (
	// SCIMOff is the beginning, and the end of everything that was not wanted any more.
	SCIMOff ProvisioningState = 0
	// SCIMRequested waits for the operator.
	SCIMRequested ProvisioningState = 1
	// SCIMApproved may be activated.
	SCIMApproved ProvisioningState = 2
	// SCIMActive serves the organization's IdP.
	SCIMActive ProvisioningState = 3
)

var provisioningNames = [...]string{
	SCIMOff: "off", SCIMRequested: "requested", SCIMApproved: "approved", SCIMActive: "active",
}

// provisioningTransitions has one row per state: where it may go.
var provisioningTransitions = [...][]ProvisioningState{
	SCIMOff:       {SCIMRequested, SCIMApproved, SCIMActive},
	SCIMRequested: {SCIMApproved, SCIMActive, SCIMOff},
	SCIMApproved:  {SCIMActive, SCIMOff},
	SCIMActive:    {SCIMOff},
}

// Valid reports whether s is one of the states.
func (s ProvisioningState) Valid() bool { return int(s) < len(provisioningNames) }

// String names the state as the API does.
func (s ProvisioningState) String() string { return nameOf(s, provisioningNames[:]) }

// ParseProvisioningState reads what String gives. Errors: KindInvalid.
func ParseProvisioningState(name string) (ProvisioningState, error) {
	for state, known := range provisioningNames {
		if name == known {
			return ProvisioningState(state), nil
		}
	}
	return SCIMOff, Errorf(KindInvalid, "scim", "scim must be off, requested, approved or active")
}

// CanTransitionTo reports whether a step from s to next is possible; staying is no step. Who may take it is decided by the services.
func (s ProvisioningState) CanTransitionTo(next ProvisioningState) bool {
	if !s.Valid() {
		return false
	}
	for _, possible := range provisioningTransitions[s] {
		if next == possible {
			return true
		}
	}
	return false
}

// SCIMBlock is why an organization's IdP is not served now.
type SCIMBlock uint8

const (
	// SCIMNotBlocked is none: it is served.
	SCIMNotBlocked SCIMBlock = iota
	// SCIMBlockedByState is a state other than active.
	SCIMBlockedByState
	// SCIMBlockedByPlan is a plan that does not include SCIM.
	SCIMBlockedByPlan
	// SCIMBlockedByPause is a pause: access stays, requests should come again later.
	SCIMBlockedByPause
)

// SCIMBlockOf returns what keeps an organization's IdP out, the lasting reasons first.
func (s *Settings) SCIMBlockOf(o *Organization) SCIMBlock {
	switch {
	case o.SCIM != SCIMActive:
		return SCIMBlockedByState
	case !s.Allows(o.Plan).SCIM:
		return SCIMBlockedByPlan
	case o.SCIMPaused:
		return SCIMBlockedByPause
	}
	return SCIMNotBlocked
}

// DeletePolicy says what becomes of a user that the IdP deletes.
type DeletePolicy uint8

const (
	// PolicyDelete keeps a deleted user for the owner to restore for a while, then forgets it.
	PolicyDelete DeletePolicy = 0
	// PolicyDeactivate keeps it until an owner erases it.
	PolicyDeactivate DeletePolicy = 1
)

var policyNames = [...]string{PolicyDelete: "delete", PolicyDeactivate: "deactivate"}

// Valid reports whether p is one of the policies.
func (p DeletePolicy) Valid() bool { return int(p) < len(policyNames) }

// String names the policy as the API does.
func (p DeletePolicy) String() string { return nameOf(p, policyNames[:]) }

// ParseDeletePolicy reads what String gives. Errors: KindInvalid.
func ParseDeletePolicy(name string) (DeletePolicy, error) {
	for policy, known := range policyNames {
		if name == known {
			return DeletePolicy(policy), nil
		}
	}
	return PolicyDelete, Errorf(KindInvalid, "delete_policy", "delete_policy must be delete or deactivate")
}
