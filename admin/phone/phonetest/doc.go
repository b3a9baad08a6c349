// Package phonetest receives and verifies the requests of the phone webhook, for tests and for `domicile dev`. It never
// forwards a message.
package phonetest
