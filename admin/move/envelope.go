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

// formatVersion is the format version of envelopes and their content. Released versions must remain readable (see
// TestArchive_golden).
const formatVersion = 1

// archiveIndex is the content of the last envelope in an archive.
type archiveIndex struct {
	From    api.Destination `json:"from"`
	Created time.Time       `json:"made"`
	Level   uint64          `json:"level"`  // ledger level, which determines the record formats
	Frozen  uint64          `json:"frozen"` // seq at which the organization was frozen; 0 if the archive is not final
	Copy    bool            `json:"copy"`
	OfCopy  bool            `json:"of_copy,omitempty"` // the source organization is itself a test copy
	Parts   []byte          `json:"parts"`             // concatenated part IDs, in order
	Secrets []secret        `json:"secrets"`
	Tasks   []api.MoveTask  `json:"tasks"`

	NeedsProductLogin bool `json:"needs_product_login,omitempty"` // the organization has users who sign in only at the product
	ForbidsAgents     bool `json:"forbids_agents,omitempty"`      // an owner has forbidden an application that still exists
}

// secret is a decrypted secret in the archive index. Secrets are kept apart from their records, so that re-encrypting
// one does not alter an otherwise unchanged archive part.
type secret struct {
	Row    string `json:"row"`
	Field  string `json:"field"`
	Sealed []byte `json:"sealed"`
	Text   string `json:"text"`
}

// receipt confirms that the destination has imported a final archive.
type receipt struct {
	Frozen uint64 `json:"frozen"`
	Slug   string `json:"slug"`
}

var encoding = base64.RawURLEncoding

func clusterName(c *directory.Cluster) string { return c.Region.ID + "/" + c.ID }

// associatedData returns the envelope's unencrypted fields, which are authenticated as associated data.
func associatedData(e *api.Envelope) []byte {
	return fmt.Appendf(nil, "%d %q %q %q %q %q %q", e.Format, e.Kind, e.Organization, e.For, e.FromKey, e.ToKey, e.Part)
}

// envelopeSealer encrypts one organization's envelopes for one destination cluster.
type envelopeSealer struct {
	template api.Envelope
	box      *seal.Box
}

func (s *Service) newEnvelopeSealer(organization, ownKey string, to *directory.Cluster) (envelopeSealer, error) {
	box, err := s.Keyring.SharedBox(s.Identity, ownKey, to.Key)
	return envelopeSealer{
		api.Envelope{
			Format: formatVersion, Organization: organization, For: clusterName(to), FromKey: ownKey, ToKey: to.Key,
		}, box,
	}, err
}

func (s envelopeSealer) seal(kind, part string, content []byte) *api.Envelope {
	e := s.template
	e.Kind, e.Part = kind, part
	e.Data = encoding.EncodeToString(s.box.Seal(nil, content, associatedData(&e)))
	return &e
}

func (s envelopeSealer) sealJSON(kind string, value any) (*api.Envelope, error) {
	content, err := json.Marshal(value)
	return s.seal(kind, "", content), err
}

// openEnvelope decrypts an envelope of the given kind. If this cluster cannot read the envelope, the error explains why.
func (s *Service) openEnvelope(e *api.Envelope, kind string) ([]byte, error) {
	local := s.localCluster()
	switch {
	case e.Format > formatVersion:
		return nil, conflictErrorf("the archive is from a newer release; upgrade this cluster first")
	case e.Format < 1 || e.Kind != kind:
		return nil, directory.Errorf(directory.KindInvalid, "", "the input is not an archive %s", kind)
	case e.For != clusterName(&local):
		return nil, conflictErrorf("the file was created for %s, but this cluster is %s", e.For, clusterName(&local))
	}
	box, err := s.Keyring.SharedBox(s.Identity, e.ToKey, e.FromKey)
	if errors.Is(err, seal.ErrUnknownKey) {
		return nil, conflictErrorf("the file was encrypted with a key that is not in the keyring; request the move again")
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

func (s *Service) openJSONEnvelope(e *api.Envelope, kind string, value any) error {
	content, err := s.openEnvelope(e, kind)
	if err == nil && json.Unmarshal(content, value) != nil {
		return damagedFileError()
	}
	return err
}

func damagedFileError() error {
	return directory.Errorf(directory.KindInvalid, "", "the file is damaged or was modified; create it again")
}
