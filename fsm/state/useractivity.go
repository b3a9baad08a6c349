package state

import (
	"iter"
	"math"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
	"domicile/internal/collections"
)

// signInsOfNumber returns the query for the sign-ins of a user.
func signInsOfNumber(number directory.Number) LogQuery {
	return LogQuery{Keys: []LogKey{packed.NumberKey(uint64(number))}, Match: func(f *packed.Fields) bool {
		var n directory.Number
		packed.Uint(f, &n)
		return n == number
	}}
}

// SignInsOf iterates over a user's successful and refused sign-ins, newest first.
func (o *Organization) SignInsOf(user *directory.User) iter.Seq[*directory.SignIn] {
	return o.FindSignIns(AnyOutcome, signInsOfNumber(user.Number))
}

// RefusalsWithEmail iterates over the refused sign-ins that record an email address, newest first. It leaves out those
// of RefusalsWithTypedEmail.
func (o *Organization) RefusalsWithEmail(address string) iter.Seq[*directory.SignIn] {
	return collections.Filter(o.FindSignIns(Refused, LogQuery{Keys: TextKeys(address)}), func(row *directory.SignIn) bool {
		return row.Email == address && !row.HasOnlyTypedEmail()
	})
}

// SyncChangesOf iterates over the sync log rows that record a change to a user, newest first. It searches only the time
// between the user's creation and the last change, which has the given seq.
func (o *Organization) SyncChangesOf(user *directory.User, lastChange uint64) iter.Seq[*directory.SyncRow] {
	q := LogQuery{Before: packed.Position{Seq: lastChange, Ordinal: math.MaxUint32}, Since: user.Created, Keys: TextKeys(string(user.ID))}
	q.Match = func(f *packed.Fields) bool {
		f.SkipValue() // the group before the ID
		return f.IsText(string(user.ID))
	}
	return o.sync.withPayloads(collections.Filter(syncFormat.NewestFirst(q, o.sync.logs[directory.SyncChanged]), func(row *directory.SyncRow) bool {
		return row.Resource == "User"
	}))
}

// AuditRowsAbout iterates over the audit rows whose subject is a user, newest first.
func (o *Organization) AuditRowsAbout(user *directory.User) iter.Seq[*directory.AuditRow] {
	return o.FindAuditRows(LogQuery{Keys: TextKeys(string(user.ID)), Match: func(f *packed.Fields) bool {
		f.SkipValue() // the actor
		f.SkipValue() // the event
		return f.IsText(string(user.ID))
	}})
}

// SyncFailuresOf iterates over the failed requests about a user, oldest first. A request that has no ID, such as one to
// create the user, is matched by user name.
func (o *Organization) SyncFailuresOf(user *directory.User) iter.Seq[*directory.SyncRow] {
	scimID := directory.ResourceID(o.SCIMID(user.ID))
	q := LogQuery{Keys: []LogKey{nameKey(string(user.ID)), nameKey(string(scimID)), nameKey(user.UserName), nameKey(user.UserNameKey)}}
	return o.sync.withPayloads(collections.Filter(syncFormat.OldestFirst(q, o.sync.logs[directory.SyncFailed]), func(row *directory.SyncRow) bool {
		hasID := row.ID == user.ID || row.ID != "" && row.ID == scimID
		hasName := row.ID == "" && (row.Name == user.UserName || row.Name == user.UserNameKey)
		return row.Resource == "User" && (hasID || hasName)
	}))
}
