// Package ledger has what the services of the console share: finding the organization of an operation, changing it, and splitting
// lists into pages. It never checks permissions, and keeps nothing between two pages.
package ledger
