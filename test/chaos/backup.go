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

// The place of the backups fails while one is due. No request may notice, and afterwards the region makes a good one by itself.

// hangBackups puts a pipe in the place of the file that a node reads first: it waits there as it does on a mount whose server is gone.
func hangBackups(ctx context.Context, t *trial) error {
	mark := filepath.Join(t.side.backups, "domicile-backups.json")
	return t.withSmallPlace(ctx, func() error { return syscall.Mkfifo(mark, 0o600) }, func() error {
		pipe, err := os.OpenFile(mark, os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails unless somebody waits
		if err != nil {
			return fmt.Errorf("no node hangs: %w", err)
		}
		return errors.Join(rest(ctx, 3*time.Second), pipe.Close())
	})
}

// fillBackups leaves no room for a backup.
func fillBackups(ctx context.Context, t *trial) error {
	return t.withSmallPlace(ctx, func() error { return nil }, func() error {
		leader, err := t.side.leader(ctx)
		if err != nil {
			return err
		}
		log, err := os.ReadFile(leader.node.Log())
		files, _ := filepath.Glob(filepath.Join(t.side.backups, "*.backup*"))
		if err != nil || !strings.Contains(string(log), syscall.ENOSPC.Error()) || len(files) > 0 {
			return errors.Join(fmt.Errorf("the leader does not say that the place is full, or leaves %q", files), err)
		}
		return nil
	})
}

// withSmallPlace hides the backups below a tiny disk until a node has met the fault. A new leader looks at the place at once.
func (t *trial) withSmallPlace(ctx context.Context, prepare, met func() error) error {
	s := t.side
	if err := errors.Join(s.dropBackups(), syscall.Mount("tmpfs", s.backups, "tmpfs", 0, "size=8k"), prepare()); err != nil {
		return err
	}
	transfer := func() error {
		return s.region.Admin(ctx, s.region.Nodes[0], http.MethodPost, api.Do.TransferLeader.Path[len(api.Base):], nil, nil)
	}
	t.observe()
	waiting, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	return errors.Join(transfer(), until(waiting, func(int) error { return met() }),
		syscall.Unmount(s.backups, syscall.MNT_DETACH), transfer(), t.awaitBackup(ctx))
}

// loseBackups deletes them behind the back of the leader that has proven one.
func loseBackups(ctx context.Context, t *trial) error {
	if err := errors.Join(t.awaitBackup(ctx), t.side.dropBackups()); err != nil {
		return err
	}
	t.observe()
	return t.awaitBackup(ctx)
}

func (s *side) backupFiles() []string {
	files, _ := filepath.Glob(filepath.Join(s.backups, "*.backup")) // the pattern is good
	return files
}

func (s *side) dropBackups() (err error) {
	for _, file := range s.backupFiles() {
		err = errors.Join(err, os.Remove(file))
	}
	return err
}

// awaitBackup waits for one that restores. A leader looks once a minute.
func (t *trial) awaitBackup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	return until(ctx, func(int) error {
		files := t.side.backupFiles()
		if len(files) == 0 {
			return errors.New("the region makes no new backup")
		}
		t.observed()
		return region.Run(ctx, t.side.region.Binary, "backup", "verify", files[0], "--keyring", t.side.region.PKI("keyring.json"))
	})
}
