package locationtest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"domicile/cluster/backup"
	"domicile/cluster/storage"
	"domicile/fsm"
	"domicile/fsm/state"
	"domicile/internal/pause"
	"domicile/internal/seal"
)

// NewStore returns a store with the formats of a node.
func NewStore(location backup.Location, keyring *seal.Keyring, id seal.Identity) *backup.Store {
	return &backup.Store{
		Location: location, Identity: id, ReadKeyIDs: storage.ReadBackupKeyIDs, ActiveKey: keyring.ActiveID,
		Open: func(r io.Reader) (io.Reader, error) { return storage.ReadBackup(r, keyring, id) },
		ReadHeader: func(r io.Reader) (backup.Header, error) {
			label, err := storage.ReadBackupLabel(r)
			return backup.Header(label), err
		},
		SealLog:     func(span state.LogSpan) ([]byte, error) { return storage.SealLogSpan(span, keyring, id) },
		OpenLog:     func(r io.Reader) (state.LogSpan, error) { return storage.OpenLogSpan(r, keyring, id) },
		NewReplayer: func(from *state.View) backup.Replayer { return fsm.NewReplay(from) },
	}
}

// A Fault is a way in which a location fails.
type Fault int

// The faults of a Memory.
const (
	Healthy Fault = iota
	Full          // writes fail
	Down          // everything fails
	Hanging       // everything fails after a minute, like a request that a bucket does not answer
	Mute          // writes succeed, but report an error
)

// ErrFault is the error of a Memory that has a fault.
var ErrFault = errors.New("the location has failed")

// Memory is a backup.Location. The zero value is empty and healthy.
type Memory struct {
	mu    sync.Mutex
	files map[string][]byte
	fault Fault
}

// SetFault replaces the location's fault.
func (m *Memory) SetFault(f Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fault = f
}

// Files returns the contents of all files by their paths.
func (m *Memory) Files() map[string][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.files)
}

// do runs an operation on the files, unless the fault prevents it.
func (m *Memory) do(ctx context.Context, writes bool, operation func()) error {
	m.mu.Lock()
	fault := m.fault
	if fault == Healthy || fault == Mute || fault == Full && !writes {
		operation()
	}
	m.mu.Unlock()
	if fault == Hanging {
		_ = pause.For(ctx, time.Minute)
	}
	if fault == Healthy || !writes && (fault == Full || fault == Mute) {
		return nil
	}
	return ErrFault
}

// String implements backup.Location.
func (m *Memory) String() string { return "memory" }

// List implements backup.Location.
func (m *Memory) List(ctx context.Context, folder string) (names []string, err error) {
	err = m.do(ctx, false, func() {
		for path := range m.files {
			if rest, ok := strings.CutPrefix(path, strings.TrimPrefix(folder+"/", "/")); ok {
				name, _, _ := strings.Cut(rest, "/")
				names = append(names, name)
			}
		}
	})
	slices.Sort(names)
	return slices.Compact(names), err
}

// Put implements backup.Location.
func (m *Memory) Put(ctx context.Context, name string, content []byte) error {
	return m.do(ctx, true, func() {
		if m.files == nil {
			m.files = make(map[string][]byte)
		}
		m.files[name] = content
	})
}

// Create implements backup.Location.
func (m *Memory) Create(ctx context.Context, name string) (backup.File, error) {
	return &file{put: func(content []byte) error { return m.Put(ctx, name, content) }}, nil
}

// Open implements backup.Location.
func (m *Memory) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	var content []byte
	var exists bool
	if err := m.do(ctx, false, func() { content, exists = m.files[name] }); err != nil {
		return nil, err
	}
	if !exists {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(content)), nil
}

// Delete implements backup.Location.
func (m *Memory) Delete(ctx context.Context, name string) error {
	return m.do(ctx, true, func() { delete(m.files, name) })
}

type file struct {
	bytes.Buffer
	put func([]byte) error
}

func (f *file) Abort()       {}
func (f *file) Close() error { return f.put(f.Bytes()) }
