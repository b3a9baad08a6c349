package directory

import (
	"crypto/sha256"
	"time"
)

// Cluster is the source or destination of an organization's move.
type Cluster struct {
	Region Region
	ID     string
	Key    string // public key for encrypting archives and receipts
}

// MoveState is the state of a move. The values are stored and must not be renumbered.
type MoveState uint8

// States of a move. The source cluster goes through the states in order, and ends at MoveLeft. The destination cluster
// uses only MoveArrived.
const (
	MoveNone      MoveState = 0
	MoveRequested MoveState = 1
	MoveConsented MoveState = 2 // archives can be created
	MoveFrozen    MoveState = 3 // writes are rejected, so an archive created in this state is final
	MoveLeft      MoveState = 4
	MoveArrived   MoveState = 5
)

var moveNames = [...]string{"none", "requested", "consented", "frozen", "left", "arrived"}

// String returns the state's name in the API.
func (s MoveState) String() string { return enumName(s, moveNames[:]) }

// Move describes an organization's most recent move. After the organization has left this cluster, the record remains
// and points to the new location.
type Move struct {
	Organization OrganizationID
	State        MoveState
	Other        Cluster // the destination cluster; for MoveArrived, the source cluster
	Frozen       uint64  // seq at which the source cluster stopped writes; used to match the final archive with its receipt
	Modified     Time
	Version      uint64

	// These identifiers are kept so that the organization can still be looked up after it has moved.
	Slug        string
	NewSlug     string
	Domains     []string
	Connections []ConnectionID
	ReferenceID string
}

// ForwardingTTL is how long a cluster remembers the new location of an organization that has moved away.
const ForwardingTTL = 400 * day

// CheckWritable returns an error if the move prevents writes to the organization.
func (m *Move) CheckWritable() *Error {
	switch m.State {
	case MoveFrozen:
		return Unavailable(5*time.Second, nil, "the organization is being moved; try again in a moment")
	case MoveLeft:
		return Errorf(KindMoved, "", "the organization has moved to %s (cluster %s)", m.Other.Region.URL, m.Other.ID)
	}
	return nil
}

// CheckConsent returns an error unless an owner has consented to the move.
func (m *Move) CheckConsent() *Error {
	if m.State != MoveConsented && m.State != MoveFrozen {
		return Errorf(KindConflict, "", "an owner of the organization must consent to the move first")
	}
	return nil
}

// FinalEvent returns the final feed event for an organization that has moved to another cluster.
func (m *Move) FinalEvent() *EventRow {
	return &EventRow{
		EventPosition: EventPosition{Seq: m.Version, At: m.Modified}, Organization: m.Organization, Kind: OrganizationMoved,
		ID: ResourceID(m.Organization), Name: m.Other.Region.URL, Reference: m.ReferenceID,
	}
}

// PartID identifies a part of an archive. It is a hash of the part's content.
type PartID [16]byte

// PartIDOf returns the ID of the part with the given content.
func PartIDOf(content []byte) PartID {
	sum := sha256.Sum256(content)
	return PartID(sum[:len(PartID{})])
}

// ArchivePart is an uploaded part of an organization's archive. It is stored until the remaining parts arrive.
type ArchivePart struct {
	Organization OrganizationID
	ID           PartID
	Content      string
	Expires      Time
}

// Limits on archives. Size is limited because every node holds the parts in memory until it has imported the archive.
const (
	MaxArchiveBytes = 512 << 20 // not counting packed history
	// MaxArchiveHistoryBytes is the additional room for packed history, which exists from v0.41 on. An organization's
	// logs cannot outgrow it.
	MaxArchiveHistoryBytes = 4 << 30
	ArchiveTTL             = 7 * day
)

// Limits on all pending parts in a cluster. They leave room for two archives of the maximum size.
const (
	MaxPendingArchiveBytes = 2 * (MaxArchiveBytes + MaxArchiveHistoryBytes)
	MaxPendingArchiveParts = 65_536

	MaxPendingArchiveBytesBeforeV0_41 = 2 * MaxArchiveBytes
	MaxPendingArchivePartsBeforeV0_41 = 32_768
)

// CheckArchiveSize returns an error if an archive is too large. The size includes the given bytes of packed history.
func CheckArchiveSize(size, history int) *Error {
	switch {
	case size <= MaxArchiveBytes+min(history, MaxArchiveHistoryBytes):
		return nil
	case history == 0:
		return Errorf(KindTooLarge, "", "an archive must be at most %d MiB", MaxArchiveBytes>>20)
	}
	return Errorf(KindTooLarge, "", "an archive must be at most %d MiB, plus %d MiB of history",
		MaxArchiveBytes>>20, MaxArchiveHistoryBytes>>20)
}

// TimeForHistory returns the additional time that an operation gets to save or restore the given bytes of packed history:
// one second for every 4 MiB. The ledger extends the freeze before a deletion by it, so changing it requires a new level.
func TimeForHistory(bytes int) time.Duration { return time.Duration(bytes>>22) * time.Second }

// ArrivalKind is the reason why an organization is loaded from an archive. The values are stored and must not be
// renumbered.
type ArrivalKind uint8

// The ways in which an organization can arrive in this cluster.
const (
	ArrivalMoved    ArrivalKind = 1
	ArrivalCopied   ArrivalKind = 2 // a test copy without personal data
	ArrivalRestored ArrivalKind = 3 // a deleted organization that is restored from a backup
)
