// Package synclog records rejected SCIM requests, and when each token was last used, in the ledger. The ledger would
// otherwise have no record of either. Recording never delays a request. It is best effort: buffered data may be lost
// when the process exits.
package synclog
