// Package egresstest ensures that tests of the egress guard never connect to another machine, no matter which addresses
// they use. It does not change which addresses the guard rejects.
package egresstest
