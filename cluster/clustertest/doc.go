// Package clustertest runs a cluster of real nodes in one process, for use in tests. The nodes use real data
// directories and connect over TLS on the loopback interface. Tests can cut the links between nodes, block them in one
// direction, or reset them. MemoryNetwork is an in-memory network for use with testing/synctest. No part of a node is
// mocked.
package clustertest
