package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"text/tabwriter"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/pause"
	"domicile/test/region"
)

// isolationPrefix is the name prefix of the rows that show how an operation on a large organization delays a small one.
const isolationPrefix = "isolation: "

// isolationGoal limits the longest wait of the small organization, in milliseconds.
var isolationGoal = goal{max: 100}

const (
	usersPerSession = 10  // one in this many users is signed in when the organization is suspended
	importedTeams   = 100 // number of teams in the imported file
	// settleTime extends each measurement, because followers apply a command after the leader has responded.
	settleTime = 500 * time.Millisecond
)

// isolationBench holds the cluster of the large organization, and the cluster that the organization moves to.
type isolationBench struct {
	*benchmarkTarget
	destination *benchmarkTarget
	bystanders  []bystanders // clients of a small organization in each cluster; the first is in the original cluster
	deleted     bool
	moveReport  string
}

// An isolationStep is an operation on the large organization. Only run is measured. Every prepare function creates what its
// step needs, so that each step can be selected alone.
type isolationStep struct {
	name         string
	prepare, run func(*isolationBench, context.Context) error
}

var isolationSteps = []isolationStep{
	{"nothing", nil, func(_ *isolationBench, ctx context.Context) error { return pause.For(ctx, 5*time.Second) }},
	{"group of everybody", nil, (*isolationBench).createAllUsersGroup},
	{"mappings off", (*isolationBench).createAllUsersGroup, switchMappings("manual")},
	{"mappings on", func(b *isolationBench, ctx context.Context) error {
		return errors.Join(b.createAllUsersGroup(ctx), switchMappings("manual")(b, ctx))
	}, switchMappings("auto")},
	{"mappings during a sync", (*isolationBench).createAllUsersGroup, func(b *isolationBench, ctx context.Context) error {
		// Replacing users leaves the preview valid, but changes the data from which the nodes prepare the command.
		var err error
		wait := measureWaitsDuring([]bystanders{b.newPutClients(1)}, func() { err = switchMappings("manual")(b, ctx) })
		return errors.Join(err, wait[0].err)
	}},
	{"export", nil, (*isolationBench).export},
	accessReportStep,
	{"backup", nil, func(b *isolationBench, ctx context.Context) error {
		return b.CallAdmin(ctx, b.Nodes[0], http.MethodPost, "/backups", nil, nil)
	}},
	{"snapshot", (*isolationBench).writeUntilSnapshot, func(b *isolationBench, ctx context.Context) error {
		return awaitSnapshots(ctx, b.Region, 0)
	}},
	{"suspension", (*isolationBench).openSessions, func(b *isolationBench, ctx context.Context) error {
		return errors.Join(b.setSuspended(ctx, true), b.setSuspended(ctx, false))
	}},
	{"deletion", nil, (*isolationBench).deleteOrganization},
	{"restore", (*isolationBench).deleteOrganization, (*isolationBench).restoreOrganization},
	{"move", (*isolationBench).prepareMove, (*isolationBench).move},
	{"import", (*isolationBench).writeImportFile, (*isolationBench).importUsers},
}

func isolationRowNames() (names []string) {
	for _, step := range isolationSteps {
		names = append(names, isolationPrefix+step.name)
	}
	return names
}

// A targetStarter starts a region with a large organization. If the target is not nil, the caller must close it.
type targetStarter func(region.Options) (*benchmarkTarget, error)

// withNewUsers returns a targetStarter whose organization has no history.
func withNewUsers(ctx context.Context, users int) targetStarter {
	return func(options region.Options) (*benchmarkTarget, error) {
		return startBenchmarkTarget(ctx, options, users)
	}
}

// startIsolationBench starts a region with a backup location. The caller must close the result even if there is an error.
func startIsolationBench(options region.Options, start targetStarter) (*isolationBench, error) {
	backups := filepath.Join(options.Dir, "backups")
	if err := os.MkdirAll(backups, 0o700); err != nil {
		return &isolationBench{}, err
	}
	options.Configure = func(_ int, c *config.Config) { c.Backup.To = backups }
	p, err := start(options)
	return &isolationBench{benchmarkTarget: p}, err
}

