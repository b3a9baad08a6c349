// Package synclog records SCIM activity that an identity provider's own writes do not capture in the ledger: rejected
// requests, and when each token was last used. Recording never delays a request. It is best effort, so buffered data
// may be lost when the process exits.
package synclog
