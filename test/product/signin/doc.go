// Package signin tests sign-in with OpenID Connect, passkeys and codes, and the sessions, account pages and logouts that
// follow. The region runs in the test's process.
package signin
