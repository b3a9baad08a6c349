package peer

import (
	"strings"

	"github.com/hashicorp/raft"
)

// Address identifies a node and the host:port that it listens on. In the Raft configuration, an address has the form
// id@host:port, so that a caller can specify which node it expects to reach. This matters when a node loses its disk
// and comes back at the same host:port. Such a node has a new ID, and must not store entries or vote under its old ID.
type Address struct {
	ID   raft.ServerID // see NewServerID; empty for a seed, which may be any node
	Host string        // host:port
}

// NewServerID returns the Raft server ID for a node name and an incarnation. The incarnation is a random value that
// changes with each new data directory. Its hyphens are removed, so that the last hyphen in the ID marks the end of the
// node name.
func NewServerID(node, incarnation string) raft.ServerID {
	return raft.ServerID(node + "-" + strings.ReplaceAll(incarnation, "-", ""))
}

// NodeName returns the node name part of a server ID. It is the name in the node's certificate.
func NodeName(id raft.ServerID) string {
	if end := strings.LastIndexByte(string(id), '-'); end >= 0 {
		return string(id[:end])
	}
	return string(id)
}

// ParseAddress parses an address from the Raft configuration, which has the form id@host:port or host:port.
func ParseAddress(server raft.ServerAddress) Address {
	id, host, found := strings.Cut(string(server), "@")
	if !found {
		return Address{Host: id}
	}
	return Address{ID: raft.ServerID(id), Host: host}
}

// ServerAddress returns the address in the form used in the Raft configuration.
func (a Address) ServerAddress() raft.ServerAddress {
	return raft.ServerAddress(string(a.ID) + "@" + a.Host)
}

// Network and String implement net.Addr, because Raft uses the listener's address as the node's own address.
func (a Address) Network() string { return "tcp" }
func (a Address) String() string  { return string(a.ServerAddress()) }
