// Package bundle manages the files with which an operator installs a region:
//   - the region's directory on the operator's machine, with the keys, the settings and the list of nodes
//   - the recovery file, a copy of that directory for the vault
//   - a bundle for each node, with everything that the node needs
//
// It never contacts a node, and never puts the CA's key into a bundle.
package bundle
