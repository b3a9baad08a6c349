package region

import (
	"bufio"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
)

// FailDisk makes every second sync of a thread of the node fail with an input/output error from now on. bbolt syncs twice for
// each change, so mostly the change is there, and the node is told that it is not. It needs Debian's strace, which ends with
// the node.
func (n *Node) FailDisk() error {
	cmd := exec.Command("strace", "-f", "-p", strconv.Itoa(n.PID()), "-o", "/dev/null", "-e", "trace=fdatasync",
		"-e", "inject=fdatasync:error=EIO:when=2+2")
	stderr, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("a failing disk needs Debian's strace (make strace): %w", err)
	}
	lines := bufio.NewReader(stderr)
	line, err := lines.ReadString('\n')
	go func() {
		_, _ = io.Copy(io.Discard, lines)
		_ = cmd.Wait()
	}()
	if err != nil || !strings.Contains(line, "attached") {
		return fmt.Errorf("strace %s: %s %w", n.Name, strings.TrimSpace(line), err)
	}
	return nil
}
