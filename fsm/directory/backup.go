package directory

// Backup is the newest backup of the region that was sent whole. The zero Backup stands for none.
type Backup struct {
	At    Time   // when it began: it holds every write that was acknowledged before
	Actor string // who took it
	Seq   uint64 // of the last change in it
	Size  uint64 // bytes
}

// MaxBackupAge is for how long a region may go without a backup before somebody is warned.
const MaxBackupAge = day

// IsOverdue reports whether there was no backup for too long.
func (b *Backup) IsOverdue(now Time) bool { return now-b.At > MaxBackupAge }
