// Package command defines the commands of the replicated log: their kinds, their common header, their encoding and
// their results. Once a command has been released, its format can change only by appending fields.
//
// The package does not apply commands. Commands never contain raw protocol data, because services translate SCIM
// requests and HTML forms into commands.
package command
