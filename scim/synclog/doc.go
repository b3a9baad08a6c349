// Package synclog records rejected SCIM requests and the time at which each token was last used. The ledger would not
// otherwise contain this information. Recording never delays a request. It is best effort, so buffered data may be lost
// when the process exits.
package synclog
