// Package admin implements the administration API for owners and operators: settings, organizations, SCIM tokens and
// OAuth 2.0 clients, applications, extension schemas, users, sessions, linked accounts and logs. It also authenticates
// API keys, console links and setup links.
//
// The package never handles HTTP requests, never returns a stored secret, and changes state only by proposing commands.
package admin
