// Package move transfers an organization to another cluster, or copies it to a test region. The data is written to an
// encrypted archive, which operators transfer between the clusters.
//
// The package never contacts another cluster, and never deletes an organization without a receipt from the destination.
package move
