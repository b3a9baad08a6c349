package directory

// Backup describes the region's most recent complete backup. The zero value means that there is none.
type Backup struct {
	At    Time   // when the backup started; it contains every write that was acknowledged before this time
	Actor string // who requested the backup
	Seq   uint64 // seq of the last command in the backup
	Size  uint64 // bytes
}

// MaxBackupAge is the maximum time that a region can go without a backup before it reports a warning.
const MaxBackupAge = day

// IsOverdue reports whether the backup is older than MaxBackupAge.
func (b *Backup) IsOverdue(now Time) bool { return now-b.At > MaxBackupAge }
