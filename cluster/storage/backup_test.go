package storage

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// newBackupView returns a view of a ledger with n organizations, each of which contains the marker string.
func newBackupView(t *testing.T, id seal.Identity, n int) *state.View {
	t.Helper()
	s := state.New(state.Identity{Region: id.Region, Cluster: id.Cluster})
	for i := range n {
		s.BeginEntry(directory.Time(time.Date(2026, 3, 1, 9, 30, 0, i, time.UTC).UnixMicro()))
		s.PutOrganization(&directory.Organization{
			ID: directory.OrganizationID(fmt.Sprintf("org-%05d", i)),
			OrganizationFields: directory.OrganizationFields{
				Slug: fmt.Sprintf("org-%d", i), Name: "Example", RootEmail: marker,
			}, Version: s.NextSeq(),
		})
	}
	return s.Publish()
}

func mustWriteBackup(t *testing.T, view *state.View, ring *seal.Keyring) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := WriteBackup(&out, view, ring, testIdentity); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestReadBackupKeyIDs_includesKeysUsedForSecrets(t *testing.T) {
	old := seal.GenerateKeyring()
	s := state.New(state.Identity{Region: testIdentity.Region, Cluster: testIdentity.Cluster})
	secret, err := old.Seal(directory.WebhookID("hook").SecretRow().SealContext(testIdentity.Region,
		testIdentity.Cluster, ""), seal.NewSecret(marker))
	if err != nil {
		t.Fatal(err)
	}
	state.Webhooks.Put(s, &directory.Webhook{ID: "hook", Secret: secret})
	ring := old.WithNewActiveKey()
	if keys, err := ReadBackupKeyIDs(bytes.NewReader(mustWriteBackup(t, s.Publish(), ring))); err != nil ||
		!slices.Equal(keys, []string{old.ActiveID(), ring.ActiveID()}) {
		t.Errorf("BackupKeys() = %q, %v; want the old and the active key", keys, err)
	}
}

// Up to v0.42, a backup and its digest contained the texts of remembered errors.
func TestVerifyBackup_acceptsErrorTextsOfOlderReleases(t *testing.T) {
	ledger := fsmtest.New(t, state.Identity{Region: testIdentity.Region, Cluster: testIdentity.Cluster}, levels.V0_42)
	if _, err := ledger.Propose(t.Context(), command.Command{Organization: "missing", Payload: &command.DeleteOrganization{}}); err == nil {
		t.Fatal("the command was not refused")
	}
	view, ring := ledger.FSM.View(), seal.GenerateKeyring()
	var snapshot bytes.Buffer
	if err := view.WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	digest := sha256.Sum256(snapshot.Bytes())
	if digest == view.Digest() {
		t.Fatal("the snapshot has no error text")
	}

	line := slices.Collect(bytes.Lines(mustWriteBackup(t, view, ring)))[0]
	backup := bytes.NewBuffer(slices.Clone(line))
	stream, err := newBackupBox(ring, testIdentity).NewWriter(backup, line)
	if err != nil {
		t.Fatal(err)
	}
	_, err = stream.Write(append(snapshot.Bytes(), digest[:]...))
	if err := errors.Join(err, stream.Close()); err != nil {
		t.Fatal(err)
	}
	if summary, err := VerifyBackup(backup, ring); err != nil || summary.Digest != view.Digest() {
		t.Errorf("the digest is %x, want %x: %v", summary.Digest, view.Digest(), err)
	}
}

func TestBackup_roundTrip(t *testing.T) {
	t.Parallel()
	ring := seal.GenerateKeyring()
	for _, organizations := range []int{0, 1, 5000} {
		t.Run(fmt.Sprint(organizations), func(t *testing.T) {
			view := newBackupView(t, testIdentity, organizations)
			backup := mustWriteBackup(t, view, ring)
			if bytes.Contains(backup, []byte(marker)) {
				t.Error("the backup contains plaintext")
			}
			var want bytes.Buffer
			if err := view.WriteSnapshot(&want); err != nil {
				t.Fatal(err)
			}
			plain, err := ReadBackup(bytes.NewReader(backup), ring, testIdentity)
			if err != nil {
				t.Fatal(err)
			}
			if err := iotest.TestReader(plain, want.Bytes()); err != nil {
				t.Fatal(err)
			}
			summary, err := VerifyBackupForCluster(iotest.HalfReader(bytes.NewReader(backup)), ring, testIdentity)
			if err != nil {
				t.Fatal(err)
			}
			if summary.Seq != view.Seq() || summary.Size != int64(want.Len()) || summary.Digest != view.Digest() ||
				summary.Key != ring.ActiveID() || summary.Time.UnixMicro() != int64(view.Timestamp()) {
				t.Errorf("summary %+v", summary)
			}
		})
	}
}

