// Package message keeps the format and the arguments of an English message, so that it can be translated or stored in another wording.
// It is deterministic, because the ledger uses it. It never translates: package ui does.
package message
