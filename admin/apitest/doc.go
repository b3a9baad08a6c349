// Package apitest runs admin API operations directly against an in-memory ledger, without HTTP. The tests of admin and
// its subpackages use it. It is separate from admintest because it imports admin.
package apitest
