package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"domicile/internal/newfile"
	"domicile/internal/seal"
)

const (
	snapshotDirectory = "snapshots"
	stateFile         = "state.bin"
	temporarySuffix   = ".tmp" // marks a snapshot that is still being written or was interrupted
)

// sealedSnapshots wraps a raft.FileSnapshotStore and encrypts its files. Each file consists of a label line and a
// sealed stream. The label line is used as additional authenticated data (AAD). Callers see only plaintext data and
// sizes. Raft sends that plaintext to a follower over the encrypted peer link, and the follower's store seals it again.
type sealedSnapshots struct {
	inner   *raft.FileSnapshotStore
	dir     string
	id      seal.Identity
	box     *seal.Box
	tally   *logByteCounter
	metrics *metrics
	logger  *slog.Logger

	syncDirectory func(dir string) error // replaced by tests
}

// openSnapshots opens the snapshot store in the data directory and removes unfinished snapshots.
func openSnapshots(config Config, tally *logByteCounter, metrics *metrics) (*sealedSnapshots, error) {
	dir := filepath.Join(config.Dir, snapshotDirectory)
	id := config.Identity
	logger := config.Logger
	leftovers, err := filepath.Glob(filepath.Join(dir, "*"+temporarySuffix))
	if err != nil {
		return nil, fmt.Errorf("cannot search for unfinished snapshots: %w", err)
	}
	for _, path := range leftovers {
		if err := os.RemoveAll(path); err != nil {
			return nil, fmt.Errorf("cannot remove an unfinished snapshot: %w", err)
		}
		logger.Info("removed an unfinished snapshot", "path", path)
	}
	lines := slog.NewLogLogger(logger.Handler(), slog.LevelDebug).Writer()
	inner, err := raft.NewFileSnapshotStore(config.Dir, retainedSnapshots, lines)
	if err != nil {
		return nil, fmt.Errorf("open snapshots: %w", err)
	}
	return &sealedSnapshots{
		inner:   inner,
		dir:     dir,
		id:      id,
		box:     newSnapshotBox(config.Keyring, id),
		tally:   tally,
		metrics: metrics,
		logger:  logger,

		syncDirectory: newfile.SyncDirectory,
	}, nil
}

func newSnapshotBox(keyring *seal.Keyring, id seal.Identity) *seal.Box {
	return keyring.Box("raft-snapshot", id.Region, id.Cluster)
}

// labelLine returns the first line of a snapshot file. For a given store, the line depends only on the index and term,
// so callers can compute its length without reading the file.
func (s *sealedSnapshots) labelLine(index, term uint64) []byte {
	return label{Region: s.id.Region, Cluster: s.id.Cluster, Index: index, Term: term}.encode(labelSnapshot)
}

// Create implements raft.SnapshotStore.
func (s *sealedSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64,
	trans raft.Transport,
) (raft.SnapshotSink, error) {
	start, mark := time.Now(), s.tally.total()
	inner, err := s.inner.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, fmt.Errorf("create snapshot: %w", err)
	}
	line := s.labelLine(index, term)
	if _, err := inner.Write(line); err != nil {
		return nil, fmt.Errorf("create snapshot: %w", errors.Join(err, inner.Cancel()))
	}
	sink := &sealedSink{store: s, inner: inner, start: start, mark: mark}
	if sink.file, err = os.Open(filepath.Join(s.dir, inner.ID()+temporarySuffix, stateFile)); err != nil {
		return nil, fmt.Errorf("create snapshot: %w", errors.Join(err, inner.Cancel()))
	}
	sink.stream, err = s.box.NewWriter(writerFunc(sink.writeSealed), line)
	if err != nil {
		return nil, fmt.Errorf("create snapshot: %w", errors.Join(err, sink.file.Close(), inner.Cancel()))
	}
	return sink, nil
}

// List implements raft.SnapshotStore.
func (s *sealedSnapshots) List() ([]*raft.SnapshotMeta, error) {
	metas, err := s.inner.List()
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	for _, meta := range metas {
		// A file that is too short to be a snapshot is listed with size 0. Open reports the error.
		meta.Size, _ = plaintextSize(meta.Size - int64(len(s.labelLine(meta.Index, meta.Term))))
	}
	return metas, nil
}

// Open implements raft.SnapshotStore. The reader returns io.EOF only if the snapshot is complete and authentic.
func (s *sealedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, file, err := s.openFile(id)
	if err != nil {
		return nil, nil, fmt.Errorf("open snapshot %s: %w", id, err)
	}
	plain, size, err := s.unseal(meta, file)
	if err != nil {
		return nil, nil, fmt.Errorf("open snapshot %s: %w", id, errors.Join(err, file.Close()))
	}
	opened := *meta
	opened.Size = size
	return &opened, struct {
		io.Reader
		io.Closer
	}{plain, file}, nil
}

