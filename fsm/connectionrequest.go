package fsm

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func putConnectionRequest(tx *txn, o *state.Organization, p *command.PutConnectionRequest) (command.Result, *directory.Error) {
	if refusal := asRefusal(p.ConnectionRequestChoices.ValidateForLedger()); refusal != nil {
		return command.Result{}, refusal
	}
	org := *o.Record()
	if tx.state.Level() < levels.V0_11 {
		org = directory.Organization{} // before v0.11, ignore the organization's existing domains
	}
	if refusal := asRefusal(p.ConnectionRequestChoices.ValidateBreakGlass(&org)); refusal != nil {
		return command.Result{}, refusal
	}
	next := &directory.ConnectionRequest{ID: p.ID, Organization: tx.organizationID, Created: tx.now}
	if refusal := prepareConnectionRequest(o, p, next); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := checkRequestedConnection(tx, o, p); refusal != nil {
		return command.Result{}, refusal
	}
	next.Connection = p.Connection
	next.ConnectionRequestChoices = p.ConnectionRequestChoices
	next.State = directory.ConnectionRequestDraft
	next.Author = tx.actor
	next.Modified = tx.now
	next.Version = tx.seq
	old, exists := o.ConnectionRequest(p.ID)
	if exists && old.State != directory.ConnectionRequestDraft {
		tx.enqueueMessage(directory.Message{
			Kind: directory.MessageConnectionRequest, Subject: string(p.ID), Detail: next.State.String(),
		})
	}
	state.ConnectionRequests.Put(o, next)
	tx.audit("request.changed", string(p.ID), "", auditDiff(tx, old, next, connectionRequestAuditValues)...)
	return tx.resultForChange(next.Created), nil
}

// checkRequestedConnection checks that the requested connection is new or belongs to the organization. It also checks
// that no other request for that connection is in progress.
func checkRequestedConnection(tx *txn, o *state.Organization, p *command.PutConnectionRequest) *directory.Error {
	if p.Connection == "" {
		return directory.Errorf(directory.KindInvalid, "connection", "a connection request must specify a connection")
	}
	connection, refusal := findOrganizationConnection(tx, p.Connection)
	if refusal != nil {
		return refusal
	}
	if p.ExpectProvider != "" && p.ExpectProvider != connection.ProviderFingerprint() {
		return directory.Errorf(directory.KindConflict, "connection",
			"the connection was replaced or deleted while the request was being saved; check the settings and try again")
	}
	for other := range o.ConnectionRequests() {
		if other.ID != p.ID && other.Connection == p.Connection && other.State.IsEditable() {
			return directory.Errorf(directory.KindConflict, "connection",
				"this connection already has a request in progress (%s); edit that request instead", other.ID)
		}
	}
	return nil
}

// prepareConnectionRequest checks that the request can be created or edited. For an edit, it copies the note, the
// reviewer and the creation time from the old record.
func prepareConnectionRequest(
	o *state.Organization, p *command.PutConnectionRequest, next *directory.ConnectionRequest,
) *directory.Error {
	old, exists := o.ConnectionRequest(p.ID)
	switch {
	case !exists && p.ExpectVersion != 0:
		return directory.Errorf(directory.KindNotFound, "", "connection request %q not found", p.ID)
	case !exists && p.ID == "":
		return directory.Errorf(directory.KindInvalid, "id", "a connection request ID is required")
	case !exists && state.ConnectionRequests.Count(o) >= directory.MaxConnectionRequests:
		return directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d connection requests; delete one first", directory.MaxConnectionRequests)
	case !exists:
		return nil
	case p.ExpectVersion == 0:
		return directory.Errorf(directory.KindConflict, "id", "connection request %s already exists", p.ID)
	case p.ExpectVersion != old.Version:
		return checkVersion(p.ExpectVersion, old.Version)
	case !old.State.IsEditable():
		return directory.Errorf(directory.KindConflict, "state",
			"cannot edit a connection request in the %s state; create a new request", old.State)
	}
	// Clone the strings so that the new record does not keep the old record's buffer alive.
	next.Note, next.Reviewer = strings.Clone(old.Note), strings.Clone(old.Reviewer)
	next.Created = old.Created
	return nil
}

