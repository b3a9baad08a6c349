package region

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"
)

// BuildWithClockShift builds a binary in dir whose nodes follow Node.ShiftClock, and returns its path. If the
// environment variable DOMICILE_CLOCKSHIFT_BINARY is set, it returns that binary instead.
func BuildWithClockShift(ctx context.Context, dir string) (string, error) {
	return findOrBuild(ctx, "DOMICILE_CLOCKSHIFT_BINARY", filepath.Join(dir, "domicile-clockshift"), "-tags=nomsgpack,clockshift")
}

func (n *Node) clockShiftFile() string { return filepath.Join(n.dir, "clock-shift") }

// ShiftClock sets how far the node's clock is ahead of the machine's, also for its later processes.
func (n *Node) ShiftClock(ahead time.Duration) error {
	next := n.clockShiftFile() + ".new"
	return errors.Join(os.WriteFile(next, []byte(ahead.String()), 0o600), os.Rename(next, n.clockShiftFile()))
}
