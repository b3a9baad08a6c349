// Package mailtest is an SMTP server on loopback that stores and shows every mail, for tests and `domicile dev`.
// It never forwards anything.
package mailtest
