package directory

import "slices"

// ConnectionRequestState is the state of an owner's connection request. The values are stored and must not be
// renumbered.
type ConnectionRequestState uint8

const (
	// ConnectionRequestDraft means that the request is still being edited.
	ConnectionRequestDraft ConnectionRequestState = 0
	// ConnectionRequestSubmitted means that the request is waiting for an operator's review.
	ConnectionRequestSubmitted ConnectionRequestState = 1
	// ConnectionRequestReturned means that the reviewer sent the request back to its author for changes.
	ConnectionRequestReturned ConnectionRequestState = 2
	// ConnectionRequestApproved means that the request passed review and can be activated.
	ConnectionRequestApproved ConnectionRequestState = 3
	// ConnectionRequestActive means that the connection uses the request's settings. The request stays active until a
	// newer request for the same connection is activated.
	ConnectionRequestActive ConnectionRequestState = 4
	// ConnectionRequestDisabled means that the request was activated, but its connection has since been disabled.
	ConnectionRequestDisabled ConnectionRequestState = 5
)

var connectionRequestStateNames = [...]string{"draft", "submitted", "changes_requested", "approved", "active", "disabled"}

// Valid reports whether s is a known state.
func (s ConnectionRequestState) Valid() bool { return int(s) < len(connectionRequestStateNames) }

// String returns the state's name in the API.
func (s ConnectionRequestState) String() string { return enumName(s, connectionRequestStateNames[:]) }

// ParseConnectionRequestState is the inverse of ConnectionRequestState.String. ok is false if the name is unknown.
func ParseConnectionRequestState(name string) (s ConnectionRequestState, ok bool) {
	for i, known := range connectionRequestStateNames {
		if name == known {
			return ConnectionRequestState(i), true
		}
	}
	return 0, false
}

// ConnectionRequestStep is an action that changes the state of a connection request.
type ConnectionRequestStep string

// Steps in the workflow of a connection request.
const (
	StepSubmit   ConnectionRequestStep = "submit"   // submit the request for review
	StepWithdraw ConnectionRequestStep = "withdraw" // turn the request back into a draft
	StepReturn   ConnectionRequestStep = "return"   // return the request to its author after a review
	StepApprove  ConnectionRequestStep = "approve"  // allow the request to be activated
	StepActivate ConnectionRequestStep = "activate" // apply an approved request
	StepDisable  ConnectionRequestStep = "disable"  // disable the connection of an active request
	StepEnable   ConnectionRequestStep = "enable"   // reactivate a disabled request
)

// connectionRequestSteps maps each step to the states in which it is allowed and the state that it leads to.
// Permissions are checked by the caller.
var connectionRequestSteps = map[ConnectionRequestStep]struct {
	from []ConnectionRequestState
	to   ConnectionRequestState
}{
	StepSubmit: {[]ConnectionRequestState{ConnectionRequestDraft, ConnectionRequestReturned}, ConnectionRequestSubmitted},
	StepWithdraw: {
		[]ConnectionRequestState{ConnectionRequestSubmitted, ConnectionRequestReturned, ConnectionRequestApproved},
		ConnectionRequestDraft,
	},
	StepReturn:   {[]ConnectionRequestState{ConnectionRequestSubmitted}, ConnectionRequestReturned},
	StepApprove:  {[]ConnectionRequestState{ConnectionRequestSubmitted}, ConnectionRequestApproved},
	StepActivate: {[]ConnectionRequestState{ConnectionRequestApproved}, ConnectionRequestActive},
	StepDisable:  {[]ConnectionRequestState{ConnectionRequestActive}, ConnectionRequestDisabled},
	StepEnable:   {[]ConnectionRequestState{ConnectionRequestDisabled}, ConnectionRequestActive},
}

// Target returns the state of a request after the step.
func (s ConnectionRequestStep) Target() ConnectionRequestState { return connectionRequestSteps[s].to }

