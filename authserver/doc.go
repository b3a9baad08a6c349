// Package authserver implements client authentication and error codes (RFC 6749) for the region's two authorization
// servers: the one for applications (package apps) and the one for SCIM clients (package scim/oauth). It never issues a
// token.
package authserver
