package state

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/packed"
)

// findUserNames returns the user names that appear in the logged changes to the given user.
func (l *syncLog) findUserNames(user directory.ResourceID) (names []string) {
	for row := range syncFormat.OldestFirst(LogQuery{Keys: TextKeys(string(user))}, l.logs[directory.SyncChanged]) {
		if row.Resource == "User" && row.ID == user {
			names = append(names, row.Name)
		}
	}
	return slices.Compact(names)
}

// redact calls a function for the rows that a query selects. If it returns true, the changed row is stored, without its payload.
func (l *syncLog) redact(q LogQuery, redact func(*directory.SyncRow) bool) {
	for outcome := range l.logs {
		syncFormat.Edit(&l.logs[outcome], q, func(row *directory.SyncRow) packed.Action {
			if !redact(l.payloads.fill(row)) {
				return packed.Keep
			}
			l.payloads.drop(row.Seq, row.Ordinal)
			return packed.Replace
		})
	}
}

// eraseFromSyncLog anonymizes the rows about an erased person, and removes the stored request from rows that only
// mention the person. The sync log must come before Imports in organizationParts, because this function needs the
// person's SCIM ID.
func eraseFromSyncLog(e *erasure) {
	if !e.isFullErasure() {
		return
	}
	l := &e.organization.sync
	ids := []personName{
		{value: string(e.user.ID), sharedSince: notShared}, {value: e.organization.SCIMID(e.user.ID), sharedSince: notShared},
	}
	names := slices.Concat(slices.Compact(ids), e.names)
	var keys []LogKey
	var payloads []packed.Position
	for _, name := range names {
		keys = append(keys, nameKey(name.value))
		payloads = append(payloads, l.payloads.findMentions(directory.SearchKey(name.value))...)
		if e.state.level >= levels.V0_44 {
			payloads = append(payloads, l.payloads.findMentions(paddedMention+directory.SearchKey(name.value))...)
		}
	}
	// Each row must be visited once, because the result for one name can depend on what was removed for another.
	visited := make(map[packed.Position]bool)
	redact := func(row *directory.SyncRow, keysOf func(*directory.SyncRow) []string) (changed bool) {
		position := packed.Position{Seq: row.Seq, Ordinal: row.Ordinal}
		if visited[position] {
			return false
		}
		mentions := keysOf(row)
		for _, name := range names {
			if _, ok := slices.BinarySearch(mentions, directory.SearchKey(name.value)); ok && e.redactSyncRow(row, name) {
				changed, visited[position], mentions = true, true, keysOf(row)
			}
		}
		return changed
	}
	for _, position := range payloads {
		l.redact(packed.At(position), func(row *directory.SyncRow) bool { return redact(row, e.state.searchKeysOf) })
	}
	// Segments can differ between nodes, so only the keys in their filters may select a row here. Those are not trimmed.
	l.redact(LogQuery{Keys: keys}, func(row *directory.SyncRow) bool {
		row.Document, row.Operations = "", "" // A row that mentions the person in its payload was visited above.
		return redact(row, (*directory.SyncRow).SearchKeys)
	})
}

// searchKeysOf returns the values in a row that may identify a person, also without the white space that SCIM has sent.
func (t *tables) searchKeysOf(row *directory.SyncRow) []string {
	if t.level < levels.V0_44 {
		return row.SearchKeys()
	}
	return withTrimmedKeys(row.SearchKeys(), "")
}

// redactMention also removes a detail that quotes the value with white space around it.
func (t *tables) redactMention(row *directory.SyncRow, key string) {
	if row.RedactMention(key); t.level < levels.V0_44 {
		return
	}
	for _, quoted := range row.SearchKeys() {
		if directory.TrimSpace(quoted) == key {
			row.RedactMention(quoted)
		}
	}
}

