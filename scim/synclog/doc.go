// Package synclog writes rejected SCIM requests and token usage times to the ledger, which would otherwise have no
// record of them. Recording never delays a request. It is best effort, so buffered data may be lost when the process
// exits.
package synclog
