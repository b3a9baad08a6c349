// Package move transfers an organization to another cluster, or a copy of it to a test region, as an encrypted archive
// that operators carry between the clusters.
//
// It never contacts another cluster, and never deletes an organization without a receipt from the destination.
package move
