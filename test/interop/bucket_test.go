package interop

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"domicile/cluster/backup"
	"domicile/cmd/domicile/node/config"
	"domicile/test/port"
	"domicile/test/region"
)

// A bucket is hosted on a local S3 server, which stores each object as a file.
type bucket struct {
	address    string
	client     *minio.Client // used by the test to set up and inspect the bucket
	secretFile string        // path of the file that contains the secret key
	stop       func()
}

const accessKey, secretKey = "region-us", "a key of this run alone"

// startBucket starts an S3 server with one bucket. The bucket has Object Lock enabled and a default retention period.
func startBucket(dir string) (*bucket, error) {
	addresses, err := port.FindFreeAddresses(1)
	if err != nil {
		return nil, err
	}
	b := &bucket{address: addresses[0], secretFile: filepath.Join(dir, "backup-secret")}
	objects := filepath.Join(dir, "s3")
	versions := filepath.Join(dir, "s3-versions")
	if err := errors.Join(os.Mkdir(objects, 0o700), os.Mkdir(versions, 0o700),
		os.WriteFile(b.secretFile, []byte(secretKey), 0o600)); err != nil {
		return nil, err
	}
	server := exec.Command("versitygw", "--port", b.address, "posix", "--versioning-dir", versions, objects)
	server.Env = append(os.Environ(), "ROOT_ACCESS_KEY="+accessKey, "ROOT_SECRET_KEY="+secretKey)
	if err := server.Start(); err != nil {
		return nil, fmt.Errorf("start the S3 server: %w", err)
	}
	b.stop = func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	}
	if err := b.create(); err != nil {
		b.stop()
		return nil, fmt.Errorf("create the bucket: %w", err)
	}
	return b, nil
}

func (b *bucket) create() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// The client retries until the server has started.
	b.client, err = minio.New(b.address, &minio.Options{
		Creds: credentials.NewStaticV4(accessKey, secretKey, ""), Region: "us-east-1", MaxRetries: 100,
	})
	if err != nil {
		return err
	}
	if err := b.client.MakeBucket(ctx, "backups", minio.MakeBucketOptions{ObjectLocking: true}); err != nil {
		return err
	}
	return b.client.SetObjectLockConfig(ctx, "backups", new(minio.Compliance), new(uint(1)), new(minio.Days))
}

// listVersions returns the versions and delete markers of all backups in the bucket.
func (b *bucket) listVersions(t *testing.T) (versions []minio.ObjectInfo) {
	t.Helper()
	for object := range b.client.ListObjectsIter(t.Context(), "backups",
		minio.ListObjectsOptions{Prefix: "us/us-", WithVersions: true}) {
		if object.Err != nil {
			t.Fatal(object.Err)
		}
		versions = append(versions, object)
	}
	return versions
}

func (b *bucket) applyBackupConfig(_ int, c *config.Config) {
	c.Backup = config.Backup{
		To: "s3://backups/us",
		S3: config.S3{Endpoint: "http://" + b.address, AccessKey: accessKey, SecretKeyFile: b.secretFile},
	}
}

// The region backs up to a bucket automatically, and the backup passes verification.
func TestBackup_writesToBucket(t *testing.T) {
	objects := filepath.Join(us.Dir, "s3", "backups", "us", "us-*.backup")
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		found, err := filepath.Glob(objects)
		if err != nil {
			t.Fatal(err)
		}
		if len(found) == 1 {
			if err := region.RunBinary(t.Context(), os.Getenv("DOMICILE_BINARY"), "backup", "verify", found[0], "--keyring",
				us.PKIFile("keyring.json")); err != nil {
				t.Error(err)
			}
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d backups in %s", len(found), objects)
		}
	}
}

// If all disks are lost, the commands in the manual must restore the region from a bucket that uses Object Lock.
func TestBackup_restoresFromBucketWithObjectLock(t *testing.T) {
	b, err := startBucket(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.stop()
	r := region.New(t, region.Options{Binary: os.Getenv("DOMICILE_BINARY"), Configure: b.applyBackupConfig})
	acme, err := r.NewOrganization(t.Context(), r.Nodes[0], "acme", "", "acme.example")
	if err != nil {
		t.Fatal(err)
	}
	ada := provisionUser(t, acme.SCIMClient(r.Nodes[1]), "ada", "ada@acme.example")
	out, err := exec.CommandContext(t.Context(), r.Binary, "backup", "probe", "--config",
		r.Nodes[0].ConfigFile()).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "lifecycle rule") {
		t.Errorf("the probe does not warn about old versions: %v: %s", err, out)
	}
	if err := region.RunBinary(t.Context(), r.Binary, "backup", "now", "--url", r.Nodes[2].URL, "--token-file",
		r.OperatorTokenFile()); err != nil {
		t.Fatal(err)
	}
	before := b.listVersions(t)
	if len(before) == 0 {
		t.Fatal("the bucket has no backup")
	}
	if err := b.client.RemoveObject(t.Context(), "backups", before[0].Key,
		minio.RemoveObjectOptions{VersionID: before[0].VersionID}); err == nil {
		t.Fatal("the server does not lock the backups")
	}

	if err := r.SimulateDiskLoss(); err != nil {
		t.Fatal(err)
	}
	if err := r.RestoreAsDocumented(t.Context(), "../../docs/operate/restore.md"); err != nil {
		t.Fatal(err)
	}
	for _, node := range r.Nodes {
		if err := acme.SCIMClient(node).Do(t.Context(), http.MethodGet, "/Users/"+ada, nil, nil); err != nil {
			t.Errorf("%s: %v", node.Name, err)
		}
	}
	after := b.listVersions(t)
	for _, old := range before {
		if !slices.ContainsFunc(after, func(o minio.ObjectInfo) bool {
			return o.Key == old.Key && o.VersionID == old.VersionID && o.IsLatest
		}) {
			t.Errorf("%s was deleted or replaced", old.Key)
		}
	}
}

// A backup larger than 16 MiB is uploaded in several parts, and the server verifies the checksum of each part.
func TestBackup_supportsMultipartUploadWithObjectLock(t *testing.T) {
	b, err := startBucket(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer b.stop()
	var parts, checksums atomic.Int64
	location, err := backup.NewBucket(backup.BucketConfig{
		Endpoint: "http://" + b.address, Name: "backups", AccessKey: accessKey, SecretKey: secretKey,
		Transport: observingTransport(func(r *http.Request) {
			if r.Method == http.MethodPut {
				parts.Add(1)
				checksums.Add(int64(len(r.Header.Values("Content-Md5"))))
			}
		}),
	})
	if err != nil {
		t.Fatal(err)
	}
	content := bytes.Repeat([]byte("0123456789abcdefg"), 1<<20)
	file, err := location.Create(t.Context(), "large")
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Close()); err != nil || parts.Load() != 2 || checksums.Load() != 2 {
		t.Fatalf("%d parts with %d checksums: %v", parts.Load(), checksums.Load(), err)
	}
	stored, err := location.Open(t.Context(), "large")
	if err != nil {
		t.Fatal(err)
	}
	defer stored.Close()
	if got, err := io.ReadAll(stored); err != nil || !bytes.Equal(got, content) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(content), err)
	}
}

// observingTransport is a transport that passes each request to a function before sending it.
type observingTransport func(*http.Request)

func (o observingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	o(r)
	return http.DefaultTransport.RoundTrip(r)
}
