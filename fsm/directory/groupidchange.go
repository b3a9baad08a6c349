package directory

import "slices"

// GroupIDChange records that the identity provider has replaced the external ID of a mapped group. Its members may then be
// those of another group with the same name. The record stays until an owner confirms the group.
type GroupIDChange struct {
	Origin ResourceID // see Group.Origin
	Former string     // the external ID before the first change that nobody has confirmed
	// At is the time of the latest change. It is 0 if the group has only lost its ID, which says nothing about another group.
	At      Time
	Version uint64

	// Withholds is set if the group grants access only to the members in Earlier. It is not set for a
	// change from before v0.44, or during the replacement of an identity provider.
	Withholds bool
	Earlier   []Number // sorted; the members before the change, without those who have joined again since
}

// WithholdsFrom reports whether the group grants nothing to a member until an owner confirms it.
// The change may be nil.
func (c *GroupIDChange) WithholdsFrom(member Number) bool {
	if c == nil || !c.Withholds {
		return false
	}
	_, isEarlier := slices.BinarySearch(c.Earlier, member)
	return !isEarlier
}
