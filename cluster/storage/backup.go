package storage

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"domicile/fsm"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// errDamagedBackup means that a backup was decrypted successfully, but its contents do not match its digest.
var errDamagedBackup = errors.New("the backup is damaged")

// backupChunk is the buffer size for reading a backup.
const backupChunk = 64 << 10

// BackupSummary describes the ledger in a verified backup or on a node's disk.
type BackupSummary struct {
	Region  string
	Cluster string
	Seq     uint64            // seq of the last command
	Time    time.Time         // time of the last command
	Key     string            // ID of the encryption key
	Size    int64             // plaintext size in bytes, as required by raft.Raft.Restore
	Digest  [sha256.Size]byte // see state.View.Digest

	Organizations, Users, Groups, Tokens, Connections, Sessions int
}

// backupHeader is the first line of a backup. It includes the cluster's bootstrap time, which older releases ignore.
type backupHeader struct {
	label
	Founded *time.Time `json:"founded,omitempty"`
}

func (l backupHeader) encode() []byte {
	raw, err := json.Marshal(l)
	if err != nil {
		panic(err) // Marshaling strings, numbers and ledger timestamps cannot fail.
	}
	return fmt.Appendf(nil, "domicile %s %d %s\n", labelBackup, labelFormat, raw)
}

// BackupLabel identifies the ledger in a backup. It is read from the backup's first line.
type BackupLabel struct {
	Region  string    `json:"region"`
	Cluster string    `json:"cluster"`
	Seq     uint64    `json:"seq"`
	Time    time.Time `json:"time"`    // of the last change
	Founded time.Time `json:"founded"` // see state.View.Founded; zero if unknown
}

// ReadBackupLabel reads the first line of a backup. It needs no key, so the result is not authenticated. If r is not a
// backup, the error wraps seal.ErrNotAuthentic.
func ReadBackupLabel(r io.Reader) (BackupLabel, error) {
	_, line, err := readLabel(r, labelBackup)
	if err != nil {
		return BackupLabel{}, err
	}
	var l BackupLabel
	if err := json.Unmarshal(line[max(0, bytes.IndexByte(line, '{')):], &l); err != nil {
		return BackupLabel{}, fmt.Errorf("%w: the backup's header line is damaged: %w", seal.ErrNotAuthentic, err)
	}
	return l, nil
}

// WriteBackup writes an encrypted backup of the whole ledger to w. A backup consists of a label line followed by a
// sealed stream. The stream contains the snapshot and its SHA-256 hash, and uses the label line as additional
// authenticated data (AAD). The view must belong to the same region and cluster as the given identity. If WriteBackup
// fails, the partial output must be discarded.
func WriteBackup(w io.Writer, view *state.View, keyring *seal.Keyring, id seal.Identity) error {
	if have := view.Identity(); !id.IsSameCluster(seal.Identity{Region: have.Region, Cluster: have.Cluster}) {
		return fmt.Errorf("cannot write backup because the ledger belongs to region %q (cluster %s), not region %q (cluster %s)",
			have.Region, have.Cluster, id.Region, id.Cluster)
	}
	older := slices.DeleteFunc(slices.Compact(view.SecretKeyIDs()), func(id string) bool { return id == keyring.ActiveID() })
	line := backupHeader{label: label{
		Region:    id.Region,
		Cluster:   id.Cluster,
		Seq:       view.Seq(),
		Time:      time.UnixMicro(int64(view.Timestamp())).UTC().Format(time.RFC3339Nano),
		Key:       keyring.ActiveID(),
		OtherKeys: strings.Join(older[:min(len(older), maxLabelKeys)], " "),
	}, Founded: view.BootstrappedAt().UTCOrNil()}.encode()
	if _, err := w.Write(line); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	stream, err := newBackupBox(keyring, id).NewWriter(w, line)
	if err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	digest := sha256.New()
	if err := view.WriteCanonical(io.MultiWriter(stream, digest)); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	if _, err := stream.Write(digest.Sum(nil)); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	if err := stream.Close(); err != nil {
		return fmt.Errorf("write backup: %w", err)
	}
	return nil
}

// ReadBackup opens a backup written by WriteBackup and returns a reader for its snapshot. A backup from another region
// or cluster is rejected before anything is decrypted. If the backup's key is not in the keyring, the error includes
// the key ID.
//
// The reader returns only authenticated bytes, but the backup is not known to be complete until the reader returns
// io.EOF.
func ReadBackup(r io.Reader, keyring *seal.Keyring, id seal.Identity) (io.Reader, error) {
	reader, _, err := openBackup(r, keyring, id)
	if err != nil {
		return nil, err
	}
	return reader, nil
}

// ReadBackupKeyIDs reads a backup's first line and returns the IDs of the keys needed to restore the backup.
func ReadBackupKeyIDs(r io.Reader) ([]string, error) {
	found, _, err := readLabel(r, labelBackup)
	return append(strings.Fields(found.OtherKeys), found.Key), err
}

// VerifyBackup checks that a backup can be restored with the given keyring. The region and cluster are taken from the
// backup's label. The whole backup is restored into a temporary ledger, whose digest is then compared with the digest
// stored in the backup. This requires enough memory for a second ledger.
func VerifyBackup(r io.Reader, keyring *seal.Keyring) (BackupSummary, error) {
	found, line, err := readLabel(r, labelBackup)
	if err != nil {
		return BackupSummary{}, fmt.Errorf("read backup: %w", err)
	}
	whole := io.MultiReader(bytes.NewReader(line), r)
	return VerifyBackupForCluster(whole, keyring, seal.Identity{Region: found.Region, Cluster: found.Cluster})
}

