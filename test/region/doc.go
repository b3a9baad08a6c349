// Package region runs a region of real node processes for `domicile dev` and for black-box tests. The region has its
// own certificates, configuration files, data directories and sockets, and is set up with the same commands that an
// operator uses.
//
// The package interacts with nodes only by running the binary, connecting to their listeners and sending signals.
package region
