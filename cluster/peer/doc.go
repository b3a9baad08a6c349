// Package peer connects the nodes of a region. It provides one mutual TLS listener that serves raft, calls between
// nodes, and crash detection, and it keeps an address book of the other nodes. It never connects to or accepts a node
// of another region or cluster, and never interprets the data sent on a connection.
package peer
