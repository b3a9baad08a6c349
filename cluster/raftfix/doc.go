// Package raftfix contains workarounds for known bugs in hashicorp/raft 1.8.0. Each workaround has its own file and
// names the upstream issue, so that it can be deleted when the bug is fixed. cluster/DESIGN.md lists the workarounds
// and their tests.
//
// The package never changes a network or disk format, so nodes with and without a workaround can run in the same
// region.
package raftfix
