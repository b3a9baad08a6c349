// Package move takes an organization to another cluster, or a copy of it to a test region, as an encrypted archive that people carry.
//
// It never calls another cluster, and never deletes an organization without that cluster's receipt.
package move
