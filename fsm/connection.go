package fsm

import (
	"cmp"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func putConnection(tx *txn, o *state.Organization, p *command.PutConnection) (command.Result, *directory.Error) {
	old, refusal := findOrganizationConnection(tx, p.ID)
	if refusal != nil {
		return command.Result{}, refusal
	}
	version := uint64(0)
	if old != nil && p.IsSAML() && p.ExpectVersion == 0 { // new SAML connections have predictable IDs
		return command.Result{}, directory.Errorf(directory.KindConflict, "id", "connection %s already exists", p.ID)
	}
	if old != nil {
		version = old.Version
	} else if p.ExpectVersion != 0 {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", p.ID)
	}
	if refusal := checkVersion(p.ExpectVersion, version); refusal != nil {
		return command.Result{}, refusal
	}
	next := &directory.Connection{
		ID:                 p.ID,
		Issuer:             p.Issuer,
		ClientID:           p.ClientID,
		ClientSecret:       p.ClientSecret,
		ConnectionSettings: p.ConnectionSettings,
		Enabled:            p.Enabled,
		SecretExpires:      p.SecretExpires,
		PreviousSecret:     p.PreviousSecret,
		Domains:            p.Domains,
		Created:            p.Created,
		IdentityAssertions: p.IdentityAssertions,
	}
	next.DropInheritedAssertionTrust(old)
	if refusal := checkConnectionUnique(tx, o, next); refusal != nil {
		return command.Result{}, refusal
	}
	changed := directory.SummarizeConnectionChange(old, next)
	tx.notifyConnectionChange(p.ID, changed...)
	writeConnection(tx, o, old, next)
	tx.audit("connection.changed", string(p.ID), strings.Join(changed, ", "),
		auditDiff(tx, old, next, connectionAuditValues)...)
	return tx.resultForChange(next.Created), nil
}

// notifyConnectionChange emails the organization's owner when a connection is changed directly, without a connection
// request.
func (tx *txn) notifyConnectionChange(id directory.ConnectionID, changes ...string) {
	if len(changes) > 0 && tx.state.Level() >= levels.V0_2 {
		tx.enqueueMessage(directory.Message{
			Kind: directory.MessageConnection, Subject: string(id), Detail: strings.Join(changes, ", "),
		})
	}
}

// findOrganizationConnection returns the organization's connection with the given ID, or nil if the ID is unused. It returns a
// conflict if the connection belongs to another organization.
func findOrganizationConnection(tx *txn, id directory.ConnectionID) (*directory.Connection, *directory.Error) {
	old, ok := tx.state.Connection(id)
	if ok && old.Organization != tx.organizationID {
		return nil, directory.Errorf(directory.KindConflict, "id", "connection %s already exists", id)
	}
	return old, nil
}

// checkConnectionUnique checks a connection for conflicts. The issuer and client ID pair must be unique in the region,
// and the name must be unique in the organization. No other enabled connection may use the same domains.
func checkConnectionUnique(tx *txn, o *state.Organization, next *directory.Connection) *directory.Error {
	if holder, taken := tx.state.ConnectionByClient(next.Issuer, next.ClientID); taken && holder.ID != next.ID {
		return directory.Errorf(directory.KindConflict, "client_id",
			"another connection in this region already uses this issuer and client ID")
	}
	for other := range o.Connections() {
		if next.Name != "" && other.Name == next.Name && other.ID != next.ID {
			return directory.Errorf(directory.KindConflict, "name",
				"another connection in the organization already has this name")
		}
	}
	return cmp.Or(checkConnectionDomains(tx, o, next), checkAssertionIssuer(tx, next))
}

// checkAssertionIssuer lets only one connection in the region accept an issuer, because only the issuer says which organization
// an identity assertion is for.
func checkAssertionIssuer(tx *txn, next *directory.Connection) *directory.Error {
	switch {
	case next.IdentityAssertions && next.EffectiveAssertionIssuer() == "":
		return directory.Errorf(directory.KindInvalid, "assertion_issuer",
			"a SAML connection needs an issuer of identity assertions; add one with a connection request")
	case tx.state.IsAssertionIssuerTaken(next):
		return directory.Errorf(directory.KindConflict, "identity_assertions",
			"another connection in this region already accepts the identity assertions of this issuer")
	}
	return nil
}

// checkConnectionDomains validates the domains of a connection. If the connection is enabled, no other enabled
// connection may use them.
func checkConnectionDomains(tx *txn, o *state.Organization, next *directory.Connection) *directory.Error {
	if refusal := asRefusal(directory.ValidateDomains(next.Domains)); refusal != nil || !next.Enabled {
		return refusal
	}
	for _, domain := range next.Domains {
		other, taken := o.ConnectionByListedDomain(domain)
		switch {
		case !taken || other.ID == next.ID:
		case tx.state.Level() >= levels.V0_11:
			return directory.Errorf(directory.KindConflict, "domains",
				"domain %q is already used by another connection", domain)
		default:
			return directory.Errorf(directory.KindConflict, "domains", "domain %q is already used by connection %s",
				domain, other.ID)
		}
	}
	return nil
}

// writeConnection stores a connection, and deletes any sessions and account links that the change invalidates. The old
// record is nil if the connection is new.
func writeConnection(tx *txn, o *state.Organization, old, next *directory.Connection) {
	next.Organization = tx.organizationID
	next.Created = cmp.Or(next.Created, tx.now)
	next.Modified = tx.now
	next.Version = tx.seq
	if next.IsSAML() {
		next.SecretExpires = next.SAML.Expires
	}
	if old != nil {
		next.Created, next.Legacy = old.Created, old.LegacyAfterChange(next)
		if next.Legacy.IsZero() && !old.Legacy.IsZero() {
			auditLegacyChange(tx, old, next)
		}
		if next.SecretExpires == old.SecretExpires {
			next.Reminded = old.Reminded
		}
		next.Tested = old.TestedAfterChange(next)
		next.HasSwitched = old.HasSwitched && old.SAML.HasSameCertificates(&next.SAML)
		next.Algorithm, next.AlgorithmOffered = "", ""
		if old.HasSameClient(next) {
			next.Algorithm = old.Algorithm
			next.AlgorithmOffered = old.AlgorithmOffered
		}
		invalidateSessionsAndLinks(tx, o, old, next)
		tx.updateSignInGroups(o, old, next)
	}
	servers := o.DomainServers()
	startsRequiringSSO := o.Record().SignIn.RequireSSO && next.Enabled && !o.HasEnabledConnection()
	tx.state.PutConnection(o, next)
	if startsRequiringSSO {
		tx.enforceSignInPolicy()
	}
	if old == nil || !old.HasSameClient(next) {
		tx.state.RecordSuccession(o, old, next)
	}
	tx.state.RecordDomainTakeovers(o, servers)
	tx.noteChangeOnRequest(o, next.ID, old, next)
}

// invalidateSessionsAndLinks ends a connection's sessions if the connection is disabled, or if its issuer or client ID
// changes. Changing the issuer or client ID also deletes the connection's account links, because their subject
// identifiers are valid only for the old client.
func invalidateSessionsAndLinks(tx *txn, o *state.Organization, old, next *directory.Connection) {
	if !old.HasSameClient(next) {
		tx.state.RetireConnectionLinks(o, old)
	}
	if !next.Enabled || old.ChangedField(next, directory.FieldEndsSessions) != nil {
		tx.state.DeleteConnectionSessions(o, old.ID)
	}
	if old.IdentityAssertions && !next.IdentityAssertions {
		endAssertedGrants(tx, o, old.ID)
	}
}

// pinSignInAlgorithm pins a connection to the signing algorithm used in a successful sign-in, and records the change in
// the audit log. If a different algorithm was pinned before, the owner is notified, because no administrator requested
// the change.
func pinSignInAlgorithm(tx *txn, o *state.Organization, connection *directory.Connection, algorithm string) {
	if algorithm == "" || algorithm == connection.Algorithm || tx.state.Level() < levels.V0_2 {
		return
	}
	if connection.Algorithm != "" {
		tx.notifyConnectionChange(connection.ID, directory.DetailAlgorithmChanged)
	}
	setConnectionAlgorithm(tx, o, connection, directory.Truncate(algorithm, directory.MaxAlgorithm))
}

// setConnectionAlgorithm sets a connection's signing algorithm. It also changes the connection's version, so that sign-ins in
// progress are checked again.
func setConnectionAlgorithm(tx *txn, o *state.Organization, connection *directory.Connection, algorithm string) {
	detail := cmp.Or(algorithm, "none")
	if connection.Algorithm != "" && connection.Algorithm != algorithm {
		detail += ", before " + connection.Algorithm
	}
	tx.audit("connection.algorithm", string(connection.ID), detail)
	next := *connection
	next.Algorithm, next.AlgorithmOffered = strings.Clone(algorithm), ""
	next.Modified, next.Version = tx.now, tx.seq
	tx.state.PutConnection(o, &next)
}

// recordOfferedAlgorithm records that the identity provider used an algorithm other than the pinned one. The connection keeps
// its version, because sign-ins are not affected.
func recordOfferedAlgorithm(tx *txn, o *state.Organization, a *command.OfferAlgorithm) (command.Result, *directory.Error) {
	connection, ok := o.Connection(a.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", a.Connection)
	}
	if a.Algorithm == "" || len(a.Algorithm) > directory.MaxAlgorithm {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "algorithm",
			"the algorithm name must be 1 to %d characters", directory.MaxAlgorithm)
	}
	result := command.Result{Version: connection.Version, Created: connection.Created, Modified: connection.Modified}
	if connection.Algorithm == "" || a.Algorithm == connection.Algorithm || a.Algorithm == connection.AlgorithmOffered {
		return result, nil
	}
	next := *connection
	next.AlgorithmOffered = a.Algorithm
	tx.state.PutConnection(o, &next)
	if connection.AlgorithmOffered == "" { // notify only once, even if the identity provider alternates between algorithms
		tx.notifyConnectionChange(connection.ID, directory.DetailAlgorithmOffered)
	}
	result.Changed = true
	return result, nil
}

