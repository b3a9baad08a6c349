// Package region runs a region of real node processes for the development mode and for black-box tests. The region has
// its own certificates, configuration files, data directories and sockets, and is set up with the same commands that an
// operator uses.
//
// The package interacts with nodes only through the binary, their listeners and signals.
package region
