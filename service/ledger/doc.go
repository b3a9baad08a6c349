// Package ledger gives the services access to the ledger. It looks up the organization that an operation applies
// to, proposes and previews commands, and retries after version conflicts. It never checks permissions.
package ledger
