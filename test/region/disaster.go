package region

import (
	"context"
	"errors"
	"os"
	"strings"
)

// SimulateDiskLoss kills the nodes and deletes their data. It then restarts the nodes, as a process supervisor would.
func (r *Region) SimulateDiskLoss() error {
	for _, node := range r.Nodes {
		if err := errors.Join(node.Kill(), os.RemoveAll(node.DataDir())); err != nil {
			return err
		}
	}
	for _, node := range r.Nodes {
		if err := node.Start(); err != nil {
			return err
		}
	}
	return nil
}

// AwaitNotReady waits until /readyz fails on every node and the response contains the given text. It returns an error if
// a node becomes ready.
func (r *Region) AwaitNotReady(ctx context.Context, text string) error {
	for _, node := range r.Nodes {
		if err := node.AwaitNotReady(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// RestoreAsDocumented restores the region after SimulateDiskLoss. It takes the commands from the "Restore a backup" section
// of the given manual page, and runs them non-interactively on the first node.
func (r *Region) RestoreAsDocumented(ctx context.Context, page string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	_, section, _ := strings.Cut(string(text), "\n## Restore a backup\n")
	section, _, _ = strings.Cut(section, "\n#")
	if err := r.AwaitNotReady(ctx, "domicile restore"); err != nil {
		return err
	}
	node := r.Nodes[0]
	if err := node.Stop(); err != nil {
		return err
	}
	for line := range strings.Lines(section) {
		if args, ok := strings.CutPrefix(strings.TrimSpace(line), "domicile "); ok {
			if err := RunBinary(ctx, r.Binary,
				strings.Fields(strings.ReplaceAll(args, "/etc/domicile/domicile.yaml", node.ConfigFile()))...); err != nil {
				return err
			}
		}
	}
	if err := r.StartNodes(ctx, node); err != nil {
		return err
	}
	return RunBinary(ctx, r.Binary, "quiet", "end", "--yes", "--url", node.URL, "--token-file", r.OperatorTokenFile())
}