// openFile opens the encrypted file of a snapshot. It bypasses Raft's store, which would first read the whole file to
// verify a checksum. Authenticated encryption makes that check redundant.
func (s *sealedSnapshots) openFile(id string) (*raft.SnapshotMeta, *os.File, error) {
	metas, err := s.inner.List()
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(metas, func(meta *raft.SnapshotMeta) bool { return meta.ID == id })
	if i < 0 {
		return nil, nil, os.ErrNotExist
	}
	file, err := openForReading(filepath.Join(s.dir, id, stateFile))
	return metas[i], file, err
}

func (s *sealedSnapshots) unseal(meta *raft.SnapshotMeta, file io.Reader) (plain io.Reader, size int64, err error) {
	found, line, err := readLabel(file, labelSnapshot)
	if err != nil {
		return nil, 0, err
	}
	if err := found.checkIdentity(s.id); err != nil {
		return nil, 0, err
	}
	if !bytes.Equal(line, s.labelLine(meta.Index, meta.Term)) {
		return nil, 0, fmt.Errorf("%w: the snapshot's header specifies entry %d in term %d, but meta.json specifies entry %d in term %d",
			seal.ErrNotAuthentic, found.Index, found.Term, meta.Index, meta.Term)
	}
	size, ok := plaintextSize(meta.Size - int64(len(line)))
	if !ok {
		return nil, 0, fmt.Errorf("%w: invalid size for an encrypted snapshot (%d bytes)", seal.ErrNotAuthentic, meta.Size)
	}
	plain, err = s.box.NewReader(file, line)
	return plain, size, err
}

// readNewest passes the newest snapshot to the given function and returns the snapshot's metadata, or nil if there is
// no snapshot. It returns an error if the snapshot cannot be read in full. Raft, in contrast, would silently fall back
// to an older snapshot and miss the log entries in between.
func (s *sealedSnapshots) readNewest(restore func(io.Reader) error) (*raft.SnapshotMeta, error) {
	metas, err := s.List()
	if err != nil {
		return nil, err
	}
	newest, err := s.newestSnapshotName()
	if err != nil {
		return nil, err
	}
	if newest == "" {
		return nil, nil
	}
	if len(metas) == 0 || metas[0].ID != newest {
		return nil, &DamageError{filepath.Join(s.dir, newest, "meta.json"), errors.New("it cannot be read")}
	}
	meta, plain, err := s.Open(newest)
	if err != nil {
		return nil, s.explainUnreadable(newest, err)
	}
	restoreErr := restore(plain)
	_, err = io.Copy(io.Discard, plain)
	if err := errors.Join(err, plain.Close()); err != nil {
		return nil, s.explainUnreadable(newest, err)
	}
	if restoreErr != nil { // the file is intact, but its content was rejected
		return nil, fmt.Errorf("the newest snapshot %s cannot be restored: %w", newest, restoreErr)
	}
	s.metrics.snapshotBytes.Set(float64(meta.Size))
	return meta, nil
}

// explainUnreadable tells damage from a problem that the operator can correct without giving up the data.
func (s *sealedSnapshots) explainUnreadable(name string, err error) error {
	path := filepath.Join(s.dir, name, stateFile)
	if errors.Is(err, seal.ErrUnknownKey) || errors.Is(err, fs.ErrPermission) || errors.Is(err, errForeignFile) || errors.Is(err, errUnknownFormat) {
		return fmt.Errorf("the newest snapshot (%s) cannot be used: %w. Fix the problem, or empty the data directory and let this node rejoin the cluster", path, err)
	}
	return &DamageError{path, err}
}

// newestSnapshotName returns the name of the newest snapshot directory, even if that directory is unreadable. It returns "" if
// there is no snapshot. Raft names the directories {term}-{index}-{milliseconds} and sorts them by these numbers.
func (s *sealedSnapshots) newestSnapshotName() (string, error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return "", fmt.Errorf("list snapshots: %w", err)
	}
	var newest string
	var newestTerm, newestIndex uint64
	for _, entry := range entries {
		var term, index uint64
		name := entry.Name()
		if _, err := fmt.Sscanf(name, "%d-%d-", &term, &index); err != nil || strings.HasSuffix(name, temporarySuffix) {
			continue
		}
		if term > newestTerm || term == newestTerm && (index > newestIndex || index == newestIndex && name > newest) {
			newest = name
			newestTerm = term
			newestIndex = index
		}
	}
	return newest, nil
}

