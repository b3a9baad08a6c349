package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// expectWelcomeEmails expects a mail to the new root address and to each new break-glass address.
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

// writeOrganization puts another record in the place of an organization's.
func (m *model) writeOrganization(id directory.OrganizationID, o *modelOrg, next directory.Organization) {
	old := o.record
	next.Modified, next.Version = m.at, m.seq
	o.record = next
	if !slices.Equal(old.BreakGlass, next.BreakGlass) {
		m.queueMessage(directory.Message{Kind: directory.MessageBreakGlassList, Organization: id})
	}
	m.expectWelcomeEmails(id, old, next)
	root, _ := o.root()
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

// modelDomainsValid judges a list as the rule does, where the random ones are well-formed or have a space.
func modelDomainsValid(list []string) bool {
	for i, domain := range list {
		if strings.Contains(domain, " ") || slices.Contains(list[:i], domain) {
			return false
		}
	}
	return true
}

// modelBreakGlassValid judges a list as the rule does, but for the form of addresses: the random ones are well-formed or have no @.
func modelBreakGlassValid(list, domains []string) bool {
	for i, address := range list {
		_, domain, ok := strings.Cut(address, "@")
		if !ok || !slices.Contains(domains, domain) || slices.Contains(list[:i], address) {
			return false
		}
	}
	return true
}

func (m *model) checkConnectionOwner(o *modelOrg, connection directory.ConnectionID) {
	for _, other := range m.orgs {
		_, theirs := other.connections[connection]
		rejectIf(theirs && other != o, directory.KindConflict)
	}
}

func (m *model) checkRegistrationUnused(c *directory.Connection) {
	for _, org := range m.orgs {
		for _, other := range org.connections {
			rejectIf(other.ID != c.ID && other.Issuer == c.Issuer && other.ClientID == c.ClientID, directory.KindConflict)
		}
	}
}

// modelCheckDomains wants each domain of a connection that is on to lead to that one only.
func modelCheckDomains(o *modelOrg, c *directory.Connection) {
	rejectIf(!modelDomainsValid(c.Domains), directory.KindInvalid)
	for _, other := range o.connections {
		both := func(domain string) bool { return slices.Contains(other.Domains, domain) }
		rejectIf(c.Enabled && other.Enabled && other.ID != c.ID && slices.ContainsFunc(c.Domains, both), directory.KindConflict)
	}
}

// writeConnection puts a connection and ends what its change makes void.
func (m *model) writeConnection(id directory.OrganizationID, o *modelOrg, c directory.Connection) directory.Connection {
	old, existed := o.connections[c.ID]
	c.Organization, c.Created, c.Modified, c.Version = id, m.at, m.at, m.seq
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

// notifyOwner expects a mail about a connection that was changed without a request.
func (m *model) notifyOwner(id directory.OrganizationID, connection directory.ConnectionID) {
	if m.level >= 2 {
		m.queueMessage(directory.Message{Kind: directory.MessageConnection, Organization: id, Subject: string(connection)})
	}
}

// ownerVisibleFields is what an owner sees of a connection, as text.
func ownerVisibleFields(c directory.Connection) string {
	return fmt.Sprint(c.Issuer, c.ClientID, string(c.ClientSecret), c.SecretExpires, c.Domains, c.Enabled, func() directory.ConnectionSettings {
		settings := c.ConnectionSettings
		settings.NamesIssuer = false
		return settings
	}())
}

// pinAlgorithm has a connection keep to an algorithm.
func (m *model) pinAlgorithm(o *modelOrg, c directory.Connection, algorithm string) {
	c.Algorithm, c.AlgorithmOffered, c.Modified, c.Version = algorithm, "", m.at, m.seq
	o.connections[c.ID] = c
}
