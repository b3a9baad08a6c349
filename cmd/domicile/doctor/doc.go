// Package doctor holds the rules of "domicile doctor", which turn the reports of a running region into findings.
//
// The rules are pure functions: they make no request and read no clock. A check that lacks a report is never passed.
package doctor
