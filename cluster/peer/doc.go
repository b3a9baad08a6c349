// Package peer connects the nodes of a region. A single mutual TLS listener serves Raft, calls between nodes, and crash
// detection. The package also keeps an address book of the other nodes. It rejects connections to or from other regions
// and clusters, and never interprets the data sent on a connection.
package peer
