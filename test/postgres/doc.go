// Package postgres runs a real PostgreSQL server for tests, in a temporary directory. It listens on a unix socket there, and never on a port.
package postgres
