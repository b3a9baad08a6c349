package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

var applicationRule = putRule{
	limit: directory.MaxApplications, missing: "application %q not found", exists: "application %s already exists",
	tooMany: "a region can have at most %d applications; delete one first",
}

func putApplication(tx *txn, p *command.PutApplication) (command.Result, *directory.Error) {
	next := &directory.Application{
		ID: p.ID, SecretHash: p.SecretHash, PreviousHash: p.PreviousHash, ApplicationFields: p.ApplicationFields,
		Created: tx.now, Modified: tx.now, Version: tx.seq,
	}
	if refusal := asRefusal(next.ValidateForLedger()); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.checkDocumentPatternsUnique(next); refusal != nil {
		return command.Result{}, refusal
	}
	old, exists := tx.state.Application(p.ID)
	if !exists && p.ID == "" && p.ExpectVersion == 0 {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "id", "an application ID is required")
	}
	base := cmp.Or(old, next)
	if refusal := applicationRule.check(string(p.ID), p.ExpectVersion, exists, base.Version,
		state.Applications.Count(tx.state)); refusal != nil {
		return command.Result{}, refusal
	}
	next.Created = base.Created
	before := cmp.Or(old, new(directory.Application))
	next.Authors = tx.nextAuthors(before.Authors, compareReceivers(before.Receivers(), next.Receivers()),
		before.SecretHash != next.SecretHash, next.IsRotating())
	state.Applications.Put(tx.state, next)
	// Before v0.43, any change also ends the expired grants that the sweep has not reached yet.
	if !base.HasSameAgentRules(next) || tx.state.Level() < levels.V0_43 {
		tx.state.EnforceAgentRulesOfApplication(base)
	}
	tx.auditManual("application.changed", string(p.ID), p.Name, auditDiff(tx, old, next, applicationAuditValues)...)
	return tx.resultForChange(next.Created), nil
}

func deleteApplication(tx *txn, a *command.DeleteApplication) (command.Result, *directory.Error) {
	application, ok := tx.state.Application(a.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "application %q not found", a.ID)
	}
	state.Applications.Delete(tx.state, application)
	tx.state.EnforceAgentRulesOfApplication(application)
	tx.removeApplicationFromAPIs(a.ID)
	tx.auditManual("application.deleted", string(a.ID), "", auditDiff(tx, application, nil, applicationAuditValues)...)
	return tx.resultForChange(application.Created), nil
}

func revokeAppTokens(tx *txn, o *state.Organization, r *command.RevokeAppTokens) (command.Result, *directory.Error) {
	cutoff := directory.TokenCutoff{Application: r.Application, Before: min(r.Before, tx.seq)} // future tokens stay valid
	session, ok := tx.state.Session(r.Session)
	if !ok || session.Organization != tx.organizationID || cutoff.Before == 0 ||
		session.AreTokensRevoked(r.Application, cutoff.Before-1) {
		return command.Result{}, nil
	}
	next := *session
	// Drop the cutoffs of deleted applications, so that the list is no longer than the list of applications.
	next.Cutoffs = slices.DeleteFunc(slices.Clone(session.Cutoffs), func(c directory.TokenCutoff) bool {
		_, exists := tx.state.Application(c.Application)
		return !exists || c.Application == r.Application
	})
	next.Cutoffs = append(next.Cutoffs, cutoff)
	state.Sessions.Put(o, &next)
	return tx.resultForChange(session.Created), nil
}

func putSigningKey(tx *txn, p *command.PutSigningKey) (command.Result, *directory.Error) {
	if !p.Use.Valid() {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "use",
			"%q is not a valid purpose for a signing key", p.Use)
	}
	if p.ID == "" || p.Public == "" || len(p.Private) == 0 ||
		max(len(p.ID), len(p.Public), len(p.Private)) > directory.MaxSigningKeyText {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "key",
			"a signing key must have an ID, a public key and a private key, each at most %d bytes long",
			directory.MaxSigningKeyText)
	}
	keys := tx.state.SigningKeys(p.Use)
	newest := new(directory.SigningKey)
	if len(keys) > 0 {
		newest = keys[len(keys)-1]
	}
	if p.Expect != newest.ID {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the newest signing key is %q (expected %q)",
			newest.ID, p.Expect)
	}
	for _, use := range directory.AllKeyUses() {
		for _, key := range tx.state.SigningKeys(use) {
			if key.ID == p.ID {
				return command.Result{}, directory.Errorf(directory.KindConflict, "id", "signing key %s already exists", p.ID)
			}
		}
	}
	// Keys are ordered by creation time, so the new key needs a later time than the previous key, even if both commands
	// have the same timestamp.
	created := max(tx.now, newest.Created+1)
	tx.state.PutSigningKey(&directory.SigningKey{ID: p.ID, Use: p.Use, Private: p.Private, Public: p.Public, Created: created})
	return tx.resultForChange(created), nil
}
