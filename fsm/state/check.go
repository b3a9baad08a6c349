package state

import (
	"fmt"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Check verifies the consistency of the view. Every index must match a scan of its records, and every referenced record
// must exist. The error describes the first inconsistency.
func (v *View) Check() error { return v.CheckToDepth(WithLogRows) }

// CheckDepth says whether a check decodes the rows of the logs. With a year of history, that takes most of its time.
type CheckDepth uint8

// The depths of a check.
const (
	WithLogRows    CheckDepth = iota
	WithoutLogRows            // for data that this cluster wrote itself, or that is not stored
)

// CheckToDepth is like Check, but may leave out the rows of the logs.
func (v *View) CheckToDepth(depth CheckDepth) error {
	c := checker{depth: depth, regionWideCounts: make(map[any]int)}
	domains := 0
	for o := range v.Organizations() {
		c.checkOrganization(v, o)
		domains += len(o.record.Domains)
	}
	c.assertCount("slugs", v.slugs.Len(), v.organizations.Len())
	c.assertCount("reference IDs", v.referenceIDs.Len(), countIf(v.Organizations(), func(o *Organization) bool {
		return o.record.ReferenceID != ""
	}))
	c.assertCount("domains", v.domains.Len(), domains)
	for t := range tablesIn(slices.Concat(regionParts, lastParts)) {
		t.check(&c, v, v)
	}
	Sessions.part.checkRegionWide(&c, v)
	for t := range tablesIn(slices.Concat(regionParts, organizationParts, lastParts)) {
		t.checkRegionWide(&c, v)
	}
	c.checkSummaries(v)
	c.checkSpellings(v)
	c.checkAddressIndex(v)
	c.checkProviders(v)
	c.checkAttemptCounters(v)
	c.checkMessages(v)
	c.checkSigningKeys(v)
	c.checkRegionAudit(v)
	c.checkRegionIndexes(v)
	c.checkHistoryIndex(v)
	c.assert(v.settings.Version <= v.seq, "the version of the region settings is ahead of the ledger's seq")
	return c.err
}

func countIf[T any](seq iter.Seq[T], match func(T) bool) int {
	n := 0
	for item := range seq {
		if match(item) {
			n++
		}
	}
	return n
}

func haveSameItems[T comparable](a, b tree.Of[T]) bool {
	return slices.Equal(slices.Collect(a.All()), slices.Collect(b.All()))
}

type checker struct {
	depth CheckDepth
	err   error
	// regionWideCounts holds the expected size of each region-wide index. It is keyed by index, except that hash
	// indexes are keyed by table.
	regionWideCounts map[any]int
}

func (c *checker) assert(ok bool, format string, args ...any) {
	if !ok && c.err == nil {
		c.err = fmt.Errorf("ledger is inconsistent: "+format, args...)
	}
}

func (c *checker) assertCount(label string, got, want int) {
	c.assert(got == want, "%s: count is %d, but a scan found %d", label, got, want)
}

// assertIndexed checks that looking up a record in the given index returns that same record.
func assertIndexed[P any](c *checker, label any, t tree.Of[P], record P) {
	found, ok := t.Get(record)
	c.assert(ok && any(found) == any(record), "index %v has a missing or stale record", label)
}

func (c *checker) checkOrganization(v *View, o *Organization) {
	slug, _ := v.slugs.Get(nameRow{name: o.record.Slug})
	c.assert(slug.organization == o.record.ID, "slug %q does not resolve to organization %s", o.record.Slug, o.record.ID)
	for _, domain := range o.record.Domains {
		row, _ := v.domains.Get(nameRow{name: domain})
		c.assert(row.organization == o.record.ID, "the domain index has a missing or incorrect entry for organization %s",
			o.record.ID)
	}
	c.checkUsers(o)
	c.checkGroups(o)
	c.checkMembers(o)
	Sessions.part.check(c, v, o)
	for t := range tablesIn(organizationParts) {
		t.check(c, v, o)
	}
	c.checkTokens(o)
	c.checkConnections(o)
	c.checkCredentials(o)
	c.checkBreakGlassMarks(o)
	c.checkSessions(o)
	c.checkStagedChanges(o)
	c.checkDeletedUsers(o)
	c.checkFormerNames(o)
	c.checkLinks(o)
	c.checkInvitations(o)
	c.checkImports(o)
	c.checkConnectionRequests(o)
	c.checkDomains(o)
	c.checkLogs(v, o)
	c.checkSyncLog(o)
	c.checkAudit(v, o)
	c.checkSignIns(v, o)
	c.checkLastSignIns(o)
	c.checkAccess(v, o)
	c.checkPhones(o)
	c.checkReferences(v, o)
	c.checkLosses(v, o)
	c.checkNameIndexes(o)
	c.checkFeed(v, o)
	c.assert(o.schemasVersion <= v.seq, "the schema version of organization %s is ahead of the ledger's seq", o.record.ID)
	for schema := range o.Schemas() {
		c.assert(schema.Version <= o.schemasVersion, "schema %s is newer than the organization's schema version", schema.URN)
	}
}

func (c *checker) checkUsers(o *Organization) {
	externals, emails := 0, 0
	for u := range o.AllUsers() {
		assertIndexed(c, "users by name", o.usersByName, u)
		if u.ExternalID != "" {
			externals++
			assertIndexed(c, "users by external id", o.usersByExternalID, u)
		}
		seen := make(map[string]bool, len(u.Emails))
		for _, email := range u.Emails {
			row, ok := o.usersByEmail.Get(emailRow{email, u})
			c.assert(ok && row.user == u, "the email index has a missing or stale record for user %s", u.ID)
			seen[email] = true
		}
		emails += len(seen)
		c.checkNumber(o, u.ID, u.Number)
		_, taken := o.Group(u.ID)
		c.assert(!taken, "ID %s is used by both a user and a group", u.ID)
		_, taken = o.GroupByNumber(u.Number)
		c.assert(!taken, "number %d is used by both a user and a group", u.Number)
	}
	err := tree.CheckRecords(&o.users)
	c.assert(err == nil, "users %v", err)
	c.assertCount("users by name", o.usersByName.Len(), o.users.Len())
	c.assertCount("users by external ID", o.usersByExternalID.Len(), externals)
	c.assertCount("users by email address", o.usersByEmail.Len(), emails)
}

func (c *checker) checkGroups(o *Organization) {
	externals := 0
	for g := range o.AllGroups() {
		assertIndexed(c, "groups by name", o.groupsByName, g)
		if g.ExternalID != "" {
			externals++
			assertIndexed(c, "groups by external id", o.groupsByExternalID, g)
		}
		c.checkNumber(o, g.ID, g.Number)
	}
	err := tree.CheckRecords(&o.groups)
	c.assert(err == nil, "groups %v", err)
	c.assertCount("groups by name", o.groupsByName.Len(), o.groups.Len())
	c.assertCount("groups by external ID", o.groupsByExternalID.Len(), externals)
}

func (c *checker) checkNumber(o *Organization, id directory.ResourceID, n directory.Number) {
	c.assert(n > 0 && n < o.next, "record number %d (ID %s) was never allocated", n, id)
}

func (c *checker) checkMembers(o *Organization) {
	for p := range o.members.All() {
		_, hasReverse := o.memberGroups.Get(memberGroup{member: p.member, group: p.group})
		c.assert(hasReverse, "the membership of resource %d in group %d is missing from the reverse index", p.member, p.group)
		_, groupExists := o.GroupByNumber(p.group)
		_, isUser := o.UserByNumber(p.member)
		_, isGroup := o.GroupByNumber(p.member)
		c.assert(groupExists && (isUser || isGroup),
			"the membership of resource %d in group %d refers to a missing user or group",
			p.member, p.group)
		c.assert(p.group != p.member, "group %d is a member of itself", p.group)
	}
	c.assertCount("memberships by member", o.memberGroups.Len(), o.members.Len())
}
