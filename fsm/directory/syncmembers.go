package directory

import "slices"

// MaxSyncMembers is the number of added members, and of removed ones, that a row of the sync log identifies.
const MaxSyncMembers = 100

// SyncMembers describes the users and groups that one request added to a group, or removed from it. It has no names, so an erasure
// has nothing to remove.
type SyncMembers struct {
	Count uint32
	First []Number // at most MaxSyncMembers, in ascending order
}

// NewSyncMembers returns the description of distinct members. It shares no memory with the argument.
func NewSyncMembers(members []Number) SyncMembers {
	return SyncMembers{uint32(len(members)), slices.Sorted(slices.Values(members[:min(len(members), MaxSyncMembers)]))}
}
