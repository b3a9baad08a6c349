package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// expectWelcomeEmails queues a welcome email for each root or break-glass email address that the change adds.
func (m *model) expectWelcomeEmails(id directory.OrganizationID, old, next directory.Organization) {
	fresh := slices.DeleteFunc(slices.Clone(next.BreakGlass), func(a string) bool { return slices.Contains(old.BreakGlass, a) })
	if next.RootEmail != "" && next.RootEmail != old.RootEmail {
		fresh = append(fresh, next.RootEmail)
	}
	for _, address := range fresh {
		if m.level >= 2 {
			m.queueMessage(directory.Message{Kind: directory.MessageSetup, Organization: id, Subject: address})
		}
	}
}

// writeOrganization replaces the organization's record and applies the side effects of the change.
func (m *model) writeOrganization(id directory.OrganizationID, o *modelOrg, next directory.Organization) {
	old := o.record
	next.Modified, next.Version = m.at, m.seq
	o.record = next
	if !slices.Equal(old.BreakGlass, next.BreakGlass) {
		m.queueMessage(directory.Message{Kind: directory.MessageBreakGlassList, Organization: id})
	}
	m.expectWelcomeEmails(id, old, next)
	root, _ := o.oldestRootUser()
	m.endSessions(func(s directory.Session) bool {
		switch s.Kind {
		case directory.SessionBreakGlass:
			return s.Organization == id && (!slices.Contains(next.BreakGlass, s.Email) || s.Email == next.RootEmail)
		case directory.SessionLocal:
			return s.Organization == id && s.User == root.ID && old.RootEmail != next.RootEmail
		}
		return false
	})
}

// isValidModelDomainList is a simplified check of a domain list. It assumes that the generator puts a space in every invalid
// domain.
func isValidModelDomainList(list []string) bool {
	for i, domain := range list {
		if strings.Contains(domain, " ") || slices.Contains(list[:i], domain) {
			return false
		}
	}
	return true
}

// isValidModelBreakGlassList is a simplified check of break-glass addresses. It assumes that the generator omits the @ from
// every malformed address.
func isValidModelBreakGlassList(list, domains []string) bool {
	for i, address := range list {
		_, domain, ok := strings.Cut(address, "@")
		if !ok || !slices.Contains(domains, domain) || slices.Contains(list[:i], address) {
			return false
		}
	}
	return true
}

func (m *model) checkConnectionOwnership(o *modelOrg, connection directory.ConnectionID) {
	for _, other := range m.orgs {
		_, theirs := other.connections[connection]
		rejectIf(theirs && other != o, directory.KindConflict)
	}
}

func (m *model) checkIssuerAndClientIDUnused(c *directory.Connection) {
	for _, org := range m.orgs {
		for _, other := range org.connections {
			rejectIf(other.ID != c.ID && other.Issuer == c.Issuer && other.ClientID == c.ClientID, directory.KindConflict)
		}
	}
}

// checkModelDomains rejects the command if the connection has invalid domains, or if it is enabled and shares a domain
// with another enabled connection.
func checkModelDomains(o *modelOrg, c *directory.Connection) {
	rejectIf(!isValidModelDomainList(c.Domains), directory.KindInvalid)
	for _, other := range o.connections {
		both := func(domain string) bool { return slices.Contains(other.Domains, domain) }
		rejectIf(c.Enabled && other.Enabled && other.ID != c.ID && slices.ContainsFunc(c.Domains, both), directory.KindConflict)
	}
}

// writeConnection stores a connection and removes the links and sessions that the change invalidates.
func (m *model) writeConnection(id directory.OrganizationID, o *modelOrg, c directory.Connection) directory.Connection {
	old, existed := o.connections[c.ID]
	c.Organization = id
	c.Created = m.at
	c.Modified = m.at
	c.Version = m.seq
	if existed {
		c.Created, c.Reminded = old.Created, old.Reminded
		c.Algorithm, c.AlgorithmOffered = old.Algorithm, old.AlgorithmOffered
	}
	if c.SecretExpires != old.SecretExpires {
		c.Reminded = 0
	}
	clientChanged := existed && (old.Issuer != c.Issuer || old.ClientID != c.ClientID)
	if clientChanged {
		c.Algorithm, c.AlgorithmOffered = "", ""
		maps.DeleteFunc(o.links, func(i modelIdentity, _ directory.ResourceID) bool { return i.connection == c.ID })
	}
	if clientChanged || !c.Enabled {
		m.endSessions(func(s directory.Session) bool { return s.Connection == c.ID })
	}
	o.connections[c.ID] = c
	return c
}

// notifyOwner queues an email to the owner about a connection that was changed without a connection request.
func (m *model) notifyOwner(id directory.OrganizationID, connection directory.ConnectionID) {
	if m.level >= 2 {
		m.queueMessage(directory.Message{Kind: directory.MessageConnection, Organization: id, Subject: string(connection)})
	}
}

// formatOwnerVisibleFields formats the fields of a connection that an owner can see.
func formatOwnerVisibleFields(c directory.Connection) string {
	return fmt.Sprint(c.Issuer, c.ClientID, string(c.ClientSecret), c.SecretExpires, c.Domains, c.Enabled,
		func() directory.ConnectionSettings {
			settings := c.ConnectionSettings
			settings.NamesIssuer = false
			return settings
		}())
}

// pinAlgorithm sets the only signing algorithm that the connection accepts.
func (m *model) pinAlgorithm(o *modelOrg, c directory.Connection, algorithm string) {
	c.Algorithm = algorithm
	c.AlgorithmOffered = ""
	c.Modified = m.at
	c.Version = m.seq
	o.connections[c.ID] = c
}
