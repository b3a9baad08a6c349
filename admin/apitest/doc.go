// Package apitest runs the operations of the admin API against an in-memory ledger, for the tests of admin and its subpackages.
// It is separate from admintest because it imports admin. It never goes through HTTP.
package apitest
