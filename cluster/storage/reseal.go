package storage

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"domicile/internal/seal"
)

// sealedWith is where the stable store names the key that all of the disk is sealed with.
const sealedWith = "SealedWith"

// resealAtOnce is how many entries are written together.
const resealAtOnce = 64

// reseal writes anew what is sealed with other keys than the active one, and reports whether the log had any. The active key changes only
// with a restart, so this is done before raft runs. Every step leaves a disk that opens.
func (s *Storage) reseal(config Config, snapshots *sealedSnapshots) (rewritten bool, err error) {
	active := config.Keyring.ActiveID()
	if noted, _ := s.bolt.Get([]byte(sealedWith)); string(noted) == active { // or it was never noted
		return false, nil
	}
	if err := s.bolt.Set([]byte(sealedWith), []byte("several")); err != nil {
		return false, err
	}
	rewritten, err = newSealedLog(s.bolt, config.Keyring, config.Identity, new(logTally), newMetrics()).reseal(active)
	if err = errors.Join(err, snapshots.reseal(active)); err != nil {
		return false, err
	}
	return rewritten, s.bolt.Set([]byte(sealedWith), []byte(active))
}

func (s *sealedLog) reseal(active string) (rewritten bool, err error) {
	first, err := s.FirstIndex()
	if err != nil {
		return false, err
	}
	last, err := s.LastIndex()
	for ; err == nil && first != 0 && first <= last; first += resealAtOnce {
		var old []*raft.Log
		for index := first; index <= min(last, first+resealAtOnce-1); index++ {
			entry := new(raft.Log)
			switch read := s.LogStore.GetLog(index, entry); {
			case errors.Is(read, raft.ErrLogNotFound): // a snapshot was installed over this gap
			case read != nil:
				return false, read
			case seal.Sealed(entry.Data).KeyID() != active:
				old, err = append(old, entry), errors.Join(err, s.open(index, entry))
			}
		}
		if err == nil && len(old) > 0 {
			rewritten, err = true, s.StoreLogs(old)
		}
	}
	return rewritten, err
}

// reseal copies the newest snapshot if it has another key, and deletes those that do.
func (s *sealedSnapshots) reseal(active string) error {
	metas, err := s.List()
	var old []string
	for _, meta := range metas {
		if s.keyOf(meta.ID) != active {
			old = append(old, meta.ID)
		}
	}
	if len(old) > 0 && old[0] == metas[0].ID {
		err = s.copy(old[0])
	}
	for _, id := range old {
		if err == nil {
			err = os.RemoveAll(filepath.Join(s.dir, id))
		}
	}
	return err
}

// keyOf returns the id of a snapshot's key, and nothing for a damaged one.
func (s *sealedSnapshots) keyOf(id string) string {
	_, file, err := s.openFile(id)
	if err != nil {
		return ""
	}
	defer file.Close()
	if _, _, err := readLabel(file, labelSnapshot); err != nil {
		return ""
	}
	return seal.StreamKeyID(file)
}

func (s *sealedSnapshots) copy(id string) error {
	meta, plain, err := s.Open(id)
	if err != nil {
		return err
	}
	defer plain.Close()
	_, addresses := raft.NewInmemTransport("") // which writes them as they are, like the real one
	sink, err := s.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, addresses)
	if err != nil {
		return err
	}
	if _, err := io.Copy(sink, plain); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	_, err = os.Stat(filepath.Join(s.dir, sink.ID())) // raft deletes it as the oldest if the clock went back
	return err
}
