package fsm

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func putConnection(tx *txn, o *state.Organization, p *command.PutConnection) (command.Result, *directory.Error) {
	old, refusal := findOwnConnection(tx, p.ID)
	if refusal != nil {
		return command.Result{}, refusal
	}
	version := uint64(0)
	if old != nil {
		version = old.Version
	} else if p.ExpectVersion != 0 {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no connection %q", p.ID)
	}
	if refusal := checkVersion(p.ExpectVersion, version); refusal != nil {
		return command.Result{}, refusal
	}
	next := &directory.Connection{
		ID: p.ID, Issuer: p.Issuer, ClientID: p.ClientID, ClientSecret: p.ClientSecret, ConnectionSettings: p.ConnectionSettings,
		Enabled: p.Enabled, SecretExpires: p.SecretExpires, PreviousSecret: p.PreviousSecret, Domains: p.Domains,
	}
	if refusal := checkConnectionUnique(tx, o, next); refusal != nil {
		return command.Result{}, refusal
	}
	changed := connectionChanges(old, next)
	tx.notifyConnectionChange(p.ID, changed...)
	writeConnection(tx, o, old, next)
	tx.audit("connection.changed", string(p.ID), strings.Join(changed, ", "), auditDiff(tx, old, next, registrationValues)...)
	return tx.changedResult(next.Created), nil
}

// notifyConnectionChange lets an organization's owner know what was done to a connection without a request.
func (tx *txn) notifyConnectionChange(id directory.ConnectionID, changes ...string) {
	if len(changes) > 0 && tx.state.Level() >= command.SecondLevel {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageConnection, Subject: string(id), Detail: strings.Join(changes, ", ")})
	}
}

// findOwnConnection finds the organization's connection of an id; nil where the id is free. It refuses another
// organization's.
func findOwnConnection(tx *txn, id directory.ConnectionID) (*directory.Connection, *directory.Error) {
	old, ok := tx.state.Connection(id)
	if ok && old.Organization != tx.organizationID {
		return nil, directory.Errorf(directory.KindConflict, "id", "connection %s exists", id)
	}
	return old, nil
}

// checkConnectionUnique checks that no other connection of the region has the issuer and client id, no other one of the organization the name, and
// no other enabled one the domains.
func checkConnectionUnique(tx *txn, o *state.Organization, next *directory.Connection) *directory.Error {
	if holder, taken := tx.state.ConnectionByClient(next.Issuer, next.ClientID); taken && holder.ID != next.ID {
		return directory.Errorf(directory.KindConflict, "client_id",
			"another connection of this region uses this client id at this issuer")
	}
	for other := range o.Connections() {
		if next.Name != "" && other.Name == next.Name && other.ID != next.ID {
			return directory.Errorf(directory.KindConflict, "name", "another connection of the organization has this name")
		}
	}
	return checkConnectionDomains(tx, o, next)
}

// checkConnectionDomains checks that each domain of a connection that is on leads to that one only.
func checkConnectionDomains(tx *txn, o *state.Organization, next *directory.Connection) *directory.Error {
	if refusal := asRefusal(directory.ValidateDomains(next.Domains)); refusal != nil || !next.Enabled {
		return refusal
	}
	for _, domain := range next.Domains {
		other, taken := o.ConnectionListingDomain(domain)
		switch {
		case !taken || other.ID == next.ID:
		case tx.state.Level() >= command.SixthLevel:
			return directory.Errorf(directory.KindConflict, "domains", "domain %q leads to another connection already", domain)
		default:
			return directory.Errorf(directory.KindConflict, "domains", "domain %q leads to connection %s already", domain, other.ID)
		}
	}
	return nil
}

// writeConnection puts a connection in the place of old, nil for none, and ends what the change makes void.
func writeConnection(tx *txn, o *state.Organization, old, next *directory.Connection) {
	next.Organization, next.Created, next.Modified, next.Version = tx.organizationID, tx.now, tx.now, tx.seq
	if old != nil {
		next.Created = old.Created
		if next.SecretExpires == old.SecretExpires {
			next.Reminded = old.Reminded
		}
		next.Algorithm, next.AlgorithmOffered = "", ""
		if old.SameClient(next) {
			next.Algorithm, next.AlgorithmOffered = old.Algorithm, old.AlgorithmOffered
		}
		invalidateSessionsAndLinks(tx, o, old, next)
	}
	tx.state.PutConnection(o, next)
}

// invalidateSessionsAndLinks ends what a change of a connection makes void: the sessions that came through it, when it is turned off or speaks
// with another provider or as another client; in the latter case also its links, because subjects mean nothing elsewhere.
func invalidateSessionsAndLinks(tx *txn, o *state.Organization, old, next *directory.Connection) {
	clientChanged := !old.SameClient(next)
	if clientChanged {
		o.DeleteConnectionLinks(old.ID)
	}
	if clientChanged || !next.Enabled {
		tx.state.DeleteConnectionSessions(o, old.ID)
	}
}

