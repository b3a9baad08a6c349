// Package importer turns the rows of an import into commands. It tries each on a copy of the ledger, so that the ledger's own rules say what
// can come and a dry run is the same code; then it proposes those that passed. It only adds: it never changes or removes what is there, and
// never brings back a person who was deleted here.
package importer
