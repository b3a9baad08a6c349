// Package postgres runs a real PostgreSQL server in a temporary directory for tests. The server listens only on a Unix
// socket in that directory, not on a TCP port. A test can put PgBouncer in front of it.
package postgres
