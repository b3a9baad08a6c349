// Package egresstest prevents tests of the egress guard from connecting to other machines, whatever addresses they use.
// It has no effect on what the guard rejects.
package egresstest
