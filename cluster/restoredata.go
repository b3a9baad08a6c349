package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"

	"domicile/cluster/storage"
	"domicile/fsm"
	"domicile/fsm/state"
)

// RestoreData recovers a region from one node's data directory after a majority of the voters has been permanently
// lost. It works like Restore and performs the same checks, but reads dir instead of a backup. If dir is the configured
// data directory, it is converted in place. Otherwise dir is left unchanged, and the configured directory must be
// empty. The node that wrote dir can be a voter or a non-voter, and must not be running.
//
// All entries in the log are applied, including uncommitted ones, because they cannot be distinguished from
// acknowledged writes. Before anything is written, the confirm function is called with a summary of the data. That
// function can abort the restore by returning an error. If a restore is interrupted, it must be repeated before a node
// can start with the directory.
func RestoreData(
	ctx context.Context, config Config, dir string, confirm func(storage.BackupSummary) error,
) (storage.BackupSummary, error) {
	summary, err := restoreData(ctx, config, dir, confirm)
	if err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	return summary, nil
}

func restoreData(
	ctx context.Context, config Config, dir string, confirm func(storage.BackupSummary) error,
) (summary storage.BackupSummary, err error) {
	if config, err = config.withDefaults(); err != nil {
		return summary, err
	}
	if _, err := storage.ReadNodeFile(dir, config.Credentials.Identity()); err != nil {
		return summary, err
	}
	inPlace := isSameFile(dir, config.DataDir)
	if !inPlace {
		err = config.checkDataDirEmpty()
	}
	if err := errors.Join(err, config.checkNoSplitBrainRisk(ctx)); err != nil {
		return summary, err
	}
	disk, err := config.openDisk(dir)
	if err != nil {
		return summary, wrapWithDataLossWarning(dir, err)
	}
	defer func() { err = errors.Join(err, disk.Close()) }()
	view, err := replayLedger(disk, config)
	if err != nil {
		return summary, wrapWithDataLossWarning(dir, err)
	}
	if view.Seq() == 0 {
		return summary, fmt.Errorf("%s contains no data to restore because the node never received a write", dir)
	}
	summary = storage.Summarize(view)
	summary.Key = config.Keyring.ActiveID()
	if view, err = config.prepareRestoredView(ctx, view, &summary); err != nil {
		return summary, err
	}
	if err := confirm(summary); err != nil {
		return summary, err
	}
	if !inPlace {
		return summary, config.writeRestoredDataDir(view.WriteSnapshot)
	}
	if err := storage.DisableNodeFile(dir); err != nil {
		return summary, err
	}
	nodeFile, err := config.initFromLedger(disk, view.WriteSnapshot)
	if err != nil {
		return summary, err
	}
	return summary, nodeFile.Write(dir)
}

// wrapWithDataLossWarning wraps err with a warning not to empty the directory. Storage errors may advise emptying it, but
// that is safe only while other nodes still have the data.
func wrapWithDataLossWarning(dir string, err error) error {
	return fmt.Errorf("do not empty %s because it may hold the only copy of the region's data: %w", dir, err)
}

func isSameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}

// replayLedger rebuilds the ledger from the latest snapshot on disk and all log entries after it.
func replayLedger(disk *storage.Storage, config Config) (*state.View, error) {
	identity := config.Credentials.Identity()
	var halted error
	stateMachine := fsm.New(state.Identity{Region: identity.Region, Cluster: identity.Cluster},
		func(err error) { halted = err })
	stateMachine.RunSteps = runConcurrently
	snapshots, err := disk.Snapshots.List()
	if err != nil {
		return nil, err
	}
	var covered uint64
	if len(snapshots) > 0 {
		covered = snapshots[0].Index
		var content io.ReadCloser
		if _, content, err = disk.Snapshots.Open(snapshots[0].ID); err != nil {
			return nil, err
		}
		if err := stateMachine.Restore(content); err != nil {
			return nil, err
		}
	}
	last, err := disk.Logs.LastIndex()
	if err != nil {
		return nil, err
	}
	for index := covered + 1; index <= last; index++ {
		entry := new(raft.Log)
		if err := disk.Logs.GetLog(index, entry); err != nil {
			return nil, fmt.Errorf("cannot read log entry %d: %w", index, err)
		}
		if stateMachine.Apply(entry); halted != nil {
			return nil, halted
		}
	}
	return stateMachine.View(), nil
}
