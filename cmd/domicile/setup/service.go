package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/newfile"
	"domicile/internal/pause"
)

const (
	unit         = "domicile"
	dropInFile   = "/etc/systemd/system/domicile.service.d/setup.conf"
	startTimeout = time.Minute
	// outdatedFile holds the ID of a process that was running when its files changed. A later run may have to restart it.
	outdatedFile = "/run/domicile-setup.outdated"
)

// writablePaths are the directories to which the package's unit lets the service write.
var writablePaths = []string{"/var/lib/domicile", "/mnt/backups"}

func needsPrivilegedPort(cfg config.Config) bool {
	return min(portOf(cfg.Listen), portOf(cfg.Peer.Listen)) < 1024
}

// dropIn returns the systemd settings that a configuration needs beyond the package's unit, or "" if it needs none.
func dropIn(cfg config.Config) string {
	var lines []string
	for _, dir := range []string{cfg.DataDir, cfg.Backup.To} {
		dir = filepath.Clean(dir)
		if filepath.IsAbs(dir) && !slices.ContainsFunc(writablePaths, func(p string) bool { return strings.HasPrefix(dir+"/", p+"/") }) {
			// With the hyphen, the node also starts while the directory is missing.
			lines = append(lines, "ReadWritePaths="+strconv.Quote("-"+strings.ReplaceAll(dir, "%", "%%")))
		}
	}
	if needsPrivilegedPort(cfg) {
		lines = append(lines, "CapabilityBoundingSet=CAP_NET_BIND_SERVICE", "AmbientCapabilities=CAP_NET_BIND_SERVICE")
	}
	if lines == nil {
		return ""
	}
	return "# Written by 'domicile setup'.\n[Service]\n" + strings.Join(lines, "\n") + "\n"
}

func writeDropIn(cfg config.Config) error {
	text := dropIn(cfg)
	if text == "" {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(dropInFile), 0o755); err != nil {
		return err
	}
	if err := newfile.Write(dropInFile, []byte(text)); err != nil {
		return err
	}
	return os.Chmod(dropInFile, 0o644)
}

// start starts the service, and returns the end of a sentence about the node's state. If files have changed, it
// restarts a service that is running with the previous ones.
func (in *installation) start(ctx context.Context) (string, error) {
	if !hasSystemd() {
		command := "sudo -u " + serviceUser
		if needsPrivilegedPort(in.config) {
			command = fmt.Sprintf("sudo setpriv --reuid %d --regid %d --init-groups --inh-caps +net_bind_service --ambient-caps +net_bind_service", in.account.uid, in.account.gid)
		}
		return fmt.Sprintf("is installed. This machine does not run systemd, so start or restart the node with:\n  %s %s serve --config %s",
			command, in.binary, configFile), nil
	}
	if err := systemctl(ctx, "daemon-reload"); err != nil {
		return "", err
	}
	isOutdated, err := isServiceOutdated(ctx)
	if err != nil {
		return "", err
	}
	if in.NoStart && isOutdated {
		return "is installed, but is running with its previous files. Restart it with:\n  sudo systemctl restart " + unit, nil
	}
	if in.NoStart {
		return "is installed. Start it with:\n  sudo systemctl enable --now " + unit, nil
	}
	in.Progress("starting the service")
	err = systemctl(ctx, "enable", "--now", unit)
	if err == nil && isOutdated {
		in.Progress("restarting the service, because its files have changed")
		err = systemctl(ctx, "restart", unit)
	}
	if err == nil {
		err = in.awaitListener(ctx)
	}
	if err != nil {
		return "", fmt.Errorf("the node is installed, but has not started; see 'journalctl -u %s': %w", unit, err)
	}
	return "is running. If it has no data, it joins the region, or waits for 'domicile region create'.", nil
}

// awaitListener waits for the operations port, which a node opens last.
func (in *installation) awaitListener(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		conn, dialErr := new(net.Dialer).DialContext(ctx, "tcp", in.config.OpsListen)
		if dialErr == nil {
			_ = conn.Close()
		}
		if err := systemctl(ctx, "is-active", unit); err != nil || dialErr == nil {
			return err
		}
		if attempt%25 == 0 {
			in.Progress("waiting for the node to listen on " + in.config.OpsListen)
		}
		if err := pause.For(ctx, 200*time.Millisecond); err != nil {
			return errors.Join(err, dialErr)
		}
	}
}

// markServiceOutdated records that the service's process, if it has one, is running with files that are about to change.
func markServiceOutdated(ctx context.Context) error {
	if !hasSystemd() {
		return nil
	}
	process, err := serviceProcess(ctx)
	if err != nil || process == "MainPID=0" {
		return err
	}
	return os.WriteFile(outdatedFile, []byte(process), 0o600)
}

// isServiceOutdated reports whether the process that markServiceOutdated recorded is still running.
func isServiceOutdated(ctx context.Context) (bool, error) {
	outdated, err := os.ReadFile(outdatedFile)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	process, err := serviceProcess(ctx)
	return process == strings.TrimSpace(string(outdated)), err
}

// serviceProcess returns the ID of the service's process, as systemd prints it.
func serviceProcess(ctx context.Context) (string, error) {
	output, err := exec.CommandContext(ctx, "systemctl", "show", "--property=MainPID", unit).Output()
	if err != nil {
		return "", fmt.Errorf("cannot tell whether the service needs a restart: systemctl show: %w", err)
	}
	return strings.TrimSpace(string(output)), nil
}

func hasSystemd() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

func systemctl(ctx context.Context, args ...string) error {
	if output, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(output)))
	}
	return nil
}
