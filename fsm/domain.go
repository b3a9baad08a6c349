package fsm

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func putDomain(tx *txn, o *state.Organization, p *command.PutDomain) (command.Result, *directory.Error) {
	if refusal := asRefusal(directory.ValidateDomain(p.Name)); refusal != nil {
		return command.Result{}, refusal
	}
	if p.Challenge == "" || len(p.Challenge) > directory.MaxChallenge {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "challenge",
			"the challenge must be 1 to %d bytes", directory.MaxChallenge)
	}
	if refusal := checkDomainAvailable(tx, p.Name); refusal != nil {
		return command.Result{}, refusal
	}
	next := &directory.Domain{
		Organization: tx.organizationID, Name: p.Name, Challenge: p.Challenge, Created: tx.now, Version: tx.seq,
	}
	if tx.state.Level() >= levels.V0_43 && strings.HasPrefix(tx.actor, directory.ActorKeyPrefix) {
		next.ClaimedBy = tx.actor
	}
	old, exists := o.Domain(p.Name)
	switch {
	case exists &&
		(old.State == directory.DomainVerified || old.State == directory.DomainPending && old.Challenge == p.Challenge):
		return command.Result{Version: old.Version, Created: old.Created}, nil
	case exists:
		next.Created = old.Created
	case state.Domains.Count(o) >= directory.MaxDomains:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "domain", "at most %d domains are allowed",
			directory.MaxDomains)
	}
	state.Domains.Put(o, next)
	tx.audit("domain.claimed", p.Name, "")
	return tx.resultForChange(next.Created), nil
}

func recordDomainCheck(tx *txn, o *state.Organization, d *command.CheckDomain) (command.Result, *directory.Error) {
	old, ok := o.Domain(d.Name)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "",
			"the organization has not claimed the domain %q", d.Name)
	}
	if old.Challenge != d.Challenge || old.Parent != "" {
		return command.Result{Version: old.Version, Created: old.Created}, nil
	}
	next := old.WithCheckResult(d.Found, tx.now)
	next.Version = tx.seq
	if next.State == directory.DomainVerified {
		if refusal := checkCanAddDomain(tx, o.Record(), d.Name); refusal != nil {
			return command.Result{}, refusal
		}
	}
	state.Domains.Put(o, &next)
	switch {
	case next.State == directory.DomainVerified && old.State != directory.DomainVerified:
		addOrganizationDomain(tx, o.Record(), old.Name)
		reportDomainStatus(tx, &next, next.State.String())
	case next.State == directory.DomainLost && old.State == directory.DomainVerified:
		removeOrganizationDomain(tx, o.Record(), next.Name)
		reportDomainStatus(tx, &next, next.State.String())
	case next.Misses == 1:
		reportDomainStatus(tx, &next, "missed")
	}
	return tx.resultForChange(old.Created), nil
}

// checkCanAddDomain checks that a domain already belongs to the organization or can be added to it.
func checkCanAddDomain(tx *txn, org *directory.Organization, name string) *directory.Error {
	if refusal := checkDomainAvailable(tx, name); refusal != nil {
		return refusal
	}
	if len(org.Domains) >= directory.MaxDomains && !slices.Contains(org.Domains, name) {
		return directory.Errorf(directory.KindTooLarge, "domain", "at most %d domains are allowed", directory.MaxDomains)
	}
	return nil
}

// checkDomainAvailable rejects a domain that belongs to another organization. The error does not identify that
// organization.
func checkDomainAvailable(tx *txn, name string) *directory.Error {
	if holder, taken := tx.state.OrganizationByDomain(name); taken && holder.Record().ID != tx.organizationID {
		return directory.Errorf(directory.KindConflict, "domain", "the domain belongs to another organization")
	}
	return nil
}

func addOrganizationDomain(tx *txn, old *directory.Organization, name string) {
	if slices.Contains(old.Domains, name) {
		return
	}
	next := *old
	next.Domains = append(slices.Clone(old.Domains), name)
	next.Modified, next.Version = tx.now, tx.seq
	writeOrganization(tx, old, &next)
}

func removeOrganizationDomain(tx *txn, old *directory.Organization, name string) {
	i := slices.Index(old.Domains, name)
	if i < 0 {
		return
	}
	next := *old
	next.Domains = slices.Delete(slices.Clone(old.Domains), i, i+1)
	next.Modified, next.Version = tx.now, tx.seq
	writeOrganization(tx, old, &next)
}

// reportDomainStatus records a domain's new status in the audit log and queues a notification about it.
func reportDomainStatus(tx *txn, domain *directory.Domain, status string) {
	tx.audit("domain."+status, domain.Name, "")
	tx.enqueueMessage(directory.Message{
		Kind: directory.MessageDomain, Subject: domain.Name, Detail: status,
	})
}

func deleteDomain(tx *txn, o *state.Organization, d *command.DeleteDomain) (command.Result, *directory.Error) {
	domain, ok := o.Domain(d.Name)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "",
			"the organization has not claimed the domain %q", d.Name)
	}
	if refusal := checkVersion(d.ExpectVersion, domain.Version); refusal != nil {
		return command.Result{}, refusal
	}
	state.Domains.Delete(o, domain)
	changed := ""
	if domain.State == directory.DomainVerified {
		removeOrganizationDomain(tx, o.Record(), d.Name)
		changed = "domains"
	}
	tx.audit("domain.deleted", d.Name, changed)
	return tx.resultForChange(domain.Created), nil
}

// dropDomainClaims deletes the claims for domains that were removed from the organization.
func dropDomainClaims(o *state.Organization, before, after []string) {
	for _, name := range before {
		if !slices.Contains(after, name) {
			state.Domains.Delete(o, &directory.Domain{Name: name})
		}
	}
}
