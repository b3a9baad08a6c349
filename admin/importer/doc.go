// Package importer turns the rows of an import into commands. It tries each on a copy of the ledger, so that the ledger's own rules decide
// what is imported and a dry run uses the same code; then it proposes those that passed. It only adds: it never changes or removes existing
// data, and never restores a person who was deleted here.
package importer