// sealedSink is a raft.SnapshotSink that encrypts a snapshot as it is written.
type sealedSink struct {
	store  *sealedSnapshots
	inner  raft.SnapshotSink
	stream io.WriteCloser
	start  time.Time
	mark   int64 // value of logByteCounter.total when the snapshot started

	file          *os.File // the inner sink's file, opened separately for fsync
	plain, sealed int64
	closed        bool
	err           error // result of Close
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// snapshotSyncBytes is the number of snapshot bytes written between fsyncs. A single large fsync at the end would hold
// up the log's fsyncs, and therefore delay all writes.
const snapshotSyncBytes = 4 << 20

func (ss *sealedSink) writeSealed(p []byte) (int, error) {
	n, err := ss.inner.Write(p)
	before := ss.sealed / snapshotSyncBytes
	if ss.sealed += int64(n); err == nil && ss.sealed/snapshotSyncBytes > before {
		err = ss.file.Sync()
	}
	return n, err
}

// ID implements raft.SnapshotSink.
func (ss *sealedSink) ID() string { return ss.inner.ID() }

// Write implements raft.SnapshotSink.
func (ss *sealedSink) Write(p []byte) (int, error) {
	n, err := ss.stream.Write(p)
	ss.plain += int64(n)
	return n, err
}

// Close implements raft.SnapshotSink. Afterward, the snapshot is either complete and durable, or discarded. Like
// Cancel, Close may be called more than once.
func (ss *sealedSink) Close() error {
	if !ss.closed {
		ss.closed = true
		ss.err = ss.finish()
	}
	return ss.err
}

func (ss *sealedSink) finish() error {
	defer ss.file.Close()
	if err := ss.stream.Close(); err != nil {
		return fmt.Errorf("close snapshot: %w", errors.Join(err, ss.inner.Cancel()))
	}
	if size, ok := plaintextSize(ss.sealed); !ok || size != ss.plain {
		err := fmt.Errorf("snapshot size mismatch: wrote %d plaintext bytes, but the encrypted size (%d bytes) implies %d",
			ss.plain, ss.sealed, size)
		return fmt.Errorf("close snapshot: %w", errors.Join(err, ss.inner.Cancel()))
	}
	// Raft syncs the snapshot's two files and the parent directory, but not the snapshot's own directory (raft issue
	// 744).
	if err := ss.store.syncDirectory(filepath.Dir(ss.file.Name())); err != nil {
		return fmt.Errorf("close snapshot: %w", errors.Join(err, ss.inner.Cancel()))
	}
	earlier := openSnapshotFiles(ss.store.dir)
	err := ss.inner.Close() // This deletes the oldest snapshot.
	for _, file := range earlier {
		releaseFile(file)
	}
	if err != nil {
		return fmt.Errorf("close snapshot: %w", err)
	}
	took := time.Since(ss.start)
	ss.store.tally.markCovered(ss.mark)
	ss.store.metrics.snapshotBytes.Set(float64(ss.plain))
	ss.store.metrics.snapshotSeconds.Observe(took.Seconds())
	ss.store.logger.Info("wrote a snapshot", "snapshot", ss.ID(), "bytes", ss.plain, "took", took)
	return nil
}

// Cancel implements raft.SnapshotSink.
func (ss *sealedSink) Cancel() error {
	if ss.closed {
		return nil
	}
	ss.closed = true
	ss.err = errors.New("cannot close a canceled snapshot")
	return errors.Join(ss.file.Close(), ss.inner.Cancel())
}

// These sizes describe the stream format written by seal.Box.NewWriter. To detect a format change, plaintextSize is checked
// against the actual sizes whenever a snapshot is written.
const (
	sealedChunk  = 64 << 10
	sealedTag    = 16
	sealedHeader = int64(seal.Overhead - 12 - sealedTag) // seal.Overhead consists of a header, a 12-byte nonce and a tag
)

// plaintextSize returns the plaintext size of a sealed stream of the given length. It returns 0 and false if no valid
// stream has that length.
func plaintextSize(sealed int64) (size int64, ok bool) {
	body := sealed - sealedHeader
	if body < sealedTag {
		return 0, false
	}
	chunks := (body + sealedChunk + sealedTag - 1) / (sealedChunk + sealedTag)
	size = body - chunks*sealedTag
	if size <= (chunks-1)*sealedChunk && chunks > 1 {
		return 0, false // the last chunk would be empty
	}
	return size, true
}
