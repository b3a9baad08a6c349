// Package recovery deletes an organization so that the deletion can be undone, and restores an organization from a backup: the people and
// resources that were deleted or changed manually since. It plans ordinary commands, so the ledger's rules apply to each, applications get
// events, and the audit log names the caller. A preview runs the same commands on a copy of the ledger.
//
// It never undoes changes of the identity provider, or what was done for safety, unless they are chosen by id. Erased people stay erased.
package recovery
