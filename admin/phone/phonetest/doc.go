// Package phonetest receives and verifies phone webhook requests, for tests and for `domicile dev`. It never forwards a
// message.
package phonetest
