package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
)

// syncContacts has at most one record. It moves to another region, although the tokens do not, so that an identity provider that
// is never given a new token is reported.
var syncContacts = declareTable(table[*directory.SyncContact]{
	frame: frameSyncContact, fields: record.SyncContact,
	order:      func(_, _ *directory.SyncContact) bool { return false },
	maxRecords: 1,

	nothingToErase: "The table contains only times and counts.",
	lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
})

// SyncContact returns the summary of the identity provider's requests. It is zero before v0.41.
func (o *Organization) SyncContact() directory.SyncContact {
	if contact, ok := syncContacts.first(o); ok {
		return *contact
	}
	return directory.SyncContact{}
}

// LastSyncRequestTime returns the time of the last SCIM request with a valid token, or 0 if none is known. A request from before
// v0.41 is known only for as long as its token exists.
func (o *Organization) LastSyncRequestTime() directory.Time {
	last := o.SyncContact().LastRequest
	if last != 0 {
		return last
	}
	tokens := Tokens.readOnlySet(&o.sets).rows
	for i := range tokens.Len() { // An iterator would allocate memory for every write.
		token, _ := tokens.GetAt(i)
		last = max(last, token.LastUsed)
	}
	return last
}

// PutSyncContact replaces the summary of the identity provider's requests. It does nothing before v0.41.
func (s *State) PutSyncContact(o *Organization, contact directory.SyncContact) {
	if s.level >= levels.V0_41 && contact != o.SyncContact() {
		syncContacts.Put(o, &contact)
	}
}
