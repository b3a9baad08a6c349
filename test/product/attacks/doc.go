// Package attacks tries known attacks on sign-in with OpenID Connect, and the OpenID Foundation's plans for relying
// parties, against a region that runs in the test's process. Attacks on SAML, passkeys, logout and applications are in the
// suites of those subjects. The command in test/attacks lists them all.
package attacks
