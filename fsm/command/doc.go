// Package command defines the commands of the replicated log: their kinds, their common header, their encoding and
// their results. A released kind never changes, except that fields can be appended.
//
// The package does not apply commands, and commands never contain protocol text. Services compile SCIM requests and
// HTML forms into them.
package command
