package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/fsm/levels"
	"domicile/test/region"
)

// rollbackPlan follows "Roll back an upgrade" in docs/upgrading.md. That leaves two histories in the backup location.
var rollbackPlan = upgradePlan{name: "with rollbacks and a restore", runAlone: (*upgradeTest).runRollbacks}

// maxLoss is the age from which an acknowledged write must survive the loss of all disks.
const maxLoss = 10 * time.Second

// rollbackTest writes one request at a time, so it knows exactly which users the region must have.
type rollbackTest struct {
	*upgradeTest
	location     string
	organization region.Organization
	created      int
	want         map[string]bool // whether each user is active, by ID
	inBackup     map[string]bool // want, at the time of the backup before the upgrade
}

func (u *upgradeTest) runRollbacks(ctx context.Context) (err error) {
	r := &rollbackTest{upgradeTest: u, want: make(map[string]bool)}
	if r.location, err = filepath.Abs(filepath.Join(u.dir, "backups")); err != nil {
		return err
	}
	if err := os.MkdirAll(r.location, 0o700); err != nil {
		return err
	}
	u.region, err = region.Start(ctx, region.Options{
		Binary: u.old, Dir: filepath.Join(u.dir, "region"), Configure: func(_ int, c *config.Config) { c.Backup.To = r.location },
	})
	if err != nil {
		return err
	}
	defer u.region.Close()
	if u.clients, err = newTestCluster(u.region, u.dir); err != nil {
		return err
	}
	defer u.clients.close()
	if r.organization, err = u.region.NewOrganization(ctx, u.region.Nodes[0], "acme", ""); err != nil {
		return err
	}
	for _, step := range r.steps() {
		began := time.Now()
		if err := inOrder(step.do, u.clients.awaitHealthy, r.checkUsers)(ctx); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		step.printPassed(began)
	}
	return nil
}

func (r *rollbackTest) steps() []upgradeStep {
	nodes := r.clients.nodes
	first, second, last := nodes[0], nodes[1], nodes[2]
	write, atOldLevel := r.write(10), checkLevel(levels.Previous, nodes...)
	upgradeTwo := inOrder(r.restart(r.current, first, second), r.transferLeadership(first), write, atOldLevel)
	upgradeLast := inOrder(r.restart(r.current, last), func(ctx context.Context) error { return r.region.AwaitLevel(ctx, levels.Max) })
	return []upgradeStep{
		{"the old release backs up to a directory", inOrder(write, r.awaitFile("*.backup"))},
		{"two nodes are upgraded, and one of them leads", upgradeTwo},
		{"both are rolled back before the last node is upgraded", inOrder(r.restart(r.old, first, second), r.transferLeadership(first), write)},
		{"both are upgraded again, and the old command line takes a backup", inOrder(upgradeTwo, r.backUpAndRemember)},
		// This history gets more changes than the second one ever does, so that a restore cannot choose by seq.
		{"the last node is upgraded, and the first history reaches the backup location", inOrder(upgradeLast, r.write(200), awaitMaxLoss, r.awaitFile("log/*"))},
		{"the old release restores the backup from before the upgrade", inOrder(r.restoreWithOldRelease, r.region.EndQuietMode, write, atOldLevel)},
		{"two nodes are upgraded in the second history", upgradeTwo},
		{"the last node is upgraded again", inOrder(upgradeLast, write)},
		{"the region serves after a crash of all nodes", inOrder(r.crashAllNodes, write)},
		{"all disks are lost, and the latest state is that of the second history", inOrder(awaitMaxLoss, r.restoreLatest)},
		{"the restored region leaves quiet mode, and accepts writes", inOrder(r.region.EndQuietMode, write)},
	}
}

// write returns an action that creates users through each node in turn, and deactivates some. It ends with a create, which
// only the regular shipping of the log saves.
func (r *rollbackTest) write(users int) func(context.Context) error {
	return func(ctx context.Context) error {
		for i := range users {
			r.created++
			scim := r.organization.SCIMClient(r.region.Nodes[i%len(r.region.Nodes)])
			id, err := scim.CreateUser(ctx, fmt.Sprintf("user-%d@acme.example", r.created))
			stays := i%10 != 0
			if err == nil && !stays {
				err = scim.DeactivateUser(ctx, id)
			}
			if err != nil {
				return err
			}
			r.want[id] = stays
		}
		return nil
	}
}

func (r *rollbackTest) checkUsers(ctx context.Context) error {
	for _, node := range r.region.Nodes {
		got, err := r.organization.SCIMClient(node).ListUsers(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", node.Name, err)
		}
		if !maps.Equal(got, r.want) {
			return fmt.Errorf("the %d users of %s differ from the %d that were written in this history", len(got), node.Name, len(r.want))
		}
	}
	return nil
}

func awaitMaxLoss(ctx context.Context) error { return sleep(ctx, maxLoss) }

// awaitFile returns an action that waits until a file in the backup location matches the pattern.
func (r *rollbackTest) awaitFile(pattern string) func(context.Context) error {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, settleTimeout)
		defer cancel()
		return retry(ctx, func(int) error {
			if files, _ := filepath.Glob(filepath.Join(r.location, pattern)); len(files) == 0 {
				return fmt.Errorf("the backup location has no %s", pattern)
			}
			return nil
		})
	}
}

func (r *rollbackTest) backUpAndRemember(ctx context.Context) error {
	r.inBackup = maps.Clone(r.want)
	return r.backUp(ctx)
}

func (r *rollbackTest) restoreWithOldRelease(ctx context.Context) error {
	r.want = r.inBackup
	if err := r.region.Stop(); err != nil {
		return err
	}
	return r.restore(ctx, r.old, "--backup", r.backupFile())
}

func (r *rollbackTest) restoreLatest(ctx context.Context) error {
	return errors.Join(r.restore(ctx, r.current, "--from", "latest"),
		region.RunBinary(ctx, r.current, "backup", "verify", "latest", "--config", r.region.Nodes[0].ConfigFile()))
}

// restore deletes all data, restores the first node with the given binary, and starts all nodes with it. That binary is also
// the command line from then on.
func (r *rollbackTest) restore(ctx context.Context, binary string, source ...string) error {
	if err := r.region.Destroy(); err != nil {
		return err
	}
	if err := region.RunBinary(ctx, binary, append([]string{"restore", "--config", r.region.Nodes[0].ConfigFile()}, source...)...); err != nil {
		return err
	}
	r.region.Binary = binary
	for _, tn := range r.clients.nodes {
		if err := startWith(binary, tn); err != nil {
			return err
		}
	}
	return inOrder(r.region.AwaitReady, r.clients.awaitHealthy)(ctx)
}