func TestBackup_startsWithPlaintextLabel(t *testing.T) {
	ring := seal.GenerateKeyring()
	line, _, _ := strings.Cut(string(mustWriteBackup(t, newBackupView(t, testIdentity, 2), ring)), "\n")
	want := fmt.Sprintf(`domicile backup 1 {"region":"eu","cluster":"%s","seq":2,"time":"2026-03-01T09:30:00Z","key":"%s"}`,
		testIdentity.Cluster, ring.ActiveID())
	if line != want {
		t.Errorf("got  %s\nwant %s", line, want)
	}
}

func TestBackup_canBeVerifiedAfterKeyRotation(t *testing.T) {
	ring := seal.GenerateKeyring()
	backup := mustWriteBackup(t, newBackupView(t, testIdentity, 10), ring)
	if _, err := VerifyBackupForCluster(bytes.NewReader(backup), ring.WithNewActiveKey(), testIdentity); err != nil {
		t.Error(err)
	}
}

func TestVerifyBackupForCluster_rejectsInvalidBackups(t *testing.T) {
	ring := seal.GenerateKeyring()
	backup := mustWriteBackup(t, newBackupView(t, testIdentity, 10), ring)
	us := seal.Identity{Region: "us", Cluster: testIdentity.Cluster}
	other := seal.Identity{Region: "eu", Cluster: "another"}
	tests := map[string]struct {
		backup   []byte
		ring     *seal.Keyring
		id       seal.Identity
		wantErr  error
		wantText string
	}{
		"another region":  {backup, ring, us, errForeignFile, `region "eu"`},
		"another cluster": {backup, ring, other, errForeignFile, testIdentity.Cluster},
		"another keyring": {
			backup, seal.GenerateKeyring(), testIdentity, seal.ErrUnknownKey, "Add the key " + ring.ActiveID(),
		},
		"relabeled": {bytes.Replace(backup, []byte(`"eu"`), []byte(`"us"`), 1), ring, us, seal.ErrNotAuthentic, ""},
		"another seq": {
			bytes.Replace(backup, []byte(`"seq":10`), []byte(`"seq":11`), 1), ring, testIdentity, seal.ErrNotAuthentic, "",
		},
		"newer format": {
			bytes.Replace(backup, []byte("backup 1 "), []byte("backup 2 "), 1), ring, testIdentity, nil, "a newer one",
		},
		"a snapshot": {
			bytes.Replace(backup, []byte("backup 1 "), []byte("snapshot 1 "), 1), ring, testIdentity,
			seal.ErrNotAuthentic, "not a backup file",
		},
		"an empty file": {nil, ring, testIdentity, seal.ErrNotAuthentic, "truncated"},
		"not a backup":  {bytes.Repeat([]byte("x"), 5000), ring, testIdentity, seal.ErrNotAuthentic, "not a backup file"},
		"label too long": {
			bytes.Repeat([]byte("domicile backup "), 500), ring, testIdentity, seal.ErrNotAuthentic, "too long",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := VerifyBackupForCluster(bytes.NewReader(test.backup), test.ring, test.id)
			assertErrorContains(t, err, test.wantText)
			if test.wantErr != nil && !errors.Is(err, test.wantErr) {
				t.Errorf("got error %v, want %v", err, test.wantErr)
			}
		})
	}
}

func TestWriteBackup_rejectsLedgerOfAnotherRegion(t *testing.T) {
	view := newBackupView(t, seal.Identity{Region: "us", Cluster: "c"}, 1)
	var out bytes.Buffer
	assertErrorContains(t, WriteBackup(&out, view, seal.GenerateKeyring(), testIdentity), `region "us"`)
	if out.Len() > 0 {
		t.Error("WriteBackup wrote data despite the error")
	}
}

func TestBackup_detectsCorruption(t *testing.T) {
	t.Parallel()
	ring := seal.GenerateKeyring()
	backup := mustWriteBackup(t, newBackupView(t, testIdentity, 3000), ring)
	line := bytes.IndexByte(backup, '\n') + 1
	for _, at := range []int{line, line + 10, line + 40, len(backup) / 2, len(backup) - 1} {
		altered := bytes.Clone(backup)
		altered[at] ^= 1
		if _, err := VerifyBackupForCluster(bytes.NewReader(altered), ring, testIdentity); err == nil {
			t.Errorf("no error after altering byte %d of %d", at, len(backup))
		}
	}
	for _, size := range []int{line, line + 37, line + 100, len(backup) / 2, len(backup) - 48, len(backup) - 1} {
		plain, err := ReadBackup(bytes.NewReader(backup[:size]), ring, testIdentity)
		if err == nil {
			_, err = io.Copy(io.Discard, plain)
		}
		if err == nil {
			t.Errorf("no error after truncating to %d of %d bytes", size, len(backup))
		}
	}
	if _, err := VerifyBackupForCluster(bytes.NewReader(append(bytes.Clone(backup), 'x')), ring, testIdentity); err == nil {
		t.Error("no error after appending a byte")
	}
}

