// Package egresstest prevents tests of the egress guard from connecting to another machine, no matter which addresses
// the tests use. It does not change which addresses the guard rejects.
package egresstest
