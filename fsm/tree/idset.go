package tree

import "domicile/fsm/directory"

// IDSet is a set of IDs that can be searched for in many Records.
type IDSet struct {
	ids    []directory.ResourceID
	hashes map[uint64]bool
}

// NewIDSet returns a set of the given IDs.
func NewIDSet(ids []directory.ResourceID) IDSet {
	set := IDSet{ids, make(map[uint64]bool, len(ids))}
	for _, id := range ids {
		set.hashes[hashID(id)] = true
	}
	return set
}

// FindIDs calls found for each ID of the set that has a record. It may also call found for a record whose ID only has the
// same hash. The cost depends on the smaller of the two collections.
func FindIDs[T any](r *Records[T], set IDSet, found func(directory.ResourceID)) {
	const rowsPerLookup = 16 // scanning this many rows takes as long as one lookup
	switch {
	case r.counts == [len(r.counts)]int{}:
	case r.Len() > rowsPerLookup*len(set.ids):
		for _, id := range set.ids {
			if _, ok := r.ByID(id); ok {
				found(id)
			}
		}
	default:
		for row := range r.ids.All() {
			if set.hashes[row.hash] {
				found(r.keysOf(row.record).ID)
			}
		}
	}
}
