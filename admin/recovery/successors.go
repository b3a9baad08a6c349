package recovery

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// A successor of a connection is any connection that has had its ID or has begun to serve one of its domains since the backup.
// The ledger stores both as facts. A restore neither brings back the predecessor nor takes a domain from the successor,
// unless the caller selects that.

const (
	reasonReplaced    = "this connection was replaced by another connection after the backup was created"
	reasonIsSuccessor = "this connection has replaced another, and would no longer serve its domains"
)

// findReasonNotToRestore returns why a deleted connection is restored only if the caller selects it, or "" if it was merely
// deleted.
func (p *planner) findReasonNotToRestore(old *directory.Connection) string {
	facts, complete := p.now.ConnectionFactsSince(p.then.Organization)
	switch {
	case p.hasSuccessor(old, facts):
		return reasonReplaced
	case p.wouldTakeUnlistedDomains(old):
		return reasonOvertakes
	case !complete, p.hasAuditGap():
		return reasonMayBeOutdated
	case p.then.storedLevel < levels.V0_41 && p.mayHaveHadUnrecordedSuccessor(old, facts):
		return reasonMayBeOutdated
	}
	for _, fact := range facts {
		if fact.Kind == directory.FactRetired && fact.Connection == old.ID {
			// A first sign-in changes only the version, and a new encryption key changes only the fingerprint.
			if fact.Issuer == old.Issuer && fact.ClientID == old.ClientID &&
				(fact.Version == old.Version || fact.Fingerprint == p.then.ConnectionFingerprint(old)) {
				return ""
			}
			break
		}
	}
	if row, ok := p.findDeletionIfUnchanged("connection", string(old.ID)); ok &&
		(!old.Enabled || wasTrueBeforeChange(row, "enabled")) {
		return ""
	}
	return reasonMayBeOutdated
}

// hasSuccessor reports whether a connection in the backup has a successor. Besides the facts, it checks who serves the domains
// now, because there are no facts from before v0.41.
func (p *planner) hasSuccessor(old *directory.Connection, facts []*directory.ConnectionFact) bool {
	domains := old.Domains
	if len(domains) == 0 {
		domains = slices.DeleteFunc(slices.Clone(p.then.Record().Domains), func(domain string) bool {
			_, listed := p.then.ConnectionByListedDomain(domain)
			return listed
		})
		if len(p.then.Record().Domains) == 0 {
			domains = []string{directory.AnyDomain}
		}
	}
	then := p.then.DomainServers()
	for _, f := range facts {
		if f.Kind == directory.FactTookDomain && f.Connection == old.ID { // A connection without domains can inherit one.
			domains = append(slices.Clip(domains), f.Domain)
			if _, listed := p.then.ConnectionByListedDomain(f.Domain); !listed {
				then[f.Domain] = old.ID // Only a connection that lists a domain takes it back without replacing another.
			}
		}
	}
	// A connection that already served a domain in the backup does not become a successor by being restored first.
	succeeds := func(id directory.ConnectionID, domain string) bool {
		return id != old.ID && id != then[domain] && directory.OverlapsDomain(domains, domain)
	}
	for domain, id := range p.now.DomainServers() {
		if succeeds(id, domain) {
			return true
		}
	}
	return wasIDTaken(old.ID, facts) || slices.ContainsFunc(facts, func(f *directory.ConnectionFact) bool {
		return f.Kind == directory.FactTookDomain && succeeds(f.Connection, f.Domain)
	})
}

func wasIDTaken(id directory.ConnectionID, facts []*directory.ConnectionFact) bool {
	return slices.ContainsFunc(facts, func(f *directory.ConnectionFact) bool {
		return f.Kind == directory.FactTookID && f.Connection == id
	})
}

// mayHaveHadUnrecordedSuccessor reports whether a successor may have come and gone between the backup and the upgrade to v0.41. That is
// possible if the audit log is incomplete, or shows more deletions than the backup and the facts explain.
func (p *planner) mayHaveHadUnrecordedSuccessor(old *directory.Connection, facts []*directory.ConnectionFact) bool {
	deletions := 0
	for row := range p.auditRowsSinceBackup("connection.deleted") {
		if row.Event != "connection.deleted" {
			continue
		}
		id := directory.ConnectionID(row.Subject)
		if id == old.ID {
			deletions++
		}
		if _, known := p.then.Connection(id); deletions > 1 || !known && !wasIDTaken(id, facts) {
			return true
		}
	}
	return !p.isAuditCompleteSinceBackup()
}

// displacesSuccessor reports whether changing a connection would take a domain that it has inherited from a predecessor. Pass
// nil as next for a deletion. It returns false if the caller has selected the predecessor, or if an exact restore gives the
// domain back to a predecessor that is still enabled.
func (p *planner) displacesSuccessor(id directory.ConnectionID, next *directory.Connection) bool {
	var changed []*directory.Connection
	for c := range p.now.Connections() {
		if c.ID != id {
			changed = append(changed, c)
		} else if next != nil {
			changed = append(changed, next)
		}
	}
	facts, complete := p.now.ConnectionFactsSince(p.then.Organization)
	then, after := p.then.DomainServers(), directory.DomainServers(p.now.Record().Domains, changed)
	for domain, server := range p.now.DomainServers() {
		if after[domain] == server {
			continue
		}
		if _, existed := p.then.Connection(server); existed && !p.exactly && (!complete || wasIDTaken(server, facts)) {
			return true
		}
		predecessor := then[domain]
		if predecessor == "" {
			predecessor = then[directory.AnyDomain]
		}
		isSelected := slices.Contains(p.selected, string(predecessor)) || slices.Contains(p.selected, string(predecessor)+":domains")
		isInherited := predecessor != "" && predecessor != server
		returnsToPredecessor := p.exactly && after[domain] == predecessor
		if isInherited && !isSelected && !returnsToPredecessor {
			return true
		}
	}
	return false
}
