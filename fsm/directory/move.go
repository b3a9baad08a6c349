package directory

import (
	"crypto/sha256"
	"time"
)

// Cluster is a place that an organization moves to or from.
type Cluster struct {
	Region Region
	ID     string
	Key    string // public: archives and receipts are encrypted with it
}

// MoveState says how far a move is. Numbers are append-only.
type MoveState uint8

// The states. The cluster that an organization leaves goes through the first ones in order; the other cluster knows only the last.
const (
	MoveNone      MoveState = 0
	MoveRequested MoveState = 1
	MoveConsented MoveState = 2 // archives may be made
	MoveFrozen    MoveState = 3 // writes are refused, so the next archive is final
	MoveLeft      MoveState = 4
	MoveArrived   MoveState = 5
)

var moveNames = [...]string{"none", "requested", "consented", "frozen", "left", "arrived"}

// String names the state as the API does.
func (s MoveState) String() string { return nameOf(s, moveNames[:]) }

// Move is the latest move of an organization. It outlives an organization that has left, as its forwarding address.
type Move struct {
	Organization OrganizationID
	State        MoveState
	Other        Cluster // where it goes, or where it arrived from
	Frozen       uint64  // the seq at which the old cluster stopped writes: it ties the final archive to its receipt
	Modified     Time
	Version      uint64

	// How people look for an organization that has left.
	Slug        string
	NewSlug     string
	Domains     []string
	Connections []ConnectionID
	ReferenceID string
}

// ForwardingTTL is how long a cluster tells where an organization went.
const ForwardingTTL = 400 * day

// CheckWritable returns why the organization takes no writes, nil if it does.
func (m *Move) CheckWritable() *Error {
	switch m.State {
	case MoveFrozen:
		return Unavailable(5*time.Second, nil, "the organization is being moved; try again in a moment")
	case MoveLeft:
		return Errorf(KindMoved, "", "the organization has moved to %s, cluster %s", m.Other.Region.URL, m.Other.ID)
	}
	return nil
}

// CheckConsent refuses what needs an owner's consent, unless there is one.
func (m *Move) CheckConsent() *Error {
	if m.State != MoveConsented && m.State != MoveFrozen {
		return Errorf(KindConflict, "", "no owner of the organization has consented to a move")
	}
	return nil
}

// Event returns the last event of an organization that has left.
func (m *Move) Event() *EventRow {
	return &EventRow{
		EventPosition: EventPosition{Seq: m.Version, At: m.Modified}, Organization: m.Organization, Kind: OrganizationMoved,
		ID: ResourceID(m.Organization), Name: m.Other.Region.URL, Reference: m.ReferenceID,
	}
}

// PartID names a part of an archive by its content.
type PartID [16]byte

// PartIDOf returns the id of a part.
func PartIDOf(content []byte) PartID {
	sum := sha256.Sum256(content)
	return PartID(sum[:len(PartID{})])
}

// ArchivePart is a piece of an organization's archive that waits for the rest.
type ArchivePart struct {
	Organization OrganizationID
	ID           PartID
	Content      string
	Expires      Time
}

// Limits of archives. A node applies one in a single step, so their size limits how long other writes wait.
const (
	MaxArchiveBytes        = 512 << 20
	MaxPendingArchiveBytes = 2 * MaxArchiveBytes // of all parts in a cluster
	MaxPendingArchiveParts = 32_768
	ArchiveTTL             = 7 * day
)

// ArrivalKind says why an organization arrives from an archive. Numbers are append-only.
type ArrivalKind uint8

// The kinds.
const (
	ArrivalMoved    ArrivalKind = 1
	ArrivalCopied   ArrivalKind = 2 // for tests, without personal data
	ArrivalRestored ArrivalKind = 3 // from a backup, after it was deleted
)
