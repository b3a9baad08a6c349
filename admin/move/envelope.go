package move

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// formatVersion is the version of envelopes and of what they hold. Released versions stay readable: see TestArchive_golden.
const formatVersion = 1

// index is the last envelope of an archive.
type index struct {
	From    api.Destination `json:"from"`
	Created time.Time       `json:"made"`
	Level   uint64          `json:"level"`  // of the ledger, which decides the formats of records
	Frozen  uint64          `json:"frozen"` // see directory.Move; 0: the archive is not final
	Copy    bool            `json:"copy"`
	OfCopy  bool            `json:"of_copy,omitempty"` // the source is a test copy itself
	Parts   []byte          `json:"parts"`             // their ids, in order
	Secrets []secret        `json:"secrets"`
	Tasks   []api.MoveTask  `json:"tasks"`
}

// secret is sent separately from the records, which keep their bytes, so a part changes only if its records do.
type secret struct {
	Row    string `json:"row"`
	Field  string `json:"field"`
	Sealed []byte `json:"sealed"`
	Text   string `json:"text"`
}

// receipt says that the organization of a final archive has arrived.
type receipt struct {
	Frozen uint64 `json:"frozen"`
	Slug   string `json:"slug"`
}

var encoding = base64.RawURLEncoding

func clusterName(c *directory.Cluster) string { return c.Region.ID + "/" + c.ID }

// associatedData is an envelope's clear text, which is also its associated data.
func associatedData(e *api.Envelope) []byte {
	return fmt.Appendf(nil, "%d %q %q %q %q %q %q", e.Format, e.Kind, e.Organization, e.For, e.FromKey, e.ToKey, e.Part)
}

// sender makes envelopes about one organization for one cluster.
type sender struct {
	template api.Envelope
	box      *seal.Box
}

func (s *Service) newSender(organization, ownKey string, to *directory.Cluster) (sender, error) {
	box, err := s.Keyring.SharedBox(s.Identity, ownKey, to.Key)
	return sender{api.Envelope{Format: formatVersion, Organization: organization, For: clusterName(to), FromKey: ownKey, ToKey: to.Key}, box}, err
}

func (s sender) seal(kind, part string, content []byte) *api.Envelope {
	e := s.template
	e.Kind, e.Part = kind, part
	e.Data = encoding.EncodeToString(s.box.Seal(nil, content, associatedData(&e)))
	return &e
}

func (s sender) sealJSON(kind string, value any) (*api.Envelope, error) {
	content, err := json.Marshal(value)
	return s.seal(kind, "", content), err
}

// open decrypts an envelope of a kind, or returns why this cluster cannot read it.
func (s *Service) open(e *api.Envelope, kind string) ([]byte, error) {
	local := s.localCluster()
	switch {
	case e.Format > formatVersion:
		return nil, conflict("the archive is from a newer release; upgrade this cluster first")
	case e.Format < 1 || e.Kind != kind:
		return nil, directory.Errorf(directory.KindInvalid, "", "this is not the %s of an archive", kind)
	case e.For != clusterName(&local):
		return nil, conflict("this was made for %s, and this cluster is %s", e.For, clusterName(&local))
	}
	box, err := s.Keyring.SharedBox(s.Identity, e.ToKey, e.FromKey)
	if errors.Is(err, seal.ErrUnknownKey) {
		return nil, conflict("this was made for a key that is not in the key ring; request the move again")
	}
	sealed, decodeErr := encoding.DecodeString(e.Data)
	if err != nil || decodeErr != nil {
		return nil, damagedFileError()
	}
	content, err := box.Open(nil, sealed, associatedData(e))
	if err != nil {
		return nil, damagedFileError()
	}
	return content, nil
}

func (s *Service) openJSON(e *api.Envelope, kind string, value any) error {
	content, err := s.open(e, kind)
	if err == nil && json.Unmarshal(content, value) != nil {
		return damagedFileError()
	}
	return err
}

func damagedFileError() error {
	return directory.Errorf(directory.KindInvalid, "", "the file is damaged or was changed; make it again")
}
