package region

import (
	"bufio"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
)

// InjectDiskErrors makes every second fdatasync call in each of the node's threads fail with an I/O error. Because
// bbolt syncs twice per transaction, the transaction usually reaches the disk even though the node sees an error. The
// errors are injected by strace, which must be installed. The strace process exits when the node does.
func (n *Node) InjectDiskErrors() error {
	cmd := exec.Command("strace", "-f", "-p", strconv.Itoa(n.PID()), "-o", "/dev/null", "-e", "trace=fdatasync",
		"-e", "inject=fdatasync:error=EIO:when=2+2")
	stderr, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("simulating a disk failure requires strace (run make strace): %w", err)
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
