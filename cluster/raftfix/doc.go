// Package raftfix holds the workarounds for known faults of hashicorp/raft 1.8.0. Each has its own file, which names the
// upstream issue, so that it can be deleted when the library is fixed. cluster/DESIGN.md lists them with their tests.
//
// The package never changes a format on the wire or on disk, so nodes with and without a workaround can run in one region.
package raftfix
