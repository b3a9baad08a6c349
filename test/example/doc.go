// Package example runs the applications in deploy/examples unmodified, as their documentation describes. Each
// application is registered in a region and has a users table in a real PostgreSQL database.
package example
