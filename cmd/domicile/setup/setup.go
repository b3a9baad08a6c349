package setup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/node/config"
)

const (
	configName = "domicile.yaml"
	configFile = bundle.ConfigDir + "/" + configName
)

// Options are the operator's choices for an installation.
type Options struct {
	NoStart          bool
	SkipAddressCheck bool
	SkipBackupCheck  bool
	Progress         func(line string)
}

// An installation is a bundle that is being installed.
type installation struct {
	Options
	node    bundle.Node
	files   bundle.Files // all files for bundle.ConfigDir, including the configuration
	config  config.Config
	account account
	binary  string
}

// Install installs a node, and returns the lines of a report for the operator.
func Install(ctx context.Context, b *bundle.Bundle, o Options) ([]string, error) {
	in, err := prepare(ctx, b, o)
	var p plan
	if err == nil {
		p, err = in.check(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("nothing was installed: %w", err)
	}
	if err := in.write(ctx, p); err != nil {
		return nil, fmt.Errorf("the installation is not complete; run the command again once this is fixed: %w", err)
	}
	state, err := in.start(ctx)
	if err != nil {
		return nil, err
	}
	report := append(p.notes, fmt.Sprintf("Node %s of region %s %s", in.node.Name, in.config.Region, state), "")
	return append(report, describePorts(in.config)...), nil
}

func prepare(ctx context.Context, b *bundle.Bundle, o Options) (*installation, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("this command must run as root; use sudo")
	}
	in := &installation{Options: o, node: b.Node, files: make(bundle.Files)}
	local, err := findLocalAddress(ctx, b.Node)
	if err != nil && !o.SkipAddressCheck {
		return nil, err
	}
	maps.Copy(in.files, b.Files)
	in.files[configName] = b.Config(local)
	if in.config, err = config.Parse(in.files[configName], configFile); err != nil {
		return nil, err
	}
	if in.account, err = lookUpAccount(); err != nil {
		return nil, err
	}
	in.binary, err = os.Executable()
	return in, err
}

func (in *installation) check(ctx context.Context) (plan, error) {
	p, err := planFiles(bundle.ConfigDir, in.files)
	if err != nil {
		return p, err
	}
	stage, err := in.stage()
	if err != nil {
		return p, err
	}
	defer os.RemoveAll(stage)
	in.Progress("checking the configuration")
	if err := in.checkConfig(ctx, stage); err != nil {
		return p, err
	}
	if in.config.Backup.To == "" || in.SkipBackupCheck {
		return p, nil
	}
	in.Progress("checking the backup location " + in.config.Backup.To)
	if err := in.checkBackupLocation(ctx, stage); err != nil {
		return p, fmt.Errorf("%w\nTo install the node without a working backup location, add --skip-backup-check", err)
	}
	return p, nil
}

func (in *installation) write(ctx context.Context, p plan) error {
	if len(p.write) > 0 {
		if err := markServiceOutdated(ctx); err != nil {
			return err
		}
	}
	if err := in.account.installFiles(bundle.ConfigDir, in.files, p.write); err != nil {
		return err
	}
	if !hasEntries(in.config.DataDir) {
		if err := makeDir(in.config.DataDir, in.account.uid, in.account.gid, 0o700); err != nil {
			return err
		}
	}
	return writeDropIn(in.config)
}

// describePorts lists the ports of a node, and who needs them.
func describePorts(cfg config.Config) []string {
	public := "HTTPS, to the load balancer or the internet"
	if cfg.TLSCertificateFile == "" {
		public = "plain HTTP, only to the proxy that terminates TLS"
	}
	ops := "operations, only to the load balancer and your monitoring, because it has no authentication"
	if address, _ := netip.ParseAddrPort(cfg.OpsListen); address.Addr().IsLoopback() {
		ops = "operations, to nobody: it listens on loopback, because the node's address is not a private address of this machine"
	}
	lines := []string{"Open these TCP ports:"}
	for _, row := range []struct{ address, use string }{
		{cfg.Listen, public},
		{cfg.Peer.Listen, "peers, to the region's other nodes, and once to the machine that runs 'domicile region create'"},
		{cfg.OpsListen, ops},
	} {
		lines = append(lines, fmt.Sprintf("  %-5d  %s", portOf(row.address), row.use))
	}
	return lines
}

func portOf(address string) uint16 {
	parsed, _ := netip.ParseAddrPort(address)
	return parsed.Port()
}
