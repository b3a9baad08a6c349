package state

// HistoryBytes returns an upper bound of the bytes that the frames of packed segments take in the organization's archive.
// It is equal on all nodes, and 0 below level 17.
func (o *Organization) HistoryBytes() int { return 0 }
