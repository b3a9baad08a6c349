package node

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

// keyringCommandTimeout gives keyring_command enough time to retry a call to a key management service. Each attempt can
// take a minute.
const keyringCommandTimeout = 4 * time.Minute

// loadKeyring reads the keyring from keyring_file, or from the output of keyring_command.
func loadKeyring(ctx context.Context, cfg config.Config) (*seal.Keyring, error) {
	if len(cfg.KeyringCommand) == 0 {
		return seal.LoadKeyring(cfg.KeyringFile)
	}
	var ring *seal.Keyring
	text, err := runKeyringCommand(ctx, cfg.KeyringCommand)
	if err == nil {
		ring, err = seal.ParseKeyring(text)
	}
	if err != nil {
		return nil, fmt.Errorf("keyring_command %s: %w", cfg.KeyringCommand[0], err)
	}
	return ring, nil
}

func runKeyringCommand(ctx context.Context, command []string) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, keyringCommandTimeout, fmt.Errorf("timed out after %s", keyringCommandTimeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = os.Stderr // the command's own error message is the most useful one
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = out.Close() })() // a child process of the command may keep the pipe open
	text, err := textfile.ReadStream(out, "its output")
	_ = out.Close()
	return text, cmp.Or(context.Cause(ctx), err, cmd.Wait())
}
