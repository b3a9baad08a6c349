package cli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
)

// newTerminal opens a pseudo-terminal and returns both ends. The test writes to the first, and the command under test
// reads from the second.
func newTerminal(t *testing.T) (user, command *os.File) {
	t.Helper()
	user, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = user.Close() })
	if err := unix.IoctlSetPointerInt(int(user.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(int(user.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	command, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = command.Close() })
	return user, command
}

// runInteractive runs a command on a terminal and types the given reply when the prompt appears. It returns the
// command's output and error.
func (s *shell) runInteractive(reply string, args ...string) (string, error) {
	s.t.Helper()
	user, command := newTerminal(s.t)
	var out bytes.Buffer
	root := New("test")
	root.SetArgs(append(args, "--url", s.url, "--token-file", s.tokenFile))
	root.SetIn(command)
	root.SetOut(&out)
	root.SetErr(command)
	seen := make(chan string, 1)
	go func() {
		question, _ := bufio.NewReader(user).ReadString('?')
		_, _ = io.WriteString(user, reply+"\n")
		seen <- question
	}()
	err := root.ExecuteContext(s.t.Context())
	select {
	case question := <-seen:
		if !strings.Contains(question, args[len(args)-1]) {
			s.t.Errorf("%v: unexpected prompt %q", args, question)
		}
	case <-time.After(time.Minute):
		s.t.Errorf("%v: no prompt appeared", args)
	}
	return out.String(), err
}

// On a terminal, a destructive command prompts for confirmation, and proceeds only if the reply is yes.
func TestConfirm_promptsOnTerminal(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	for _, reply := range []string{"", "no", "n", "yess", "acme"} {
		if _, err := s.runInteractive(reply, "org", "delete", "acme"); err == nil ||
			!strings.Contains(err.Error(), "nothing was changed") {
			t.Errorf("%q: %v", reply, err)
		}
	}
	s.run("org", "get", "acme")
	s.run("token", "create", "acme")
	var tokens []struct{ ID string }
	s.runJSON(&tokens, "token", "list", "acme")
	if out, err := s.runInteractive("y", "token", "revoke", "acme", tokens[0].ID); err != nil ||
		!strings.Contains(out, "Revoked token "+tokens[0].ID) {
		t.Errorf("%q, %v", out, err)
	}
	if out, err := s.runInteractive("Yes", "org", "delete", "acme"); err != nil ||
		!strings.Contains(out, "Deleted organization acme") {
		t.Errorf("%q, %v", out, err)
	}
}

// Without a terminal, a destructive command requires --yes. Commands that did not ask for confirmation in earlier
// releases are exempt. The null device does not count as a terminal.
func TestConfirm_requiresYesFlagWithoutTerminal(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if isTerminal(null) || isTerminal(new(bytes.Buffer)) {
		t.Error("the null device or a buffer was detected as a terminal")
	}
	s.assertError(2, "--yes", "org", "delete", "acme")
	s.assertError(2, "preview with --dry-run", "user", "rename", "acme")
	s.assertError(2, "cannot be used together", "user", "rename", "acme", "--yes", "--dry-run")
	s.run("user", "rename", "acme", "--dry-run")
	s.run("token", "create", "acme")
	var tokens []struct{ ID string }
	s.runJSON(&tokens, "token", "list", "acme")
	s.assertError(2, "--yes", "token", "revoke", "acme", tokens[0].ID)
	s.run("org", "delete", "acme", "--yes")
}

// An interrupt must cancel a prompt that is waiting for input.
func TestConfirm_stopsOnInterrupt(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, interrupt)
	_, command := newTerminal(t)
	if _, err := readLine(ctx, command); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
}

// Every command that removes something must ask for confirmation.
func TestConfirm_coversEveryDestructiveCommand(t *testing.T) {
	t.Parallel()
	var guarded []string
	var walk func(*cobra.Command)
	walk = func(cmd *cobra.Command) {
		for _, child := range cmd.Commands() {
			walk(child)
		}
		_, name, _ := strings.Cut(cmd.CommandPath(), " ")
		isDestructive := slices.ContainsFunc([]string{
			"Delete ", "Erase ", "End ", "Revoke ", "Remove ", "Unlink ",
		}, func(verb string) bool {
			return strings.HasPrefix(cmd.Short, verb)
		})
		hasYesFlag := cmd.Flags().Lookup("yes") != nil
		if isDestructive && !hasYesFlag {
			t.Errorf("%s is destructive but does not ask for confirmation", name)
		}
		if hasYesFlag {
			guarded = append(guarded, name)
		}
	}
	walk(New("test"))
	if !slices.Contains(guarded, "org delete") || !slices.Contains(guarded, "user rename") {
		t.Errorf("only these commands ask for confirmation: %v", guarded)
	}
}
