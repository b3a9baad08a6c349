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

// erasedUsers records which users were erased. The records move with their organization. They also outlive its
// deletion, because the organization may be restored from a backup. Records from before level 10 have no organization
// ID and apply to all organizations.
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
	nothingToErase:       "It contains only IDs and hashes.",
})

// Kinds of identifiers that are stored as hashes. These strings are part of the hash input and must not change.
const (
	erasedName      = "name"
	erasedReference = "reference id"
	erasedSCIMID    = "SCIM id"
)

// erasedKey returns the key under which the hash of an identifier is stored in erasedUsers.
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

// recordIdentifiers stores hashes of the values that an import could use to identify the erased person. It skips names
// that another user also has.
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

// IsErased reports whether the given user was erased from the organization.
func (t *tables) IsErased(org directory.OrganizationID, id directory.ResourceID) bool {
	_, inOrganization := erasedUsers.get(t, &directory.ErasedUser{Organization: org, User: id})
	_, inAnyOrganization := erasedUsers.get(t, &directory.ErasedUser{User: id})
	return inOrganization || inAnyOrganization
}

// IsErasedIdentity reports whether a user who was erased from the organization had the given reference ID or SCIM ID,
// or one of the given case-folded user names and email addresses. Empty values never match.
func (t *tables) IsErasedIdentity(org directory.OrganizationID, referenceID, scimID string, names ...string) bool {
	return t.erasedSince(org, erasedReference, referenceID, 0) || t.erasedSince(org, erasedSCIMID, scimID, 0) ||
		slices.ContainsFunc(names, func(name string) bool { return t.erasedSince(org, erasedName, name, 0) })
}

// NameErasedSince reports whether a case-folded user name or email address belonged to a user who was erased at or
// after since, and is not in use now. Nodes write failures and refusals in batches, so a log row may reach the ledger
// after the erasure that should have removed it.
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

// hasErasures reports whether any user was erased from the organization at level 10 or later.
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

// DropErasures deletes the erasure records of an organization. It is called when the organization leaves the cluster,
// or arrives from another cluster with its own records. A test copy has the same IDs as its original, and erasures in
// one must not apply to the other.
func (s *State) DropErasures(org directory.OrganizationID) {
	if s.hasErasures(org) {
		erasedUsers.deleteAll(s, s.erasuresOf(org))
	}
}

// DropErasuresOfExistingUsers deletes erasure records from before level 10 that refer to a user who still exists in the
// organization. Such records were created by erasing the user in a test copy.
func (s *State) DropErasuresOfExistingUsers(o *Organization) {
	drop := func(user *directory.User) {
		if row, ok := erasedUsers.get(s, &directory.ErasedUser{User: user.ID}); ok {
			erasedUsers.Delete(s, row)
		}
	}
	// Iterate over the users instead of the records. The records cover the whole region, so scanning them for each
	// organization would take quadratic time.
	for user := range o.AllUsers() {
		drop(user)
	}
	for deleted := range o.DeletedUsers() {
		drop(deleted.User)
	}
}

// ForgetErasedSince removes from the logs of an organization in a backup what they say about people who were erased
// later, according to a newer view. Such a person need not be a user in the backup: a refused sign-in or a failed
// request may have come first.
func (o *Organization) ForgetErasedSince(now *View) {
	if !now.hasErasures(o.record.ID) {
		return
	}
	signIns.deleteFunc(o, func(row *directory.SignIn) bool {
		return row.User == "" && now.NameErasedSince(o, row.Email, row.At)
	})
	for _, stored := range slices.Collect(o.sync.rows.All()) {
		row := o.sync.expand(stored)
		mentions := len(row.SearchKeys())
		if now.RedactErased(o, row); len(row.SearchKeys()) != mentions {
			o.sync.drop(stored)
			o.sync.put(row)
		}
	}
}
