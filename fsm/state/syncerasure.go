package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// syncIndex maps values to the sync log rows that mention them. Only erasures use the index, so it is updated lazily
// when an erasure runs. It therefore does not slow down writes, and uses no memory until an organization's first
// erasure. The index is not stored in snapshots. The result of an erasure does not depend on how many rows were already
// indexed.
type syncIndex struct {
	mentions tree.Of[syncMention]
	seq      uint64 // Rows before (seq, ordinal) have been indexed.
	ordinal  uint32
}

type syncMention struct {
	key string
	row *syncRow
}

func newSyncIndex() syncIndex {
	return syncIndex{mentions: tree.New(func(a, b syncMention) bool {
		return a.key < b.key || a.key == b.key && lessSyncRow(a.row, b.row)
	})}
}

func (s *syncIndex) covers(seq uint64, ordinal uint32) bool {
	return seq < s.seq || seq == s.seq && ordinal < s.ordinal
}

// addToIndex adds a row to the index, unless the row is beyond the indexed range.
func (l *syncLog) addToIndex(row *syncRow) {
	if l.index.covers(row.seq, row.ordinal) {
		for _, key := range l.expandRow(row).SearchKeys() {
			tree.Set(&l.index.mentions, syncMention{key, row})
		}
	}
}

// removeFromIndex reverses addToIndex. The row must still have the same contents as when it was added.
func (l *syncLog) removeFromIndex(row *syncRow) {
	if l.index.covers(row.seq, row.ordinal) {
		for _, key := range l.expandRow(row).SearchKeys() {
			tree.Delete(&l.index.mentions, syncMention{key, row})
		}
	}
}

// findRowsMentioning brings the index up to date and returns the rows that mention a value, oldest first.
func (l *syncLog) findRowsMentioning(value string) (rows []*syncRow) {
	s := &l.index
	var added []syncMention
	for row := range tree.From(l.rows, &syncRow{seq: s.seq, ordinal: s.ordinal}) {
		for _, key := range l.expandRow(row).SearchKeys() {
			added = append(added, syncMention{key, row})
		}
		s.seq, s.ordinal = row.seq, row.ordinal+1
	}
	if len(added) > 0 {
		tree.FillByText(&s.mentions, added, func(m syncMention) string { return m.key })
	}
	key := directory.SearchKey(value)
	for m := range tree.From(s.mentions, syncMention{key, new(syncRow)}) {
		if m.key != key {
			break
		}
		rows = append(rows, m.row)
	}
	return rows
}

// changedUserID returns the ID of the changed user, or "" if the row does not record a change to a user.
func (r *syncRow) changedUserID() directory.ResourceID {
	if r.common.Outcome() != directory.SyncChanged || r.common.Resource != "User" {
		return ""
	}
	return directory.ResourceID(r.packed[:r.id])
}

// findUserNames returns the user names that appear in the logged changes to the given user.
func (l *syncLog) findUserNames(user directory.ResourceID) (names []string) {
	for _, row := range l.findRowsMentioning(string(user)) {
		if row.changedUserID() == user {
			names = append(names, row.packed[row.id:][:row.name])
		}
	}
	return slices.Compact(names)
}

// eraseFromSyncLog anonymizes the rows about an erased person, and removes the stored request from rows that only
// mention the person. The sync log must come before Imports in organizationParts, because this function needs the
// person's SCIM ID.
func eraseFromSyncLog(e *erasure) {
	if !e.isFullErasure() {
		return
	}
	l, id := &e.organization.sync, string(e.user.ID)
	ids := []personName{{value: id, sharedSince: notShared}, {value: e.organization.SCIMID(e.user.ID), sharedSince: notShared}}
	for _, name := range slices.Concat(slices.Compact(ids), e.names) {
		key := directory.SearchKey(name.value)
		for _, stored := range l.findRowsMentioning(name.value) {
			row := l.expandRow(stored)
			switch subject := e.syncRowUserID(row); {
			case subject == e.user.ID:
				row.ID = subject
				row.Anonymize()
			case !e.refersToPerson(name, row.At, subject) && !(subject == "" && e.isUserNameOf(row)):
				continue
			case subject != "" || row.Resource == "Group":
				row.RedactMention(key)
			case (name.isDisplayName || name.value == id) && row.Name != "" && directory.SearchKey(row.Name) != key:
				// The request is about another user, for example one who shares the erased person's display name or
				// reports to that person.
				row.RedactMention(key)
			default: // The request is not tied to a user, as with a failed POST or a search.
				row.Anonymize()
				if directory.SearchKey(string(row.ID)) == key && name.value != id {
					row.ID = directory.Erased
				}
			}
			l.drop(stored)
			l.put(row)
		}
	}
}

// isUserNameOf reports whether a row's request had the erased user's user name, and came after that user's creation. A user name is
// unique, so it counts even if another user has the same value as an address.
func (e *erasure) isUserNameOf(row *directory.SyncRow) bool {
	return e.state.level >= wire.Level15 && row.Resource == "User" && row.At >= e.user.Created &&
		directory.LowerASCII(row.Name) == e.user.UserNameKey
}

// syncRowUserID returns the ID of the user that a row is about, or "" if the user is unknown. The result is not necessarily
// the erased user.
func (e *erasure) syncRowUserID(row *directory.SyncRow) directory.ResourceID {
	if row.Resource != "User" {
		return ""
	}
	id := row.ID
	if internalID, ok := e.organization.ResolveSCIMID(false, string(id)); ok {
		id = internalID
	}
	if _, ok := e.findOtherUser(id); ok || id == e.user.ID {
		return id
	}
	if holder, ok := e.organization.UserByName(directory.LowerASCII(row.Name)); ok && holder.Created <= row.At {
		return holder.ID
	}
	return ""
}

// RedactErasedUsers removes data about erased users from a new sync log row. Such data can appear in:
//   - the row that records the erasure
//   - requests that still use an erased user's ID
//   - failed requests that are recorded after the erasure
func (t *tables) RedactErasedUsers(o *Organization, row *directory.SyncRow) {
	org := o.record.ID
	if !t.hasErasures(org) {
		return
	}
	isErased := func(id directory.ResourceID) bool { return !o.IsIDInUse(id) && t.IsErased(org, id) }
	if row.Resource == "User" {
		switch {
		case isErased(row.ID):
			row.Anonymize()
			return
		case row.Changed:
			return
		case !o.IsIDInUse(row.ID) && t.isErasedSince(org, erasedSCIMID, string(row.ID), 0):
			row.Anonymize()
			row.ID = directory.Erased
			return
		}
	}
	for _, key := range row.SearchKeys() {
		switch {
		case isErased(directory.ResourceID(key)):
			// The ID itself is harmless, but the request may also contain the person's name.
			row.DropRequestData()
		case row.Changed || !t.ShouldRedactName(o, key, row.At):
		case row.Resource == "Group" || o.IsIDInUse(row.ID) && directory.SearchKey(row.Name) != key:
			row.RedactMention(key)
		default:
			row.Anonymize()
			if directory.SearchKey(string(row.ID)) == key {
				row.ID = directory.Erased
			}
		}
	}
}

func (c *checker) checkSyncIndex(l *syncLog) {
	mentions := 0
	for row := range l.rows.All() {
		if !l.index.covers(row.seq, row.ordinal) {
			break
		}
		for _, key := range l.expandRow(row).SearchKeys() {
			found, ok := l.index.mentions.Get(syncMention{key, row})
			c.assert(ok && found.row == row, "sync log row %d is missing from the search index", row.seq)
			mentions++
		}
	}
	c.assertCount("sync log by mention", l.index.mentions.Len(), mentions)
}
