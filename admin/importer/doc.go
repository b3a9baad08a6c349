// Package importer turns the rows of an import into commands. It first applies each command to a copy of the ledger, so
// that the ledger's own rules decide what is imported and a dry run uses the same code. It then proposes the commands
// that succeeded. An import adds missing data. It may verify the email address of an existing user or hand the user
// over to the identity provider, but it never removes data and never restores a deleted user.
package importer