// TrimSyncFailureNames removes the white space that SCIM could leave around the names in failed requests before v0.44, so that an
// erasure still finds those rows when their payloads are gone.
func (s *State) TrimSyncFailureNames(found *Organization) {
	if found.sync.logs[directory.SyncFailed].Len() == 0 {
		return
	}
	o, _ := s.WritableOrganization(found.record.ID)
	syncFormat.Edit(&o.sync.logs[directory.SyncFailed], LogQuery{}, func(row *directory.SyncRow) packed.Action {
		parts := strings.Split(row.Detail, `"`)
		for quoted := 1; quoted < len(parts); quoted += 2 {
			parts[quoted] = directory.TrimSpace(parts[quoted])
		}
		name, detail := directory.TrimSpace(row.Name), strings.Join(parts, `"`)
		if name == row.Name && detail == row.Detail {
			return packed.Keep
		}
		row.Name, row.Detail = name, detail
		return packed.Replace
	})
}

// redactSyncRow removes a name from a row that mentions it, and reports whether the name was the erased person's.
func (e *erasure) redactSyncRow(row *directory.SyncRow, name personName) bool {
	id, key := string(e.user.ID), directory.SearchKey(name.value)
	switch subject := e.syncRowUserID(row); {
	case subject == e.user.ID:
		row.ID = subject
		row.Anonymize()
	case !e.removesName(name, row.At, subject, row.Failed()) && !(subject == "" && e.isUserNameOf(row)):
		return false
	case subject != "" && directory.SearchKey(row.Name) == key && e.state.level >= levels.V0_42:
		e.state.anonymizeOtherUsersRow(row) // Until a reused record is split, the next person's requests are logged under the former user.
	case subject != "" || row.Resource == "Group":
		e.state.redactMention(row, key)
	case (name.isDisplayName || name.value == id) && row.Name != "" && directory.SearchKey(row.Name) != key:
		// The request is about another user, for example one who shares the erased person's display name or
		// reports to that person.
		e.state.redactMention(row, key)
	default: // The request is not tied to a user, as with a failed POST or a search.
		row.Anonymize()
		if directory.SearchKey(string(row.ID)) == key && name.value != id {
			row.ID = directory.Erased
		}
	}
	return true
}

// anonymizeOtherUsersRow keeps the mark of a failed deactivation, because the owners must still learn that the other user has access.
func (t *tables) anonymizeOtherUsersRow(row *directory.SyncRow) {
	isFailedDeactivation := row.IsFailedDeactivation()
	if row.Anonymize(); isFailedDeactivation && t.level >= levels.V0_43 {
		row.Detail = directory.NotDeactivated + directory.Erased
	}
}

// isUserNameOf reports whether a row's request had the erased user's user name, and came after that user's creation. A user name is
// unique, so it counts even if another user has the same value as an address.
func (e *erasure) isUserNameOf(row *directory.SyncRow) bool {
	return e.state.level >= levels.V0_41 && row.Resource == "User" && row.At >= e.user.Created &&
		directory.LowerASCII(row.Name) == e.user.UserNameKey
}

// syncRowUserID returns the ID of the user that a row is about, or "" if the user is unknown. The result is not necessarily
// the erased user.
func (e *erasure) syncRowUserID(row *directory.SyncRow) directory.ResourceID {
	if row.Resource != "User" {
		return ""
	}
	id := row.ID
	if id == e.user.ID && e.state.level >= levels.V0_42 {
		return id // After the split of a reused record, this is also the SCIM ID of the next person's user.
	}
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
	for _, key := range t.searchKeysOf(row) {
		switch {
		case isErased(directory.ResourceID(key)):
			// The ID itself is harmless, but the request may also contain the person's name.
			row.DropRequestData()
		case row.Changed || !t.ShouldRedactName(o, key, row.At, row.Failed()):
		case row.Resource == "Group" || o.IsIDInUse(row.ID) && directory.SearchKey(row.Name) != key:
			t.redactMention(row, key)
		default:
			t.anonymizeOtherUsersRow(row)
			if directory.SearchKey(string(row.ID)) == key {
				row.ID = directory.Erased
			}
		}
	}
}
