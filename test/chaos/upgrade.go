package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/fsm/levels"
	build "domicile/internal/release"
	"domicile/test/region"
)

// release is an entry in the RELEASES file.
type release struct {
	version, commit string
	hasFullLogs     bool // whether the upgrade is tested with full logs
	hasGoogleSync   bool
}

// firstWithFullLogs is the oldest release that is upgraded with full logs, which take long to write.
const firstWithFullLogs = "v0.19"

// firstWithGoogleSync is the oldest release that can sync from Google Workspace.
const firstWithGoogleSync = "v0.41"

func readReleases() ([]release, error) {
	text, err := os.ReadFile("RELEASES")
	if err != nil {
		return nil, err
	}
	var list []release
	hasFullLogs, hasGoogleSync := false, false
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] != "#" {
			hasFullLogs = hasFullLogs || fields[0] == firstWithFullLogs
			hasGoogleSync = hasGoogleSync || fields[0] == firstWithGoogleSync
			list = append(list, release{fields[0], fields[1], hasFullLogs, hasGoogleSync})
		}
	}
	if len(list) == 0 {
		return nil, errors.New("RELEASES lists no releases")
	}
	return list, nil
}

// runUpgradeTests tests the upgrade from each release to the current binary.
func runUpgradeTests(ctx context.Context, s settings) error {
	list, err := readReleases()
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(r release) bool { return s.from != "" && r.version != s.from })
	if len(list) == 0 {
		return fmt.Errorf("RELEASES does not list %s", s.from)
	}
	for _, from := range list {
		if err := runUpgradeTest(ctx, s, from, filepath.Join(s.dir, from.version)); err != nil {
			return fmt.Errorf("from %s: %w (files in %s)", from.version, err, s.dir)
		}
	}
	return nil
}

// buildRelease returns the path of a release's binary in bin/releases. It builds the release's commit if the binary is missing.
func buildRelease(ctx context.Context, from release, dir string) (string, error) {
	binary, err := filepath.Abs(filepath.Join("bin", "releases", "domicile-"+from.commit))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(binary); err == nil {
		return binary, nil
	}
	fmt.Printf("      building %s\n", from.version)
	source := filepath.Join(dir, "source")
	if err := os.MkdirAll(source, 0o700); err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	// The test does not measure speed, and the release's own packages build several times faster without optimization.
	// The binary gets its name last, so that an interrupted build leaves none.
	const script = `git archive "$1" | tar -x -C "$2" && cd "$2" &&
		GOGC=500 go build -gcflags='domicile/...=-N -l -dwarf=false' -o "$3.partial" ./cmd/domicile && mv "$3.partial" "$3"`
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", script, "bash", from.commit, source, binary)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w: %s", from.version, err, out)
	}
	return binary, nil
}

// upgradeStep is one step of the upgrade test.
type upgradeStep struct {
	name      string
	do        func(context.Context) error
	condition stepCondition
}

// stepCondition restricts a step to upgrades from certain releases.
type stepCondition int

const (
	always       stepCondition = iota
	ifLowerLevel               // the old release has a lower level than the current one
	ifSameLevel                // the old release has the same level as the current one
	ifFullLogs                 // the old release is firstWithFullLogs or later
	ifGoogleSync               // the old release is firstWithGoogleSync or later
)

func (c stepCondition) isMet(from release, level uint64) bool {
	switch c {
	case ifLowerLevel:
		return level < levels.Max
	case ifSameLevel:
		return level == levels.Max
	case ifFullLogs:
		return from.hasFullLogs
	case ifGoogleSync:
		return from.hasGoogleSync
	}
	return true
}

// These constants set the number of clients during an upgrade, and the pause between writes.
const (
	upgradeWriters, upgradeReaders = 4, 4
	upgradeThink                   = 5 * time.Millisecond
)

