package state

import (
	"fmt"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// Check reports whether every index of the view equals a scan of the records that it indexes, and whether the records refer
// to records that are there. It is for tests and for checking a backup; the error names the first fault.
func (v *View) Check() error {
	c := checker{spanning: make(map[any]int)}
	domains := 0
	for o := range v.Organizations() {
		c.organization(v, o)
		domains += len(o.record.Domains)
	}
	c.equal("slugs", v.slugs.Len(), v.organizations.Len())
	c.equal("reference ids", v.referenceIDs.Len(), countIf(v.Organizations(), func(o *Organization) bool { return o.record.ReferenceID != "" }))
	c.equal("domains", v.domains.Len(), domains)
	for t := range tablesIn(slices.Concat(regionParts, lastParts)) {
		t.check(&c, v, v)
	}
	Sessions.checkSpanning(&c, v)
	for t := range tablesIn(slices.Concat(regionParts, organizationParts, lastParts)) {
		t.checkSpanning(&c, v)
	}
	c.providers(v)
	c.attempts(v)
	c.messages(v)
	c.signingKeys(v)
	c.auditLog(v, &v.audit)
	c.holds(v.level >= 1, "level is %d", v.level)
	c.holds(v.settings != nil && v.settings.Version <= v.seq, "the settings are missing or of the future")
	return c.err
}

func countIf[T any](seq iter.Seq[T], counts func(T) bool) int {
	n := 0
	for item := range seq {
		if counts(item) {
			n++
		}
	}
	return n
}

type checker struct {
	err      error
	spanning map[any]int // how much organizations have of what spans them, by index or by table for hashes
}

func (c *checker) holds(ok bool, format string, args ...any) {
	if !ok && c.err == nil {
		c.err = fmt.Errorf("ledger does not agree with itself: "+format, args...)
	}
}

func (c *checker) equal(what string, got, want int) {
	c.holds(got == want, "%s: %d rows where a scan gives %d", what, got, want)
}

// same checks that a look-up in an index finds exactly this record.
func same[P any](c *checker, what any, t tree.Of[P], record P) {
	found, ok := t.Get(record)
	c.holds(ok && any(found) == any(record), "%v holds another record or none", what)
}

func (c *checker) organization(v *View, o *Organization) {
	slug, _ := v.slugs.Get(nameRow{name: o.record.Slug})
	c.holds(slug.organization == o.record.ID, "slug %q is not that of organization %s", o.record.Slug, o.record.ID)
	for _, domain := range o.record.Domains {
		row, _ := v.domains.Get(nameRow{name: domain})
		c.holds(row.organization == o.record.ID, "a domain of organization %s leads elsewhere", o.record.ID)
	}
	c.users(o)
	c.groups(o)
	c.members(o)
	Sessions.check(c, v, o)
	for t := range tablesIn(organizationParts) {
		t.check(c, v, o)
	}
	c.tokens(o)
	c.connections(o)
	c.credentials(o)
	c.sessions(o)
	c.staged(o)
	c.deleted(o)
	c.formerNames(o)
	c.invited(o)
	c.imports(o)
	c.connectionRequests(o)
	c.domains(o)
	c.syncLog(v, o)
	c.audit(v, o)
	c.signIns(v, o)
	c.access(v, o)
	c.phones(o)
	c.references(v, o)
	c.losses(v, o)
	c.named(o)
	c.feed(v, o)
	c.holds(o.schemasVersion <= v.seq, "the schemas of organization %s are of the future", o.record.ID)
	for schema := range o.Schemas() {
		c.holds(schema.Version <= o.schemasVersion, "schema %s is newer than all schemas", schema.URN)
	}
}

func (c *checker) users(o *Organization) {
	externals, emails := 0, 0
	for u := range o.AllUsers() {
		same(c, "users by name", o.usersName, u)
		if u.ExternalID != "" {
			externals++
			same(c, "users by external id", o.usersExt, u)
		}
		seen := make(map[string]bool, len(u.Emails))
		for _, email := range u.Emails {
			row, ok := o.usersEmail.Get(emailRow{email, u})
			c.holds(ok && row.user == u, "e-mail index holds another record of user %s or none", u.ID)
			seen[email] = true
		}
		emails += len(seen)
		c.number(o, u.ID, u.Number)
		_, taken := o.Group(u.ID)
		c.holds(!taken, "id %s is of a user and of a group", u.ID)
		_, taken = o.GroupByNumber(u.Number)
		c.holds(!taken, "number %d is of a user and of a group", u.Number)
	}
	err := o.users.Check()
	c.holds(err == nil, "users %v", err)
	c.equal("users by name", o.usersName.Len(), o.users.Len())
	c.equal("users by external id", o.usersExt.Len(), externals)
	c.equal("users by e-mail", o.usersEmail.Len(), emails)
}

func (c *checker) groups(o *Organization) {
	externals := 0
	for g := range o.AllGroups() {
		same(c, "groups by name", o.groupsName, g)
		if g.ExternalID != "" {
			externals++
			same(c, "groups by external id", o.groupsExt, g)
		}
		c.number(o, g.ID, g.Number)
	}
	err := o.groups.Check()
	c.holds(err == nil, "groups %v", err)
	c.equal("groups by name", o.groupsName.Len(), o.groups.Len())
	c.equal("groups by external id", o.groupsExt.Len(), externals)
}

func (c *checker) number(o *Organization, id directory.ResourceID, n directory.Number) {
	c.holds(n > 0 && n < o.next, "number %d of %s was not given out yet", n, id)
}

func (c *checker) members(o *Organization) {
	for p := range o.members.All() {
		_, back := o.containers.Get(container{member: p.member, group: p.group})
		c.holds(back, "membership %d in %d has no way back", p.member, p.group)
		_, group := o.GroupByNumber(p.group)
		_, isUser := o.UserByNumber(p.member)
		_, isGroup := o.GroupByNumber(p.member)
		c.holds(group && (isUser || isGroup), "membership %d in %d is of nobody", p.member, p.group)
		c.holds(p.group != p.member, "group %d is its own member", p.group)
	}
	c.equal("containers", o.containers.Len(), o.members.Len())
}
