package directory

import "time"

// Member is one node of a region's cluster.
type Member struct {
	ID      string `json:"id"`      // names one life of the node's data directory
	Node    string `json:"node"`    // the name in its certificate
	Address string `json:"address"` // host:port
	Voter   bool   `json:"voter"`
	Leader  bool   `json:"leader"`
	Self    bool   `json:"self"`             // the node that was asked
	State   string `json:"state,omitempty"`  // MemberUp or MemberDown, as the node that was asked found it; empty: it did not look
	Issuer  string `json:"issuer,omitempty"` // id of the CA that signed the certificate it presents; empty: unknown
	Health
}

// Health is what a member says of itself. Releases before v0.5 say Version and Seq alone, and those up to v0.2 no Version.
type Health struct {
	Version     string    `json:"version,omitempty"`            // the release that it runs
	Seq         uint64    `json:"seq,omitempty"`                // of the newest command that it has applied
	Certificate time.Time `json:"certificate_expires,omitzero"` // when its certificate for other nodes ends
	DiskFree    uint64    `json:"disk_free,omitempty"`          // bytes, where its data is
	DiskSize    uint64    `json:"disk_size,omitempty"`
	DiskFull    bool      `json:"disk_full,omitempty"` // so little is free that it refuses writes

	Divergence Divergence `json:"divergence,omitempty"`
}

// Divergence says whether a member's data is known to differ from that of other members.
type Divergence string

// These are the values of Divergence.
const (
	DivergenceNone       Divergence = ""
	DivergenceExcluded   Divergence = "excluded"   // a majority of the voters has other data, and the member serves nothing
	DivergenceDisputed   Divergence = "disputed"   // running checksums differ without a majority, and writes are stopped
	DivergenceMismatched Divergence = "mismatched" // full states differ without a majority, and the region keeps serving
)

// The states of a Member.
const (
	MemberUp   = "up"
	MemberDown = "down"
)
