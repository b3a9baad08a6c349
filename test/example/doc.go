// Package example runs the applications of deploy/examples as their manual says: each is registered in a region, and has a users table
// in a real PostgreSQL. It never changes their code.
package example
