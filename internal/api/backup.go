package api

import "time"

// LastBackup describes the region's most recent backup.
type LastBackup struct {
	_ struct{} `doc:"The newest backup that was sent whole, over whichever node."`

	At   *time.Time `json:"at" label:"last backup" none:"never" doc:"When it began: it holds every write that was acknowledged before. null: there was none."`
	By   string     `json:"by,omitempty" doc:"Who took it: operator, or a key."`
	Size uint64     `json:"size,omitempty" doc:"In bytes."`
	Seq  uint64     `json:"seq,omitempty" doc:"Of the last change in it."`
	Late bool       `json:"late" doc:"Whether there was none for longer than a day."`

	Warnings []BackupWarning `json:"warnings,omitempty" label:"-" doc:"What endangers scheduled backups, according to the nodes that respond."`
}

// BackupWarning is a problem that a node has with scheduled backups.
type BackupWarning struct {
	Node string `json:"node"`
	Code string `json:"code" is:"enum=data_volume|unchecked|earlier_backups" doc:"data_volume: the backups are on the volume of the node's data. unchecked: the leader cannot check the location, and takes no backups. earlier_backups: the location has backups of an earlier region, so the leader takes none."`
}

// BackupOnDataVolume is a BackupWarning code. The other codes are the values of backup.BlockReason.
const BackupOnDataVolume = "data_volume"

// BackupProgress is one line of the streamed response that reports the progress of a backup.
type BackupProgress struct {
	_ struct{} `doc:"A line of the response while a backup is taken."`

	Size   uint64  `json:"size" doc:"Bytes written so far."`
	Backup *Backup `json:"backup,omitempty" doc:"In the last line, if the backup is complete and was read back."`
	Error  string  `json:"error,omitempty" doc:"In the last line, if the backup failed after the response had begun."`
}