// noteCertificateSwitch records whether the identity provider still signs with a kept certificate. The connection keeps its
// version, because sign-ins are not affected.
func noteCertificateSwitch(tx *txn, o *state.Organization, n *command.NoteCertificateSwitch) (command.Result, *directory.Error) {
	connection, ok := o.Connection(n.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", n.Connection)
	}
	result := command.Result{Version: connection.Version, Created: connection.Created, Modified: connection.Modified}
	applies := connection.Version == n.ConnectionVersion && len(connection.SAML.KeptCertificates) > 0
	if applies && connection.HasSwitched != n.HasSwitched {
		next := *connection
		next.HasSwitched, result.Changed = n.HasSwitched, true
		tx.state.PutConnection(o, &next)
	}
	return result, nil
}

func recordConnectionTest(tx *txn, o *state.Organization, r *command.RecordConnectionTest) (command.Result, *directory.Error) {
	old, ok := o.Connection(r.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", r.Connection)
	}
	if r.ExpectVersion != old.Version {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the resource is at version %d (expected %d)",
			old.Version, r.ExpectVersion)
	}
	next := *old
	next.Tested = tx.now
	tx.state.PutConnection(o, &next)
	if old.Tested == 0 { // Repeated tests must not push other rows out of the audit log.
		tx.audit("connection.tested", string(r.Connection), "")
	}
	return command.Result{Version: next.Version, Changed: true, Created: next.Created, Modified: next.Modified}, nil
}

