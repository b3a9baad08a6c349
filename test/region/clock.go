package region

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// BuildWithClockShift builds a binary in dir whose nodes follow Node.ShiftClock, and returns its path.
func BuildWithClockShift(ctx context.Context, dir string) (string, error) {
	binary := filepath.Join(dir, "domicile-clockshift")
	out, err := exec.CommandContext(ctx, "go", "build", "-tags=nomsgpack,clockshift", "-o", binary, "domicile/cmd/domicile").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build the binary: %w: %s", err, out)
	}
	return binary, nil
}

func (n *Node) clockShiftFile() string { return filepath.Join(n.dir, "clock-shift") }

// ShiftClock sets how far the node's clock is ahead of the machine's, also for its later processes.
func (n *Node) ShiftClock(ahead time.Duration) error {
	next := n.clockShiftFile() + ".new"
	return errors.Join(os.WriteFile(next, []byte(ahead.String()), 0o600), os.Rename(next, n.clockShiftFile()))
}
