package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"domicile/internal/api"
	"domicile/test/region"
)

// The faults in this file make the backup location fail when a backup is due. Requests must not be affected. After the
// fault ends, the region must create a valid backup without intervention.

// makeBackupLocationHang makes the backup location hang, like a network mount whose server is down. It replaces the
// marker file, which a node reads first, with a named pipe so that the read blocks.
func makeBackupLocationHang(ctx context.Context, t *trial) error {
	marker := filepath.Join(t.cluster.backupDir, "domicile-backups.json")
	return t.withTinyBackupDisk(ctx, func() error { return syscall.Mkfifo(marker, 0o600) }, func() error {
		pipe, err := os.OpenFile(marker, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails unless a reader is waiting
		if err != nil {
			return fmt.Errorf("no node is blocked on the pipe: %w", err)
		}
		return errors.Join(sleep(ctx, 3*time.Second), pipe.Close())
	})
}

// fillBackupDisk makes the backup location too small for a backup.
func fillBackupDisk(ctx context.Context, t *trial) error {
	return t.withTinyBackupDisk(ctx, func() error { return nil }, func() error {
		leader, err := t.cluster.findLeader(ctx)
		if err != nil {
			return err
		}
		log, err := os.ReadFile(leader.node.LogFile())
		files, _ := filepath.Glob(filepath.Join(t.cluster.backupDir, "*.backup*"))
		if err != nil || !strings.Contains(string(log), syscall.ENOSPC.Error()) || len(files) > 0 {
			return errors.Join(fmt.Errorf("the leader did not log that the backup location is full, or it left files behind: %q", files), err)
		}
		return nil
	})
}

// withTinyBackupDisk mounts a tiny file system over the backup location. It then transfers leadership, because a new
// leader checks the backup location immediately. The file system is unmounted once the check function confirms that a
// node has hit the fault.
func (t *trial) withTinyBackupDisk(ctx context.Context, prepare, check func() error) error {
	tc := t.cluster
	if err := errors.Join(tc.deleteBackups(), syscall.Mount("tmpfs", tc.backupDir, "tmpfs", 0, "size=8k"),
		prepare()); err != nil {
		return err
	}
	transfer := func() error {
		return tc.region.CallAdmin(ctx, tc.region.Nodes[0], http.MethodPost, api.Do.TransferLeader.Spec.Path[len(api.Base):],
			nil, nil)
	}
	t.startMeasuring()
	waitCtx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	return errors.Join(transfer(), retry(waitCtx, func(int) error { return check() }),
		syscall.Unmount(tc.backupDir, syscall.MNT_DETACH), transfer(), t.awaitBackup(ctx))
}

// simulateBackupLoss deletes all backups after the leader has verified one, and waits for the leader to create a new one.
func simulateBackupLoss(ctx context.Context, t *trial) error {
	if err := errors.Join(t.awaitBackup(ctx), t.cluster.deleteBackups()); err != nil {
		return err
	}
	t.startMeasuring()
	return t.awaitBackup(ctx)
}

func (tc *testCluster) listBackupFiles() []string {
	files, _ := filepath.Glob(filepath.Join(tc.backupDir, "*.backup")) // the pattern is valid
	return files
}

func (tc *testCluster) deleteBackups() (err error) {
	for _, file := range tc.listBackupFiles() {
		err = errors.Join(err, os.Remove(file))
	}
	return err
}

// awaitBackup waits for a backup that passes verification. The leader checks the backup location once a minute.
func (t *trial) awaitBackup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	return retry(ctx, func(int) error {
		files := t.cluster.listBackupFiles()
		if len(files) == 0 {
			return errors.New("the region did not create a new backup")
		}
		t.stopMeasuring()
		return region.RunBinary(ctx, t.cluster.region.Binary, "backup", "verify", files[0], "--keyring",
			t.cluster.region.PKIFile("keyring.json"))
	})
}
