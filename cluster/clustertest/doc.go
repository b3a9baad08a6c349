// Package clustertest runs a cluster of real nodes in one process, for use in tests. No part of a node is mocked. The
// nodes use real data directories and connect over TLS. Tests can cut the links between nodes, block them in one
// direction, or reset them.
//
// By default, the nodes use an in-memory network, so that a test can run them with OnFakeClock. Waiting then costs no
// real time, and a busy machine causes no elections. A test that needs real sockets or real concurrency sets
// Options.Loopback, and must tolerate an election at any moment.
package clustertest
