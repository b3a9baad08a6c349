// Package mailtest provides a loopback SMTP server that stores and displays every email it receives, for use in tests
// and `domicile dev`. It never forwards email.
package mailtest
