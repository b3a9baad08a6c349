package e2e

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/test/region"
	"domicile/test/wait"
)

// shippingRegion is a region that backs up to a directory, with the users Ann, Bob and Cy.
type shippingRegion struct {
	regionWithBucket
	f            *fixture
	location     string
	ann, bob, cy string
}

func startShippingRegion(t *testing.T, size int) shippingRegion {
	location := t.TempDir()
	r := shippingRegion{location: location, regionWithBucket: regionWithBucket{t: t, Region: startRegion(t, func(o *region.Options) {
		o.Size, o.Configure = size, func(_ int, c *config.Config) { c.Backup = config.Backup{To: location} }
	})}}
	r.awaitMetric(backupVerifiedMetric)
	r.f = newFixture(t, r.Region, newIdPUser("bob", "Bob"))
	r.ann = r.f.provisionUser(t, r.Nodes[0], newIdPUser("ann", "Ann"))
	r.bob = r.f.provisionUser(t, r.Nodes[0], newIdPUser("bob", "Bob"))
	r.cy = r.f.provisionUser(t, r.Nodes[0], newIdPUser("cy", "Cy"))
	return r
}

// offline runs a command with the first node's configuration, and returns all of its output.
func (r shippingRegion) offline(args ...string) (string, error) {
	out, err := exec.CommandContext(r.t.Context(), binary, append(args, "--config", r.Nodes[0].ConfigFile())...).CombinedOutput()
	if err != nil {
		err = errors.New(string(out))
	}
	return string(out), err
}

func (r shippingRegion) requireOutput(args []string, wants ...string) {
	r.t.Helper()
	out, err := r.offline(args...)
	r.requireNoError(err)
	for _, want := range wants {
		if !strings.Contains(out, want) {
			r.t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}

// deactivateAnnAndEraseCy returns once both changes are in the backup location.
func (r shippingRegion) deactivateAnnAndEraseCy(node *region.Node) {
	r.f.setUserActive(r.t, node, r.ann, false)
	r.f.callSCIM(r.t, node, http.MethodDelete, "/Users/"+r.cy, nil)
	r.requireNoError(runCLI(r.t, r.Region, node, "user", "erase", "acme", r.cy, "--yes"))
	seq, _, err := node.FetchDigest(r.t.Context())
	r.requireNoError(err)
	wait.Until(r.t, "the log has the revocations", func() bool {
		var report struct{ Seq uint64 }
		out, err := r.offline("backup", "verify", "latest", "--output", "json")
		return err == nil && json.Unmarshal([]byte(out), &report) == nil && report.Seq >= seq
	})
}

func (r shippingRegion) checkUsers(annIsActive, cyExists bool) {
	r.t.Helper()
	if status, ann := r.f.callSCIM(r.t, r.Nodes[0], http.MethodGet, "/Users/"+r.ann, nil); status != http.StatusOK || ann["active"] != annIsActive {
		r.t.Errorf("Ann: status %d, %v", status, ann)
	}
	if status, _ := r.f.callSCIM(r.t, r.Nodes[0], http.MethodGet, "/Users/"+r.cy, nil); (status == http.StatusOK) != cyExists {
		r.t.Errorf("Cy: status %d", status)
	}
}

func (r shippingRegion) loseDisks(nodes ...*region.Node) {
	for _, node := range nodes {
		r.requireNoError(errors.Join(node.Kill(), os.RemoveAll(node.DataDir())))
	}
}

func TestShippedLog_latestKeepsLeaversOut(t *testing.T) {
	t.Parallel()
	r := startShippingRegion(t, 1)
	file := filepath.Join(t.TempDir(), "us.backup")
	r.requireNoError(runCLI(t, r.Region, r.Nodes[0], "backup", "create", "--out", file))
	r.deactivateAnnAndEraseCy(r.Nodes[0])
	var last api.LastBackup
	if err := r.CallAdmin(t.Context(), r.Nodes[0], http.MethodGet, "/backup/last", nil, &last); err != nil || last.LogLag == nil || last.IsLogLagging() {
		t.Errorf("got %+v, %v", last, err)
	}
	r.loseDisks(r.Nodes...)
	r.requireOutput([]string{"restore", "--backup", file}, "is further ahead")
	r.requireNoError(os.RemoveAll(r.Nodes[0].DataDir()))
	r.requireOutput([]string{"restore", "--from", "latest"}, "last change")
	r.requireNoError(r.StartNodes(t.Context(), r.Nodes...))
	r.checkUsers(false, false)
}

func TestShippedLog_earlierTimeNeedsConsentAndRepeatsErasures(t *testing.T) {
	t.Parallel()
	r := startShippingRegion(t, 1)
	browser, _ := r.f.signIn(t, r.Nodes[0], r.Nodes[0], r.f.idpUsers[0])
	if status, _ := r.f.getSession(t, browser, r.Nodes[0]); status != http.StatusOK {
		t.Fatalf("Bob's session has the status %d", status)
	}
	restore := []string{"restore", "--from", time.Now().UTC().Format(time.RFC3339Nano)}
	r.deactivateAnnAndEraseCy(r.Nodes[0])
	r.loseDisks(r.Nodes...)
	_, err := r.offline(restore...)
	r.requireError(err, "--discard-later")
	r.requireOutput(append(restore, "--discard-later"), "user.deactivated  acme", r.ann+"  ann")
	r.requireNoError(r.StartNodes(t.Context(), r.Nodes...))
	r.checkUsers(true, false)
	if status, _ := r.f.getSession(t, browser, r.Nodes[0]); status != http.StatusUnauthorized {
		t.Errorf("Bob's session has the status %d", status)
	}

	// The restored region becomes "latest", although the discarded log goes further.
	r.requireNoError(runCLI(t, r.Region, r.Nodes[0], "quiet", "end", "--yes"))
	r.awaitMetric(backupVerifiedMetric)
	r.requireNoError(errors.Join(r.Nodes[0].Stop(), r.StartNodes(t.Context(), r.Nodes...)))
	r.loseDisks(r.Nodes...)
	r.requireOutput([]string{"restore", "--from", "latest"})
	r.requireNoError(r.StartNodes(t.Context(), r.Nodes...))
	r.checkUsers(true, false)
}

func TestShippedLog_rolledBackRegionRefusesUntilAccepted(t *testing.T) {
	t.Parallel()
	for name, hasLog := range map[string]bool{"with a log": true, "with only a backup": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startShippingRegion(t, 3)
			images := t.TempDir()
			r.requireNoError(r.Stop())
			for _, node := range r.Nodes {
				r.requireNoError(exec.Command("cp", "-a", node.DataDir(), filepath.Join(images, node.Name)).Run())
			}
			r.requireNoError(r.StartNodes(t.Context(), r.Nodes...))
			r.deactivateAnnAndEraseCy(r.Nodes[0])
			if !hasLog {
				r.requireNoError(runCLI(t, r.Region, r.Nodes[0], "backup", "now"))
			}
			r.loseDisks(r.Nodes...)
			if !hasLog {
				r.requireNoError(os.RemoveAll(filepath.Join(r.location, "log")))
			}
			for _, node := range r.Nodes {
				r.requireNoError(errors.Join(os.Rename(filepath.Join(images, node.Name), node.DataDir()), node.Start()))
			}
			r.requireNoError(r.AwaitNotReady(t.Context(), "domicile backup accept-rollback"))
			for _, node := range r.Nodes {
				if status, _ := r.f.callSCIM(t, node, http.MethodGet, "/Users/"+r.ann, nil); status != http.StatusServiceUnavailable {
					t.Errorf("%s returned the status %d", node.Name, status)
				}
			}
			r.requireOutput([]string{"backup", "accept-rollback"})
			r.requireNoError(r.AwaitReady(t.Context()))
			r.checkUsers(true, true)
		})
	}
}