func pinAlgorithm(tx *txn, o *state.Organization, p *command.PinAlgorithm) (command.Result, *directory.Error) {
	connection, ok := o.Connection(p.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", p.Connection)
	}
	if p.Algorithm != "" && p.Algorithm != connection.Algorithm && p.Algorithm != connection.AlgorithmOffered {
		return command.Result{}, directory.Errorf(directory.KindConflict, "algorithm",
			"the identity provider has not used the signing algorithm %s",
			directory.Truncate(p.Algorithm, directory.MaxAlgorithm))
	}
	if p.Algorithm == connection.Algorithm && connection.AlgorithmOffered == "" {
		return command.Result{Version: connection.Version, Created: connection.Created, Modified: connection.Modified}, nil
	}
	if p.Algorithm != connection.Algorithm {
		tx.notifyConnectionChange(connection.ID, "algorithm")
	}
	setConnectionAlgorithm(tx, o, connection, p.Algorithm)
	return tx.resultForChange(connection.Created), nil
}

func deleteConnection(tx *txn, o *state.Organization, c *command.DeleteConnection) (command.Result, *directory.Error) {
	connection, ok := o.Connection(c.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", c.ID)
	}
	disableActiveRequest(tx, o, c.ID)
	tx.notifyConnectionChange(c.ID, "deleted")
	tx.cause = directory.LossStep{Cause: directory.LossConnection}
	servers := o.DomainServers()
	tx.state.DeleteConnection(o, connection)
	tx.state.RecordSuccession(o, connection, nil)
	tx.state.RecordDomainTakeovers(o, servers)
	tx.noteChangeOnRequest(o, c.ID, connection, nil)
	if r, ok := o.Replacement(); ok && r.Former.Connection == c.ID {
		o.EndReplacement()
	}
	tx.audit("connection.deleted", string(c.ID), "", auditDiff(tx, connection, nil, connectionAuditValues)...)
	return tx.resultForChange(connection.Created), nil
}
