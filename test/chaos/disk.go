package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"domicile/cluster"
)

// diskDir is the subdirectory in each node's directory where a separate file system can be mounted.
const diskDir = "disk"

// diskHeadroom is the amount of free space that a node's tmpfs starts with.
const diskHeadroom = 512 << 20

func diskPath(tn *testNode) string { return filepath.Join(tn.node.Dir(), diskDir) }

// moveAllNodesToTmpfs moves each node's data to its own small tmpfs, one node at a time.
func moveAllNodesToTmpfs(ctx context.Context, h *harness) error {
	for _, tn := range h.target.nodes {
		inMemory, err := isTmpfs(diskPath(tn))
		if err != nil {
			return err
		}
		if inMemory {
			continue
		}
		t := &trial{cluster: h.target}
		if err := errors.Join(t.stopNode(tn), moveToTmpfs(diskPath(tn)), tn.start()); err != nil {
			return err
		}
		if err := h.target.awaitHealthy(ctx); err != nil {
			return err
		}
		tn.endFault()
	}
	return nil
}

func isTmpfs(dir string) (bool, error) {
	const tmpfsMagic = 0x01021994
	var stat syscall.Statfs_t
	if err := syscall.Statfs(dir, &stat); err != nil {
		return false, fmt.Errorf("statfs %s: %w", dir, err)
	}
	return int64(stat.Type) == tmpfsMagic, nil
}

// moveToTmpfs replaces dir with a tmpfs that has the same contents.
func moveToTmpfs(dir string) error {
	size, err := dirSize(dir)
	if err != nil {
		return err
	}
	old := dir + ".old"
	if err := os.Rename(dir, old); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d,mode=700", size+diskHeadroom)); err != nil {
		return fmt.Errorf("mount tmpfs: %w", err)
	}
	if err := os.CopyFS(dir, os.DirFS(old)); err != nil {
		return err
	}
	return os.RemoveAll(old)
}

// unmountNodeDisks unmounts each node's tmpfs, so that the run's directory can be removed.
func unmountNodeDisks(nodes []*testNode) error {
	for _, tn := range nodes {
		inMemory, err := isTmpfs(diskPath(tn))
		if err == nil && inMemory {
			err = syscall.Unmount(diskPath(tn), 0)
		}
		if err != nil {
			return fmt.Errorf("unmount %s: %w", diskPath(tn), err)
		}
	}
	return nil
}

func dirSize(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			total += info.Size()
		}
		return err
	})
	return total, err
}

// injectDiskErrors makes the leader's disk report write errors, even though most of the data is actually written. The
// leader must exit without passing these errors on to clients.
func injectDiskErrors(ctx context.Context, t *trial) error {
	leader, err := t.cluster.findLeader(ctx)
	if err != nil {
		return err
	}
	t.beginFault(leader, faultCrash)
	if err := leader.node.InjectDiskErrors(); err != nil {
		return err
	}
	exit, err := leader.node.Wait(10 * time.Second)
	if err != nil {
		return err
	}
	if failed, ok := errors.AsType[*exec.ExitError](exit); !ok || failed.ExitCode() != cluster.ExitStalled {
		return fmt.Errorf("%s exited with %v after its disk failed, want exit status %d", leader.node.Name, exit,
			cluster.ExitStalled)
	}
	err = errors.Join(t.awaitNewLeader(ctx, leader), sleep(ctx, time.Second))
	t.stopMeasuring()
	return err
}

// newDiskFullFault returns a fault that temporarily fills the leader's disk to the given percentage by writing a large file.
// The node may reject requests, transfer leadership or exit, but the region must stay available.
func newDiskFullFault(percent int64) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		leader, err := t.cluster.findLeader(ctx)
		if err != nil {
			return err
		}
		ballast := filepath.Join(diskPath(leader), "ballast")
		t.beginFault(leader, faultCrash)
		if err := growFillerFile(ballast, percent); err != nil {
			return err
		}
		err = errors.Join(sleep(ctx, partitionDuration), os.Remove(ballast))
		if err != nil || leader.node.PID() == 0 {
			return err
		}
		return t.killIfStuck(ctx, leader)
	}
}

// killIfStuck kills the node if the region does not recover within 10 seconds. The node is then restarted at the end of
// the trial.
func (t *trial) killIfStuck(ctx context.Context, tn *testNode) error {
	waitCtx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if t.cluster.awaitHealthy(waitCtx) == nil || tn.node.PID() == 0 {
		return nil
	}
	return tn.node.Kill()
}

// growFillerFile grows the given file until its file system is filled to the given percentage.
func growFillerFile(path string, percent int64) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer file.Close()
	block := make([]byte, 64<<10)
	for {
		var stat syscall.Statfs_t
		if err := syscall.Statfs(path, &stat); err != nil {
			return fmt.Errorf("statfs %s: %w", path, err)
		}
		if percent < 100 && int64(stat.Blocks-stat.Bavail)*100 >= int64(stat.Blocks)*percent {
			return nil
		}
		if _, err := file.Write(block); errors.Is(err, syscall.ENOSPC) {
			return nil
		} else if err != nil {
			return err
		}
	}
}
