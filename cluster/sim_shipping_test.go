package cluster_test

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"time"

	"domicile/cluster"
	"domicile/cluster/backup"
	"domicile/cluster/backup/locationtest"
	"domicile/cluster/storage"
	"domicile/fsm/state"
)

// newShipper connects a process to the world's backup location. Its only backups are those with which a generation begins.
func (w *world) newShipper(p *process, config cluster.Config) *backup.Shipper {
	store := locationtest.NewStore(w.location, w.keyring, config.Credentials.Identity())
	store.Lineage = func(ctx context.Context) (backup.Lineage, error) { return backup.ReadLineage(ctx, p.node.Load()) }
	shipper := backup.NewShipper()
	shipper.Scheduler = backup.New(backup.Config{
		Store: store, Now: config.Now, Logger: config.Logger,
		IsLeader: func() bool { return p.node.Load() != nil && p.node.Load().MayRunJobs() },
		Take: func(ctx context.Context, to io.WriteCloser) error {
			view, err := p.node.Load().View(ctx, state.Confirmed())
			if err == nil {
				err = p.node.Load().WriteBackup(to, view)
			}
			if err != nil {
				return err
			}
			return to.Close()
		},
	})
	return shipper
}

// failLocation makes the backup location fail for a while.
func (w *world) failLocation(d time.Duration) {
	w.location.SetFault(pick(w.lockedRand, []locationtest.Fault{locationtest.Full, locationtest.Down, locationtest.Hanging, locationtest.Mute}))
	time.AfterFunc(d, func() { w.location.SetFault(locationtest.Healthy) })
}

// mustRestoreFromLocation waits until the newest backup and its log lead to exactly the state of the running region.
func (w *world) mustRestoreFromLocation() {
	w.t.Helper()
	m := w.allMachines()[0]
	identity, ctx := m.credentials.Identity(), context.Background()
	store := locationtest.NewStore(w.location, w.keyring, identity)
	restore := func() (*state.View, error) {
		found, _, err := store.Select(ctx, backup.Latest, time.Now())
		if err != nil {
			return nil, err
		}
		file, err := w.location.Open(ctx, found.Name)
		if err != nil {
			return nil, err
		}
		view, _, err := storage.LoadBackup(file, w.keyring, identity, state.WithLogRows)
		if err != nil {
			return nil, err
		}
		return store.Replay(ctx, view, backup.ReplayOptions{})
	}
	w.waitUntil("the backup location has every write", 2*time.Minute, func() bool {
		time.Sleep(time.Second)
		restored, err := restore()
		w.logger.Info("SIM restore", "error", err, "files", slices.Sorted(maps.Keys(w.location.Files())))
		if _, isGap := errors.AsType[*backup.GapError](err); isGap {
			w.reportViolation("a restore would fail: %v", err)
		}
		if err != nil || m.node() == nil {
			return false
		}
		live, err := m.node().View(ctx, state.Confirmed())
		return err == nil && live.Digest() == restored.Digest()
	})
}
