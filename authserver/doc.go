// Package authserver has what the region's two authorization servers share, the one for applications (package apps) and the
// one for SCIM clients (package scim/oauth): client authentication and error codes (RFC 6749).
// It never issues a token.
package authserver
