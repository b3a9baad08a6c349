package state

import (
	"crypto/sha256"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// erasedUsers moves with an organization and outlives its deletion, because a backup may bring the organization back. Records from before level 10
// name no organization, and count for all.
var erasedUsers = declareTable(table[*directory.ErasedUser]{
	frame: frameErased, fields: record.Erased,
	order: func(a, b *directory.ErasedUser) bool {
		if a.Organization != b.Organization {
			return a.Organization < b.Organization
		}
		return a.User < b.User || a.User == b.User && a.Hash < b.Hash
	},
	expiry:               func(e *directory.ErasedUser) directory.Time { return e.At + directory.ErasedRetention },
	organization:         func(e *directory.ErasedUser) directory.OrganizationID { return e.Organization },
	outlivesOrganization: true,
	nothingToErase:       "It has ids and hashes.",
})

// The kinds of identifiers that are remembered as hashes. These strings go into the hashes.
const (
	erasedName      = "name"
	erasedReference = "reference id"
	erasedSCIMID    = "SCIM id"
)

// erasedKey returns the key of the record that stands for an identifier.
func erasedKey(org directory.OrganizationID, kind, value string) *directory.ErasedUser {
	if kind == erasedName {
		value = directory.SearchKey(value)
	}
	sum := sha256.Sum256([]byte(string(org) + "\x00" + kind + "\x00" + value))
	return &directory.ErasedUser{Organization: org, Hash: string(sum[:16])}
}

func (e *erasure) recordID() {
	if e.state.level < wire.SeventhLevel {
		return
	}
	row := &directory.ErasedUser{User: directory.ResourceID(strings.Clone(string(e.user.ID))), At: e.state.at}
	if e.isFullErasure() {
		row.Organization = e.organization.record.ID
	}
	erasedUsers.Put(e.state, row)
}

// recordIdentifiers remembers hashes of the values by which an import finds a person. It leaves out those that somebody else has.
func (e *erasure) recordIdentifiers() {
	if !e.isFullErasure() {
		return
	}
	o := e.organization
	put := func(kind, value string) {
		if value != "" {
			row := erasedKey(o.record.ID, kind, value)
			row.At = e.state.at
			erasedUsers.Put(e.state, row)
		}
	}
	put(erasedReference, o.ReferenceID(directory.ReferenceUser, string(e.user.ID)))
	if imported, ok := o.Imported(e.user.ID); ok {
		put(erasedSCIMID, imported.SCIMID)
	}
	for _, name := range e.names {
		if name.isLogin && name.sharedSince == notShared {
			put(erasedName, name.value)
		}
	}
}

// IsErased reports whether a user of an organization was erased.
func (t *tables) IsErased(org directory.OrganizationID, id directory.ResourceID) bool {
	_, inOrganization := erasedUsers.get(t, &directory.ErasedUser{Organization: org, User: id})
	_, inAnyOrganization := erasedUsers.get(t, &directory.ErasedUser{User: id})
	return inOrganization || inAnyOrganization
}

// IsErasedIdentity reports whether somebody who was erased from an organization had the reference id, the SCIM id, or one of the folded user names
// and addresses. Empty values match nobody.
func (t *tables) IsErasedIdentity(org directory.OrganizationID, referenceID, scimID string, names ...string) bool {
	return t.erasedSince(org, erasedReference, referenceID, 0) || t.erasedSince(org, erasedSCIMID, scimID, 0) ||
		slices.ContainsFunc(names, func(name string) bool { return t.erasedSince(org, erasedName, name, 0) })
}

// NameErasedSince reports whether a folded user name or address was that of somebody who was erased at or after a time, and is nobody's now.
// Nodes write failures and refusals in batches, so a row may reach the ledger after the erasure that should have removed it.
func (t *tables) NameErasedSince(o *Organization, name string, since directory.Time) bool {
	return t.erasedSince(o.record.ID, erasedName, name, since) && o.addressTakenSince(name) == notShared
}

func (t *tables) erasedSince(org directory.OrganizationID, kind, value string, since directory.Time) bool {
	if value == "" || erasedUsers.Count(t) == 0 {
		return false
	}
	row, ok := erasedUsers.get(t, erasedKey(org, kind, value))
	return ok && row.At >= since
}

// hasErasures reports whether somebody was erased from an organization at level 10 or later.
func (t *tables) hasErasures(org directory.OrganizationID) bool {
	if erasedUsers.Count(t) == 0 {
		return false
	}
	first, ok := erasedUsers.readSet(&t.sets).rows.First(&directory.ErasedUser{Organization: org})
	return ok && first.Organization == org
}

func (t *tables) erasuresOf(org directory.OrganizationID) iter.Seq[*directory.ErasedUser] {
	rows := erasedUsers.from(t, &directory.ErasedUser{Organization: org})
	return tree.While(rows, func(e *directory.ErasedUser) bool { return e.Organization == org })
}

// DropErasures forgets who was erased from an organization. It is for one that leaves, or that arrives from another cluster with its own
// list. A test copy has the ids of its original, and erasures in one must not count for the other.
func (s *State) DropErasures(org directory.OrganizationID) {
	if s.hasErasures(org) {
		erasedUsers.deleteAll(s, s.erasuresOf(org))
	}
}

// DropErasuresOfExistingUsers removes records from before level 10 that name a user whom an organization has. They stem from a test copy.
func (s *State) DropErasuresOfExistingUsers(o *Organization) {
	drop := func(user *directory.User) {
		if row, ok := erasedUsers.get(s, &directory.ErasedUser{User: user.ID}); ok {
			erasedUsers.Delete(s, row)
		}
	}
	// The records are those of the whole region, so walking them for each organization would take quadratic time.
	for user := range o.AllUsers() {
		drop(user)
	}
	for deleted := range o.DeletedUsers() {
		drop(deleted.User)
	}
}

// ForgetErasedSince removes from the logs of an organization in a backup what they say about people who were erased later, according to a
// newer view. Such a person need not be a user in the backup: a refused sign-in or a failed request may have come first.
func (o *Organization) ForgetErasedSince(now *View) {
	if !now.hasErasures(o.record.ID) {
		return
	}
	signIns.deleteFunc(o, func(row *directory.SignIn) bool { return row.User == "" && now.NameErasedSince(o, row.Email, row.At) })
	for _, stored := range slices.Collect(o.sync.rows.All()) {
		row := o.sync.expand(stored)
		mentions := len(row.SearchKeys())
		if now.RedactErased(o, row); len(row.SearchKeys()) != mentions {
			o.sync.drop(stored)
			o.sync.put(row)
		}
	}
}
