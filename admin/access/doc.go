// Package access implements the API operations for teams, roles and group mappings, including previews of how a change
// affects a whole organization.
//
// The package never computes the access of an individual user itself. It relies on directory.Derive for that.
package access
