// Package mail composes emails as plain text and HTML, and sends them to a single SMTP server. It supports STARTTLS,
// implicit TLS and authentication, and applies a timeout to each step.
//
// The package never sends a password unencrypted, and never lets message content inject headers or SMTP commands.
// Errors never quote the server's responses, which may contain names.
package mail
