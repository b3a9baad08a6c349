package region

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"domicile/cmd/domicile/node/config"

	"domicile/internal/pause"
)

// Node is one node process.
type Node struct {
	Name string
	URL  string // base URL of the public listener
	Ops  string // base URL of the operations listener
	Peer string // advertised peer address, as host:port

	PeerListen string // address of the peer listener; differs from Peer if relays are used

	// OnUnexpectedExit, if not nil, is called when the process exits on its own. It is not called if the Signal method
	// has sent SIGTERM or SIGKILL.
	OnUnexpectedExit func(n *Node, exit error)

	command []string // optional launcher, followed by the binary
	dir     string
	data    string
	client  *http.Client

	mu         sync.Mutex
	cmd        *exec.Cmd
	hasNewKeys bool // the region's keys were created for this node's next start
	stopping   bool // SIGTERM or SIGKILL has been sent
	done       chan struct{}
	exit       error
}

// Status is the response of a node's /status endpoint.
type Status struct {
	Node   string `json:"node"`
	Role   string `json:"role"` // leader, follower, candidate
	Leader string `json:"leader"`
	Term   uint64 `json:"term"`
	Seq    uint64 `json:"seq"`
	Level  uint64 `json:"level"`
	Last   uint64 `json:"last"` // index of the last log entry

	At         time.Time `json:"at"` // the ledger's latest timestamp
	Divergence string    `json:"divergence"`
	Compared   time.Time `json:"compared"`

	Members []struct {
		Node  string `json:"node"`
		Voter bool   `json:"voter"`
	} `json:"members"`
}

// SetBinary sets the binary that the node runs the next time it starts.
func (n *Node) SetBinary(binary string) { n.command[len(n.command)-1] = binary }

// DataDir returns the path of the node's data directory.
func (n *Node) DataDir() string { return n.data }

// Dir returns the directory that holds the node's configuration, log, traces and data.
func (n *Node) Dir() string { return n.dir }

// LogFile returns the path of the node's log file.
func (n *Node) LogFile() string { return filepath.Join(n.dir, "log") }

// ConfigFile returns the path of the node's configuration file.
func (n *Node) ConfigFile() string { return filepath.Join(n.dir, "domicile.yaml") }

// Start starts the process.
func (n *Node) Start() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd != nil {
		return fmt.Errorf("node %s is running (process %d)", n.Name, n.cmd.Process.Pid)
	}
	log, err := os.OpenFile(n.LogFile(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	args := slices.Concat(n.command[1:], []string{"serve", "--config", n.ConfigFile(), "--with-parent"})
	cmd := exec.Command(n.command[0], args...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env, n.hasNewKeys = n.environment(), false
	// Use a separate process group, so that only the parent receives Ctrl-C. The parent then stops the nodes
	// gracefully.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := cmd.StdinPipe(); err != nil {
		// The node needs this pipe: it closes when the parent process exits, which tells the node to exit too.
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	n.cmd, n.done, n.stopping = cmd, make(chan struct{}), false
	go n.waitForExit(cmd, n.done)
	return nil
}

// environment returns the environment of the node's next process. The caller must hold n.mu.
func (n *Node) environment() []string {
	env := append(os.Environ(), "DOMICILE_CLOCK_SHIFT_FILE="+n.clockShiftFile())
	if n.hasNewKeys {
		return append(env, config.NewKeysVariable+"=1")
	}
	return env
}

// Restore creates the data directory of a stopped node from a backup. The other nodes can then join it with empty directories.
func (n *Node) Restore(ctx context.Context, backup string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	args := slices.Concat(n.command[1:], []string{"restore", "--config", n.ConfigFile(), "--backup", backup})
	cmd := exec.CommandContext(ctx, n.command[0], args...)
	cmd.Env = n.environment()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("restore %s: %w: %s", n.Name, err, out)
	}
	return nil
}

func (n *Node) waitForExit(cmd *exec.Cmd, done chan struct{}) {
	err := cmd.Wait()
	n.mu.Lock()
	n.cmd, n.exit = nil, err
	stopping := n.stopping
	n.mu.Unlock()
	close(done)
	if !stopping && n.OnUnexpectedExit != nil {
		n.OnUnexpectedExit(n, err)
	}
}

// PID returns the process ID, or 0 if the node is not running.
func (n *Node) PID() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return 0
	}
	return n.cmd.Process.Pid
}

