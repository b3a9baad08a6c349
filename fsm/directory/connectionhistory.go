package directory

import (
	"cmp"
	"slices"
)

// ConnectionFactKind says what a ConnectionFact records. The values are stored and must not be renumbered.
type ConnectionFactKind uint8

const (
	// FactTookID means that a connection was created with this ID, or was given another identity provider.
	FactTookID ConnectionFactKind = 1
	// FactTookDomain means that the connection began to serve the domain. See DomainServers.
	FactTookDomain ConnectionFactKind = 2
	// FactRetired means that the connection stopped using the client, because it was deleted or was given another.
	FactRetired ConnectionFactKind = 3
)

// MaxConnectionFacts is the number of facts that an organization keeps. The oldest are dropped first.
const MaxConnectionFacts = 2000

// ConnectionFact records the last time that something happened to a connection. The facts outlive the connection, so that a
// restore or an import can tell a connection that was replaced from one that was deleted by mistake.
type ConnectionFact struct {
	Kind       ConnectionFactKind
	Connection ConnectionID
	Domain     string // for FactTookDomain

	Issuer, ClientID string // for FactRetired
	Seq              uint64

	// For FactRetired, the connection's last version and the hash of its last settings.
	Version     uint64
	Fingerprint Hash
}

// AnyDomain stands for the email addresses of an organization that has no domains.
const AnyDomain = ""

// DomainServers returns the connection that serves each domain: the enabled connection that lists it or, for the
// organization's other domains, the oldest enabled connection that lists none. If sign-ins for a domain merely fall back to a
// connection that lists other domains, that connection does not serve it. The connections must be in ID order.
func DomainServers(domains []string, connections []*Connection) map[string]ConnectionID {
	servers := make(map[string]ConnectionID)
	var general *Connection
	for _, c := range connections {
		if !c.Enabled {
			continue
		}
		for _, domain := range c.Domains {
			servers[domain] = c.ID
		}
		if len(c.Domains) == 0 && (general == nil || c.Created < general.Created) {
			general = c
		}
	}
	if len(domains) == 0 {
		domains = []string{AnyDomain}
	}
	if general != nil {
		for _, domain := range domains {
			servers[domain] = cmp.Or(servers[domain], general.ID)
		}
	}
	return servers
}

// OverlapsDomain reports whether the domain is in the list. AnyDomain matches every domain, on either side.
func OverlapsDomain(domains []string, domain string) bool {
	return domain == AnyDomain || slices.Contains(domains, AnyDomain) || slices.Contains(domains, domain)
}