// AllowsStep reports whether a request in state s can take the given step.
func (s ConnectionRequestState) AllowsStep(step ConnectionRequestStep) bool {
	return slices.Contains(connectionRequestSteps[step].from, s)
}

// CanTransitionTo reports whether a request in state s can reach the given state in one step.
func (s ConnectionRequestState) CanTransitionTo(next ConnectionRequestState) bool {
	for step := range connectionRequestSteps { // any order: any matching step gives the same result
		if step.Target() == next && s.AllowsStep(step) {
			return true
		}
	}
	return false
}

// IsEditable reports whether a request in state s can be edited. Editing a submitted or approved request turns it back
// into a draft, so that unreviewed settings are never activated.
func (s ConnectionRequestState) IsEditable() bool {
	return s != ConnectionRequestActive && s != ConnectionRequestDisabled
}

const (
	// MaxConnectionRequests is the maximum number of connection requests per organization.
	MaxConnectionRequests = 20
	// MaxBreakGlass is the maximum number of break-glass addresses per organization.
	MaxBreakGlass = 5
	// MaxNote is the maximum length of a reviewer's note, in bytes.
	MaxNote = 2000
)

// ConnectionRequest is an owner's request to create or change a connection, together with its review status. Activating
// the request applies its settings and domains to the connection. Its break-glass addresses are applied to the
// organization.
type ConnectionRequest struct {
	ID           ConnectionRequestID
	Organization OrganizationID
	Connection   ConnectionID // connection that the request creates or changes
	ConnectionRequestChoices
	State    ConnectionRequestState
	Note     string // the reviewer's latest note
	Author   string // actor who last edited the request
	Reviewer string // actor who last reviewed the request
	Created  Time
	Modified Time
	Version  uint64
	Tested   Time // when a test sign-in last passed; 0 if none has passed with the settings that it would activate

	// The ledger sets these while the request waits. Saving the request again clears them.
	Outdated      bool // the connection was created, deleted or given another identity provider
	KeepsDisabled bool // the connection was disabled, so activation does not enable it
}

// NoteChange records what a change of its connection means for a waiting request. The old connection is nil if the connection
// is new, and the next one is nil if it was deleted.
func (r *ConnectionRequest) NoteChange(old, next *Connection) {
	if old == nil || next == nil || !old.HasSameClient(next) {
		r.MarkOutdated(old)
		return
	}
	r.KeepsDisabled = r.KeepsDisabled || old.Enabled && !next.Enabled
	for i := range ConnectionFields {
		// The request would now inherit a value that was not tested.
		if f := &ConnectionFields[i]; !f.Is(keepsRequestTest) && f.Differs(old, next) && !r.setsField(f, next, r.ToConnection()) {
			r.Tested = 0
		}
	}
	if r.SAML.MetadataURL != "" && r.SAML.MetadataURL == old.SAML.MetadataURL && r.Issuer == old.Issuer &&
		certificatesAccess.Differs(old, next) {
		// The request's certificates are only an earlier download from the same URL.
		r.unset(func(f *ConnectionField) bool { return f.Name == fieldCertificates })
	}
}

// NoteRemovedCertificates extends NoteChange from v0.42. A request that lists a certificate which the change removes no longer
// sets the certificates, because the key may have leaked.
func (r *ConnectionRequest) NoteRemovedCertificates(old, next *Connection) {
	if old == nil || next == nil || r.Issuer != next.Issuer {
		return
	}
	isRemoved := func(der string) bool {
		return slices.Contains(old.SAML.Certificates, der) && !slices.Contains(next.SAML.Certificates, der)
	}
	if slices.ContainsFunc(r.SAML.Certificates, isRemoved) {
		r.unset(func(f *ConnectionField) bool { return f.Name == fieldCertificates })
	}
}

