package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// Restore turns a backup into the data directory of a node that re-founds its region after all nodes were lost: it starts
// as the only voter, and the others join it with empty directories. Nothing must run on config's peer address meanwhile.
//
// It refuses, before it writes anything: a data directory that holds data; a backup of another region or cluster, one
// that is damaged, or sealed with a key that the ring lacks; a node that is not among its own seeds, because the others,
// empty, could found a second cluster without asking it; and a region of which a seed still holds data. An interrupted
// restore leaves a directory that no node starts on.
//
// The restored region is quiet (state.View.QuietSince): it may be a drill, beside the real one.
func Restore(ctx context.Context, config Config, backup io.ReadSeeker) (storage.BackupSummary, error) {
	config, err := config.withDefaults()
	if err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	if err := errors.Join(config.checkEmpty(), config.checkFounder(ctx)); err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	identity := config.Credentials.Identity()
	summary, err := storage.VerifyBackupOf(backup, config.Keyring, identity)
	if err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	if _, err := backup.Seek(0, io.SeekStart); err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	ledger, err := storage.ReadBackup(backup, config.Keyring, identity)
	if err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	view, err := fsm.Verify(ledger, state.Identity{Region: identity.Region, Cluster: identity.Cluster})
	if err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	if err := errors.Join(config.checkNotRemoved(view), ctx.Err()); err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	if err := config.writeRestored(config.withQuietMode(view).Snapshot); err != nil {
		return storage.BackupSummary{}, fmt.Errorf("restore: %w", err)
	}
	return summary, nil
}

// withQuietMode marks a restored ledger as that of a region that no operator has confirmed yet (Node.Quiet).
func (c Config) withQuietMode(view *state.View) *state.View {
	return view.WithQuiet(directory.Time(c.Now().UnixMicro()))
}

// checkNotRemoved refuses to found a region again with a node that was removed from it: the others would refuse it.
func (c Config) checkNotRemoved(view *state.View) error {
	if name := c.Credentials.Identity().Node; view.IsNodeRemoved(name) {
		return fmt.Errorf("%s was removed from the region: restore with the certificate of another node, or of a new one", name)
	}
	return nil
}

// checkEmpty refuses to restore over data. It accepts the files of a stopped node that only waited for a cluster.
func (c Config) checkEmpty() error {
	if storage.IsUnused(c.DataDir, c.Credentials.Identity()) {
		return nil
	}
	entries, err := os.ReadDir(c.DataDir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		if entry.Name() != "lost+found" {
			return fmt.Errorf("the data directory %s is not empty (%s): stop the node; if it holds data, move what is in it aside", c.DataDir, entry.Name())
		}
	}
	return nil
}

// checkFounder refuses to restore where two clusters could come of it.
func (c Config) checkFounder(ctx context.Context) error {
	if c.Advertise == "" {
		return errors.New("no address to advertise is given")
	}
	if len(c.Seeds) > 0 && !slices.Contains(c.Seeds, c.Advertise) {
		return fmt.Errorf("%s is not among its seeds: the others, empty, could found a cluster without asking it; restore on one of the seeds, or add this node to the seeds of all", c.Advertise)
	}
	return c.checkSeedsLost(ctx)
}

// checkSeedsLost asks the seeds whether any of them still holds the region's data. Those that do not answer are taken for
// lost.
func (c Config) checkSeedsLost(ctx context.Context) error {
	listener, err := c.Bind(ctx, c.Listen)
	if err != nil {
		return fmt.Errorf("take the peer address, which this node must not be using now: %w", err)
	}
	self := peer.Address{ID: peer.NewServerID(c.Credentials.Identity().Node, seal.NewID()), Host: c.Advertise}
	link := peer.NewLink(peer.Config{
		Self: self, Credentials: c.Credentials, Listener: listener, Dial: c.Dial, Resolve: c.Resolve, Logger: c.Logger,
	})
	m := &membership{config: c, self: self, link: link, callers: peer.NewClient(link)}
	defer m.callers.Wait()
	defer link.Fence()
	for _, seed := range c.Seeds {
		if seed == c.Advertise {
			continue
		}
		if hello, err := m.hello(ctx, seed); err == nil && hello.members > 0 {
			return fmt.Errorf("%s at %s runs and holds data of this region: let this node join it, or stop it and empty its data directory", peer.NodeName(hello.self.ID), seed)
		}
	}
	return ctx.Err()
}

// writeRestored makes the data directory.
func (c Config) writeRestored(writeLedger func(io.Writer) error) error {
	disk, err := c.openDisk(c.DataDir)
	if err != nil {
		return err
	}
	nodeFile, err := c.initUnusedDisk(disk, writeLedger)
	if err := errors.Join(err, disk.Close()); err != nil {
		return err
	}
	return nodeFile.Write(c.DataDir)
}

// initUnusedDisk is adopt for a disk without data. It checks that again under the directory's lock, because a supervisor may have run the
// node while the backup was read.
func (c Config) initUnusedDisk(disk *storage.Storage, writeLedger func(io.Writer) error) (storage.NodeFile, error) {
	next, _, err := disk.NextIndexAndTerm()
	if err != nil {
		return storage.NodeFile{}, err
	}
	if next > 1 {
		return storage.NodeFile{}, fmt.Errorf("the data directory %s has received data meanwhile: stop the node", c.DataDir)
	}
	if err := storage.SuspendNodeFile(c.DataDir); err != nil {
		return storage.NodeFile{}, err
	}
	return c.initFromLedger(disk, writeLedger)
}

// openDisk opens a data directory outside of a node.
func (c Config) openDisk(dir string) (*storage.Storage, error) {
	onStall := func(op string, d time.Duration) {
		c.Logger.Error("the disk hangs", "op", op, "running", d)
		c.Exit(ExitStalled)
	}
	return storage.Open(storage.Config{
		Dir: dir, Keyring: c.Keyring, Identity: c.Credentials.Identity(), OnStall: onStall, Stall: c.Timing.DiskStall,
		OnFailure: func(string, error) {}, // the caller hears of it, and ends
		Logger:    c.Logger, Settings: storage.DefaultSettings(),
	})
}

// initFromLedger turns a ledger into the snapshot of a new cluster whose only member is this node, with a new incarnation, and returns
// its node.json. Write node.json last: without it, no node starts on an incomplete directory. The snapshot replaces everything
// before it, its term is one in which nobody can have voted, and the log is empty, so every node that joins receives the
// snapshot.
func (c Config) initFromLedger(disk *storage.Storage, writeLedger func(io.Writer) error) (storage.NodeFile, error) {
	identity := c.Credentials.Identity()
	nodeFile := storage.NewNodeFile(identity)
	self := peer.Address{ID: peer.NewServerID(identity.Node, nodeFile.Incarnation), Host: c.Advertise}
	member := raft.Server{Suffrage: raft.Voter, ID: self.ID, Address: self.Server()}
	index, term, err := disk.NextIndexAndTerm()
	if err != nil {
		return nodeFile, err
	}
	_, encoder := raft.NewInmemTransport(member.Address) // spells addresses in the snapshot's meta.json, no more
	configuration := raft.Configuration{Servers: []raft.Server{member}}
	sink, err := disk.Snapshots.Create(raft.SnapshotVersionMax, index, term, configuration, index, encoder)
	if err != nil {
		return nodeFile, err
	}
	if err := writeLedger(sink); err != nil {
		return nodeFile, errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return nodeFile, err
	}
	if err := disk.Stable.SetUint64([]byte(storage.CurrentTerm), term); err != nil {
		return nodeFile, err
	}
	return nodeFile, disk.Logs.DeleteRange(0, index)
}
