package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
	"domicile/fsm/tree/instances"
)

// Organization holds one organization's data in a view, such as its users, groups, memberships, tokens, connections and
// identity links.
type Organization struct {
	record *directory.Organization
	next   directory.Number // next user or group number to allocate

	users              tree.Records[directory.User]
	usersByName        tree.Of[*directory.User] // ordered by case-folded userName
	usersByExternalID  tree.Of[*directory.User] // ordered by (externalId, number)
	usersByEmail       tree.Of[emailRow]        // ordered by (email address, number)
	groups             tree.Records[directory.Group]
	groupsByName       tree.Of[*directory.Group] // ordered by (case-folded displayName, number)
	groupsByExternalID tree.Of[*directory.Group]
	members            tree.Of[groupMember] // ordered by (group, member)
	memberGroups       tree.Of[memberGroup] // ordered by (member, group)

	sets           recordSets  // the organization's records, one set per table
	parentSets     *recordSets // the region's record sets; used only to update the region-wide indexes
	schemasVersion uint64      // seq of the last command that wrote or deleted a schema
	// neverConnected is true if the organization is known to have never had a connection. It is false if the history is
	// unknown: the organization was created before v0.19, was loaded from an archive, or its region was restored.
	neverConnected bool

	signIns [AnyOutcome]packed.Log
	audit   auditLog
	sync    syncLog
	access  accessState
	names   tree.SearchIndex    // search index of user names, keyed by user number
	sorted  tree.Of[sortedName] // users in name order
	losses  lossHistory
	feed    feed
	events
	stats    historyStats // what the region's historyIndex has for the organization; valid only while it is writable
	isRecent bool         // whether the organization is in State.recent
	changes  *Changes     // changes made by the current command; nil if they are not tracked
}

type emailRow struct {
	email string
	user  *directory.User
}

func (s *State) newOrganization(org *directory.Organization) *Organization {
	return &Organization{
		record: org, next: 1, parentSets: &s.sets,
		users: instances.NewUsers(func(u *directory.User) tree.RecordKeys {
			return tree.RecordKeys{ID: u.ID, Number: u.Number, Source: u.Source, Active: u.Active}
		}),
		usersByName: tree.New(func(a, b *directory.User) bool { return a.UserNameKey < b.UserNameKey }),
		usersByExternalID: tree.New(func(a, b *directory.User) bool {
			return a.ExternalID < b.ExternalID || a.ExternalID == b.ExternalID && a.Number < b.Number
		}),
		usersByEmail: tree.New(func(a, b emailRow) bool {
			return a.email < b.email || a.email == b.email && a.user.Number < b.user.Number
		}),
		groups: instances.NewGroups(func(g *directory.Group) tree.RecordKeys {
			return tree.RecordKeys{ID: g.ID, Number: g.Number, Source: g.Source}
		}),
		groupsByName: tree.New(func(a, b *directory.Group) bool {
			return a.DisplayNameKey < b.DisplayNameKey || a.DisplayNameKey == b.DisplayNameKey && a.Number < b.Number
		}),
		groupsByExternalID: tree.New(func(a, b *directory.Group) bool {
			return a.ExternalID < b.ExternalID || a.ExternalID == b.ExternalID && a.Number < b.Number
		}),
		members:      tree.New(lessGroupMember),
		memberGroups: tree.New(lessMemberGroup),
		sync:         syncLog{payloads: newSyncPayloads()},
		access:       newAccessState(s.level),
		names:        tree.NewSearchIndex(),
		sorted:       tree.New(lessSortedName),
		losses:       newLossHistory(),
		feed:         newFeed(),
		events:       events{tree.New(lessEvent)},
	}
}

// Record returns the organization's own record.
func (o *Organization) Record() *directory.Organization { return o.record }

// Size returns the total number of users, groups and memberships in the organization.
func (o *Organization) Size() int { return o.users.Len() + o.groups.Len() + o.members.Len() }

// RootUser returns the organization's root user. The record does not exist until the root user first signs in.
func (o *Organization) RootUser() (*directory.User, bool) {
	for user := range o.users.FromIndex(directory.SourceRoot, 0) {
		return user, true
	}
	return nil, false
}

// User returns the user with the given ID.
func (o *Organization) User(id directory.ResourceID) (*directory.User, bool) {
	return o.users.ByID(id)
}

