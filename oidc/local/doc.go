// Package local signs in users without an identity provider: an organization's root user, its break-glass addresses,
// and manually invited users. They authenticate with a passkey (WebAuthn Level 3), a recovery code, or a one-time code
// sent by email. The package also lets them enroll these credentials.
//
// It never reveals whether an email address is known, and never decides what a session may do. Challenges and emailed
// codes are stored only in a sealed cookie in the browser that requested them.
//
// The required factors depend on the kind of account that the address has when the session opens:
//
//	root          a passkey, or a recovery code and then an emailed code
//	break-glass   a passkey or a recovery code, and then an emailed code
//	invited       a passkey or an emailed code, unless the organization requires single sign-on
//
// A sign-in uses one challenge (challenge.go) for all of its steps, and the ledger accepts each challenge only once.
// Nothing is written before the first form is submitted. After that, the ledger counts attempts (limit.go), so the
// limits on guessing apply across all nodes of the region. A failed first step gets the same response as a successful
// one: a form that asks for a code, although no code was sent.
package local
