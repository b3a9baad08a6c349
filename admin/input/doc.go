// Package input normalizes, converts and validates the request fields that organizations and connections have in
// common: domains, email addresses, phone policies and review notes. It never reads the ledger.
package input
