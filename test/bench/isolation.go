package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/pause"
	"domicile/test/region"
)

// isolationPrefix is the name prefix of the rows that show how an operation on a large organization delays a small one.
const isolationPrefix = "isolation: "

const (
	usersPerSession = 10  // one in this many users is signed in when the organization is suspended
	importedTeams   = 100 // number of teams in the imported file
)

// isolationBench holds the cluster of the large organization, and the cluster that the organization moves to.
type isolationBench struct {
	*benchmarkTarget
	destination *benchmarkTarget
	bystanders  []bystanders // clients of a small organization in each cluster; the first is in the original cluster
	deleted     bool
	frozenFor   time.Duration // the longest wait of the large organization's own writes during its move

	signedIn      int       // number of users who have signed in
	restoredUntil time.Time // when the restored access expires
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
	{"mappings off", prepareMappings("auto"), switchMappings("manual")},
	{"mappings on", prepareMappings("manual"), switchMappings("auto")},
	{"mappings during a sync", prepareMappings("auto"), (*isolationBench).switchMappingsDuringSync},
	{"mappings with restored grants", (*isolationBench).restoreLostTeams, switchMappings("auto")},
	{"mappings during edits", prepareMappings("auto"), (*isolationBench).switchMappingsDuringEdits},
	{"mappings with a conversion", (*isolationBench).detachUsers, (*isolationBench).switchMappingsWithConversion},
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
	for _, step := range slices.Concat(isolationSteps, everybodySteps) {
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
	return b.signInUsers(ctx, len(b.users)/usersPerSession)
}

// signInUsers connects an identity provider and signs in the first users, unless an earlier step has done so.
func (b *isolationBench) signInUsers(ctx context.Context, count int) error {
	if b.signedIn > 0 {
		return nil
	}
	signIns, err := newSignInBench(ctx, b.benchmarkTarget)
	if err != nil {
		return err
	}
	b.signedIn = count
	return forEachUser(count, func(n int) error {
		br, err := signIns.newBrowser(n)
		if err == nil {
			_, err = br.signIn(ctx, userEmail(n))
		}
		return err
	})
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
	b.frozenFor = wait.worst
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
