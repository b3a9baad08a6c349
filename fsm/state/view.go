package state

import (
	"iter"

	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Identity names the one region and cluster that a ledger belongs to.
type Identity struct {
	Region  string
	Cluster string
}

// View is one published moment of the ledger. It never changes and may be kept for as long as it is useful; it is safe for
// any number of readers.
type View struct{ tables }

// tables are the trees that span organizations, and the organizations themselves.
type tables struct {
	identity Identity
	seq      uint64
	at       directory.Time
	level    uint64
	settings *directory.Settings // never nil
	backup   *directory.Backup   // never nil
	audit    auditLog            // the region's own
	quiet    directory.Time      // see QuietSince
	founded  directory.Time      // see Founded
	checksum Checksum

	// eventsSwept is the position of the last expired event of an organization that was deleted or has moved.
	eventsSwept directory.EventPosition

	organizations tree.Of[organizationRow] // by organization id
	slugs         tree.Of[nameRow]         // by slug
	domains       tree.Of[nameRow]         // by domain
	referenceIDs  tree.Of[nameRow]         // by reference id
	events                                 // of every organization
	sets          recordSets               // of tables, and what spans the organizations of theirs

	results dedup.Results
}

type organizationRow struct {
	id           directory.OrganizationID
	organization *Organization
}

// nameRow is a name that one organization has in the region.
type nameRow struct {
	name         string
	organization directory.OrganizationID
}

func lessName(a, b nameRow) bool { return a.name < b.name }

func newTables(identity Identity) tables {
	return tables{
		identity:      identity,
		level:         1,
		settings:      new(directory.Settings),
		backup:        new(directory.Backup),
		audit:         newAuditLog(),
		organizations: tree.New(func(a, b organizationRow) bool { return a.id < b.id }),
		slugs:         tree.New(lessName),
		domains:       tree.New(lessName),
		referenceIDs:  tree.New(lessName),
		events:        events{tree.New(lessEvent)},
	}
}

// Identity returns the region and cluster of the ledger.
func (t *tables) Identity() Identity { return t.identity }

// Seq is the seq of the newest command in the view.
func (t *tables) Seq() uint64 { return t.seq }

// At is the newest stamp of the leader in the view.
func (t *tables) At() directory.Time { return t.at }

// Level is the behaviour level in force.
func (t *tables) Level() uint64 { return t.level }

// Organization returns the data of an organization.
func (t *tables) Organization(id directory.OrganizationID) (*Organization, bool) {
	row, ok := t.organizations.Get(organizationRow{id: id})
	return row.organization, ok
}

// OrganizationBySlug finds an organization by its slug.
func (t *tables) OrganizationBySlug(slug string) (*Organization, bool) {
	return t.lookupOrganization(t.slugs, slug)
}

// OrganizationByDomain finds the organization that a (folded) e-mail domain belongs to.
func (t *tables) OrganizationByDomain(domain string) (*Organization, bool) {
	return t.lookupOrganization(t.domains, domain)
}

func (t *tables) lookupOrganization(names tree.Of[nameRow], name string) (*Organization, bool) {
	row, ok := names.Get(nameRow{name: name})
	if !ok {
		return nil, false
	}
	return t.Organization(row.organization)
}

// Organizations iterates over the organizations by id.
func (t *tables) Organizations() iter.Seq[*Organization] {
	return tree.MapWhile(t.organizations.All(), func(row organizationRow) (*Organization, bool) { return row.organization, true })
}

// OrganizationCount counts the organizations.
func (t *tables) OrganizationCount() int { return t.organizations.Len() }