// A backup with a missing or wrong digest decrypts successfully, but fails the digest check.
func TestReadBackup_checksDigest(t *testing.T) {
	ring := seal.GenerateKeyring()
	line := label{Region: testIdentity.Region, Cluster: testIdentity.Cluster}.encode(labelBackup)
	for name, content := range map[string]string{"none": "short", "wrong": strings.Repeat("x", 100_000)} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			out.Write(line)
			stream, err := newBackupBox(ring, testIdentity).NewWriter(&out, line)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(stream, content); err != nil {
				t.Fatal(err)
			}
			if err := stream.Close(); err != nil {
				t.Fatal(err)
			}
			plain, err := ReadBackup(&out, ring, testIdentity)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.Copy(io.Discard, plain); !errors.Is(err, errDamagedBackup) {
				t.Errorf("got error %v, want errDamagedBackup", err)
			}
		})
	}
}

func TestWriteBackup_returnsWriteError(t *testing.T) {
	t.Parallel()
	view := newBackupView(t, testIdentity, 3000)
	for _, room := range []int64{0, 50, 200, 70_000} {
		err := WriteBackup(&shortWriter{room}, view, seal.GenerateKeyring(), testIdentity)
		if !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("with room for %d bytes: %v", room, err)
		}
	}
}

// shortWriter accepts a limited number of bytes and then fails, like a disk that fills up.
type shortWriter struct{ room int64 }

func (w *shortWriter) Write(p []byte) (int, error) {
	if int64(len(p)) > w.room {
		return 0, io.ErrShortWrite
	}
	w.room -= int64(len(p))
	return len(p), nil
}

// A backup can be restored into the real state machine, not only into the temporary ledger used for verification.
func TestBackup_canBeRestoredIntoFSM(t *testing.T) {
	ring := seal.GenerateKeyring()
	view := newBackupView(t, testIdentity, 100)
	plain, err := ReadBackup(bytes.NewReader(mustWriteBackup(t, view, ring)), ring, testIdentity)
	if err != nil {
		t.Fatal(err)
	}
	machine := fsm.New(view.Identity(), func(err error) { t.Error(err) })
	if err := machine.Restore(io.NopCloser(plain)); err != nil {
		t.Fatal(err)
	}
	if machine.View().Digest() != view.Digest() {
		t.Error("the restored state differs from the original")
	}
}

func FuzzReadLabel(f *testing.F) {
	good := label{Region: "eu", Cluster: "c", Seq: 7, Time: "t", Key: "1f3c5a77"}
	f.Add(good.encode(labelBackup))
	f.Add([]byte("domicile backup 1 {}\nrest"))
	f.Add([]byte("domicile backup 18446744073709551616 {}\n"))
	f.Add([]byte("domicile backup 1\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		r := bytes.NewReader(raw)
		found, line, err := readLabel(r, labelBackup)
		if err != nil {
			return
		}
		if !bytes.HasPrefix(raw, line) || len(raw)-r.Len() != len(line) {
			t.Error("readLabel did not read exactly the first line")
		}
		decoded, _, err := readLabel(bytes.NewReader(found.encode(labelBackup)), labelBackup)
		if err != nil || decoded != found {
			t.Errorf("%+v became %+v, %v", found, decoded, err)
		}
	})
}

// The copy that is saved before an organization is deleted uses the backup format. Its first line identifies the ledger
// and lists the keys needed to decrypt the organization's secrets.
func TestBackup_canContainSingleOrganization(t *testing.T) {
	old := seal.GenerateKeyring()
	s := newBackupView(t, testIdentity, 3).Fork()
	const id = "org-00001"
	secret, err := old.Seal(directory.WebhookID("hook").SecretRow().SealContext(testIdentity.Region,
		testIdentity.Cluster, id), seal.NewSecret(marker))
	if err != nil {
		t.Fatal(err)
	}
	state.Webhooks.Put(s, &directory.Webhook{ID: "hook", Organization: id, Secret: secret})
	s.SetBootstrappedAt(s.Timestamp())
	view, ring := s.Publish(), old.WithNewActiveKey()
	o, _ := view.Organization(id)
	file := mustWriteBackup(t, view.ExtractOrganization(o), ring)
	if keys, err := ReadBackupKeyIDs(bytes.NewReader(file)); err != nil ||
		!slices.Equal(keys, []string{old.ActiveID(), ring.ActiveID()}) {
		t.Errorf("keys %q, %v", keys, err)
	}
	if label, err := ReadBackupLabel(bytes.NewReader(file)); err != nil || !label.Founded.Equal(view.BootstrappedAt().UTC()) {
		t.Errorf("label %+v, %v", label, err)
	}
	if summary, err := VerifyBackup(bytes.NewReader(file), ring); err != nil || summary.Organizations != 1 ||
		bytes.Contains(file, []byte(marker)) {
		t.Errorf("summary %+v, %v", summary, err)
	}
}