// measureIsolation runs the selected steps in a new region, and prints the longest wait of a small organization during each.
func measureIsolation(ctx context.Context, w io.Writer, s settings, dir string) error {
	b, err := startIsolationBench(region.Options{Binary: s.binary, Dir: filepath.Join(dir, "isolation")}, withNewUsers(ctx, s.large))
	defer b.close()
	if err != nil {
		return err
	}
	if err := b.addBystanders(ctx, b.benchmarkTarget); err != nil {
		return err
	}
	fmt.Fprintf(w, "\nA small organization during operations on %d users\n", s.large)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "operation\tduration s\tlongest wait ms\twanted\t\n")
	for _, step := range isolationSteps {
		if s.isSelected(isolationPrefix + step.name) {
			if err := b.measure(ctx, t, step); err != nil {
				return errors.Join(fmt.Errorf("%s: %w", step.name, err), t.Flush())
			}
			fmt.Fprintf(os.Stderr, "%s%s done\n", isolationPrefix, step.name)
		}
	}
	fmt.Fprint(t, b.moveReport)
	return t.Flush()
}

// measure runs one step, and prints a row for each cluster.
func (b *isolationBench) measure(ctx context.Context, w io.Writer, step isolationStep) error {
	// Start without a snapshot in progress, so that the wait belongs to this step.
	err := awaitSnapshots(ctx, b.Region, 0)
	if step.prepare != nil {
		err = errors.Join(err, step.prepare(b, ctx))
	}
	if err != nil {
		return err
	}
	var took time.Duration
	waits := measureWaitsDuring(b.bystanders, func() {
		began := time.Now()
		err = step.run(b, ctx)
		took = time.Since(began)
		time.Sleep(settleTime)
	})
	for i, wait := range waits {
		name := step.name
		if len(waits) > 1 {
			name += []string{" out", " in"}[i]
		}
		fmt.Fprintf(w, "%s\t%.1f\t%.0f\t%s\t\n", name, took.Seconds(), toMillis(wait.worst), isolationGoal.evaluate(toMillis(wait.worst)))
		err = errors.Join(err, wait.err)
	}
	b.closeDestination()
	return err
}

func (b *isolationBench) addBystanders(ctx context.Context, cluster *benchmarkTarget) error {
	clients, err := cluster.newBystanders(ctx)
	b.bystanders = append(b.bystanders, clients)
	return err
}

func (b *isolationBench) closeDestination() {
	if b.destination != nil {
		_ = b.destination.Close()
		b.destination, b.bystanders = nil, b.bystanders[:1]
	}
}

func (b *isolationBench) close() {
	b.closeDestination()
	if b.benchmarkTarget != nil {
		_ = b.Close()
	}
}

func (b *isolationBench) createAllUsersGroup(context.Context) (err error) {
	if b.allUsersGroupID == "" {
		b.allUsersGroupID, err = b.createGroup(b.nodeAddress(0), "group of everybody", b.users)
	}
	return err
}

// switchMappings returns a step that changes the mode of the group mappings. In manual mode, no group is mapped, so every user
// loses a team.
func switchMappings(mode string) func(*isolationBench, context.Context) error {
	return func(b *isolationBench, ctx context.Context) error {
		path := "/organizations/" + b.org.ID + "/access"
		var preview struct{ Preview string }
		if err := b.CallAdmin(ctx, b.Nodes[0], http.MethodPost, path+"/preview", map[string]any{"mode": mode}, &preview); err != nil {
			return err
		}
		return b.CallAdmin(ctx, b.Nodes[0], http.MethodPut, path, map[string]any{"mode": mode, "preview": preview.Preview}, nil)
	}
}

// writeUntilSnapshot replaces users until a node starts a snapshot, because there is no API that requests one.
func (b *isolationBench) writeUntilSnapshot(ctx context.Context) error {
	clients := b.newPutClients(largeClients)
	for began := time.Now(); !isWritingSnapshot(b.Region); {
		if time.Since(began) > restartTimeout {
			return errors.New("no node has started a snapshot")
		}
		if err := errors.Join(ctx.Err(), runClients(clients, 100*time.Millisecond, zeroCPUTime).err); err != nil {
			return err
		}
	}
	return nil
}

