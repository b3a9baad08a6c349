// Package authserver implements client authentication and error codes (RFC 6749) for the region's two authorization
// servers. One server is for applications (package apps), and the other is for SCIM clients (package scim/oauth). This
// package never issues tokens.
package authserver
