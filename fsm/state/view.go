package state

import (
	"iter"

	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
)

// Identity identifies the region and cluster that a ledger belongs to.
type Identity struct {
	Region  string
	Cluster string
}

// View is the state of the ledger at one point in time. It is immutable, may be retained indefinitely, and is safe for
// concurrent use.
type View struct{ tables }

// tables holds the region-wide data and all organizations. It is embedded in both State and View.
type tables struct {
	identity Identity
	seq      uint64
	at       directory.Time
	level    uint64
	settings *directory.Settings // never nil
	backup   *directory.Backup   // never nil
	audit    auditLog            // the region's audit log
	quiet    directory.Time      // see QuietSince
	founded  directory.Time      // see BootstrappedAt
	checksum Checksum

	corrections timeCorrections

	// eventsSwept is the position of the last event that expired and belongs to a deleted or moved organization.
	eventsSwept         directory.EventPosition
	sessionsDroppedUpTo directory.EventPosition // see Feed
	indexes             [numRegionIndexes]packed.Log
	history             historyIndex

	organizations tree.Of[organizationRow] // ordered by organization ID
	slugs         tree.Of[nameRow]         // maps slugs to organizations
	domains       tree.Of[nameRow]         // maps domains to organizations
	spellings     tree.Of[nameRow]         // maps the keys of names to organizations
	referenceIDs  tree.Of[nameRow]         // maps reference IDs to organizations
	summaries     tree.Of[Summary]         // ordered by organization ID; updated by Publish
	events                                 // events of all organizations
	sets          recordSets               // the region's tables, plus the region-wide indexes of organization tables

	results dedup.Results
}

type organizationRow struct {
	id           directory.OrganizationID
	organization *Organization
}

// nameRow maps a name to the organization that owns it. The name is unique in the region.
type nameRow struct {
	name         string
	organization directory.OrganizationID
}

func lessName(a, b nameRow) bool { return a.name < b.name }

func newTables(identity Identity) tables {
	return tables{
		identity:      identity,
		level:         levels.First,
		settings:      new(directory.Settings),
		backup:        new(directory.Backup),
		history:       newHistoryIndex(),
		organizations: tree.New(func(a, b organizationRow) bool { return a.id < b.id }),
		slugs:         tree.New(lessName),
		domains:       tree.New(lessName),
		spellings:     tree.New(lessSpelling),
		referenceIDs:  tree.New(lessName),
		summaries:     tree.New(lessSummary),
		events:        events{tree.New(lessEvent)},
	}
}

// Identity returns the region and cluster of the ledger.
func (t *tables) Identity() Identity { return t.identity }

// Seq returns the seq of the latest command in the view.
func (t *tables) Seq() uint64 { return t.seq }

// Timestamp returns the latest leader timestamp in the view.
func (t *tables) Timestamp() directory.Time { return t.at }

// Level returns the ledger's current level.
func (t *tables) Level() uint64 { return t.level }

// Organization returns the data of an organization.
func (t *tables) Organization(id directory.OrganizationID) (*Organization, bool) {
	row, ok := t.organizations.Get(organizationRow{id: id})
	return row.organization, ok
}

// OrganizationBySlug returns the organization with the given slug.
func (t *tables) OrganizationBySlug(slug string) (*Organization, bool) {
	return t.lookupOrganization(t.slugs, slug)
}

// OrganizationByDomain returns the organization that owns an email domain. The domain must be case-folded.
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

// Organizations iterates over the organizations in ID order.
func (t *tables) Organizations() iter.Seq[*Organization] {
	return tree.MapWhile(t.organizations.All(), func(row organizationRow) (*Organization, bool) {
		return row.organization, true
	})
}

// OrganizationCount returns the number of organizations.
func (t *tables) OrganizationCount() int { return t.organizations.Len() }