// openSessions signs in some of the users, because a suspension ends their sessions.
func (b *isolationBench) openSessions(ctx context.Context) error {
	signIns, err := newSignInBench(ctx, b.benchmarkTarget)
	if err != nil {
		return err
	}
	errs := make([]error, signInClients)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			for n := i; n < len(b.users)/usersPerSession && errs[i] == nil; n += len(errs) {
				var br *browser
				if br, errs[i] = signIns.newBrowser(n); errs[i] == nil {
					_, errs[i] = br.signIn(ctx, userEmail(n))
				}
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (b *isolationBench) setSuspended(ctx context.Context, suspended bool) error {
	return b.CallAdmin(ctx, b.Nodes[0], http.MethodPatch, "/organizations/"+b.org.ID, map[string]any{"suspended": suspended}, nil)
}

func (b *isolationBench) export(ctx context.Context) error {
	return b.runCLI(ctx, "org", "export", b.org.ID, "--out", filepath.Join(b.Dir, "export"))
}

// accessReportStep downloads the signed report, which costs more than the plain one. Every user has a role and at least one team.
var accessReportStep = isolationStep{"access report", (*isolationBench).createAllUsersGroup, func(b *isolationBench, ctx context.Context) error {
	return b.runCLI(ctx, "access-report", "sign", b.org.ID, "--out", filepath.Join(b.Dir, "access-report.zip"))
}}

func (b *isolationBench) deleteOrganization(ctx context.Context) error {
	if b.deleted {
		return nil
	}
	b.deleted = true
	return b.runCLI(ctx, "org", "delete", b.org.ID, "--yes")
}

func (b *isolationBench) restoreOrganization(ctx context.Context) error {
	if !b.deleted {
		return nil
	}
	b.deleted = false
	return b.runCLI(ctx, "org", "restore", b.org.ID, "--yes")
}

// prepareMove starts the second cluster, and consents to the move.
func (b *isolationBench) prepareMove(ctx context.Context) error {
	if err := b.restoreOrganization(ctx); err != nil {
		return err
	}
	r, err := region.Start(ctx, region.Options{Binary: b.Binary, Dir: filepath.Join(b.Dir, "destination"), Size: b.Size})
	if err != nil {
		return err
	}
	b.destination = &benchmarkTarget{Region: r}
	return errors.Join(b.addBystanders(ctx, b.destination), b.PrepareMove(ctx, b.org, r))
}

// move moves the large organization, whose identity provider keeps writing.
func (b *isolationBench) move(ctx context.Context) (err error) {
	provider := bystanders{func() error { return b.createUserInEitherCluster(ctx) }}
	wait := measureWaitsDuring([]bystanders{provider}, func() { err = b.MoveOrganization(ctx, b.org, b.destination.Region, 0) })[0]
	b.moveReport = fmt.Sprintf("the moved organization's writes waited %.1f s; a node in the new cluster has %d MiB resident\n",
		wait.worst.Seconds(), residentBytes(b.destination.Nodes[0].PID())>>20)
	return errors.Join(err, wait.err)
}

// createUserInEitherCluster creates a user in whichever cluster currently accepts the organization's writes.
func (b *isolationBench) createUserInEitherCluster(ctx context.Context) (err error) {
	user := map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": fmt.Sprint("moving-", b.unique.Add(1)),
	}
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
		for _, node := range []*region.Node{b.Nodes[0], b.destination.Nodes[0]} {
			if err = b.org.SCIMClient(node).Do(ctx, http.MethodPost, "/Users", user, nil); err == nil {
				return nil
			}
		}
	}
	return err
}

func (b *isolationBench) importFile() string { return filepath.Join(b.Dir, "users.csv") }

// writeImportFile creates an empty organization, and a CSV file with as many users as the large organization has.
func (b *isolationBench) writeImportFile(ctx context.Context) error {
	if _, err := b.NewOrganization(ctx, b.Nodes[0], "imported", "", "imported.example"); err != nil {
		return err
	}
	file := bytes.NewBufferString("id,email,name,teams\n")
	for n := range b.users {
		fmt.Fprintf(file, "%d,u%[1]d@imported.example,Person %[1]d,Team %d\n", n+1, n%importedTeams)
	}
	return os.WriteFile(b.importFile(), file.Bytes(), 0o600)
}

func (b *isolationBench) importUsers(ctx context.Context) error {
	return b.runCLI(ctx, "import", b.importFile(), "--organization", "imported")
}

// runCLI runs a command of the target's binary as the operator.
func (p *benchmarkTarget) runCLI(ctx context.Context, args ...string) error {
	return region.RunBinary(ctx, p.Binary, slices.Concat(args, []string{"--url", p.Nodes[0].URL, "--token-file", p.OperatorTokenFile()})...)
}
