package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func putDomain(tx *applying, o *state.Organization, p *command.PutDomain) (command.Result, *directory.Error) {
	if refusal := asRefusal(directory.ValidateDomain(p.Name)); refusal != nil {
		return command.Result{}, refusal
	}
	if p.Challenge == "" || len(p.Challenge) > directory.MaxChallenge {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "challenge", "a challenge has 1 to %d bytes", directory.MaxChallenge)
	}
	if refusal := domainFree(tx, p.Name); refusal != nil {
		return command.Result{}, refusal
	}
	next := &directory.Domain{Organization: tx.organizationID, Name: p.Name, Challenge: p.Challenge, Created: tx.now, Version: tx.seq}
	old, had := o.Domain(p.Name)
	switch {
	case had && (old.State == directory.DomainVerified || old.State == directory.DomainPending && old.Challenge == p.Challenge):
		return command.Result{Version: old.Version, Created: old.Created}, nil
	case had:
		next.Created = old.Created
	case state.Domains.Count(o) >= directory.MaxDomains:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "domain", "at most %d domains", directory.MaxDomains)
	}
	state.Domains.Put(o, next)
	tx.tell("domain.claimed", p.Name, "")
	return tx.changed(next.Created), nil
}

func checkDomain(tx *applying, o *state.Organization, p *command.CheckDomain) (command.Result, *directory.Error) {
	old, ok := o.Domain(p.Name)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no claim to domain %q", p.Name)
	}
	if old.Challenge != p.Challenge {
		return command.Result{Version: old.Version, Created: old.Created}, nil
	}
	next := old.AfterCheck(p.Found, tx.now)
	next.Version = tx.seq
	if next.State == directory.DomainVerified {
		if refusal := roomForDomain(tx, o.Record(), p.Name); refusal != nil {
			return command.Result{}, refusal
		}
	}
	state.Domains.Put(o, &next)
	switch {
	case next.State == directory.DomainVerified && old.State != directory.DomainVerified:
		gainDomain(tx, o.Record(), old.Name)
		tellDomain(tx, &next, next.State.String())
	case next.State == directory.DomainLost && old.State == directory.DomainVerified:
		loseDomain(tx, o.Record(), next.Name)
		tellDomain(tx, &next, next.State.String())
	case next.Misses == 1:
		tellDomain(tx, &next, "missed")
	}
	return tx.changed(old.Created), nil
}

// roomForDomain checks that a domain is the organization's, or may become so.
func roomForDomain(tx *applying, org *directory.Organization, name string) *directory.Error {
	if refusal := domainFree(tx, name); refusal != nil {
		return refusal
	}
	if len(org.Domains) >= directory.MaxDomains && !slices.Contains(org.Domains, name) {
		return directory.Errorf(directory.KindTooLarge, "domain", "at most %d domains", directory.MaxDomains)
	}
	return nil
}

// domainFree checks that a domain is no other organization's. The refusal does not say whose it is.
func domainFree(tx *applying, name string) *directory.Error {
	if holder, taken := tx.state.OrganizationByDomain(name); taken && holder.Record().ID != tx.organizationID {
		return directory.Errorf(directory.KindConflict, "domain", "the domain belongs to another organization")
	}
	return nil
}

func gainDomain(tx *applying, old *directory.Organization, name string) {
	if slices.Contains(old.Domains, name) {
		return
	}
	next := *old
	next.Domains = append(slices.Clone(old.Domains), name)
	next.Modified, next.Version = tx.now, tx.seq
	writeOrganization(tx, old, &next)
}

func loseDomain(tx *applying, old *directory.Organization, name string) {
	i := slices.Index(old.Domains, name)
	if i < 0 {
		return
	}
	next := *old
	next.Domains = slices.Delete(slices.Clone(old.Domains), i, i+1)
	next.Modified, next.Version = tx.now, tx.seq
	writeOrganization(tx, old, &next)
}

// tellDomain makes the message, and what the audit log says.
func tellDomain(tx *applying, domain *directory.Domain, what string) {
	tx.tell("domain."+what, domain.Name, "")
	tx.message(directory.Message{
		Kind: directory.MessageDomain, Subject: domain.Name, Detail: what,
	})
}

func deleteDomain(tx *applying, o *state.Organization, p *command.DeleteDomain) (command.Result, *directory.Error) {
	domain, ok := o.Domain(p.Name)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no claim to domain %q", p.Name)
	}
	state.Domains.Delete(o, domain)
	changed := ""
	if domain.State == directory.DomainVerified {
		loseDomain(tx, o.Record(), p.Name)
		changed = "domains"
	}
	tx.tell("domain.deleted", p.Name, changed)
	return tx.changed(domain.Created), nil
}

// dropDomainClaims removes the claims to domains that an update takes from the organization.
func dropDomainClaims(o *state.Organization, before, after []string) {
	for _, name := range before {
		if !slices.Contains(after, name) {
			state.Domains.Delete(o, &directory.Domain{Name: name})
		}
	}
}
