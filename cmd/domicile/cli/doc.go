// Package cli is the command line: how commands are built and how they fail, the clients of the administration API, the command that
// restores a lost region (restore), and a client that provisions any SCIM server as a chosen identity provider would (simulate). Except
// for restore, it never opens a node's data: it gets everything from the API.
package cli
