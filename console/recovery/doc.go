// Package recovery restores an organization from a backup: the people and resources that were deleted or changed manually since. It plans
// ordinary commands, so the ledger's rules apply to each, applications get events, and the audit log names the caller.
//
// It never undoes changes of the identity provider, and never restores revoked credentials, unless they are chosen by id. Erased people stay
// erased.
package recovery
