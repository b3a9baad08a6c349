// Package phonetest receives the requests of the telephone webhook and verifies them, for tests and for `domicile dev`.
// It never forwards anything.
package phonetest
