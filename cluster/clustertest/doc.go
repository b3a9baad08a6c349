// Package clustertest runs a cluster of real nodes in one process, for use in tests. No part of a node is mocked. The
// nodes use real data directories and connect over TLS on the loopback interface. Tests can cut the links between
// nodes, block them in one direction, or reset them.
//
// The package also provides MemoryNetwork, an in-memory network for use with testing/synctest.
package clustertest
