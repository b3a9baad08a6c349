package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

var apiRule = putRule{
	limit: directory.MaxAPIs, missing: "API %q not found", exists: "API %s already exists",
	tooMany: "a region can have at most %d APIs; delete one first",
}

func putAPI(tx *txn, p *command.PutAPI) (command.Result, *directory.Error) {
	next := &directory.API{
		ID: p.ID, Identifier: p.Identifier, APIFields: p.APIFields, SecretHash: p.SecretHash, PreviousHash: p.PreviousHash,
		Created: tx.now, Modified: tx.now, Version: tx.seq,
	}
	old, exists := tx.state.API(p.ID)
	var version uint64
	if exists {
		next.Identifier, next.Created, version = old.Identifier, old.Created, old.Version
	}
	before := cmp.Or(old, new(directory.API))
	next.Authors = tx.nextAuthors(before.Authors, sameReceivers, before.SecretHash != next.SecretHash, next.IsRotating())
	if refusal := apiRule.check(string(p.ID), p.ExpectVersion, exists, version, state.APIs.Count(tx.state)); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.validateAPI(next); refusal != nil {
		return command.Result{}, refusal
	}
	state.APIs.Put(tx.state, next)
	tx.audit("api.changed", next.Identifier, next.Name, auditDiff(tx, old, next, apiAuditValues)...)
	return tx.resultForChange(next.Created), nil
}

// validateAPI checks an API's own fields, and its references to applications and conflicts with other APIs.
func (tx *txn) validateAPI(a *directory.API) *directory.Error {
	if refusal := asRefusal(a.Validate()); refusal != nil {
		return refusal
	}
	for _, id := range a.Applications {
		if _, ok := tx.state.Application(id); !ok {
			return directory.Errorf(directory.KindInvalid, "applications", "application %q not found", id)
		}
	}
	for other := range tx.state.APIs() {
		if other.ID == a.ID {
			continue
		}
		if other.Identifier == a.Identifier {
			return directory.Errorf(directory.KindConflict, "identifier", "API %s already exists", a.Identifier)
		}
		for _, id := range a.DefaultFor {
			if slices.Contains(other.DefaultFor, id) {
				return directory.Errorf(directory.KindConflict, "default_for",
					"application %s already has the default API %s", id, other.Identifier)
			}
		}
	}
	return nil
}

func deleteAPI(tx *txn, d *command.DeleteAPI) (command.Result, *directory.Error) {
	a, ok := state.APIs.Delete(tx.state, &directory.API{ID: d.ID})
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "API %q not found", d.ID)
	}
	tx.audit("api.deleted", a.Identifier, a.Name, auditDiff(tx, a, nil, apiAuditValues)...)
	return tx.resultForChange(a.Created), nil
}

// removeApplicationFromAPIs removes a deleted application from the APIs that list it.
func (tx *txn) removeApplicationFromAPIs(id directory.ApplicationID) {
	without := func(ids []directory.ApplicationID) []directory.ApplicationID {
		return slices.DeleteFunc(slices.Clone(ids), func(other directory.ApplicationID) bool { return other == id })
	}
	for _, a := range slices.Collect(tx.state.APIs()) {
		if a.AllowsApplication(id) {
			next := *a
			next.Applications, next.DefaultFor = without(a.Applications), without(a.DefaultFor)
			next.Modified, next.Version = tx.now, tx.seq
			state.APIs.Put(tx.state, &next)
		}
	}
}

func apiAuditValues(a *directory.API) []auditValue {
	return []auditValue{
		stringValue("name", a.Name),
		listValue("scopes", a.Scopes),
		listValue("applications", a.Applications),
		listValue("default_for", a.DefaultFor),
		listValue("machine_scopes", a.MachineScopes),
		listValue("default_scopes", a.DefaultScopes),
		durationValue("token_lifetime", a.Lifetime),
		durationValue("assertion_token_lifetime", a.AssertionLifetime),
		stringValue("signing_alg", a.Algorithm),
		secretValue("client_secret", string(a.SecretHash[:])),
		boolValue("rotating", a.IsRotating()),
	}
}