// runUpgradeTest upgrades a region from an old release to the current binary while clients write and read. The clients
// check only that the responses are correct, because the regular chaos test already covers latency.
func runUpgradeTest(ctx context.Context, s settings, from release, dir string) error {
	fmt.Printf("%s → current\n", from.version)
	old, err := filepath.Abs(s.old)
	if s.old == "" {
		old, err = buildRelease(ctx, from, dir)
	}
	if err != nil {
		return err
	}
	users, err := newSignInFixture()
	if err != nil {
		return err
	}
	defer users.close()
	workspace, err := newGoogleFixture()
	if err != nil {
		return err
	}
	defer workspace.google.Close()
	configure := func(node int, c *config.Config) {
		users.applyNodeConfig(node, c)
		if from.hasFullLogs {
			c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")} // see forwardingProxy
		}
		if from.hasGoogleSync {
			c.IdP.GoogleURL = workspace.google.URL()
		}
	}
	r, err := region.Start(ctx, region.Options{
		Binary: old, Dir: filepath.Join(dir, "region"), Configure: configure, Launcher: gomaxprocsCommandPrefix,
	})
	if err != nil {
		return err
	}
	defer r.Close()
	organization, err := r.NewOrganization(ctx, r.Nodes[0], "acme", "", "acme.example")
	if err != nil {
		return err
	}
	if err := users.setUp(ctx, r, organization); err != nil {
		return err
	}
	logs, err := newFullLogs(r, users.login, dir)
	if err != nil {
		return err
	}
	defer logs.idp.Close()
	clients, err := newTestCluster(r, dir)
	if err != nil {
		return err
	}
	loadCtx, stop := context.WithCancel(ctx)
	defer clients.running.Wait()
	defer stop()
	if err := clients.setUp(loadCtx); err != nil {
		return err
	}
	if err := clients.startClients(loadCtx, upgradeWriters, upgradeReaders, upgradeThink, s.seed); err != nil {
		return err
	}
	for _, tn := range clients.nodes {
		tn.beginFault(faultCrash)
	}
	leader, err := clients.findLeader(ctx)
	if err != nil {
		return err
	}
	before, err := leader.node.FetchStatus(ctx)
	if err != nil {
		return err
	}
	writes, witnesses := 0, len(r.Nodes)
	if from.version == build.Version() {
		witnesses = 1 // A node that restarts with the same release forgets the last comparison, and may wait a day for the next.
	}
	for _, step := range upgradeSteps(clients, users, logs, workspace, leader, old, s.binary, before.Level, witnesses) {
		if !step.condition.isMet(from, before.Level) {
			continue
		}
		began := time.Now()
		err := errors.Join(users.changeGroups(ctx), step.do(ctx), users.checkAllClaims(ctx))
		result := clients.recorder.takeStats()
		if writes += len(result.acks); result.violations > 0 {
			err = errors.Join(err, fmt.Errorf("%d violations: %s", result.violations, strings.Join(result.examples, "\n")))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Printf("  ok  %-68s %6.1f s\n", step.name, time.Since(began).Seconds())
	}
	fmt.Printf("      %d writes; the claims were verified %d times\n", writes, users.verified)
	return nil
}

// gomaxprocsCommandPrefix returns a command prefix that gives each node a different GOMAXPROCS value. This checks that the
// setting does not affect a node's digest.
func gomaxprocsCommandPrefix(node int) []string {
	return []string{"env", fmt.Sprint("GOMAXPROCS=", []int{1, 2, 8}[node])}
}

// upgradeSteps returns the steps of the upgrade test in order. The leader is upgraded last.
func upgradeSteps(
	clients *testCluster, users *signInFixture, logs *fullLogs, workspace *googleFixture, leader *testNode,
	old, current string, level uint64, witnesses int,
) []upgradeStep {
	r, followers := clients.region, clients.nodesExcept(leader)
	restartWith := func(tn *testNode, binary string) func(context.Context) error {
		return func(ctx context.Context) error {
			if err := tn.node.Stop(); err != nil {
				return err
			}
			tn.node.SetBinary(binary)
			return errors.Join(tn.start(), clients.awaitHealthy(ctx))
		}
	}
	audit := func(ctx context.Context) error {
		clients.audit(ctx)
		return ctx.Err()
	}
	eraseAndAudit := func(worker int) func(context.Context) error {
		return func(ctx context.Context) error {
			return errors.Join(logs.write(ctx), logs.eraseUsers(ctx, worker), logs.write(ctx), audit(ctx))
		}
	}
	// expected status of endQuietMode during the upgrade; it requires level 6, and level 7 added no requests to test
	earlyStatus := http.StatusNoContent
	return []upgradeStep{
		{"clients are running", func(ctx context.Context) error { return sleep(ctx, 2*time.Second) }, always},
		{"the old release syncs an organization from Google", func(ctx context.Context) error {
			return workspace.setUp(ctx, r, users.login)
		}, ifGoogleSync},
		{"the logs of an organization are full", func(ctx context.Context) error {
			clients.gate.Lock() // The clients would slow this down, and would grow the data that each audit reads.
			defer clients.gate.Unlock()
			return errors.Join(logs.fill(ctx), logs.exportAuditLogs(ctx, "old-"))
		}, ifFullLogs},
		{"the first follower is upgraded", restartWith(followers[0], current), always},
		{"old and new nodes agree after evictions and an erasure", eraseAndAudit(0), ifFullLogs},
		{"features of a newer level wait for that level", func(ctx context.Context) error {
			return endQuietMode(ctx, r, followers[0].node, earlyStatus)
		}, ifLowerLevel},
		{"the first follower is rolled back and upgraded again", func(ctx context.Context) error {
			return errors.Join(restartWith(followers[0], old)(ctx), restartWith(followers[0], current)(ctx))
		}, always},
		{"the second follower is upgraded", restartWith(followers[1], current), always},
		{
			"the region is still at the old level", func(ctx context.Context) error { return r.AwaitLevel(ctx, level) },
			ifLowerLevel,
		},
		{"the leader is upgraded", restartWith(leader, current), always},
		{
			"the region reaches the current level",
			func(ctx context.Context) error { return r.AwaitLevel(ctx, levels.Max) }, always,
		},
		{"features of the current level work", func(ctx context.Context) error {
			return endQuietMode(ctx, r, r.Nodes[0], http.StatusNoContent)
		}, always},
		{"the first runs of the Google sync change nobody", workspace.checkNobodyChanges, ifGoogleSync},
		{"the Google sync follows the same accounts as before", workspace.checkAccountsAreFollowed, ifGoogleSync},
		{
			"the nodes compare their full state and find no difference",
			func(ctx context.Context) error { return r.AwaitMatchingState(ctx, witnesses) }, always,
		},
		{"a node with an empty disk joins from a snapshot", func(ctx context.Context) error {
			return errors.Join(logs.write(ctx), logs.rejoinFromSnapshot(ctx, clients, followers[1]), audit(ctx))
		}, ifFullLogs},
		{"upgraded and joined nodes agree after more rows and an erasure", eraseAndAudit(1), ifFullLogs},
		{"the old release's audit exports verify, and new ones continue them", func(ctx context.Context) error {
			return logs.verifyAuditLogs(ctx, old, current)
		}, ifFullLogs},
		{"the nodes agree and have every acknowledged write exactly once", audit, always},
		{"the data survives a restart of all nodes", func(ctx context.Context) error {
			err := killAllNodes(ctx, &trial{cluster: clients})
			for _, tn := range clients.nodes {
				err = errors.Join(err, tn.start())
			}
			return errors.Join(err, clients.awaitHealthy(ctx), audit(ctx))
		}, always},
		{
			"the old release rejects the new data",
			func(ctx context.Context) error { return checkOldBinaryRejectsData(ctx, r.Nodes[0], old) }, ifLowerLevel,
		},
		{"the old release runs on the new data", func(ctx context.Context) error {
			return errors.Join(restartWith(clients.nodes[0], old)(ctx), audit(ctx))
		}, ifSameLevel},
	}
}

// endQuietMode sends the request that ends quiet mode, and checks the response status. The test uses this request
// because it was the first feature added in level 6.
func endQuietMode(ctx context.Context, r *region.Region, node *region.Node, want int) error {
	status, raw, err := region.SendJSONRequest(ctx, r.Client, http.MethodPost, node.URL+"/api/v1/quiet/end", r.Operator,
		"application/json", map[string]any{})
	if err != nil {
		return err
	}
	if status != want {
		return fmt.Errorf("got status %d, want %d: %s", status, want, raw)
	}
	return nil
}

// checkOldBinaryRejectsData checks that the old binary refuses to start with the node's data, and that it logs the reason.
func checkOldBinaryRejectsData(ctx context.Context, node *region.Node, old string) error {
	if err := node.Stop(); err != nil {
		return err
	}
	node.SetBinary(old)
	if err := node.Start(); err != nil {
		return err
	}
	exit, err := node.Wait(20 * time.Second)
	if err != nil || exit == nil {
		return fmt.Errorf("the old release is still running or exited without an error: %v", errors.Join(exit, err))
	}
	log, err := os.ReadFile(node.LogFile())
	if err != nil {
		return err
	}
	if !strings.Contains(string(log), "run a newer release") &&
		!strings.Contains(string(log), "run the release that wrote it") {
		return errors.New("the old release did not log that a newer release is required")
	}
	return nil
}
