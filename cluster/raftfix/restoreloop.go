package raftfix

// maxRepeatedRestores is how many snapshots in a row a follower may install without applying an entry.
const maxRepeatedRestores = 3

// RestoreLoop detects a follower that installs the same snapshot forever (raft issue 697). That happens when its log has an
// uncommitted entry at the snapshot's index. The node must restart: storage.Open then deletes the log.
type RestoreLoop struct{ Restores, Index uint64 }

// Detect takes the number of snapshots restored so far and the index of the last applied entry.
func (l *RestoreLoop) Detect(restores, index uint64) bool {
	if index != l.Index {
		l.Restores, l.Index = restores, index
		return false
	}
	return restores >= l.Restores+maxRepeatedRestores
}