// MarkOutdated prevents the activation of a waiting request. If the request was for the retired connection's client, it also
// forgets that client and its secret, so that saving the request again does not bring them back. The argument may be nil.
func (r *ConnectionRequest) MarkOutdated(retired *Connection) {
	r.Outdated, r.Tested = true, 0
	if retired == nil || r.Kept == 0 || r.Issuer != retired.Issuer || r.ClientID != retired.ClientID {
		return
	}
	r.ClientSecret, r.SecretExpires = nil, 0
	r.Kept |= keepsClient
	r.unset(func(f *ConnectionField) bool { return f.Is(ofProvider) })
}

// unset removes the matching fields from Sets.
func (r *ConnectionRequest) unset(match func(*ConnectionField) bool) {
	var remaining []string
	for i := range ConnectionFields {
		if f := &ConnectionFields[i]; slices.Contains(r.Sets, f.Name) && !match(f) {
			remaining = append(remaining, f.Name)
		}
	}
	r.Sets = remaining
}

// WasSavedForAnotherProvider reports whether a request from before v0.41 proves by itself that its connection had another
// identity provider when it was saved. Pass nil if the connection does not exist.
func (r *ConnectionRequest) WasSavedForAnotherProvider(c *Connection) bool {
	if r.Kept&(keepsClient|samlProviderBits) == 0 {
		return false
	}
	return c == nil || c.Issuer != r.Issuer || c.ClientID != r.ClientID
}

// ConfiguresAnotherProvider reports whether the request sets a value that was meant for another client or identity provider
// than the connection has, such as a certificate.
func (r *ConnectionRequest) ConfiguresAnotherProvider(c *Connection) bool {
	return (r.Issuer != c.Issuer || r.ClientID != c.ClientID) && slices.ContainsFunc(ConnectionFields, func(f ConnectionField) bool {
		return f.Is(ofProvider|onlySAML) && r.setsField(&f, c, r.ToConnection())
	})
}

// Enables reports whether the connection is enabled once the request has been activated. Pass nil if it does not exist yet.
func (r *ConnectionRequest) Enables(c *Connection) bool {
	return c == nil || c.Enabled || !r.KeepsDisabled
}

// OutdatedRequestError is the error for a step of a request whose connection or identity provider is gone.
func OutdatedRequestError() *Error {
	return Errorf(KindConflict, "state",
		"the connection was deleted or its identity provider was replaced after this request was saved; edit the request, or delete it and create a new one")
}

// ToConnection returns the connection with the requested settings.
func (r *ConnectionRequest) ToConnection() *Connection {
	next := r.ConnectionRequestChoices.ToConnection()
	next.ID = r.Connection
	return next
}

// ValidateBreakGlass checks that there are at most MaxBreakGlass break-glass addresses. Each address must be unique,
// case-folded and ASCII-only, and must be in one of the given domains or their subdomains. The error lists every invalid address.
//
// Requiring ASCII prevents look-alike addresses. It also keeps the ledger, which calls this function, independent of
// the toolchain's Unicode tables.
func ValidateBreakGlass(addresses, domains []string) error {
	if len(addresses) > MaxBreakGlass {
		return Errorf(KindTooLarge, "break_glass", "at most %d break-glass addresses are allowed", MaxBreakGlass)
	}
	var errs []error
	for i, address := range addresses {
		switch domain := EmailDomain(address); {
		case domain == "" || !IsASCII(address) || Fold(address) != address:
			errs = append(errs, Errorf(KindInvalid, "break_glass", "%q is not a valid email address", Truncate(address, maxNameLength)))
		case slices.Contains(addresses[:i], address):
			errs = append(errs, Errorf(KindInvalid, "break_glass", "%q is listed twice", address))
		case !isWithinDomains(domain, domains):
			errs = append(errs, Errorf(KindInvalid, "break_glass",
				"%q must be in one of the organization's domains or their subdomains", address))
		}
	}
	return JoinErrors(errs...)
}

// isWithinDomains reports whether domain or one of its parent domains is in the list.
func isWithinDomains(domain string, domains []string) bool {
	for _, parent := range domains {
		if domain == parent || len(domain) > len(parent) && domain[len(domain)-len(parent)-1:] == "."+parent {
			return true
		}
	}
	return false
}
