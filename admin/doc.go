// Package admin is the service for owners and operators: settings, organizations, SCIM tokens and OAuth 2.0 clients,
// applications, extension schemas, users, sessions and linked accounts, and logs. It also authenticates API keys, console links
// and set-up links.
// It never speaks HTTP, never returns a stored secret, and never writes anything but commands.
package admin
