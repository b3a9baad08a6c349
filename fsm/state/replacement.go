package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

var (
	replacements = declareTable(table[*directory.Replacement]{
		frame: frameReplacement, fields: record.Replacement,
		order:      func(_, _ *directory.Replacement) bool { return false },
		maxRecords: 1,

		nothingToErase: "The table contains only settings of a connection.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})

	claimBlocks = declareTable(table[*directory.ClaimBlock]{
		frame: frameClaimBlock, fields: record.ClaimBlock,
		order: func(a, b *directory.ClaimBlock) bool {
			return a.Group < b.Group || (a.Group == b.Group && a.First < b.First)
		},

		nothingToErase: "The table refers to users only by number.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
)

// Replacement returns the organization's task of replacing an identity provider.
func (o *Organization) Replacement() (*directory.Replacement, bool) { return replacements.first(o) }

// PutReplacement stores the task.
func (o *Organization) PutReplacement(r directory.Replacement) { replacements.Put(o, &r) }

// StartHandover stores the task with a handover that begins now.
func (o *Organization) StartHandover(r directory.Replacement, now directory.Time) {
	r.HandoverStarted, r.FirstNew = now, o.next
	o.PutReplacement(r)
}

// EndReplacement deletes the task and its claims.
func (o *Organization) EndReplacement() {
	replacements.clearOrganization(o)
	claimBlocks.clearOrganization(o)
}

// Handover tells what a new identity provider has claimed from what the old one has left over.
type Handover struct {
	o          *Organization
	firstNew   directory.Number
	connection *directory.Connection
	recent     *[2]directory.ClaimBlock // the last blocks read for users and groups, and for memberships; see ForScan
}

// Handover returns the handover that is in progress. The Google sync has none, because it claims nothing: its first plan lists
// the users whom Google does not know.
func (o *Organization) Handover() (Handover, bool) {
	r, ok := o.Replacement()
	if !ok || r.HandoverStarted == 0 || GoogleSyncs.Count(o) > 0 {
		return Handover{}, false
	}
	connection, ok := o.Connection(r.Former.Connection)
	return Handover{o: o, firstNew: r.FirstNew, connection: connection}, ok
}

// ForScan returns a handover that is faster for consecutive numbers. The organization must not change while it is in use, and it is
// not safe for concurrent use.
func (h Handover) ForScan() Handover {
	h.recent = &[2]directory.ClaimBlock{h.readBlock(0, 0), h.readBlock(0, 0)}
	return h
}

// readBlock returns the block that holds a claim. A block that is not stored has no bits.
func (h Handover) readBlock(group, n directory.Number) directory.ClaimBlock {
	key := locateClaim(group, n)
	if block, ok := claimBlocks.get(h.o, key); ok {
		return *block
	}
	return directory.ClaimBlock{Group: key.Group, First: key.First}
}

// locateClaim returns the key of the block that holds a claim, with the claim's bit.
func locateClaim(group, n directory.Number) *directory.ClaimBlock {
	offset := n % directory.ClaimBlockSize
	return &directory.ClaimBlock{Group: group, First: n - offset, Bits: 1 << offset}
}

// IsClaimed reports whether a user or group is claimed, or its membership in a group other than 0. Whatever was created during
// the handover needs no claim, and neither do its memberships.
func (h Handover) IsClaimed(group, n directory.Number) bool {
	if max(group, n) >= h.firstNew {
		return true
	}
	claim := *locateClaim(group, n)
	if h.recent == nil {
		return h.readBlock(group, n).Bits&claim.Bits != 0
	}
	block := &h.recent[min(group, 1)]
	if block.Group != claim.Group || block.First != claim.First {
		*block = h.readBlock(group, n)
	}
	return block.Bits&claim.Bits != 0
}

// Claim stores a claim, and reports whether that changed anything. The handover must be that of a writable organization.
func (h Handover) Claim(group, n directory.Number) bool {
	if h.IsClaimed(group, n) {
		return false
	}
	next := locateClaim(group, n)
	if block, ok := claimBlocks.get(h.o, next); ok {
		next.Bits |= block.Bits
	} else if !h.HasRoomFor(group) {
		return false
	}
	claimBlocks.Put(h.o, next)
	return true
}

// HasRoomFor reports whether further claims with the given group are stored. There is always room for users and groups.
func (h Handover) HasRoomFor(group directory.Number) bool {
	return group == 0 || claimBlocks.Count(h.o) < directory.MaxClaimBlocks
}

// concerns reports whether the old identity provider may have sent a user. Another connection's users have their own.
func (h Handover) concerns(user *directory.User) bool {
	return user.Source == directory.SourceSCIM && (connections.Count(h.o) == 1 || !h.o.BelongsToOtherConnection(user, h.connection))
}

// IsLeftoverUser reports whether a user is a leftover.
func (h Handover) IsLeftoverUser(user *directory.User) bool {
	return !h.IsClaimed(0, user.Number) && h.concerns(user)
}

// IsLeftoverGroup reports whether a group is a leftover. A group with a member from another connection is none.
func (h Handover) IsLeftoverGroup(group *directory.Group) bool {
	if group.Source != directory.SourceSCIM || h.IsClaimed(0, group.Number) {
		return false
	}
	if connections.Count(h.o) == 1 {
		return true
	}
	for member := range h.o.MembersOf(group.Number) {
		if user, ok := h.o.UserByNumber(member); ok && h.o.BelongsToOtherConnection(user, h.connection) {
			return false
		}
	}
	return true
}

// IsLeftoverMembership reports whether a claimed user is in a claimed group without a claim of that membership. The memberships
// of a leftover user or group end with it.
func (h Handover) IsLeftoverMembership(group *directory.Group, user *directory.User) bool {
	areBothClaimed := h.IsClaimed(0, group.Number) && h.IsClaimed(0, user.Number)
	return areBothClaimed && !h.IsClaimed(group.Number, user.Number) && h.o.IsMember(group.Number, user.Number) && h.concerns(user)
}

// LeftoverMembers iterates in creation order over the users whose membership in a group is a leftover.
func (h Handover) LeftoverMembers(group *directory.Group) iter.Seq[*directory.User] {
	return func(yield func(*directory.User) bool) {
		if !h.IsClaimed(0, group.Number) {
			return
		}
		for member := range h.o.MembersOf(group.Number) {
			if h.IsClaimed(group.Number, member) {
				continue
			}
			if user, ok := h.o.UserByNumber(member); ok && h.IsLeftoverMembership(group, user) && !yield(user) {
				return
			}
		}
	}
}

// CheckOwnersKeepAccess rejects a change that takes the owner role from the actor, or from the last owner. The root user counts
// as an owner.
func CheckOwnersKeepAccess(before, after *Organization, actor string, now directory.Time) *directory.Error {
	if before.isActiveOwner(actor, now) && !after.isActiveOwner(actor, now) {
		return directory.Errorf(directory.KindConflict, "", "you would lose the owner role; ask another owner to make this change")
	}
	if after.record.RootEmail == "" && !after.HasActiveOwner("", now) && before.HasActiveOwner("", now) {
		return directory.Errorf(directory.KindConflict, "", "no owner would be left; assign another owner first")
	}
	return nil
}
