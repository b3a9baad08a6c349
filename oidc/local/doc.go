// Package local handles sign-ins that do not use an identity provider. It serves an organization's root user, its
// break-glass addresses, and manually invited users. These users authenticate with a passkey (WebAuthn Level 3), a
// recovery code, or a one-time code sent by email. The package also handles the enrollment of these credentials.
//
// The package never reveals whether an email address is known, and never decides what a session may do. Challenges and
// emailed codes are stored only in a sealed cookie in the browser that requested them.
//
// The required factors depend on the kind of account at the time the session opens:
//
//	root, break-glass              a passkey or a recovery code, and then an emailed code
//	invited, with single sign-on   an emailed code, also after a passkey; nothing if single sign-on is required
//	invited, without it            a passkey or an emailed code
//
// If the region has a product login, invited users have neither. The operator's product vouches for them instead (productlogin.go,
// vouching.go).
//
// A user who is invited to several organizations chooses one after entering the emailed code (choice.go).
//
// A sign-in uses one challenge (challenge.go) for all of its steps, and the ledger accepts each challenge only once.
// Nothing is written before the first form is submitted. After that, the ledger counts attempts (limit.go), so the
// limits on guessing apply across all nodes of the region. If the first step fails, the user still sees the form that
// asks for a code, but no code is sent. A failure therefore looks the same as a success.
package local
