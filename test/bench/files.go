package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// measureDiskUsage prints the size of a data directory and of a backup, and how long the backup takes.
func measureDiskUsage(ctx context.Context, w io.Writer, p *benchmarkTarget) error {
	node, backup, began := p.Nodes[0], filepath.Join(p.Dir, "backup"), time.Now()
	if err := p.runCLI(ctx, "backup", "create", "--out", backup); err != nil {
		return err
	}
	fmt.Fprintf(w, "%sbackup: %.2f s, %d MiB; data directory: %d MiB\n", p.label, time.Since(began).Seconds(),
		totalSize(backup)>>20, totalSize(node.DataDir())>>20)
	return os.Remove(backup)
}

// totalSize returns the total size of the files under path. It ignores files that are deleted during the walk.
func totalSize(path string) (size int64) {
	_ = filepath.Walk(path, func(_ string, file fs.FileInfo, err error) error {
		if err == nil {
			size += file.Size()
		}
		return nil
	})
	return size
}
