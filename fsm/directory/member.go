package directory

import "time"

// Member is one node of a region's cluster.
type Member struct {
	ID      string `json:"id"`      // changes if the node starts with a new data directory
	Node    string `json:"node"`    // name in the node's certificate
	Address string `json:"address"` // host:port
	Voter   bool   `json:"voter"`
	Leader  bool   `json:"leader"`
	Self    bool   `json:"self"` // whether this node handled the request
	// State is MemberUp or MemberDown, as seen by the node that handled the request. It is empty if the node was not
	// checked.
	State  string `json:"state,omitempty"`
	Issuer string `json:"issuer,omitempty"` // ID of the CA that signed the node's certificate; empty if unknown
	Health
}

// Health is the status that a node reports about itself. A node of v0.2 reports only Seq.
type Health struct {
	Version     string    `json:"version,omitempty"`            // release that the node runs
	Seq         uint64    `json:"seq,omitempty"`                // seq of the last applied command
	Certificate time.Time `json:"certificate_expires,omitzero"` // expiry of the node's peer certificate
	DiskFree    uint64    `json:"disk_free,omitempty"`          // free bytes on the data volume
	DiskSize    uint64    `json:"disk_size,omitempty"`
	DiskFull    bool      `json:"disk_full,omitempty"` // free space is so low that the node rejects writes

	Divergence Divergence `json:"divergence,omitempty"`
}

// Divergence indicates whether a node's data is known to differ from that of other nodes.
type Divergence string

// Values of Divergence.
const (
	DivergenceNone Divergence = ""
	// DivergenceExcluded means that a majority of the voters have different data than this node. The node serves no
	// requests.
	DivergenceExcluded Divergence = "excluded"
	// DivergenceDisputed means that the nodes' running checksums differ and no majority agrees. Writes are blocked.
	DivergenceDisputed Divergence = "disputed"
	// DivergenceMismatched means that a full comparison of the nodes' data found differences and no majority agrees.
	// Requests are still served.
	DivergenceMismatched Divergence = "mismatched"
)

// The states of a Member.
const (
	MemberUp   = "up"
	MemberDown = "down"
)
