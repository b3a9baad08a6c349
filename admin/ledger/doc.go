// Package ledger is the ledger client of the admin services. It finds an operation's organization, proposes and
// previews commands, and retries after version conflicts. It never checks permissions.
package ledger
