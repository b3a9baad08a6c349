package e2e

import (
	"bytes"
	"errors"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/cluster/backup/backuptest"
	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
	"domicile/test/wait"
)

// regionWithBucket is a region that backs up to a bucket.
type regionWithBucket struct {
	*region.Region
	t      *testing.T
	bucket *backuptest.Server
}

func startRegionWithBucket(t *testing.T, change func(n int, c *config.Config)) regionWithBucket {
	bucket := backuptest.New(t, backuptest.Options{ObjectLock: true})
	secret := filepath.Join(t.TempDir(), "secret")
	if _, err := region.LoadOrCreateSecret(secret); err != nil {
		t.Fatal(err)
	}
	r := regionWithBucket{t: t, bucket: bucket}
	r.Region = startRegion(t, func(o *region.Options) {
		o.Configure = func(n int, c *config.Config) {
			c.Backup = config.Backup{
				To: "s3://backups/us",
				S3: config.S3{Endpoint: bucket.URL, AccessKey: backuptest.AccessKey, SecretKeyFile: secret},
			}
			change(n, c)
		}
	})
	return r
}

func (r regionWithBucket) requireNoError(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r regionWithBucket) requireError(err error, want string) {
	r.t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		r.t.Fatalf("got %v, want %q", err, want)
	}
}

// listBackups returns the object keys of the backups, oldest first.
func (r regionWithBucket) listBackups() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.bucket.Objects())), func(key string) bool {
		return path.Ext(key) != ".backup"
	})
}

func (r regionWithBucket) checkObjectsUnchanged(before map[string][]byte) {
	r.t.Helper()
	after := r.bucket.Objects()
	for key, content := range before {
		if !bytes.Equal(after[key], content) {
			r.t.Errorf("%s was deleted or changed", key)
		}
	}
}

// awaitMetric waits until a line of the leader's metrics matches the given regular expression.
func (r regionWithBucket) awaitMetric(sample string) {
	r.t.Helper()
	pattern := regexp.MustCompile(`(?m)^` + sample + `$`)
	wait.Until(r.t, "the leader exports "+sample, func() bool {
		leader, err := r.AwaitLeader(r.t.Context())
		return err == nil && pattern.MatchString(fetchBody(r.t.Context(), r.t, r.Region, leader.Ops+"/metrics"))
	})
}

// restart restarts all nodes, so that a new leader checks the bucket immediately. The last node starts with an empty
// disk.
func (r regionWithBucket) restart() {
	r.t.Helper()
	r.requireNoError(errors.Join(r.Close(), os.RemoveAll(r.Nodes[2].DataDir())))
	r.requireNoError(r.StartNodes(r.t.Context(), r.Nodes...))
}

const backupVerifiedMetric = `domicile_backup_proven_timestamp_seconds\S* 1\.\d+e\+09`

// A region can be restored from its bucket as the manual describes. The third node has an invalid S3 access key and
// cannot see the backups, but it still must not bootstrap a new region.
func TestDisaster_restoresFromBucketAsDocumented(t *testing.T) {
	t.Parallel()
	r := startRegionWithBucket(t, func(n int, c *config.Config) {
		if n == 2 {
			c.Backup.S3.AccessKey = "wrong"
		}
	})
	f := newFixture(t, r.Region)
	ada := f.provisionUser(t, r.Nodes[2], newIdPUser("ada", "Ada"))
	r.requireNoError(runCLI(t, r.Region, r.Nodes[1], "backup", "now"))
	r.requireError(runCLI(t, r.Region, r.Nodes[2], "org", "restore", "acme", "--from", "2100-01-01T00:00:00Z",
		"--dry-run"), "rejected the credentials")

	r.requireNoError(r.SimulateDiskLoss())
	r.requireNoError(r.AwaitNotReady(t.Context(), "domicile backup start-over"))
	before, backups := r.bucket.Objects(), r.listBackups()
	newest := backups[len(backups)-1]
	for _, node := range r.Nodes {
		wait.Until(t, "the log names the backup to restore", func() bool {
			log, err := os.ReadFile(node.LogFile())
			return err == nil && strings.Contains(string(log), "the newest is "+path.Base(newest)) &&
				strings.Contains(string(log), "domicile restore --config FILE --from latest")
		})
	}
	file := filepath.Join(t.TempDir(), "us.backup")
	r.requireNoError(region.RunBinary(t.Context(), binary, "backup", "get", "latest", "--config", r.Nodes[1].ConfigFile(),
		"--out", file))
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, before[newest]) {
		t.Errorf("the file differs from %s: %v", newest, err)
	}

	r.requireNoError(r.RestoreAsDocumented(t.Context(), "../../docs/operate/restore.md"))
	for _, node := range r.Nodes {
		if status, _ := f.callSCIM(t, node, http.MethodGet, "/Users/"+ada, nil); status != http.StatusOK {
			t.Errorf("%s returned status %d for a user from before the restore", node.Name, status)
		}
	}
	r.requireNoError(runCLI(t, r.Region, r.Nodes[1], "backup", "now"))
	r.checkObjectsUnchanged(before)
}

func TestDisaster_emptyRegionLeavesBackupsIntact(t *testing.T) {
	t.Parallel()
	r := startRegionWithBucket(t, func(int, *config.Config) {})
	r.awaitMetric(backupVerifiedMetric)
	const old = "us-20200101T000000Z.backup" // so old that any retention policy would delete it
	r.bucket.Denied.Store(true)
	r.bucket.Rename(r.listBackups()[0], "us/"+old)
	before := r.bucket.Objects()

	r.requireNoError(r.SimulateDiskLoss())
	r.requireNoError(r.AwaitReady(t.Context()))
	r.awaitMetric(`domicile_backup_blocked\{reason="unchecked"\S* 1`)
	r.bucket.Denied.Store(false)
	r.restart()
	r.awaitMetric(`domicile_backup_blocked\{reason="earlier_backups"\S* 1`)
	for _, node := range r.Nodes {
		r.requireError(runCLI(t, r.Region, node, "backup", "now"), old)
		wait.Until(t, "every node shows the leader's warning", func() bool {
			_, last, err := region.SendJSONRequest(t.Context(), r.Client, http.MethodGet, node.URL+"/api/v1/backup/last",
				r.Operator, "", nil)
			return err == nil && strings.Contains(string(last), `"code":"earlier_backups"`)
		})
	}
	if after := r.bucket.Objects(); !maps.EqualFunc(before, after, bytes.Equal) {
		t.Fatalf("the empty region changed the bucket: %q", slices.Sorted(maps.Keys(after)))
	}

	r.requireNoError(r.SimulateDiskLoss())
	r.requireNoError(r.AwaitNotReady(t.Context(), old))
	startOver := []string{"backup", "start-over", "--config", r.Nodes[1].ConfigFile()}
	r.requireError(region.RunBinary(t.Context(), binary, startOver...), "--yes")
	r.requireNoError(region.RunBinary(t.Context(), binary, append(startOver, "--yes")...))
	r.requireNoError(r.AwaitReady(t.Context()))
	r.awaitMetric(backupVerifiedMetric)

	r.requireNoError(r.SimulateDiskLoss())
	r.requireNoError(r.AwaitNotReady(t.Context(), path.Base(r.listBackups()[1])))
	r.checkObjectsUnchanged(before)
}