func TestShippedLog_continuesSurvivingDisk(t *testing.T) {
	t.Parallel()
	r := startShippingRegion(t, 3)
	r.requireNoError(r.Nodes[0].Stop())
	r.deactivateAnnAndEraseCy(r.Nodes[1])
	r.loseDisks(r.Nodes[1:]...)
	r.requireOutput([]string{"restore", "--from-data", r.Nodes[0].DataDir(), "--yes"}, "adds the changes until")
	r.requireNoError(r.StartNodes(t.Context(), r.Nodes...))
	r.checkUsers(false, false)
}

func TestShippedLog_restoresOrganizationToATimeAfterTheBackup(t *testing.T) {
	t.Parallel()
	r := startShippingRegion(t, 1)
	cli := func(args ...string) { r.requireNoError(runCLI(t, r.Region, r.Nodes[0], args...)) }
	cli("team", "create", "acme", "--name", "Sales")
	at := time.Now().UTC().Format(time.RFC3339Nano)
	cli("team", "create", "acme", "--name", "Later")
	var list struct{ Teams []struct{ ID, Name string } }
	listTeams := func() {
		r.requireNoError(r.CallAdmin(t.Context(), r.Nodes[0], http.MethodGet, "/organizations/"+r.f.org.ID+"/teams", nil, &list))
	}
	listTeams()
	for _, team := range list.Teams {
		cli("team", "delete", "acme", team.ID, "--yes")
	}
	r.deactivateAnnAndEraseCy(r.Nodes[0])
	var found struct{ Connections []struct{ ID string } }
	r.requireNoError(r.CallAdmin(t.Context(), r.Nodes[0], http.MethodGet, "/organizations/"+r.f.org.ID+"/connections", nil, &found))
	cli("connection", "delete", "acme", found.Connections[0].ID, "--yes")
	out, err := exec.CommandContext(t.Context(), binary, "org", "restore", "acme", "--from", at, "--yes",
		"--url", r.Nodes[0].URL, "--token-file", r.OperatorTokenFile()).CombinedOutput()
	if offered := regexp.MustCompile(`--from \S+Z --also`); err != nil || !offered.Match(out) {
		t.Errorf("the command that also restores the connection does not select the same time: %v: %s", err, out)
	}
	if listTeams(); !slices.EqualFunc(list.Teams, []string{"Sales"}, func(team struct{ ID, Name string }, name string) bool { return team.Name == name }) {
		t.Errorf("the teams are %v", list.Teams)
	}
	r.checkUsers(false, false)
}
