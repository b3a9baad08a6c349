package directory

import "slices"

// ConnectionRequestState is where an owner's request for a connection stands. Numbers are append-only.
type ConnectionRequestState uint8

const (
	// ConnectionRequestDraft is being written.
	ConnectionRequestDraft ConnectionRequestState = 0
	// ConnectionRequestSubmitted waits for an operator's review.
	ConnectionRequestSubmitted ConnectionRequestState = 1
	// ConnectionRequestReturned was reviewed: changes are requested.
	ConnectionRequestReturned ConnectionRequestState = 2
	// ConnectionRequestApproved was reviewed and may be activated.
	ConnectionRequestApproved ConnectionRequestState = 3
	// ConnectionRequestActive is in force: its connection is as the request says, until a newer request for it is.
	ConnectionRequestActive ConnectionRequestState = 4
	// ConnectionRequestDisabled was in force; its connection is turned off.
	ConnectionRequestDisabled ConnectionRequestState = 5
)

var connectionRequestStateNames = [...]string{"draft", "submitted", "changes_requested", "approved", "active", "disabled"}

// Valid reports whether s is one of the states.
func (s ConnectionRequestState) Valid() bool { return int(s) < len(connectionRequestStateNames) }

// String names the state as the API does.
func (s ConnectionRequestState) String() string { return nameOf(s, connectionRequestStateNames[:]) }

// ParseConnectionRequestState reads what String gives; ok is false for any other text.
func ParseConnectionRequestState(name string) (s ConnectionRequestState, ok bool) {
	for i, known := range connectionRequestStateNames {
		if name == known {
			return ConnectionRequestState(i), true //nolint:gosec // a small index
		}
	}
	return 0, false
}

// ConnectionRequestStep is a step that somebody takes with a connection request.
type ConnectionRequestStep string

// The steps.
const (
	StepSubmit   ConnectionRequestStep = "submit"   // ready for review
	StepWithdraw ConnectionRequestStep = "withdraw" // a draft again
	StepReturn   ConnectionRequestStep = "return"   // reviewed: changes are requested
	StepApprove  ConnectionRequestStep = "approve"  // reviewed: may be activated
	StepActivate ConnectionRequestStep = "activate" // approved: in force
	StepDisable  ConnectionRequestStep = "disable"  // in force: its connection is turned off
	StepEnable   ConnectionRequestStep = "enable"   // disabled: in force again
)

// connectionRequestSteps has the states before and after each step. The service decides who may take it.
var connectionRequestSteps = map[ConnectionRequestStep]struct {
	from []ConnectionRequestState
	to   ConnectionRequestState
}{
	StepSubmit:   {[]ConnectionRequestState{ConnectionRequestDraft, ConnectionRequestReturned}, ConnectionRequestSubmitted},
	StepWithdraw: {[]ConnectionRequestState{ConnectionRequestSubmitted, ConnectionRequestReturned, ConnectionRequestApproved}, ConnectionRequestDraft},
	StepReturn:   {[]ConnectionRequestState{ConnectionRequestSubmitted}, ConnectionRequestReturned},
	StepApprove:  {[]ConnectionRequestState{ConnectionRequestSubmitted}, ConnectionRequestApproved},
	StepActivate: {[]ConnectionRequestState{ConnectionRequestApproved}, ConnectionRequestActive},
	StepDisable:  {[]ConnectionRequestState{ConnectionRequestActive}, ConnectionRequestDisabled},
	StepEnable:   {[]ConnectionRequestState{ConnectionRequestDisabled}, ConnectionRequestActive},
}

// Target returns where a request is after a step.
func (s ConnectionRequestStep) Target() ConnectionRequestState { return connectionRequestSteps[s].to }

// AllowsStep reports whether a request may take a step.
func (s ConnectionRequestState) AllowsStep(step ConnectionRequestStep) bool {
	return slices.Contains(connectionRequestSteps[step].from, s)
}

// CanTransitionTo reports whether a request may go from s to next in one step.
func (s ConnectionRequestState) CanTransitionTo(next ConnectionRequestState) bool {
	for step := range connectionRequestSteps { // any order: one is enough
		if step.Target() == next && s.AllowsStep(step) {
			return true
		}
	}
	return false
}

// IsEditable reports whether a request's choices may be changed. Changing those of a submitted or approved one takes it back to
// a draft, so that nothing is activated that nobody reviewed.
func (s ConnectionRequestState) IsEditable() bool {
	return s != ConnectionRequestActive && s != ConnectionRequestDisabled
}

const (
	// MaxConnectionRequests bounds the requests of an organization.
	MaxConnectionRequests = 20
	// MaxBreakGlass bounds the break-glass addresses of an organization.
	MaxBreakGlass = 5
	// MaxNote bounds what a reviewer says, in bytes.
	MaxNote = 2000
)

// ConnectionRequest is what an owner wants of a connection, and how far the review of it is. It is in force once it is
// active: then the connection has its choices and domains, and the organization its break-glass addresses.
type ConnectionRequest struct {
	ID           ConnectionRequestID
	Organization OrganizationID
	Connection   ConnectionID // that it makes or changes
	ConnectionRequestChoices
	State    ConnectionRequestState
	Note     string // what the reviewer said last
	Author   string // actor of the last edit
	Reviewer string // actor of the last review
	Created  Time
	Modified Time
	Version  uint64
}

// ToConnection returns the connection as the request wants it.
func (r *ConnectionRequest) ToConnection() *Connection {
	next := r.ConnectionRequestChoices.ToConnection()
	next.ID = r.Connection
	return next
}

// ValidateBreakGlass wants at most MaxBreakGlass folded ASCII addresses, each once and in one of the domains or a subdomain
// of one. ASCII, because nobody should mistake one for another, and because the ledger asks, too, which must not depend on a
// toolchain's Unicode tables.
func ValidateBreakGlass(addresses, domains []string) error {
	if len(addresses) > MaxBreakGlass {
		return Errorf(KindTooLarge, "break_glass", "at most %d break-glass addresses", MaxBreakGlass)
	}
	seen := make(map[string]bool, len(addresses))
	for _, address := range addresses {
		domain := EmailDomain(address)
		if domain == "" || !IsASCII(address) || Fold(address) != address {
			return Errorf(KindInvalid, "break_glass", "%q is not an e-mail address", Truncate(address, maxNameLength))
		}
		if seen[address] {
			return Errorf(KindInvalid, "break_glass", "%q is listed twice", address)
		}
		seen[address] = true
		if !isWithinDomains(domain, domains) {
			return Errorf(KindInvalid, "break_glass", "%q is in none of the organization's domains, nor in a subdomain of one", address)
		}
	}
	return nil
}

// isWithinDomains reports whether a domain is one of domains or below one.
func isWithinDomains(domain string, domains []string) bool {
	for _, parent := range domains {
		if domain == parent || len(domain) > len(parent) && domain[len(domain)-len(parent)-1:] == "."+parent {
			return true
		}
	}
	return false
}
