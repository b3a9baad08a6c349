package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var (
	// blocks holds the blocked users, including those who were deleted or erased since.
	blocks = declareTable(table[*directory.Block]{
		frame: frameBlock, fields: record.Block,
		order:   func(a, b *directory.Block) bool { return a.User < b.User },
		indexes: []*index[*directory.Block]{blocksByExternalID},

		nothingToErase: "The table contains only IDs and hashes.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
	blocksByExternalID = &index[*directory.Block]{
		filter: func(b *directory.Block) bool { return b.ExternalID != directory.Hash{} },
		less: func(a, b *directory.Block) bool {
			return lessHash(a.ExternalID, b.ExternalID) || (a.ExternalID == b.ExternalID && a.User < b.User)
		},
	}

	absences = declareTable(table[*directory.Absence]{
		frame: frameAbsence, fields: record.Absence,
		order:   lessAbsence,
		indexes: []*index[*directory.Absence]{askedAbsences},
		version: func(a *directory.Absence) uint64 { return a.Former.Version },
		onErase: func(t *table[*directory.Absence], e *erasure) {
			t.Delete(e.organization, &directory.Absence{Former: e.user})
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})
	askedAbsences = &index[*directory.Absence]{filter: func(a *directory.Absence) bool { return a.Asked != 0 }, less: lessAbsence}
)

func lessAbsence(a, b *directory.Absence) bool { return a.Former.ID < b.Former.ID }

// HasBlock reports whether a user with the given ID was blocked, even if that user no longer exists.
func (o *Organization) HasBlock(id directory.ResourceID) bool {
	if blocks.Count(o) == 0 {
		return false
	}
	_, ok := blocks.get(o, &directory.Block{User: id})
	return ok
}

// IsExternalIDBlocked reports whether a blocked user has the externalId, or had it when they were deleted.
func (o *Organization) IsExternalIDBlocked(externalID string) bool {
	return blocks.Count(o) > 0 && len(o.blocksOfExternalID(externalID)) > 0
}

func (o *Organization) blocksOfExternalID(externalID string) []*directory.Block {
	hash := directory.HashExternalID(externalID)
	return slices.Collect(tree.TakeWhile(tree.From(blocks.indexTree(o, blocksByExternalID), &directory.Block{ExternalID: hash}),
		func(b *directory.Block) bool { return b.ExternalID == hash }))
}

// PutBlock stores the block of a user, with the user's current externalId.
func (o *Organization) PutBlock(user *directory.User) {
	id := directory.ResourceID(strings.Clone(string(user.ID)))
	blocks.Put(o, &directory.Block{User: id, ExternalID: directory.HashExternalID(user.ExternalID)})
}

// LiftBlock deletes the block of a user, and those that the user has inherited from users who no longer exist.
func (o *Organization) LiftBlock(user *directory.User) {
	o.deleteBlock(user.ID)
	for _, block := range o.blocksOfExternalID(user.ExternalID) {
		if _, exists := o.User(block.User); !exists {
			o.deleteBlock(block.User)
		}
	}
}

func (o *Organization) deleteBlock(user directory.ResourceID) {
	blocks.Delete(o, &directory.Block{User: user})
	blockedPersons.Delete(o, &directory.BlockedPerson{User: user})
}

// Absence returns who a user was at their deactivation, if they have changed and not signed in since.
func (o *Organization) Absence(id directory.ResourceID) (*directory.Absence, bool) {
	if absences.Count(o) == 0 {
		return nil, false
	}
	return absences.get(o, &directory.Absence{Former: &directory.User{ID: id}})
}

// HasAskedAbsence reports whether a user's Absence makes them Unconfirmed.
func (o *Organization) HasAskedAbsence(id directory.ResourceID) bool {
	absence, ok := o.Absence(id)
	return ok && absence.Asked != 0
}

// QuestionAbout returns what the owners are asked first about an Unconfirmed user.
func (o *Organization) QuestionAbout(user *directory.User) directory.HoldCause {
	if o.IsTwinOfLeaver(user.ID) && !o.HasAskedAbsence(user.ID) {
		return directory.HoldTwinOfLeaver
	}
	if absence, ok := o.Absence(user.ID); ok {
		return absence.Cause()
	}
	return directory.HoldChangedExternalID
}

// FormerPersonOf returns who a user was at their deactivation, if their record may now describe somebody else. Otherwise it returns nil.
func (o *Organization) FormerPersonOf(user *directory.User) *directory.User {
	if !user.Is(directory.Unconfirmed) {
		return nil
	}
	if absence, ok := o.Absence(user.ID); ok && o.QuestionAbout(user) == directory.HoldChangedExternalID {
		return absence.Former
	}
	return nil
}

// PutAbsence stores an absence.
func (o *Organization) PutAbsence(absence *directory.Absence) { absences.Put(o, absence) }

// EndAbsence deletes the absence of a user, if there is one.
func (o *Organization) EndAbsence(id directory.ResourceID) {
	if absence, ok := o.Absence(id); ok {
		absences.Delete(o, absence)
	}
}

// Absences iterates over all absences.
func (o *Organization) Absences() iter.Seq[*directory.Absence] { return absences.all(o) }

// AskedAbsences iterates over the absences of all Unconfirmed users, including the inactive and deleted ones.
func (o *Organization) AskedAbsences() iter.Seq[*directory.Absence] {
	return absences.indexTree(o, askedAbsences).All()
}

// UnconfirmedUsers iterates over the users whom only an owner's answer keeps inactive, with the time at which the question arose.
func (o *Organization) UnconfirmedUsers() iter.Seq2[*directory.User, directory.Time] {
	return func(yield func(*directory.User, directory.Time) bool) {
		for absence := range o.AskedAbsences() {
			if user, ok := o.User(absence.Former.ID); ok && user.AwaitsAnswer() && !yield(user, absence.Asked) {
				return
			}
		}
		o.waitingTwins()(yield)
	}
}

// reapplyRefusals gives an earlier copy of a deleted organization the blocks and the answers that it had in the end.
func (s *State) reapplyRefusals(o *Organization, t *directory.Tombstone) {
	for _, block := range t.Blocks {
		blocks.Put(o, &block)
	}
	for _, person := range t.BlockedPersons {
		blockedPersons.Put(o, &person)
	}
	o.reapplyDeclinedAccounts(t.DeclinedAccounts)
	for _, change := range t.DomainChanges {
		o.AddDomainChange(change)
	}
	for _, id := range t.RefusedAccounts {
		if !o.IsAccountRefused(id) {
			RefusedAccounts.Put(o, &directory.RefusedAccount{ID: id, Created: t.Deleted})
		}
	}
	if blocks.Count(o) == 0 {
		return
	}
	// A user of the copy may have the externalId that has since passed to a blocked user, and so stand for the same person.
	for _, user := range slices.Collect(o.AllUsers()) {
		if user.Is(directory.Blocked) || !o.HasBlock(user.ID) && !o.IsExternalIDBlocked(user.ExternalID) {
			continue
		}
		if !o.HasBlock(user.ID) {
			o.PutBlock(user)
		}
		s.RememberBlockedPerson(o, user) // The copy may have an address from before the block.
		next := *user
		next.SetStatus(user.IsActiveAtSource(), user.Restrictions|directory.Blocked)
		next.Version = s.NextSeq()
		o.PutUser(user, &next)
	}
}

func (c *checker) checkRestrictions(o *Organization) {
	for block := range blocks.all(o) {
		user, exists := o.User(block.User)
		c.assert(!exists || user.Is(directory.Blocked), "user %s has a block but is not blocked", block.User)
	}
	for person := range blockedPersons.all(o) {
		c.assert(o.HasBlock(person.User), "user %s has the hashes of a blocked person but no block", person.User)
	}
	for absence := range absences.all(o) {
		user := o.UserIncludingDeleted(absence.Former.ID)
		_, exists := o.User(absence.Former.ID)
		mayBeTwin := !exists || o.IsTwinOfLeaver(absence.Former.ID) // A deleted user's record is not updated when that question ends.
		c.assert(user != nil && (user.Is(directory.Unconfirmed) == (absence.Asked != 0) || absence.Asked == 0 && mayBeTwin),
			"the absence of user %s does not match the user", absence.Former.ID)
	}
}
