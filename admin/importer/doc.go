// Package importer converts the rows of an import into commands. It first applies each command to a copy of the ledger,
// and then proposes the commands that succeeded. This way, the ledger's own rules decide what is imported, and a dry
// run uses the same code as a real import.
//
// The rules of a sign-in (package match) decide whom a row describes, unless one of our own IDs does. A row in doubt changes nothing.
//
// An import adds missing data. It may also mark an existing user's email address as verified, or make the user
// IdP-managed. It never removes data and never restores a deleted user. It gives back a lost team or role only on request.
package importer
