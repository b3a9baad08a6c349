// Package recovery deletes organizations in a way that can be undone, and restores the users and resources of an
// organization that were manually deleted or changed since a backup. A recovery consists of ordinary commands, so the
// ledger validates each one, applications receive events, and the audit log records the caller. A preview runs the same
// commands on a copy of the ledger.
//
// Changes by the identity provider and changes that tightened security are never undone unless the caller selects them
// by ID. Erased people stay erased.
package recovery