func transitionConnectionRequest(
	tx *txn, o *state.Organization, r *command.StepConnectionRequest,
) (command.Result, *directory.Error) {
	old, ok := o.ConnectionRequest(r.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection request %q not found", r.ID)
	}
	if refusal := checkVersion(r.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	if !old.State.CanTransitionTo(r.To) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "state",
			"cannot change the connection request's state from %s to %s", old.State, r.To)
	}
	if len(r.Note) > directory.MaxNote {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "note", "the note must be at most %d bytes",
			directory.MaxNote)
	}
	next := *old
	next.State = r.To
	next.Modified = tx.now
	next.Version = tx.seq
	if r.To == directory.ConnectionRequestReturned || r.To == directory.ConnectionRequestApproved {
		next.Reviewer, next.Note = tx.actor, r.Note
	}
	switch r.To {
	case directory.ConnectionRequestActive:
		if tx.state.IsRequestOutdated(o, old) {
			return command.Result{}, directory.OutdatedRequestError()
		}
		put := activateConnectionRequest
		if old.State == directory.ConnectionRequestDisabled && !o.IsRequestSuperseded(old) {
			put = enableConnection
		}
		if refusal := put(tx, o, &next); refusal != nil {
			return command.Result{}, refusal
		}
		if old.State == directory.ConnectionRequestApproved {
			tx.approveRequestedDirectorySync(o, &next)
		}
	case directory.ConnectionRequestSubmitted:
		if tx.state.Level() >= levels.V0_19 {
			active, _ := o.Connection(next.Connection)
			resolved := next
			resolved.ConnectionRequestChoices = next.MergeWith(directory.CurrentChoices(active, o.Record()))
			o.RecordSubmissionForFeed(&resolved)
		}
	case directory.ConnectionRequestDisabled:
		disableConnection(tx, o, next.Connection)
	}
	state.ConnectionRequests.Put(o, &next)
	tx.enqueueMessage(directory.Message{
		Kind: directory.MessageConnectionRequest, Subject: string(r.ID), Detail: next.State.String(),
	})
	event := "request." + r.To.String()
	if next.State != r.To && tx.state.Level() >= levels.V0_41 {
		event = "request.applied" // The connection has the new settings, but was neither enabled nor disabled.
	}
	tx.audit(event, string(r.ID), r.Note)
	return tx.resultForChange(old.Created), nil
}

// approveRequestedDirectorySync approves SCIM if a request that has just been activated asked for it.
func (tx *txn) approveRequestedDirectorySync(o *state.Organization, request *directory.ConnectionRequest) {
	if org := o.Record(); request.DirectorySync && org.SCIM < directory.SCIMApproved {
		tx.setProvisioningState(org, directory.SCIMApproved, "")
		tx.notifyProvisioningState(directory.SCIMApproved)
	}
}

// recordTestSignIn marks a request as tested. An edit removes the mark, because it creates a new record.
func recordTestSignIn(tx *txn, o *state.Organization, r *command.RecordTestSignIn) (command.Result, *directory.Error) {
	old, ok := o.ConnectionRequest(r.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection request %q not found", r.ID)
	}
	if r.ExpectVersion != old.Version {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the resource is at version %d (expected %d)",
			old.Version, r.ExpectVersion)
	}
	next := *old
	next.Tested = tx.now
	state.ConnectionRequests.Put(o, &next)
	if old.Tested == 0 { // repeated tests must not push other rows out of the audit log
		tx.audit("request.tested", string(r.ID), "")
	}
	return command.Result{Version: next.Version, Changed: true, Created: next.Created, Modified: next.Modified}, nil
}