// UserByNumber returns the user with the given number.
func (o *Organization) UserByNumber(n directory.Number) (*directory.User, bool) {
	return o.users.ByNumber(n)
}

// UserByName returns the user with the given case-folded userName.
func (o *Organization) UserByName(key string) (*directory.User, bool) {
	return o.usersByName.Get(&directory.User{UserNameKey: key})
}

// NameKeyFor returns the key that a case-folded user name from outside means. That is the trimmed
// name, unless a user has kept exactly this white space.
func (o *Organization) NameKeyFor(name string) string {
	key := directory.TrimSpace(name)
	if key != name {
		if _, isKept := o.UserByName(name); isKept {
			return name
		}
	}
	return key
}

// UsersByNamePrefix iterates over the users whose case-folded userName starts with prefix, sorted bytewise by that
// name.
func (o *Organization) UsersByNamePrefix(prefix string) iter.Seq[*directory.User] {
	return tree.TakeWhile(tree.From(o.usersByName, &directory.User{UserNameKey: prefix}),
		func(u *directory.User) bool { return strings.HasPrefix(u.UserNameKey, prefix) })
}

// UsersByNameDescending iterates over all users in reverse order of their case-folded names.
func (o *Organization) UsersByNameDescending() iter.Seq[*directory.User] {
	return o.usersByName.Backwards()
}

// UsersByExternalID iterates over the users with exactly this externalId, in creation order.
func (o *Organization) UsersByExternalID(id string) iter.Seq[*directory.User] {
	return tree.TakeWhile(tree.From(o.usersByExternalID, &directory.User{ExternalID: id}),
		func(u *directory.User) bool { return u.ExternalID == id })
}

// UsersByEmail iterates over the users who have the given case-folded email address, in creation order.
func (o *Organization) UsersByEmail(email string) iter.Seq[*directory.User] {
	return tree.MapWhile(tree.From(o.usersByEmail, emailRow{email, &directory.User{}}),
		func(row emailRow) (*directory.User, bool) { return row.user, row.email == email })
}

// UsersBySource iterates over the users with the given source in creation order, starting at the given zero-based index.
func (o *Organization) UsersBySource(source directory.Source, index int) iter.Seq[*directory.User] {
	return o.users.FromIndex(source, index)
}

// UsersAfter iterates over the users with the given source in creation order, starting after user number n.
func (o *Organization) UsersAfter(source directory.Source, n directory.Number) iter.Seq[*directory.User] {
	return o.users.After(source, n)
}

// UsersWithStatus is like UsersAfter, but yields only the active or only the inactive users.
func (o *Organization) UsersWithStatus(source directory.Source, n directory.Number, active bool) iter.Seq[*directory.User] {
	return tree.RecordsWithStatus(&o.users, source, n, active)
}

// UserCount returns the number of users with the given source.
func (o *Organization) UserCount(source directory.Source) int { return o.users.Count(source) }

// UserCountsByStatus returns the numbers of active and deactivated users.
func (o *Organization) UserCountsByStatus() (active, deactivated int) {
	return o.users.ActiveCount(), o.users.Len() - o.users.ActiveCount()
}

// AllUsers iterates over all users, ordered by source and then by creation.
func (o *Organization) AllUsers() iter.Seq[*directory.User] { return o.users.All() }

// Group returns the group with the given ID.
func (o *Organization) Group(id directory.ResourceID) (*directory.Group, bool) {
	return o.groups.ByID(id)
}

// GroupByNumber returns the group with the given number.
func (o *Organization) GroupByNumber(n directory.Number) (*directory.Group, bool) {
	return o.groups.ByNumber(n)
}

// GroupsByName iterates over the groups with the given case-folded displayName, in creation order.
func (o *Organization) GroupsByName(key string) iter.Seq[*directory.Group] {
	return tree.TakeWhile(tree.From(o.groupsByName, &directory.Group{DisplayNameKey: key}),
		func(g *directory.Group) bool { return g.DisplayNameKey == key })
}

// SCIMGroupsByName is like GroupsByName, but omits groups from sign-ins, which never match a group from SCIM.
func (o *Organization) SCIMGroupsByName(key string) iter.Seq[*directory.Group] {
	return func(yield func(*directory.Group) bool) {
		for group := range o.GroupsByName(key) {
			if !group.IsFromSignIn() && !yield(group) {
				return
			}
		}
	}
}

