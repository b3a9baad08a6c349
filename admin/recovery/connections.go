package recovery

import (
	"bytes"
	"cmp"
	"strconv"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// mayBeOutdated is why a deleted connection or webhook waits.
const mayBeOutdated = "this may have been disabled, or its secret replaced, before it was deleted"

func (p *planner) restoreConnections() {
	for old := range p.then.Connections() {
		current, exists := p.now.Connection(old.ID)
		switch {
		case !exists:
			s := connectionStep(returns, old, new(connectionFields(old)))
			s.Widens = old.Enabled
			if row, ok := p.unchangedUntilDeleted("connection", string(old.ID)); !ok || old.Enabled && !wasSet(row, "enabled") {
				s = s.onlyIfChosen(mayBeOutdated)
			}
			p.take(s)
		case !old.SameClient(current):
			put := connectionFields(old)
			put.ExpectVersion = current.Version
			p.take(connectionStep(changes, old, &put).onlyIfChosen("this connection is that of another client by now"))
		default:
			p.restoreConnection(old, current)
		}
	}
}

func (p *planner) restoreConnection(old, current *directory.Connection) {
	type fields = command.PutConnection
	id := string(old.ID) + ":"
	secret := safeguard[fields]{
		id: id + "client_secret", why: "this secret was replaced",
		weakens: func(now, then *fields) bool {
			return !old.SameProof(current) || !bytes.Equal(now.ClientSecret, then.ClientSecret)
		},
		copy: func(to, from *fields) {
			to.ClientSecret, to.PreviousSecret, to.SecretExpires = from.ClientSecret, from.PreviousSecret, from.SecretExpires
			if !old.SameProof(current) {
				to.AuthMethod = from.AuthMethod
			}
		},
	}
	wanted, now := connectionFields(old), connectionFields(current)
	if old.Version == current.Version || !secret.weakens(&now, &wanted) { // Resealing changes a secret's bytes, and not the version.
		secret.copy(&wanted, &now)
	}
	guards := []safeguard[fields]{
		secret,
		guard(id+"domains", stricter, func(c *fields) *[]string { return &c.Domains }, allowsMore),
		guard(id+"acr_values", stricter, func(c *fields) *[]string { return &c.ACRValues }, allowsMore),
		guard(id+"max_age", stricter, func(c *fields) *int64 { return &c.MaxAge }, raisesLimit[int64]),
		guard(id+"prompt", stricter, func(c *fields) *string { return &c.Prompt }, func(now, then string) bool { return now == "login" && then != now }),
		guard(id+"shared_redirect", stricter, func(c *fields) *bool { return &c.SharedRedirect }, turnsOn),
		guard(id+"names_issuer", stricter, func(c *fields) *bool { return &c.NamesIssuer }, turnsOff),
		guard(id+"just_in_time", stricter, func(c *fields) *bool { return &c.JustInTime }, turnsOn),
		guard(id+"vouches_for_domains", stricter, func(c *fields) *bool { return &c.Authoritative }, turnsOn),
		guard(string(old.ID), "this connection is disabled", func(c *fields) *bool { return &c.Enabled }, turnsOn),
	}
	latest := func() *directory.Connection { // A connection that is deleted meanwhile keeps its version, so the ledger refuses the step.
		if c, ok := p.now.Connection(old.ID); ok {
			return c
		}
		return current
	}
	restoreFields(p, connectionStep(changes, old, nil), wanted, guards, func() fields { return connectionFields(latest()) }, func(next fields) command.Payload {
		next.ExpectVersion = latest().Version
		return &next
	})
}

func (p *planner) removeConnections() {
	for current := range p.now.Connections() {
		if _, existed := p.then.Connection(current.ID); !existed {
			p.take(connectionStep(goes, current, &command.DeleteConnection{ID: current.ID}))
		}
	}
}

func connectionFields(c *directory.Connection) command.PutConnection {
	return command.PutConnection{
		ID: c.ID, Issuer: c.Issuer, ClientID: c.ClientID, ClientSecret: c.ClientSecret, ConnectionSettings: c.ConnectionSettings,
		Enabled: c.Enabled, SecretExpires: c.SecretExpires, PreviousSecret: c.PreviousSecret, Domains: c.Domains,
	}
}

func connectionName(c *directory.Connection) string { return cmp.Or(c.Name, c.Issuer) }

func connectionStep(change string, c *directory.Connection, payload command.Payload) step {
	return newStep(change, c.ID, connectionName(c), payload).showing(func(at side) []value {
		found := orZero(at.Connection(c.ID))
		return []value{shown("name", found.Name), shown("names_issuer", strconv.FormatBool(found.NamesIssuer))}
	})
}