// activateConnectionRequest applies a request's settings to its connection. The client secret is moved rather than
// copied, so that reactivating the request later cannot bring back an outdated secret. If the connection stays disabled,
// the request ends in the disabled state.
func activateConnectionRequest(tx *txn, o *state.Organization, request *directory.ConnectionRequest) *directory.Error {
	old, refusal := findOrganizationConnection(tx, request.Connection)
	if refusal != nil {
		return refusal
	}
	choices := request.ConnectionRequestChoices
	if tx.state.Level() >= levels.V0_11 {
		choices = choices.MergeWith(directory.CurrentChoices(old, o.Record()))
	}
	next := choices.ToConnection()
	next.ID, next.Enabled = request.Connection, request.Enables(old)
	next.IdentityAssertions = old != nil && old.IdentityAssertions
	next.DropInheritedAssertionTrust(old)
	if refusal := checkConnectionUnique(tx, o, next); refusal != nil {
		return refusal
	}
	if old != nil && old.HasSameCredentialType(next) {
		carryOverSecret(old, next)
	}
	if next.AuthMethod.NeedsSecret() && len(next.ClientSecret) == 0 {
		return directory.Errorf(directory.KindInvalid, "client_secret",
			"a connection that uses %s requires a client secret", next.AuthMethod)
	}
	if next.IsSAML() && len(next.ClientSecret) == 0 {
		return directory.Errorf(directory.KindConflict, "saml",
			"the connection's protocol has changed since the request was saved; save the request again")
	}
	if old == nil && tx.state.Level() >= levels.V0_42 {
		next.Tested = request.Tested // An existing connection may have got other credentials since the request's test.
	}
	writeConnection(tx, o, old, next)
	disableActiveRequest(tx, o, request.Connection)
	org := *o.Record()
	org.BreakGlass, org.Phone = choices.BreakGlass, choices.Phone
	if old := o.Record(); !equalOrganizations(old, &org) {
		org.Modified, org.Version = tx.now, tx.seq
		writeOrganization(tx, old, &org)
	}
	request.ClientSecret, request.SecretExpires, request.KeepsDisabled = nil, 0, false
	if !next.Enabled {
		request.State = directory.ConnectionRequestDisabled
	}
	return nil
}

// carryOverSecret copies secrets from a connection's old record to its new one. Both records must use the same kind of
// client authentication.
//
// If the new record has no secret, it inherits the old secrets and, unless it sets its own, the expiry time of the
// secret or certificate. If the new record has a different secret, the old secret is kept as a fallback, because the
// identity provider may accept either one for a while.
func carryOverSecret(old, next *directory.Connection) {
	switch {
	case len(next.ClientSecret) == 0:
		next.ClientSecret = old.ClientSecret
		next.PreviousSecret = old.PreviousSecret
		if next.SecretExpires == 0 {
			next.SecretExpires = old.SecretExpires
		}
	case !bytes.Equal(old.ClientSecret, next.ClientSecret):
		next.PreviousSecret = old.ClientSecret
	}
}

// enableConnection re-enables a request's connection, keeping the connection's current settings.
func enableConnection(tx *txn, o *state.Organization, request *directory.ConnectionRequest) *directory.Error {
	old, _ := o.Connection(request.Connection)
	next := *old
	next.Enabled = true
	if refusal := checkConnectionDomains(tx, o, &next); refusal != nil {
		return refusal
	}
	writeConnection(tx, o, old, &next)
	return nil
}

// disableConnection disables a connection if it exists and is enabled.
func disableConnection(tx *txn, o *state.Organization, id directory.ConnectionID) {
	old, ok := o.Connection(id)
	if !ok || !old.Enabled {
		return
	}
	next := *old
	next.Enabled = false
	writeConnection(tx, o, old, &next)
}

// disableActiveRequest marks a connection's active request as disabled, if there is one.
func disableActiveRequest(tx *txn, o *state.Organization, id directory.ConnectionID) {
	for _, old := range slices.Collect(o.ConnectionRequests()) {
		if old.Connection == id && old.State == directory.ConnectionRequestActive {
			next := *old
			next.State = directory.ConnectionRequestDisabled
			next.Modified = tx.now
			next.Version = tx.seq
			state.ConnectionRequests.Put(o, &next)
		}
	}
}

func deleteConnectionRequest(
	tx *txn, o *state.Organization, r *command.DeleteConnectionRequest,
) (command.Result, *directory.Error) {
	request, ok := o.ConnectionRequest(r.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection request %q not found", r.ID)
	}
	if request.State == directory.ConnectionRequestActive {
		return command.Result{}, directory.Errorf(directory.KindConflict, "state",
			"cannot delete an active connection request; disable it first")
	}
	state.ConnectionRequests.Delete(o, request)
	tx.audit("request.deleted", string(r.ID), "", auditDiff(tx, request, nil, connectionRequestAuditValues)...)
	return tx.resultForChange(request.Created), nil
}

// asRefusal converts a validation error from package directory to a refusal. It returns nil if err is nil.
func asRefusal(err error) *directory.Error {
	if err == nil {
		return nil
	}
	if refusal, ok := errors.AsType[*directory.Error](err); ok {
		first := *refusal
		first.Others = nil // The ledger stores one error, and a retry must get the same result on every node.
		return &first
	}
	return directory.Errorf(directory.KindInvalid, "", "%v", err)
}
