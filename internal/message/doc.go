// Package message represents an English message as a format and its arguments, so that the message can be translated,
// or stored with different wording.
//
// The package is deterministic, because the ledger uses it. Translation is done by package ui.
package message