// Signal sends a signal to the process.
func (n *Node) Signal(s syscall.Signal) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cmd == nil {
		return fmt.Errorf("node %s is not running", n.Name)
	}
	n.stopping = n.stopping || s == syscall.SIGTERM || s == syscall.SIGKILL
	return n.cmd.Process.Signal(s)
}

// Kill kills the process and waits for it to exit.
func (n *Node) Kill() error {
	if err := n.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	_, err := n.Wait(10 * time.Second)
	return err
}

// stopTimeout is how long a node may take to shut down gracefully.
const stopTimeout = 40 * time.Second

// Stop shuts the process down gracefully with SIGTERM. If that takes too long, Stop kills the process and returns an
// error.
func (n *Node) Stop() error {
	if err := n.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	_ = n.Signal(syscall.SIGCONT) // a paused process must resume in order to exit
	exit, err := n.Wait(stopTimeout)
	if err != nil {
		return errors.Join(err, n.Kill())
	}
	return exit
}

// Wait waits for the process to exit and returns its exit error as the first result. If the process is still running
// after the timeout, err is non-nil.
func (n *Node) Wait(timeout time.Duration) (exit, err error) {
	n.mu.Lock()
	done := n.done
	n.mu.Unlock()
	select {
	case <-done:
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.exit, nil
	case <-time.After(timeout):
		return nil, fmt.Errorf("node %s is still running after %s", n.Name, timeout)
	}
}

// IsReady reports whether the node's /readyz endpoint succeeds.
func (n *Node) IsReady(ctx context.Context) bool {
	status, _, err := n.get(ctx, n.Ops+"/readyz")
	return err == nil && status == http.StatusOK
}

// AwaitReady waits until the node is ready. It returns an error if the process exits first.
func (n *Node) AwaitReady(ctx context.Context) error {
	for !n.IsReady(ctx) {
		if n.PID() == 0 {
			return fmt.Errorf("node %s exited (%v); log:\n%s", n.Name, n.exit, n.readLogTail())
		}
		if pause.For(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("node %s is not ready; log:\n%s", n.Name, n.readLogTail())
		}
	}
	return nil
}

// AwaitNotReady waits until /readyz fails and the response contains the given text. It returns an error if the node becomes ready.
func (n *Node) AwaitNotReady(ctx context.Context, text string) error {
	ctx, cancel := context.WithTimeout(ctx, defaultStartTimeout)
	defer cancel()
	for {
		_, body, _ := n.get(ctx, n.Ops+"/readyz")
		if strings.HasPrefix(string(body), "[-]") && strings.Contains(string(body), text) {
			return nil
		}
		if strings.HasPrefix(string(body), "[+]") || pause.For(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("%s responded with %q, want %q; log:\n%s", n.Name, body, text, n.readLogTail())
		}
	}
}

func (n *Node) readLogTail() string {
	raw, err := os.ReadFile(n.LogFile())
	if err != nil {
		return err.Error()
	}
	return string(raw[max(0, len(raw)-4000):])
}

// FetchStatus fetches the node's /status endpoint.
func (n *Node) FetchStatus(ctx context.Context) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var s Status
	status, body, err := n.get(ctx, n.Ops+"/status")
	if err != nil {
		return s, err
	}
	if status != http.StatusOK {
		return s, fmt.Errorf("status of %s: %d", n.Name, status)
	}
	return s, json.Unmarshal(body, &s)
}

// FetchDigest returns the node's current seq and the digest of its state.
func (n *Node) FetchDigest(ctx context.Context) (seq uint64, digest string, err error) {
	status, body, err := n.get(ctx, n.Ops+"/digest")
	if err != nil {
		return 0, "", err
	}
	if status != http.StatusOK {
		return 0, "", fmt.Errorf("digest of %s: %d", n.Name, status)
	}
	var resp struct {
		Seq    uint64 `json:"seq"`
		Digest string `json:"digest"`
	}
	err = json.Unmarshal(body, &resp)
	return resp.Seq, resp.Digest, err
}

func (n *Node) get(ctx context.Context, url string) (int, []byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, nil, err
	}
	resp, err := cmp.Or(n.client, http.DefaultClient).Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, body, err
}
