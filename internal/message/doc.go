// Package message represents an English message as a format and its arguments. This allows the message to be
// translated, or to be stored with different wording.
//
// The package is deterministic, because the ledger uses it. Package ui does the translation.
package message
