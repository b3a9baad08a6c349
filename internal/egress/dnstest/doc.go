// Package dnstest provides a DNS server for tests and for `domicile dev`. It listens on loopback, over UDP and TCP, and
// serves the TXT and address records that the caller sets. It can also simulate failures.
//
// It never forwards queries and supports no other record types.
package dnstest
