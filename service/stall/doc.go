// Package stall notices that this process has stood still, and tells which requests may have waited through that. Their clients may
// have given up and sent newer requests to other nodes. It never refuses a request itself; see scim/DESIGN.md.
package stall