// GroupsStartingAt iterates over the groups in name order, starting at the given case-folded displayName.
func (o *Organization) GroupsStartingAt(key string) iter.Seq[*directory.Group] {
	return tree.From(o.groupsByName, &directory.Group{DisplayNameKey: key})
}

// GroupsByNamePrefix iterates over the groups whose case-folded displayName starts with prefix, sorted bytewise by that
// name.
func (o *Organization) GroupsByNamePrefix(prefix string) iter.Seq[*directory.Group] {
	return tree.TakeWhile(tree.From(o.groupsByName, &directory.Group{DisplayNameKey: prefix}),
		func(g *directory.Group) bool { return strings.HasPrefix(g.DisplayNameKey, prefix) })
}

// GroupsByNameDescending iterates over all groups in reverse order of their case-folded names.
func (o *Organization) GroupsByNameDescending() iter.Seq[*directory.Group] {
	return o.groupsByName.Backwards()
}

// GroupsByExternalID iterates over the groups with exactly this externalId, in creation order.
func (o *Organization) GroupsByExternalID(id string) iter.Seq[*directory.Group] {
	return tree.TakeWhile(tree.From(o.groupsByExternalID, &directory.Group{ExternalID: id}),
		func(g *directory.Group) bool { return g.ExternalID == id })
}

// GroupsBySource iterates over the groups with the given source in creation order, starting at the given zero-based index.
func (o *Organization) GroupsBySource(source directory.Source, index int) iter.Seq[*directory.Group] {
	return o.groups.FromIndex(source, index)
}

// GroupsAfter iterates over the groups with the given source in creation order, starting after group number n.
func (o *Organization) GroupsAfter(source directory.Source, n directory.Number) iter.Seq[*directory.Group] {
	return o.groups.After(source, n)
}

// GroupCount returns the number of groups with the given source.
func (o *Organization) GroupCount(source directory.Source) int { return o.groups.Count(source) }

// AllGroups iterates over all groups, ordered by source and then by creation.
func (o *Organization) AllGroups() iter.Seq[*directory.Group] { return o.groups.All() }

// NumberOf returns the number of the user or group with the given ID.
func (o *Organization) NumberOf(id directory.ResourceID) (directory.Number, bool) {
	if u, ok := o.User(id); ok {
		return u.Number, true
	}
	if g, ok := o.Group(id); ok {
		return g.Number, true
	}
	return 0, false
}

// ResolveIDsToNumbers converts user and group IDs to their numbers, preserving the order. It also returns the IDs that were not
// found.
func (o *Organization) ResolveIDsToNumbers(
	ids []directory.ResourceID,
) (numbers []directory.Number, unknown []directory.ResourceID) {
	for len(ids) > 0 {
		found := tree.ResolveSequentialIDs(&o.users, ids)
		if len(found) == 0 {
			found = tree.ResolveSequentialIDs(&o.groups, ids[:1])
		}
		if len(found) == 0 {
			unknown = append(unknown, ids[0])
		}
		numbers, ids = append(numbers, found...), ids[max(len(found), 1):]
	}
	return numbers, unknown
}

// FilterExistingNumbers returns the numbers that belong to existing users and groups. The input must be sorted in ascending
// order.
func (o *Organization) FilterExistingNumbers(numbers []directory.Number) []directory.Number {
	var existing []directory.Number
	for source := directory.SourceSCIM; source <= directory.SourceJIT; source++ {
		existing = slices.Concat(existing, tree.FilterNumbersBySource(&o.users, source, numbers, false),
			tree.FilterNumbersBySource(&o.groups, source, numbers, false))
	}
	slices.Sort(existing)
	return existing
}

// FilterEntitledMembers returns the numbers that belong to active users who can get access through the group. The input must
// be sorted in ascending order.
func (o *Organization) FilterEntitledMembers(group *directory.Group, numbers []directory.Number) (entitled []directory.Number) {
	for source := directory.SourceSCIM; source <= directory.SourceJIT; source++ {
		if o.access.rules.GroupAppliesTo(group, &directory.User{Source: source}) {
			entitled = append(entitled, tree.FilterNumbersBySource(&o.users, source, numbers, true)...)
		}
	}
	slices.Sort(entitled)
	return entitled
}