// VerifyBackupForCluster is like VerifyBackup, but requires the backup to belong to the given region and cluster. It checks
// this before decrypting anything.
func VerifyBackupForCluster(r io.Reader, keyring *seal.Keyring, id seal.Identity) (BackupSummary, error) {
	_, summary, err := LoadBackup(r, keyring, id, state.WithLogRows)
	return summary, err
}

// LoadBackup is like VerifyBackupForCluster, but also returns the ledger.
func LoadBackup(r io.Reader, keyring *seal.Keyring, id seal.Identity, depth state.CheckDepth) (*state.View, BackupSummary, error) {
	reader, found, err := openBackup(r, keyring, id)
	if err != nil {
		return nil, BackupSummary{}, err
	}
	view, err := fsm.VerifySnapshot(reader, state.Identity{Region: id.Region, Cluster: id.Cluster}, depth)
	if err != nil {
		return nil, BackupSummary{}, fmt.Errorf("verify backup: %w", err)
	}
	if _, err := io.Copy(io.Discard, reader); err != nil { // truncation is detected only at EOF
		return nil, BackupSummary{}, fmt.Errorf("verify backup: %w", err)
	}
	summary := Summarize(view)
	stored := [sha256.Size]byte(reader.digest.Sum(nil))
	if summary.Digest != stored && !matchesWithErrorTexts(view, stored) {
		return nil, BackupSummary{}, fmt.Errorf("%w: the restored state does not match the original",
			errDamagedBackup)
	}
	summary.Key, summary.Size = found.Key, reader.size
	return view, summary, nil
}

// matchesWithErrorTexts reports whether the ledger has the given digest if the texts of its
// remembered errors count too. Backups of v0.42 and earlier include those texts in their digest.
func matchesWithErrorTexts(view *state.View, digest [sha256.Size]byte) bool {
	hash := sha256.New()
	err := view.WithQuietSince(0).WriteSnapshot(hash)
	return err == nil && [sha256.Size]byte(hash.Sum(nil)) == digest
}

// Summarize returns a summary of the ledger. It does not set Key or Size.
func Summarize(view *state.View) BackupSummary {
	id := view.Identity()
	s := BackupSummary{
		Region: id.Region, Cluster: id.Cluster, Seq: view.Seq(), Time: time.UnixMicro(int64(view.Timestamp())).UTC(),
		Digest: view.Digest(), Organizations: view.OrganizationCount(), Sessions: view.SessionCount(),
	}
	for o := range view.Organizations() {
		s.Users += countRows(o.AllUsers())
		s.Groups += countRows(o.AllGroups())
		s.Tokens += countRows(o.Tokens())
		s.Connections += countRows(o.Connections())
	}
	return s
}

// Update makes the summary describe a later state of its ledger. It keeps Key and Size.
func (s *BackupSummary) Update(view *state.View) {
	key, size := s.Key, s.Size
	*s = Summarize(view)
	s.Key, s.Size = key, size
}

func countRows[T any](rows iter.Seq[T]) int {
	n := 0
	for range rows {
		n++
	}
	return n
}

func newBackupBox(keyring *seal.Keyring, id seal.Identity) *seal.Box {
	return keyring.Box("backup", id.Region, id.Cluster)
}

func openBackup(r io.Reader, keyring *seal.Keyring, id seal.Identity) (*backupReader, label, error) {
	in := bufio.NewReaderSize(r, backupChunk)
	found, line, err := readLabel(in, labelBackup)
	if err != nil {
		return nil, label{}, fmt.Errorf("read backup: %w", err)
	}
	if err := found.checkIdentity(id); err != nil {
		return nil, label{}, fmt.Errorf("cannot read backup: %w. A backup can only be restored into the cluster that created it", err)
	}
	plain, err := newBackupBox(keyring, id).NewReader(in, line)
	if errors.Is(err, seal.ErrUnknownKey) {
		return nil, label{}, fmt.Errorf("cannot read backup: %w. Add the key %s to the keyring", err, found.Key)
	}
	if err != nil {
		return nil, label{}, fmt.Errorf("read backup: %w", err)
	}
	return &backupReader{plain: bufio.NewReaderSize(plain, backupChunk+sha256.Size), digest: sha256.New()}, found, nil
}

// backupReader reads the decrypted contents of a backup. It strips the 32-byte SHA-256 hash from the end of the stream
// and verifies it.
type backupReader struct {
	plain  *bufio.Reader
	digest hash.Hash
	size   int64
}

// Read implements io.Reader.
func (b *backupReader) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	ahead, err := b.plain.Peek(min(len(p), backupChunk) + sha256.Size)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, fmt.Errorf("read backup: %w", err)
	}
	if len(ahead) < sha256.Size {
		return 0, fmt.Errorf("cannot read backup: %w (missing checksum)", errDamagedBackup)
	}
	content, rest := ahead[:len(ahead)-sha256.Size], ahead[len(ahead)-sha256.Size:]
	if len(content) == 0 {
		if !bytes.Equal(rest, b.digest.Sum(nil)) {
			return 0, fmt.Errorf("cannot read backup: %w (checksum mismatch)", errDamagedBackup)
		}
		return 0, io.EOF
	}
	n := copy(p, content)
	b.digest.Write(content)
	b.size += int64(n)
	_, err = b.plain.Discard(n)
	return n, err
}
