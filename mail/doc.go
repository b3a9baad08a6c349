// Package mail composes mails, as text and HTML, and sends them to one mail server by SMTP: with STARTTLS or TLS,
// authentication, and a time limit for each step.
// It never sends a password in clear text, never lets the text of a mail reach the headers or the SMTP dialogue, and never
// quotes the server's responses in errors, because they may contain names.
package mail