// connectionChanges names what differs, for the audit log.
func connectionChanges(old, next *directory.Connection) []string {
	if old == nil {
		return append([]string{"created"}, fieldChanges{{"shared_callback_trusted", next.SharesRedirectWithoutIssuer()}}.names()...)
	}
	return fieldChanges{
		{"name", old.Name != next.Name},
		{"issuer", old.Issuer != next.Issuer},
		{"client_id", old.ClientID != next.ClientID},
		{"client_secret", !bytes.Equal(old.ClientSecret, next.ClientSecret)},
		{"secret_expires", old.SecretExpires != next.SecretExpires},
		{"auth_method", old.AuthMethod != next.AuthMethod},
		{"scopes", !slices.Equal(old.Scopes, next.Scopes)},
		{"response_mode", old.ResponseMode != next.ResponseMode},
		{"prompt", old.Prompt != next.Prompt},
		{"max_age", old.MaxAge != next.MaxAge},
		{"acr_values", !slices.Equal(old.ACRValues, next.ACRValues)},
		{"shared_redirect", old.SharedRedirect != next.SharedRedirect},
		{"shared_callback_trusted", next.SharesRedirectWithoutIssuer() && !(old.SharesRedirectWithoutIssuer() && old.Issuer == next.Issuer)},
		{"just_in_time", old.JustInTime != next.JustInTime},
		{"vouches_for_domains", old.Authoritative != next.Authoritative},
		{"domains", !slices.Equal(old.Domains, next.Domains)},
		{"enabled", !old.Enabled && next.Enabled},
		{"disabled", old.Enabled && !next.Enabled},
	}.names()
}

// pinSignInAlgorithm has a connection keep to the signing algorithm of a sign-in that ended well. It notes a change for the audit log; the
// owner is told of one that nobody here asked for.
func pinSignInAlgorithm(tx *txn, o *state.Organization, connection *directory.Connection, algorithm string) {
	if algorithm == "" || algorithm == connection.Algorithm || tx.state.Level() < command.SecondLevel {
		return
	}
	if connection.Algorithm != "" {
		tx.notifyConnectionChange(connection.ID, directory.DetailAlgorithmMoved)
	}
	writeAlgorithm(tx, o, connection, directory.Truncate(algorithm, directory.MaxAlgorithm))
}

// writeAlgorithm gives a connection another signing algorithm, and another version: a sign-in in progress is checked again.
func writeAlgorithm(tx *txn, o *state.Organization, connection *directory.Connection, algorithm string) {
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

// offerAlgorithm leaves the connection's version as it is, because it changes nothing for those who sign in.
func offerAlgorithm(tx *txn, o *state.Organization, p *command.OfferAlgorithm) (command.Result, *directory.Error) {
	connection, ok := o.Connection(p.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no connection %q", p.Connection)
	}
	if p.Algorithm == "" || len(p.Algorithm) > directory.MaxAlgorithm {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "algorithm",
			"an algorithm has 1 to %d characters", directory.MaxAlgorithm)
	}
	result := command.Result{Version: connection.Version, Created: connection.Created, Modified: connection.Modified}
	if connection.Algorithm == "" || p.Algorithm == connection.Algorithm || p.Algorithm == connection.AlgorithmOffered {
		return result, nil
	}
	next := *connection
	next.AlgorithmOffered = p.Algorithm
	tx.state.PutConnection(o, &next)
	if connection.AlgorithmOffered == "" { // a provider that alternates would have a mail written each time
		tx.notifyConnectionChange(connection.ID, directory.DetailAlgorithmOffered)
	}
	result.Changed = true
	return result, nil
}

func pinAlgorithm(tx *txn, o *state.Organization, p *command.PinAlgorithm) (command.Result, *directory.Error) {
	connection, ok := o.Connection(p.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no connection %q", p.Connection)
	}
	if p.Algorithm != "" && p.Algorithm != connection.Algorithm && p.Algorithm != connection.AlgorithmOffered {
		return command.Result{}, directory.Errorf(directory.KindConflict, "algorithm",
			"the provider has not offered %s", directory.Truncate(p.Algorithm, directory.MaxAlgorithm))
	}
	if p.Algorithm == connection.Algorithm && connection.AlgorithmOffered == "" {
		return command.Result{Version: connection.Version, Created: connection.Created, Modified: connection.Modified}, nil
	}
	if p.Algorithm != connection.Algorithm {
		tx.notifyConnectionChange(connection.ID, "algorithm")
	}
	writeAlgorithm(tx, o, connection, p.Algorithm)
	return tx.changedResult(connection.Created), nil
}

func deleteConnection(tx *txn, o *state.Organization, p *command.DeleteConnection) (command.Result, *directory.Error) {
	connection, ok := o.Connection(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no connection %q", p.ID)
	}
	disableActiveRequest(tx, o, p.ID)
	tx.notifyConnectionChange(p.ID, "deleted")
	tx.state.DeleteConnection(o, connection)
	tx.audit("connection.deleted", string(p.ID), "", auditDiff(tx, connection, nil, registrationValues)...)
	return tx.changedResult(connection.Created), nil
}
