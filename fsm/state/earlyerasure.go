package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// The record of a deleted user keeps that person from signing in as a new user. If the limit on deleted users erases the record
// early, hashes take its place for the usual retention period.

func (s *State) recordEarlyErasure(o *Organization, early *directory.DeletedUser) {
	if s.level < wire.Level16 {
		return
	}
	e := s.newErasure(o, early.User, nil)
	e.recordNames(erasedEarlyName)
	if early.User.Source == directory.SourceSCIM && directory.IsProviderActor(early.Actor) {
		e.recordHash(erasedEarlyID, early.User.ExternalID)
	}
}

// WasNameErasedEarly reports whether the limit on deleted users has recently erased a user who had a case-folded name.
func (t *tables) WasNameErasedEarly(org directory.OrganizationID, name string) bool {
	return t.isErasedSince(org, erasedEarlyName, name, t.at-directory.DeletedRetention)
}

// WasIDErasedEarly is like WasNameErasedEarly for the externalId of a user whom SCIM deleted. It ignores an erasure before the
// given time.
func (t *tables) WasIDErasedEarly(org directory.OrganizationID, externalID string, since directory.Time) bool {
	return t.isErasedSince(org, erasedEarlyID, externalID, max(since, t.at-directory.DeletedRetention))
}
