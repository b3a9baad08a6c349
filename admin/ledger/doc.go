// Package ledger is the client through which the admin services use the ledger: it finds the organization of an operation, proposes
// and previews commands, and retries after version conflicts. It never checks permissions.
package ledger
