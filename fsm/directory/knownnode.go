package directory

// KnownNode is a current or former node of the region, identified by the name in its certificate. When an operator
// removes a node, its name is banned until an operator lifts the ban.
type KnownNode struct {
	Name    string
	Joined  Time
	Removed Time   // 0 if the node was not removed
	Actor   string // who removed it
}

// MaxKnownNodes is the maximum number of node names that a region tracks. At the limit, the region forgets the node
// that was removed longest ago, because its certificate has probably expired.
const MaxKnownNodes = 10_000

// MaxNodeName is the maximum length of a node name in bytes. Certificates have the same limit.
const MaxNodeName = 63
